// The line between a site and a model of another system: byte streams that share one rate in each direction.
//
// A stream delivers in order and in pieces of any size. It can be reset, or die without anybody being told. What is on
// the wire still arrives after a runner has closed its stream, so old requests meet new ones.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/gateway/far_systems/base/far_world.h"
#include "tests/sim/link/line.h"

namespace sedge::sim {

// One connection, as its server sees it.
struct FarPeer {
    std::string endpoint;
    std::function<void(ByteView)> on_bytes{};  // the server sets it
    std::function<void(Buffer)> send{};
    std::function<void()> close{};
    bool is_closed = false;
};

class FarNet {
  public:
    using Accept = std::function<void(const std::shared_ptr<FarPeer>&)>;

    FarNet(Timeline& time, Accept accept) : time_(time), accept_(std::move(accept)) {}
    ~FarNet();
    FarNet(const FarNet&) = delete;
    FarNet& operator=(const FarNet&) = delete;

    // `wake` is called when a stream has news.
    std::unique_ptr<gateway::link::FarWorld> make_world(std::function<void()> wake,
                                                        std::vector<std::string> dropped_filters);

    // Some connections are open, and on each the server has had the last word.
    bool is_idle() const;

    void reshape(const LineShape& shape) { shape_ = shape; }
    // All connections die silently, and so do new ones for that long.
    void go_down(std::uint64_t duration_us);
    // With an endpoint, only those that lead there.
    void reset_connections(const std::string& endpoint = {});
    // One connection dies silently.
    void stall_one();
    void heal() { down_until_us_ = garbled_per_mille_ = 0; }
    // So many of the server's writes get a wrong byte.
    void garble(std::uint64_t per_mille) { garbled_per_mille_ = per_mille; }

  private:
    class World;
    class Stream;
    struct Connection {
        std::shared_ptr<FarPeer> peer;
        std::function<void()> wake;  // empty once the stream is closed
        Buffer inbox{};
        bool is_dead = false, has_ended = false;
        std::uint64_t moved_bytes = 0;
        std::array<std::uint64_t, 2> arrival_us{};
    };
    using Shared = std::shared_ptr<Connection>;

    Shared connect(const std::string& endpoint, std::function<void()> wake);
    void carry(const Shared& connection, Line::Direction direction, Buffer bytes);
    static void end(Connection& connection);

    Timeline& time_;
    const Accept accept_;
    LineShape shape_;
    std::vector<Shared> connections_;
    std::array<std::uint64_t, 2> busy_until_us_{};
    std::uint64_t down_until_us_ = 0, garbled_per_mille_ = 0;
};

}  // namespace sedge::sim
