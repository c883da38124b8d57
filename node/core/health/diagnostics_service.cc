#include "node/core/health/diagnostics_service.h"

#include "node/core/base/errors.h"

namespace sedge::node {

void DiagnosticsService::on_request(Now now, const ConnectionId& from, const Request& request,
                                    InboundMessage& message) {
    const std::string_view node = std::get<DiagnosticsRequest>(request.body).node;
    Status status;
    if (!node.empty() && node != options_.node_name) {
        status = forward(now, from, request, message);
    } else if (waiting_.size() >= kMaxWaiting) {
        status = {ErrorCode::busy, "too many requests for diagnostics wait; try again"};
    } else {
        waiting_.emplace_back(from, request.correlation_id);
    }
    if (!status.ok()) responder_.reject(from, request.correlation_id, std::move(status));
}

Status DiagnosticsService::forward(Now now, const ConnectionId& from, const Request& request, InboundMessage& message) {
    const std::string_view node = std::get<DiagnosticsRequest>(request.body).node;
    const Member* member = cluster_.member(node);
    const std::string name = "node '" + std::string(excerpt(node)) + "'";
    if (member == nullptr) return {ErrorCode::bad_request, "the mesh has no " + name};
    if (!from.is_client() || member->id == options_.node_id || !cluster_.is_alive(member->id))
        return {ErrorCode::timed_out, node_name(options_) + " cannot reach " + name};
    return forwarder_.forward(now, from, request, message, {member->id});
}

void DiagnosticsService::on_texts(std::vector<std::pair<std::string, std::string>> files) {
    const ResponseBody response = DiagnosticsResponse{options_.node_name, std::move(files)};
    for (const auto& [to, correlation_id] : std::exchange(waiting_, {}))
        responder_.respond(to, correlation_id, response);
}

}  // namespace sedge::node
