#include "node/core/readers/pull_positions_service.h"

#include "node/core/log/catalogue.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxRunningNotes = 64;

}  // namespace

// As a hub names its sites: by the user, or else by the mesh.
Result<std::string> PullPositionsService::group_of(const ConnectionId& from,
                                                   const NotePositionsRequest& request) const {
    const bool is_user = from.principal.kind == Principal::Kind::user;
    if (!from.is_client() || (!is_user && !users_.is_unrestricted(from.principal)))
        return Status{ErrorCode::bad_request, "only a link itself can note its positions"};
    if (!check_user_name(request.mesh_id).ok() || request.link.size() > limits::kMaxLinkNameBytes ||
        !check_group_name(request.link).ok())
        return Status{ErrorCode::bad_request, "positions need the mesh id and the name of their link"};
    const std::string_view site = is_user ? users_.name_of(from.principal) : request.mesh_id;
    return std::string(kPullGroupPrefix).append(site).append("/").append(request.link);
}

// A topic that is gone or forbidden must not keep the others from being noted.
void PullPositionsService::on_request(const ConnectionId& from, std::uint64_t correlation_id,
                                      const NotePositionsRequest& request) {
    const Result<std::string> group = group_of(from, request);
    if (!group.ok()) return responder_.reject(from, correlation_id, group.status());
    CommitOffsetsRequest commit{.group = *group, .member = {}, .offsets = {}, .is_classic = true};
    for (const GroupOffset& each : request.offsets) {
        if ((catalogue_.find(each.topic) != nullptr || each.topic.find('*') != std::string_view::npos) &&
            users_.allows(from.principal, Operation::read, ResourceKind::topic, each.topic))
            commit.offsets.push_back(each);
    }
    const bool is_question = request.offsets.empty();
    if (is_question ? lacks_groups() : commit.offsets.empty())
        return responder_.respond(from, correlation_id, DescribeGroupResponse{});
    if (running_ >= kMaxRunningNotes || !responder_.accounts().begin_wait(from))
        return responder_.reject(from, correlation_id,
                                 {ErrorCode::busy, "too many positions are being noted; try again"});
    ++running_;
    requests_.ask(is_question ? RequestBody(DescribeGroupRequest{*group}) : RequestBody(commit),
                  [this, from, correlation_id](Now, const ResponseBody& response, const auto& /*batches*/) {
                      --running_;
                      responder_.accounts().end_wait(from);
                      const auto* error = std::get_if<ErrorResponse>(&response);
                      if (const auto* noted = std::get_if<DescribeGroupResponse>(&response))
                          return responder_.respond(from, correlation_id, *noted);
                      if (error == nullptr || error->status.code == ErrorCode::unknown_group)
                          return responder_.respond(from, correlation_id, DescribeGroupResponse{});
                      // The link is to repeat the request here, and not to look for the coordinator.
                      const ErrorCode code = is_retriable(error->status.code) ? ErrorCode::busy : error->status.code;
                      responder_.reject(from, correlation_id, {code, error->status.message});
                  });
}

}  // namespace sedge::node
