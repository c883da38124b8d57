// Keeps a link connected to its far mesh: dials its addresses in turn, checks who responds, and notices a dead line.
// Pure.
//
// A line is dead if a response is due and nothing moves. Any response counts as life, and so does any byte that the
// socket reports, so a slow line is never mistaken for a dead one.
//
// A link with an invitation enrols whenever the far mesh does not know its key.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "node/gateway/links/far_socket.h"
#include "node/gateway/links/flapping.h"
#include "node/gateway/links/route.h"

namespace sedge::gateway::link {

class Uplink {
  public:
    using Dial = std::function<std::unique_ptr<FarSocket>(const std::string& address, DialAs who)>;

    Uplink(const LinkDefinition& link, const LinkTuning& tuning, Dial dial)
        : link_(link), tuning_(tuning), dial_(std::move(dial)) {}

    // Start requests here only while is_ready(). Those of a connection that has ended get no response: cancel them.
    RequestChannel& channel() { return channel_; }

    // Runs the handlers of the responses, and dials or gives up. Never goes from one ready connection to the next.
    void receive(Moment& moment, const std::string& own_mesh);
    // Sends the channel's requests. `oversize_bytes`: by how much single records exceed the window.
    void send(Moment& moment, std::uint64_t oversize_bytes);
    void close();
    void end_pause() { redial_ms_ = 0; }
    // See FarSocket.
    bool take_reopened_source() { return socket_ && socket_->take_reopened_source(); }

    // True until the far side has had time to respond after a pause that it has announced.
    bool is_throttled(std::uint64_t now_ms) const;
    bool awaits_response(std::uint64_t now_ms) const;
    bool is_ready() const { return is_ready_; }
    const std::string& far_mesh() const { return far_mesh_; }
    std::uint64_t round_trip_ms() const { return round_trip_ms_; }
    // These times are monotonic.
    std::optional<std::uint64_t> last_response_ms() const { return last_response_ms_; }
    const std::optional<LinkStall>& stall() const { return stall_; }

  private:
    void dial(std::uint64_t now_ms, const std::string& own_mesh);
    // The far mesh does not know the link's key, or has responded to its enrolment.
    void follow_enrolment(Moment& moment, LinkStall failure);
    void on_hello(const Reply& reply);
    std::optional<LinkStall> check_far_side(const std::string& own_mesh) const;
    void watch_silence(Moment& moment, std::uint64_t oversize_bytes);
    void fail(std::uint64_t now_ms, LinkStall stall);
    const std::string& address() const { return link_.remotes[attempt_ % link_.remotes.size()]; }

    const LinkDefinition& link_;
    const LinkTuning& tuning_;
    const Dial dial_;
    RequestChannel channel_;
    RequestChannel::Call hello_{channel_};
    std::unique_ptr<FarSocket> socket_;
    std::optional<ResponseBody> greeting_;  // until it is checked
    bool is_ready_ = false;
    bool packs_ = false;
    DialAs dials_as_ = DialAs::user;
    std::string far_mesh_;

    std::map<std::uint64_t, std::uint64_t> due_ms_;  // of each response, by correlation id
    std::uint64_t bytes_moved_ = 0;
    std::uint64_t life_ms_ = 0;
    std::uint64_t socket_check_ms_ = 0;
    std::uint64_t silence_factor_ = 1;
    std::optional<std::uint64_t> last_response_ms_;
    std::uint64_t dialled_ms_ = 0;
    std::uint64_t round_trip_ms_ = 0;

    std::size_t attempt_ = 0;
    std::uint64_t redial_ms_ = 0;
    std::uint64_t rejected_ms_ = kNeverMs;  // first in this stall
    Flapping flapping_{tuning_};
    std::optional<LinkStall> stall_;
};

}  // namespace sedge::gateway::link
