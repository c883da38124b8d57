#include "node/core/links/link_service.h"

#include <utility>

#include "node/core/base/feature_level.h"
#include "node/core/base/mesh_limits.h"
#include "node/core/links/link_report.h"
#include "schema/remote/remote_rules.h"

namespace sedge::node {
namespace {

std::string link_endpoint_of(std::string_view remote) {
    constexpr std::string_view kLocalhost = "localhost:";
    if (!remote.starts_with(kLocalhost)) return "tcp://" + std::string(remote);
    return "tcp://127.0.0.1:" + std::string(remote.substr(kLocalhost.size()));
}

}  // namespace

LinkService::LinkService(Responder& responder, WriteQueue& writes, const Cluster& cluster, const VoterManager& voters,
                         const LinkKeyring& keyring, LinkProposer& proposer)
    : responder_(responder),
      writes_(writes),
      cluster_(cluster),
      voters_(voters),
      keyring_(keyring),
      proposer_(proposer) {}

void LinkService::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const CreateLinkRequest& request) {
    Status status = check_link(request.link);
    if (status.ok()) status = check_link_credentials(request.link, request.credentials);
    if (status.ok()) status = check_remotes(request.link);
    if (status.ok()) status = check_start(request.link);
    if (status.ok()) status = check_capacity(now);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    Result<StoredLink> link = keyring_.seal(request);
    if (!link.ok()) return responder_.reject(from, correlation_id, link.status());
    const LinkEdit::Kind kind = request.replace ? LinkEdit::Kind::replace : LinkEdit::Kind::create;
    propose(now, from, correlation_id, {kind, request.link.name, std::move(link).value()});
}

void LinkService::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const AlterLinkRequest& request) {
    propose(now, from, correlation_id,
            {LinkEdit::Kind::alter, std::string(request.link), {}, request.paused, request.rate, request.priority});
}

void LinkService::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const DeleteLinkRequest& request) {
    propose(now, from, correlation_id, {LinkEdit::Kind::erase, std::string(request.link)});
}

void LinkService::propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, LinkEdit edit) {
    Status status = check_link_name(edit.name).ok() ? check_mesh(now) : unknown_link(edit.name);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    std::string warning = unsealed_secret_text(edit.link, keyring_);
    proposer_.propose(now, from, correlation_id, std::move(edit), std::move(warning));
}

Status LinkService::check_mesh(Now now) const {
    if (cluster_.feature_level() < kFeatureLevel2) {
        for (const Member& each : cluster_.members()) {
            // The facts of a member that this node has only heard of are still empty.
            if (each.facts.version.empty() || feature_level_of(each) >= kFeatureLevel2) continue;
            if (cluster_.is_replaced_by_namesake(each.id)) continue;
            return {ErrorCode::invalid_config,
                    "node '" + each.facts.name + "' is too old to store links; upgrade all nodes first"};
        }
    }
    if (!cluster_.has_majority(now))
        return {ErrorCode::unconfirmed, "nothing was changed: " + voters_.advice_without_majority()};
    if (cluster_.feature_level() >= kFeatureLevel2) return {};
    return {ErrorCode::busy, "the mesh is about to raise its feature level; try again"};
}

Status LinkService::check_start(const LinkDefinition& link) const {
    if (!link.keys.empty()) return cluster_.check_level_3("limit a link to some keys");
    if (is_extended(link))
        return cluster_.check_level_3("run a link to another system, through a proxy or with an invitation");
    if (!link.from_end && link.from_ms == 0) return {};
    return cluster_.check_level_3("start a link at the end or at a time");
}

// The runner notices other addresses of this mesh by the mesh id, once it has connected.
Status LinkService::check_remotes(const LinkDefinition& link) const {
    for (const Member& member : cluster_.members()) {
        for (const std::string& remote : link.remotes) {
            if (!member.is_living() || link_endpoint_of(remote) != member.facts.client_address) continue;
            return {ErrorCode::invalid_config, "remote: " + remote + " is node '" + member.facts.name +
                                                   "' of this mesh; a link cannot lead to its own mesh"};
        }
    }
    return {};
}

Status LinkService::check_capacity(Now now) {
    if (cluster_.registers().is_full(cluster_.smallest_segment_bytes() / mesh_limits::kCheckpointShare)) {
        return {
            ErrorCode::invalid_config,
            "the space for links, users and topics is full; start the nodes with larger segments (--segment-bytes)"};
    }
    // On a full disk, the rest of the segment is kept for votes that matter more.
    return writes_.ensure_capacity(now, kEmptyEntryBytes, RoomFor::records);
}

}  // namespace sedge::node
