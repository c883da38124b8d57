#include "node/core/links/link_survey.h"

#include <algorithm>
#include <utility>

#include "node/core/base/errors.h"
#include "node/core/links/link_edit.h"

namespace sedge::node {

LinkSurvey::LinkSurvey(const BrokerOptions& options, const Lifecycle& lifecycle, Responder& responder,
                       const Cluster& cluster, Forwarder& forwarder, const LinkKeyring& keyring,
                       const LinkDirectory& directory, LinkStatuses& statuses, const LinkAssignment& assignment)
    : options_(options),
      lifecycle_(lifecycle),
      responder_(responder),
      cluster_(cluster),
      forwarder_(forwarder),
      keyring_(keyring),
      directory_(directory),
      statuses_(statuses),
      assignment_(assignment) {}

void LinkSurvey::on_list(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                         const ListLinksRequest& request) {
    const bool is_known =
        request.link.empty() ? !directory_.all().empty() : directory_.value().find(request.link) != nullptr;
    if (Status status = is_known ? Status{} : check_informed(now); !status.ok())
        return responder_.reject(from, correlation_id, std::move(status));
    if (!is_known || !from.is_client() || !must_ask()) return respond(from, correlation_id, request.link);
    if (queries_.size() - own_queries_ >= kMaxQueries) {
        return responder_.reject(
            from, correlation_id,
            {ErrorCode::busy, "too many requests wait for the node that runs the links; try again"});
    }
    ask(now, {std::string(request.link), from, correlation_id});
}

void LinkSurvey::on_export(Now now, const ConnectionId& from, std::uint64_t correlation_id) {
    if (Status status = check_informed(now); !status.ok())
        return responder_.reject(from, correlation_id, std::move(status));
    ExportLinksResponse response;
    for (const StoredLink& each : directory_.all()) response.links.push_back(keyring_.export_link(each));
    responder_.respond(from, correlation_id, std::move(response));
}

Status LinkSurvey::check_informed(Now now) const {
    if (lifecycle_.knows_all_topics() || !cluster_.has_just_started(now)) return {};
    return {ErrorCode::not_leader, node_name(options_) + " may not know all links yet; try again"};
}

void LinkSurvey::respond(const ConnectionId& to, std::uint64_t correlation_id, std::string_view name) {
    ListLinksResponse response;
    // A peer must not take this node's copies for the runner's own reports.
    if (!to.is_client() && !assignment_.is_runner()) return responder_.respond(to, correlation_id, response);
    for (const StoredLink& each : directory_.all()) {
        const LinkDefinition& link = each.definition;
        if (!name.empty() && link.name != name) continue;
        response.links.push_back(
            {shown_link(link), cluster_.name_of(assignment_.runner()), statuses_.of(link, !name.empty())});
    }
    if (to.is_client() && !name.empty() && response.links.empty())
        return responder_.reject(to, correlation_id, unknown_link(name));
    responder_.respond(to, correlation_id, std::move(response));
}

void LinkSurvey::ask(Now now, Query query) {
    const std::uint64_t deadline_ms = now.monotonic_ms + std::max(kPatienceMs, cluster_.query_timeout_ms());
    const std::uint64_t number =
        forwarder_.query(deadline_ms, {assignment_.runner()}, 0, ListLinksRequest{query.link}, *this);
    if (!query.client) ++own_queries_;
    queries_.emplace(number, std::move(query));
}

void LinkSurvey::on_query_response(std::uint64_t query, NodeId node, ByteView response) {
    Query& over = finished_.emplace_back(std::move(queries_.extract(query).mapped()));
    if (!over.client) --own_queries_;
    over.node = node;
    Result<Response> decoded = decode_response(response, RequestBody(ListLinksRequest{}).index());
    if (!decoded.ok()) return;
    auto* list = std::get_if<ListLinksResponse>(&decoded->body);
    over.response = list == nullptr ? ListLinksResponse{} : std::move(*list);
}

void LinkSurvey::conclude(Now now, Query query) {
    const bool is_of_runner = query.node == assignment_.runner();
    if (is_of_runner && query.response) {
        for (LinkInfo& each : query.response->links) statuses_.update(now, std::move(each.status), !query.link.empty());
    } else if (is_of_runner && cluster_.is_alive(query.node)) {
        const LinkStall stall{"node_not_answering",
                              "node '" + cluster_.name_of(query.node) +
                                  "' runs the links but does not report their status; see `sedge cluster health`",
                              now.wall_ms};
        for (const StoredLink& each : directory_.all()) {
            LinkStatus status = statuses_.of(each.definition, false);
            if (!status.stall || status.stall->reason != stall.reason) status.stall = stall;
            status.state = LinkState::stalled;
            statuses_.update(now, std::move(status), false);
        }
    }
    if (!query.client) return;
    if (responder_.accounts().may_ask(*query.client)) return respond(*query.client, query.correlation_id, query.link);
    responder_.reject(*query.client, query.correlation_id, unread_answers());
}

void LinkSurvey::on_tick(Now now) {
    for (Query& each : std::exchange(finished_, {})) conclude(now, std::move(each));
    if (now.monotonic_ms < next_tick_ms()) return;
    next_round_ms_ = now.monotonic_ms + kIntervalMs;
    ask(now, {});
    for (const StoredLink& each : directory_.all()) {
        if (each.definition.keep_until_sent) ask(now, {each.definition.name});
    }
}

std::uint64_t LinkSurvey::next_tick_ms() const {
    if (!finished_.empty()) return 0;
    return must_ask() && own_queries_ == 0 ? next_round_ms_ : UINT64_MAX;
}

}  // namespace sedge::node
