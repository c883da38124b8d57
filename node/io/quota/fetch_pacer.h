// Wraps a client port, and passes the fetches of each user with a `bytes_out` quota through a FetchQueue. Everything
// else goes straight through. Event loop only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "node/io/net/client_port.h"
#include "node/io/quota/fetch_queue.h"

namespace sedge::node {

class FetchPacer final : public ClientPort {
  public:
    // Further fetches are answered at once. The rate still holds for them, because the socket enforces it.
    static constexpr std::size_t kMaxFetchesPerUser = 4'096, kMaxFetches = 16'384;

    // Returns a principal's `bytes_out` quota, or 0. Called for every message.
    using RateOf = std::function<std::uint64_t(const Principal&)>;

    // `port` must outlive the pacer.
    FetchPacer(ClientPort& port, RateOf rate_of);

    bool receive(Request& request) override;
    void release_request() override { port_.release_request(); }
    bool send(Send&& response, std::uint64_t now_ms) override;
    void collect_taken(const Taken& taken) override;
    void forget_idle(std::uint64_t now_ms, const Taken& taken) override;

    int fd() const override { return port_.fd(); }
    bool has_input() override { return port_.has_input() || !repeats_.empty(); }
    std::vector<int> event_fds() const override { return port_.event_fds(); }
    void maintain() override { port_.maintain(); }
    void on_turn(Now now) override;
    std::uint64_t next_turn_ms() const override;
    void begin_drain() override { port_.begin_drain(); }
    bool is_drained() const override { return port_.is_drained(); }
    void on_access_changed() override { port_.on_access_changed(); }
    std::string address_of(const ConnectionId& client) override { return port_.address_of(client); }

  private:
    // A request of one frame.
    class RepeatedRequest final : public InboundMessage {
      public:
        void assign(Buffer request) { request_ = std::move(request); }
        std::size_t frames() const override { return 1; }
        MutableBytes bytes(std::size_t /*frame*/) override { return request_; }
        SharedBytes share(std::size_t /*frame*/) override { return SharedBytes::copy_of(request_); }

      private:
        Buffer request_;
    };

    FetchQueue* find_queue(const Principal& principal);
    void announce_if_fetch(const Request& request, std::uint64_t rate);
    Taken observing(const Taken& taken);
    void review_queues();

    ClientPort& port_;
    const RateOf rate_of_;
    std::uint64_t now_ms_ = 0;
    std::uint64_t review_at_ms_ = UINT64_MAX;
    std::map<Principal, FetchQueue> queues_;
    std::deque<FetchQueue::Repeat> repeats_;
    RepeatedRequest repeated_;
};

}  // namespace sedge::node
