// Runs the links that the core assigns to this node (docs/reference/links.md). To the event loop, the link engine is a
// client that sends native requests. The port has no thread or socket until the node gets a link. Event loop only.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "node/core/links/link_board.h"
#include "node/io/net/client_port.h"
#include "node/io/net/network_thread.h"
#include "node/io/net/request_message.h"
#include "node/io/os/poller.h"

namespace sedge::node {

class LinkPort final : public ClientPort {
  public:
    // The arguments must outlive the port. `disk_free_bytes` is UINT64_MAX while unknown.
    // Throws std::system_error if the process is out of descriptors.
    LinkPort(NetworkThread& network, LinkBoard& board, const std::atomic<std::uint64_t>& disk_free_bytes);
    ~LinkPort() override;
    LinkPort(const LinkPort&) = delete;
    LinkPort& operator=(const LinkPort&) = delete;

    bool receive(Request& request) override;
    void release_request() override { message_.clear(); }
    // The engine bounds its own memory, so a response counts as taken at once.
    bool send(Send&& response, std::uint64_t now_ms) override;
    void collect_taken(const Taken& /*taken*/) override {}
    void forget_idle(std::uint64_t /*now_ms*/, const Taken& /*taken*/) override {}
    int fd() const override { return poller_.fd(); }
    bool has_input() override { return channel_.has_request(); }
    std::vector<int> event_fds() const override { return {}; }
    void maintain() override {}
    void on_age_clock(const AgeClock& clock) override { age_clock_ = clock; }
    void on_turn(Now now) override;
    std::uint64_t next_turn_ms() const override;
    // Links need no draining, because the receivers hold the cursors.
    void begin_drain() override;

  private:
    class Running;

    void follow_board();

    NetworkThread& network_;
    LinkBoard& board_;
    const std::atomic<std::uint64_t>& disk_free_bytes_;
    Poller poller_;
    // It outlives each Running, so a late response never meets a reused correlation id.
    gateway::RequestChannel channel_;
    RequestMessage message_;
    std::unique_ptr<Running> running_;  // null while the node has no link
    AgeClock age_clock_;
    std::uint64_t version_ = 0;
    bool is_stopping_ = false;
};

}  // namespace sedge::node
