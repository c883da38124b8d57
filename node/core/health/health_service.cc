#include "node/core/health/health_service.h"

#include <algorithm>
#include <utility>

#include "node/core/base/errors.h"
#include "node/core/base/health_text.h"
#include "node/core/base/mesh_limits.h"

namespace sedge::node {

void HealthService::on_cluster_health(Now now, const ConnectionId& from, std::uint64_t correlation_id) {
    if (from.is_client() && (!survey_.clients().empty() || begin_survey(now))) {
        if (survey_.clients().size() < HealthSurvey::kMaxClients) return survey_.add_client({from, correlation_id});
        return responder_.reject(from, correlation_id,
                                 {ErrorCode::busy, "too many health requests wait for other nodes; try again"});
    }
    std::vector<HealthProblem> problems = reporter_.problems(now);
    if (!from.is_client())
        std::erase_if(problems, [this](const HealthProblem& each) { return !is_node_local(each, options_.node_name); });
    const bool is_healthy = std::ranges::none_of(problems, needs_action);
    responder_.respond(from, correlation_id, ClusterHealthResponse{is_healthy, std::move(problems)});
}

bool HealthService::begin_survey(Now now) {
    if (!cluster_.has_started() || !lifecycle_.may_gossip()) return false;
    const std::vector<NodeId> peers = cluster_.living_peers();
    if (peers.empty()) return false;
    std::map<NodeId, std::string> names;
    for (const NodeId peer : peers) names.emplace(peer, cluster_.name_of(peer));
    const std::uint64_t deadline_ms = now.monotonic_ms + mesh_limits::kDescribePatienceMs;
    survey_.begin(forwarder_.query(deadline_ms, peers, 0, ClusterHealthRequest{}, *this), std::move(names));
    return true;
}

void HealthService::on_tick(Now now) {
    if (!survey_.is_complete()) return;
    const HealthSurvey done = std::exchange(survey_, {});
    const ResponseBody response = done.merged(options_.node_name, reporter_.problems(now));
    for (const HealthSurvey::Client& client : done.clients()) {
        if (responder_.accounts().may_ask(client.from))
            responder_.respond(client.from, client.correlation_id, response);
        else
            responder_.reject(client.from, client.correlation_id, unread_answers());
    }
}

}  // namespace sedge::node
