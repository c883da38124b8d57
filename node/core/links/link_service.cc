#include "node/core/links/link_service.h"

#include <algorithm>
#include <utility>

#include "node/core/api/feature_level.h"
#include "node/core/base/mesh_limits.h"
#include "node/core/links/link_report.h"
#include "node/core/log/catalogue.h"
#include "schema/remote/remote_rules.h"
#include "schema/support/utf8.h"

namespace sedge::node {
namespace {

std::vector<CopiedRange> ends_of_topic(const TopicInfo& topic, const std::string& own_name) {
    std::vector<CopiedRange> ends;
    for (const PartitionInfo& each : topic.partitions) {
        // Only its own node knows the epoch of a partition without replicas.
        const bool knows_epoch = each.epoch != Epoch{} && (each.replicas.size() > 1 || each.leader == own_name);
        const Offset end = each.stable_end.value_or(each.high_watermark);
        if (end != Offset{})
            ends.push_back(
                {source_tag(topic.id, each.partition), knows_epoch ? each.epoch : Epoch{UINT32_MAX}, {}, end});
    }
    return ends;
}

bool has_too_many(const std::optional<std::vector<CopiedRange>>& starts) {
    return starts && starts->size() > limits::kMaxLinkStarts;
}

bool is_valid_note(const DeletedSource& source) {
    const bool is_named_well =
        source.topic.empty() ? source.unsent.value_or(0) == 0 : check_topic_name(source.topic).ok();
    return is_named_well && source.logs.size() <= limits::kMaxPartitionsPerTopic;
}

Status check_link_memory(const LinkMemory& memory) {
    if (std::max(memory.session_mesh.size(), memory.far_id.size()) > limits::kMaxMeshIdBytes ||
        memory.subscribed_as.size() > limits::kMaxRemoteTextBytes ||
        !is_utf8(as_bytes(memory.session_mesh + " " + memory.subscribed_as + " " + memory.far_id)) ||
        !std::ranges::all_of(memory.deleted, is_valid_note) || has_too_many(memory.push_starts) ||
        has_too_many(memory.pull_starts))
        return {ErrorCode::invalid_config, "a link's memory exceeds its limits"};
    return {};
}

std::string link_endpoint_of(std::string_view remote) {
    constexpr std::string_view kLocalhost = "localhost:";
    if (!remote.starts_with(kLocalhost)) return "tcp://" + std::string(remote);
    return "tcp://127.0.0.1:" + std::string(remote.substr(kLocalhost.size()));
}

}  // namespace

LinkService::LinkService(const CoreContext& context, OwnRequests& requests, Responder& responder, WriteQueue& writes,
                         const Cluster& cluster, const VoterManager& voters, const LinkKeyring& keyring,
                         const LinkDirectory& directory, LinkProposer& proposer)
    : options_(context.options),
      catalogue_(context.catalogue),
      requests_(requests),
      responder_(responder),
      writes_(writes),
      cluster_(cluster),
      voters_(voters),
      keyring_(keyring),
      directory_(directory),
      proposer_(proposer) {}

Result<StoredLink> LinkService::seal_checked(Now now, CreateLinkRequest request) {
    std::string kept_key;
    if (const StoredLink* old = request.keeps_secrets ? directory_.value().find(request.link.name) : nullptr) {
        if (Status status = keyring_.keep_secrets(*old, request, kept_key); !status.ok()) return status;
    }
    Status status = check_link(request.link);
    if (status.ok() && needs_feature_level_5(request.link))
        status = cluster_.check_level(kFeatureLevel5, "run a link with --key-prefix or --pull-as");
    if (status.ok()) status = check_link_credentials(request.link, request.credentials);
    if (status.ok()) status = check_remotes(request.link);
    if (status.ok()) status = check_capacity(now);
    return status.ok() ? keyring_.seal(request) : status;
}

void LinkService::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const CreateLinkRequest& request) {
    Result<StoredLink> link = seal_checked(now, request);
    if (!link.ok()) return responder_.reject(from, correlation_id, link.status());
    const LinkEdit::Kind kind = request.replace ? LinkEdit::Kind::replace : LinkEdit::Kind::create;
    LinkEdit edit{kind, request.link.name, std::move(link).value()};
    edit.link.definition.memory = {options_.mesh_id};
    edit.is_check = request.check_only;
    if (request.link.from_end && !request.link.push.empty())
        return read_ends(now, from, correlation_id, std::move(edit));
    propose(now, from, correlation_id, std::move(edit));
}

// A partition whose leader is silent counts with what this node has of it, so the link begins too early at worst.
void LinkService::read_ends(Now now, const ConnectionId& from, std::uint64_t correlation_id, LinkEdit edit) {
    std::vector<std::string_view> topics;
    for (const auto& [name, topic] : catalogue_.topics()) {
        if (link_matches(edit.link.definition.push, name)) topics.emplace_back(name);
    }
    edit.ends.emplace();
    if (topics.empty()) return propose(now, from, correlation_id, std::move(edit));
    if (!responder_.accounts().begin_wait(from))
        return responder_.reject(from, correlation_id, {ErrorCode::busy, "too many requests wait; try again"});
    const auto shared = std::make_shared<LinkEdit>(std::move(edit));
    for (const std::string_view topic : topics) {
        const auto on_topic = [this, from, correlation_id, shared, name = std::string(topic), count = topics.size()](
                                  Now later, const ResponseBody& response, const auto& /*batches*/) {
            const auto* described = std::get_if<TopicResponse>(&response);
            shared->ends->emplace(
                name, ends_of_topic(described != nullptr ? described->topic : TopicInfo{}, options_.node_name));
            if (shared->ends->size() < count) return;
            responder_.accounts().end_wait(from);
            propose(later, from, correlation_id, *shared);
        };
        requests_.ask(DescribeTopicRequest{topic}, on_topic);
    }
}

void LinkService::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const NoteLinkRequest& request) {
    const LinkMemory& memory = request.memory;
    Status status = check_link_memory(memory);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    LinkEdit edit{
        .kind = LinkEdit::Kind::note, .name = std::string(request.link), .noted_id = request.id, .noted = memory};
    edit.noted.mesh_id = options_.mesh_id;
    for (DeletedSource& each : edit.noted.deleted) each.noted_ms = now.wall_ms;
    propose(now, from, correlation_id, std::move(edit));
}

void LinkService::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const RestoreLinkRequest& request) {
    const LinkDefinition& given = request.sealed.link;
    Status status = check_link(given);
    if (status.ok()) status = check_link_memory(given.memory);
    if (status.ok()) status = check_remotes(given);
    if (status.ok()) status = cluster_.check_level(kFeatureLevel5, "restore a link");
    if (status.ok()) status = check_capacity(now);
    Result<StoredLink> link = status.ok() ? LinkKeyring::import_link(request.sealed) : status;
    if (!link.ok()) return responder_.reject(from, correlation_id, link.status());
    link->awaits_resume = link->definition.paused = true;
    link->definition.memory.mesh_id = options_.mesh_id;
    link->definition.memory.deleted.clear();
    propose(now, from, correlation_id, {LinkEdit::Kind::restore, given.name, std::move(link).value()});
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
    if (edit.kind == LinkEdit::Kind::restore) return proposer_.propose(now, from, correlation_id, std::move(edit), {});
    std::string warning = unsealed_secret_text(edit.link, keyring_);
    if (edit.link.definition.from_end && !edit.link.definition.pull.empty() && !now.wall_is_trusted) {
        warning.append(warning.empty() ? "" : "; ")
            .append(
                "this node's clock is not synchronised, and decides where a pull from the end begins; if it is "
                "behind, older records arrive too. --from TIME needs no clock");
    }
    proposer_.propose(now, from, correlation_id, std::move(edit), std::move(warning));
}

Status LinkService::check_mesh(Now now) const {
    if (cluster_.has_majority(now)) return {};
    return {ErrorCode::unconfirmed, "nothing was changed: " + voters_.advice_without_majority()};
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
