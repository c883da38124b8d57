// Serves cluster_health. A client's request starts or joins a survey of the living peers (health_survey.h); a peer's
// request gets the problems that only this node can know.
//
// The mesh is not healthy while a living peer's problems are unknown. So that neither a lost message nor a slow link
// raises that alarm, a silent peer gets the request a second time, with a longer deadline.
#pragma once

#include <cstdint>
#include <vector>

#include "node/core/access/authorizer.h"
#include "node/core/base/part.h"
#include "node/core/health/health_notes.h"
#include "node/core/health/health_reporter.h"
#include "node/core/health/health_survey.h"
#include "node/core/requests/forwarding/forwarder.h"

namespace sedge::node {

class HealthService final : public Part, private QueryListener {
  public:
    // The second wait grows on long links. Together they stay below a client's default timeout of 10 s.
    static constexpr std::uint64_t kFirstWaitMs = 1'000, kSecondWaitMs = 4'000;

    HealthService(const BrokerOptions& options, const Lifecycle& lifecycle, Responder& responder,
                  const Cluster& cluster, Forwarder& forwarder, const HealthReporter& reporter,
                  const HealthNotes& notes, const Authorizer& authorizer)
        : options_(options),
          lifecycle_(lifecycle),
          responder_(responder),
          cluster_(cluster),
          forwarder_(forwarder),
          reporter_(reporter),
          notes_(notes),
          authorizer_(authorizer) {}

    void on_cluster_health(Now now, const ConnectionId& from, std::uint64_t correlation_id);
    // Repeats the requests that have timed out, and responds to the clients of a complete survey.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override { return survey_.is_complete() || !silent_.empty() ? 0 : UINT64_MAX; }

  private:
    // False if there is no peer to survey.
    bool begin_survey(Now now);
    void repeat_requests(Now now);
    void respond(const ConnectionId& to, std::uint64_t correlation_id, ClusterHealthResponse health);
    void on_query_response(std::uint64_t query, NodeId node, ByteView response) override;

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Responder& responder_;
    const Cluster& cluster_;
    Forwarder& forwarder_;
    const HealthReporter& reporter_;
    const HealthNotes& notes_;
    const Authorizer& authorizer_;

    HealthSurvey survey_;  // running while it has clients
    std::uint64_t first_query_ = 0;
    std::vector<NodeId> silent_;  // living peers whose first request has timed out
};

}  // namespace sedge::node
