// Answers about topics and about the node itself.
#include <algorithm>
#include <set>

#include "node/core/broker_monitor.h"
#include "node/core/log/placement.h"

namespace sedge::node {

namespace {

const char* name_of_state(MemberState state) {
    switch (state) {
        case MemberState::alive: return "alive";
        case MemberState::suspect: return "suspect";
        case MemberState::dead: return "dead";
        case MemberState::left: return "left";
    }
    return "";
}

// At most what the metadata of the topic takes: a partition names its leader, its replicas and its ISR.
std::size_t metadata_bytes(const TopicDescription& topic) {
    constexpr std::size_t kFixedBytes = 100;
    std::size_t name_bytes = topic.nodes.empty() ? limits::kMaxNodeNameBytes : 0;
    for (const std::string& node : topic.nodes) name_bytes = std::max(name_bytes, node.size());
    return kFixedBytes + topic.name.size() + topic.partitions * (kFixedBytes + (2 * topic.replicas + 1) * (name_bytes + 2));
}

// All names, or with `after` one page of those behind it. True if more pages follow.
bool list_topics(const Catalogue& catalogue, std::optional<std::string_view> after, std::set<std::string_view>& names) {
    constexpr std::size_t kPageBytes = 2u << 20;
    std::size_t bytes = 0;
    for (auto at = catalogue.topics().upper_bound(after.value_or("")); at != catalogue.topics().end(); ++at) {
        bytes += metadata_bytes(at->second->description);
        if (after && !names.empty() && bytes > kPageBytes) return true;
        names.insert(at->first);
    }
    return false;
}

}  // namespace

std::vector<NodeInfo> Broker::State::nodes() const {
    std::vector<NodeInfo> out;
    const auto members = cluster.members();
    for (const Member& each : members) {
        const NodeFacts& facts = each.facts;
        // Whom a change under way lets in does not count before it is done: until then the mesh needs a majority of the old ones.
        const std::vector<AcceptorId>& voters = cluster.registers().voters().voters;
        const bool votes = facts.acceptor != AcceptorId{} && std::binary_search(voters.begin(), voters.end(), facts.acceptor);
        // Of a node that came back with an empty disk only the living one is shown.
        const Member* newest = cluster.member(facts.name);
        if (newest != nullptr && newest->id != each.id && !each.is_living()) continue;
        // What a start remembers of the others may be long over.
        const bool is_unheard = each.id != options.node_id && each.is_living() && fencing.awaits_response_of(each.id);
        const MemberState state = is_unheard ? MemberState::suspect : each.state;
        out.push_back({facts.name, facts.client_address, name_of_state(state), facts.version, votes, facts.labels});
        std::erase_if(out.back().labels, [](const auto& label) { return label.first == kFeatureLevelLabel; });
        std::erase_if(out.back().labels, [](const auto& label) { return label.first == kSegmentLabel; });  // of no interest to people
    }
    return out;
}

PartitionInfo Broker::State::describe(const Topic& topic, const Partition& partition) const {
    const PartitionIndex index = partition.id.partition;
    PartitionInfo info{index, std::nullopt, options.epoch, replicas_of(topic.description, index), {}, {}, {}, {}, 0};
    if (info.replicas.empty()) info.replicas = {options.node_name};
    if (topic.description.replicas < 2) {
        const Member* host = cluster.member(info.replicas.front());
        if (host != nullptr && host->is_living()) info.leader = info.replicas.front();
        info.isr = info.replicas;
        return info;
    }
    const auto chosen = directory.chosen_register(partition.id);
    info.epoch = chosen ? chosen->epoch : Epoch{};
    if (!chosen) return info;
    for (const Replica& each : chosen->isr) info.isr.push_back(cluster.name_of(each.node));
    // In the order of the replicas, so that both lists can be compared at a glance.
    const auto place = [&](const std::string& name) { return std::find(info.replicas.begin(), info.replicas.end(), name); };
    std::sort(info.isr.begin(), info.isr.end(), [&](const std::string& a, const std::string& b) { return place(a) < place(b); });
    if (!chosen->resigned && cluster.is_alive(chosen->leader)) info.leader = cluster.name_of(chosen->leader);
    return info;
}

TopicInfo Broker::State::describe(const Topic& topic, bool with_offsets) const {
    TopicInfo info{topic.description.name, topic.description.id, {}, {}};
    if (with_offsets) info.config = config_pairs(topic.description.config);
    for (const auto& partition : topic.partitions) {
        PartitionInfo each = describe(topic, *partition);
        if (with_offsets) {
            each.start = partition->start;
            each.end = partition->end;
            each.high_watermark = partition->high_watermark;
            each.bytes = partition->retention.bytes();
        }
        info.partitions.push_back(std::move(each));
    }
    return info;
}

void Broker::State::on_describe_topic(Now now, const ConnectionId& from, const Request& request) {
    const auto& ask = std::get<DescribeTopicRequest>(request.body);
    const Topic* topic = catalogue.find(ask.topic);
    if (topic == nullptr) return responder.reject(from, request.correlation_id, no_topic(ask.topic));
    if (!is_forwarded(from) && ask_leaders(now, from, request.correlation_id, *topic)) return;
    responder.respond(from, request.correlation_id, TopicResponse{describe(*topic, true)});
}

// How far a log reaches is known where it is led: each leader is asked the same question, and what it says of its own logs counts.
bool Broker::State::ask_leaders(Now now, const ConnectionId& from, std::uint64_t correlation_id, const Topic& topic) {
    if (topic.is_local) return false;
    std::set<NodeId> leaders;
    for (const auto& partition : topic.partitions) {
        if (directory.leads_here(topic, partition->id.partition)) continue;
        const auto leader = directory.leader_of(topic, partition->id.partition);
        if (leader && *leader != options.node_id && cluster.is_alive(*leader)) leaders.insert(*leader);
    }
    if (leaders.empty() || mesh.forwarded.size() + leaders.size() > mesh_limits::kMaxForwarded) return false;
    const std::uint64_t number = tickets.next();
    mesh.descriptions.emplace(number, TopicDescriptionWanted{from, correlation_id, topic.description.id, leaders.size(), {}});
    Buffer question;
    encode_request(correlation_id, DescribeTopicRequest{topic.description.name}, question);
    const SharedBytes frame = SharedBytes::take(std::move(question));
    for (const NodeId leader : leaders)
        forward({from, correlation_id, leader, now.monotonic_ms + mesh_limits::kDescribePatienceMs, number}, {frame});
    return true;
}

void Broker::State::on_leader_described(std::uint64_t description, NodeId leader, ByteView answered) {
    if (monitor->survey().on_response(description, leader, answered)) return;
    const auto found = mesh.descriptions.find(description);
    if (found == mesh.descriptions.end()) return;
    TopicDescriptionWanted& wanted = found->second;
    const Topic* topic = catalogue.find(wanted.topic);
    const auto response = decode_response(answered, RequestBody(DescribeTopicRequest{}).index());
    const auto* told = response.ok() ? std::get_if<TopicResponse>(&response->body) : nullptr;
    if (told != nullptr && topic != nullptr)
        for (const PartitionInfo& each : told->topic.partitions)
            if (each.leader == cluster.name_of(leader) && wanted.logs.size() < topic->partitions.size())
                wanted.logs.push_back({each.partition, each.start, each.end, each.high_watermark, each.bytes});
    if (--wanted.missing > 0) return;

    const TopicDescriptionWanted done = std::move(wanted);
    mesh.descriptions.erase(found);
    if (topic == nullptr) return responder.reject(done.from, done.correlation_id, topic_deleted());
    if (!responder.accounts().may_ask(done.from)) return responder.reject(done.from, done.correlation_id, unread_answers());
    TopicInfo info = describe(*topic, true);
    for (const LedLog& log : done.logs) {
        if (log.partition.value >= info.partitions.size()) continue;
        PartitionInfo& partition = info.partitions[log.partition.value];
        partition.start = log.start;
        partition.end = log.end;
        partition.high_watermark = log.high_watermark;
        partition.bytes = log.bytes;
    }
    responder.respond(done.from, done.correlation_id, TopicResponse{std::move(info)});
}

void Broker::State::on_metadata(const ConnectionId& from, const Request& request) {
    const auto& ask = std::get<MetadataRequest>(request.body);
    MetadataResponse response{nodes(), {}, {}};
    std::set<std::string_view> names(ask.topics.begin(), ask.topics.end());
    if (ask.topics.empty()) response.more = list_topics(catalogue, ask.after, names);
    for (const std::string_view name : names) {
        if (const Topic* topic = catalogue.find(name))
            response.topics.push_back(describe(*topic, false));
        else
            response.unknown.emplace_back(name);
    }
    if (!response.unknown.empty() && !lifecycle.knows_all_topics()) return responder.reject(from, request.correlation_id, no_topic(response.unknown.front()));
    // A node that has just joined has heard nothing yet: an empty list would say that the mesh has no topics.
    if (catalogue.size() == 0 && cluster.registers().voters().number == 0 && !lifecycle.may_replicate())
        return responder.reject(from, request.correlation_id, no_topic(""));
    responder.respond(from, request.correlation_id, response);
}

void Broker::State::on_hello(const ConnectionId& from, const Request& request) {
    responder.respond(from, request.correlation_id,
           HelloResponse{limits::kProtocolVersion, limits::kProtocolVersion, options.node_name, options.mesh_id, options.software,
                         limits::kMaxFrameBytes, limits::kMaxBatchBytes});
}

void Broker::State::on_cluster_info(const ConnectionId& from, const Request& request) {
    const VoterSet& voters = cluster.registers().voters();
    ClusterInfoResponse info{options.mesh_id, nodes(), voters.number, static_cast<std::uint32_t>(voters.voters.size()), {}};
    const auto members = cluster.members();
    for (const AcceptorId id : voters.next) {
        const auto home = std::find_if(members.begin(), members.end(), [&](const Member& each) { return each.facts.acceptor == id; });
        info.next_voters.push_back(home == members.end() ? "unknown" : home->facts.name);
    }
    responder.respond(from, request.correlation_id, info);
}

}  // namespace sedge::node
