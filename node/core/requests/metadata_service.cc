#include "node/core/requests/metadata_service.h"

#include <algorithm>
#include <cassert>
#include <set>

#include "node/core/api/feature_level.h"
#include "node/core/base/errors.h"
#include "node/core/base/mesh_limits.h"
#include "node/core/log/topic/placement.h"

namespace sedge::node {
namespace {

const char* member_state_text(MemberState state) {
    switch (state) {
        case MemberState::alive: return "alive";
        case MemberState::suspect: return "suspect";
        case MemberState::dead: return "dead";
        case MemberState::left: return "left";
    }
    return "";
}

const char* retirement_text(const Retirement* retirement) {
    if (retirement == nullptr) return "";
    if (retirement->is_removal()) return "removing";
    return retirement->stage == Retirement::Stage::drained ? "drained" : "draining";
}

// An upper bound for the topic's size in a metadata response. A partition names its leader, its replicas and its ISR.
std::size_t metadata_bytes(const TopicDescription& topic) {
    constexpr std::size_t kFixedBytes = 100;
    std::size_t name_bytes = topic.nodes.empty() ? limits::kMaxNodeNameBytes : 0;
    for (const std::string& node : topic.nodes) name_bytes = std::max(name_bytes, node.size());
    std::size_t bytes = kFixedBytes + topic.name.size() +
                        topic.partitions * (kFixedBytes + (2 * ring_replicas_of(topic) + 1) * (name_bytes + 2));
    for (const auto& [index, exception] : topic.placement.exceptions)
        for (const std::string& node : exception.holders) bytes += 4 * (node.size() + 2);
    return bytes;
}

}  // namespace

MetadataService::MetadataService(const CoreContext& context, Responder& responder, const Cluster& cluster,
                                 VoterLookups& voters, const StartupFencing& fencing,
                                 const PartitionDirectory& directory, const TopicDescriber& describer,
                                 Forwarder& forwarder, const RequestRouter& router, const Authorizer& authorizer)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      catalogue_(context.catalogue),
      responder_(responder),
      cluster_(cluster),
      voters_(voters),
      fencing_(fencing),
      directory_(directory),
      describer_(describer),
      forwarder_(forwarder),
      router_(router),
      authorizer_(authorizer) {}

// --- The node and the mesh ---

void MetadataService::on_hello(const ConnectionId& from, std::uint64_t correlation_id) {
    const Quota quota = authorizer_.quota_of(from);
    responder_.respond(from, correlation_id,
                       HelloResponse{limits::kProtocolVersion, limits::kNewestProtocolVersion, options_.node_name,
                                     options_.mesh_id, options_.software, limits::kMaxFrameBytes,
                                     limits::kMaxBatchBytes, quota.bytes_in, quota.bytes_out});
}

void MetadataService::on_cluster_info(const ConnectionId& from, std::uint64_t correlation_id) {
    const VoterSet& voters = cluster_.registers().voters();
    ClusterInfoResponse info{
        options_.mesh_id, nodes(from), voters.number, static_cast<std::uint32_t>(voters.voters.size()), {}};
    info.feature_level = cluster_.feature_level();
    const std::vector<Member> members = cluster_.members();
    for (const AcceptorId id : voters.next) {
        const auto owner =
            std::find_if(members.begin(), members.end(), [&](const Member& each) { return each.facts.acceptor == id; });
        info.next_voters.push_back(owner == members.end() ? "unknown" : owner->facts.name);
    }
    // A node that has stopped cleanly may be no member any more. Clients wait until it is gone from this list.
    for (const Retirement& each : cluster_.membership().retirements().retiring) {
        if (cluster_.member(each.name) == nullptr)
            info.nodes.push_back({each.name, {}, "left", {}, false, {}, retirement_text(&each)});
    }
    responder_.respond(from, correlation_id, info);
}

std::vector<NodeInfo> MetadataService::nodes(const ConnectionId& client) const {
    // Voters that an unfinished change adds do not count, because the mesh still needs a majority of the old ones.
    const std::vector<AcceptorId>& voters = cluster_.registers().voters().voters;
    std::vector<NodeInfo> out;
    for (const Member& each : cluster_.members()) {
        const NodeFacts& facts = each.facts;
        // A node that came back with an empty disk has two ids. Only the living one is shown.
        const Member* newest = cluster_.member(facts.name);
        if (newest != nullptr && newest->id != each.id && !each.is_living()) continue;
        // A starting node has the members' states from its journal, where they may be long out of date.
        const bool is_unconfirmed =
            each.id != options_.node_id && each.is_living() && fencing_.awaits_response_of(each.id);
        const MemberState state = is_unconfirmed ? MemberState::suspect : each.state;
        const bool votes =
            facts.acceptor != AcceptorId{} && std::binary_search(voters.begin(), voters.end(), facts.acceptor);
        out.push_back({facts.name, facts.client_address, member_state_text(state), facts.version, votes, facts.labels,
                       retirement_text(cluster_.membership().retirements().find(facts.name))});
        // These labels matter only to other nodes. The label of damage names topics.
        std::erase_if(out.back().labels, [&](const auto& label) {
            return label.first == kFeatureLevelLabel || label.first == kSegmentLabel || label.first == kMemoryLabel ||
                   (label.first == kDamageLabel && authorizer_.is_restricted(client));
        });
    }
    return out;
}

// --- Topics ---

// Adds all names that the client may see, or with `after` one page of those that follow it.
// True if more pages follow.
bool MetadataService::list_topics(const ConnectionId& client, std::optional<std::string_view> after,
                                  std::set<std::string_view>& names) const {
    constexpr std::size_t kPageBytes = 2u << 20;
    std::size_t bytes = 0;
    for (auto at = catalogue_.topics().upper_bound(after.value_or("")); at != catalogue_.topics().end(); ++at) {
        if (!authorizer_.may_see(client, ResourceKind::topic, at->first)) continue;
        bytes += metadata_bytes(at->second->description);
        if (after && !names.empty() && bytes > kPageBytes) return true;
        names.insert(at->first);
    }
    return false;
}

void MetadataService::on_metadata(const ConnectionId& from, std::uint64_t correlation_id,
                                  const MetadataRequest& request) {
    MetadataResponse response{nodes(from), {}, {}};
    std::set<std::string_view> names(request.topics.begin(), request.topics.end());
    if (request.topics.empty()) response.more = list_topics(from, request.after, names);
    for (const std::string_view name : names) {
        const Topic* topic = catalogue_.find(name);
        if (topic != nullptr && authorizer_.may_see(from, ResourceKind::topic, name))
            response.topics.push_back(describer_.placement(*topic));
        else
            response.unknown.emplace_back(name);
    }
    if (!response.unknown.empty() && !lifecycle_.knows_all_topics())
        return responder_.reject(from, correlation_id, no_topic(response.unknown.front()));
    // A node that has just joined knows no topics yet, and an empty list would claim that the mesh has none.
    if (catalogue_.size() == 0 && cluster_.registers().voters().number == 0 && !lifecycle_.may_replicate())
        return responder_.reject(from, correlation_id, no_topic(""));
    responder_.respond(from, correlation_id, response);
}

void MetadataService::on_describe_topic(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                                        const DescribeTopicRequest& request) {
    if (!from.stamp.asks_voters) return describe(now, from, correlation_id, request);
    const std::string name(request.topic);
    const auto then = [this, from, correlation_id, name, operation = request.operation](Now later, Status status) {
        if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
        describe(later, from, correlation_id, {name, operation});
    };
    voters_.confirm_topic(now, name, then);
}

void MetadataService::describe(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                               const DescribeTopicRequest& request) {
    const Topic* topic = catalogue_.find(request.topic);
    if (topic == nullptr) return responder_.reject(from, correlation_id, no_topic(request.topic));
    const std::vector<NodeId> leaders = from.is_client() ? remote_leaders(*topic) : std::vector<NodeId>();
    const bool with_ancestors = request.operation == Operation::read || request.operation == Operation::write;
    if (leaders.empty() || !forwarder_.has_capacity_for(leaders.size()))
        return responder_.respond(from, correlation_id, TopicResponse{describer_.details(*topic, with_ancestors)});
    const std::uint64_t query =
        forwarder_.query(now.monotonic_ms + cluster_.query_timeout_ms(), leaders, correlation_id, request, *this);
    pending_.emplace(
        query, PendingDescription{from, correlation_id, topic->description.id, leaders.size(), {}, with_ancestors});
}

std::vector<NodeId> MetadataService::remote_leaders(const Topic& topic) const {
    if (topic.is_local) return {};
    std::set<NodeId> leaders;
    for (const auto& partition : topic.partitions) {
        if (directory_.leads_here(topic, partition->id.partition)) continue;
        if (const auto leader = router_.remote_leader(topic, partition->id.partition)) leaders.insert(*leader);
    }
    return {leaders.begin(), leaders.end()};
}

// A node describes all partitions, but only those that it leads count.
void MetadataService::on_query_response(std::uint64_t query, NodeId node, ByteView response) {
    const auto found = pending_.find(query);
    assert(found != pending_.end() && found->second.awaited_leaders > 0);
    PendingDescription& description = found->second;
    const Topic* topic = catalogue_.find(description.topic);
    const auto decoded = decode_response(response, RequestBody(DescribeTopicRequest{}).index());
    const auto* reported = decoded.ok() ? std::get_if<TopicResponse>(&decoded->body) : nullptr;
    if (reported != nullptr && topic != nullptr) {
        const std::string name = cluster_.name_of(node);
        for (const PartitionInfo& each : reported->topic.partitions)
            if (each.leader == name && description.logs.size() < topic->partitions.size())
                description.logs.push_back(
                    {each.partition, each.start, each.end, each.high_watermark, each.bytes, each.stable_end});
    }
    if (--description.awaited_leaders > 0) return;
    finish(description);
    pending_.erase(found);
}

void MetadataService::finish(const PendingDescription& description) {
    const Topic* topic = catalogue_.find(description.topic);
    if (topic == nullptr) return responder_.reject(description.from, description.correlation_id, topic_deleted());
    if (!responder_.accounts().may_ask(description.from))
        return responder_.reject(description.from, description.correlation_id, unread_answers());
    TopicInfo info = describer_.details(*topic, description.with_ancestors);
    for (const LeaderLog& log : description.logs) {
        if (log.partition.value >= info.partitions.size()) continue;
        PartitionInfo& partition = info.partitions[log.partition.value];
        partition.start = log.start;
        partition.end = log.end;
        partition.high_watermark = log.high_watermark;
        partition.bytes = log.bytes;
        partition.stable_end = log.stable_end;
    }
    responder_.respond(description.from, description.correlation_id, TopicResponse{std::move(info)});
}

}  // namespace sedge::node
