// The HTTP port: /healthz, /metrics, the console and the JSON API. /healthz answers whatever the event loop does. Only
// on the listener's thread, unless a method says otherwise.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string>

#include "node/gateway/http/http_policy.h"
#include "node/io/http/snapshot_board.h"
#include "node/io/listener/connection_listener.h"
#include "schema/support/fair_shares.h"

namespace sedge::node {

class HttpListener final : public ConnectionListener {
  public:
    // Serves at once; the API responds with 503 until `board`, which must outlive the listener, has a snapshot.
    static Result<Handle> open(const ListenerSurroundings& surroundings, const SnapshotBoard& board);

    void add_metrics(std::vector<Metric>& metrics) const override;
    void add_limit_uses(std::vector<LimitUse>& uses) const override;

    // --- For connections ---
    const gateway::HttpPolicy& policy() const { return policy_; }
    const SnapshotBoard& board() const { return board_; }
    Status check_capacity(const StreamConnection& asking, std::string_view user);
    // May close stalled connections other than `asking`.
    bool has_memory(const StreamConnection& asking);
    // Tells the node's other ports what the connections hold.
    void count_memory();
    void count_response(int status);
    void log_failed_handshake(const std::string& address, const std::string& cause);

  private:
    HttpListener(const ListenerSurroundings& surroundings, const SnapshotBoard& board);
    void on_attached(Broker& broker, const std::string& mesh_id) override;
    std::shared_ptr<StreamConnection> make_connection(std::uint64_t client, StreamSocket socket) override;
    void on_connection_gone() override { count_memory(); }

    const gateway::HttpPolicy policy_;
    const SnapshotBoard& board_;
    LimitLog request_limit_{"http_requests", "further API requests get 503 until others end"};
    LimitLog memory_limit_{"http_memory", "large API requests get 503, and stalled HTTP connections are closed"};
    FairShares shares_;
    // For health, which runs on another thread.
    std::atomic<bool> are_requests_full_ = false;
    std::atomic<std::uint64_t> rejected_requests_ = 0, user_over_share_ = 0;
    LogPacer handshake_lines_;
    std::array<std::atomic<std::uint64_t>, 4> responses_{};  // 2xx to 5xx
};

}  // namespace sedge::node
