#include "node/core/log/topic/placement.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "schema/limits.h"

namespace sedge::node {
namespace {

bool is_witness(const Member& member) {
    const std::string_view value = label_of(member, "witness");
    return !value.empty() && value != "false";
}

struct Place {
    std::string_view node;
    std::size_t rack = 0;
};

using Racks = std::vector<std::vector<std::string_view>>;

// Every node once. Next comes the rack with the most nodes left, but none of those just before.
std::vector<Place> each_node_once(const Racks& racks, std::size_t replicas) {
    const std::size_t apart = std::min(replicas, racks.size());
    std::vector<std::size_t> used(racks.size(), 0);
    std::vector<Place> ring;
    const auto is_near = [&](std::size_t rack) {
        const std::size_t near = std::min(ring.size(), apart - 1);
        return std::any_of(ring.end() - static_cast<std::ptrdiff_t>(near), ring.end(), [rack](const Place& place) { return place.rack == rack; });
    };
    const auto left = [&](std::size_t rack) { return racks[rack].size() - used[rack]; };
    while (true) {
        std::optional<std::size_t> next;
        for (std::size_t rack = 0; rack < racks.size(); ++rack) {
            if (left(rack) == 0) continue;
            if (!next || std::pair(!is_near(rack), left(rack)) > std::pair(!is_near(*next), left(*next))) next = rack;
            if (ring.empty()) break;  // the node with the least to do
        }
        if (!next) return ring;
        ring.push_back({racks[*next][used[*next]++], *next});
    }
}

std::vector<Place> racks_by_turns(const Racks& racks, std::size_t rounds) {
    std::vector<Place> ring;
    for (std::size_t round = 0; round < rounds; ++round)
        for (std::size_t rack = 0; rack < racks.size(); ++rack) ring.push_back({racks[rack][round % racks[rack].size()], rack});
    return ring;
}

// Are any `replicas` neighbours in as many racks?
bool keeps_racks_apart(const std::vector<Place>& ring, std::size_t replicas) {
    for (std::size_t i = 0; i < ring.size(); ++i)
        for (std::size_t next = 1; next < replicas; ++next)
            if (ring[i].rack == ring[(i + next) % ring.size()].rack) return false;
    return true;
}

}  // namespace

std::uint32_t ring_replicas_of(const TopicDescription& topic) {
    return topic.placement.ring_replicas != 0 ? topic.placement.ring_replicas : topic.replicas;
}

const PartitionPlacement* exception_of(const TopicDescription& topic, PartitionIndex partition) {
    const auto found = topic.placement.exceptions.find(partition.value);
    return found == topic.placement.exceptions.end() ? nullptr : &found->second;
}

const PartitionPlacement* move_of(const TopicDescription& topic, PartitionIndex partition) {
    const PartitionPlacement* exception = exception_of(topic, partition);
    return exception == nullptr || exception->target.empty() ? nullptr : exception;
}

bool has_register(const TopicDescription& topic, PartitionIndex partition) {
    const PartitionPlacement* exception = exception_of(topic, partition);
    return exception == nullptr ? ring_replicas_of(topic) > 1 : exception->has_register;
}

std::uint32_t placement_version(const TopicDescription& topic, PartitionIndex partition) {
    const PartitionPlacement* exception = exception_of(topic, partition);
    return exception == nullptr ? 0 : exception->version;
}

std::vector<std::string> replicas_of(const TopicDescription& topic, PartitionIndex partition) {
    if (const PartitionPlacement* exception = exception_of(topic, partition)) return exception->holders;
    std::vector<std::string> out;
    const std::size_t nodes = topic.nodes.size();
    for (std::size_t i = 0; i < std::min<std::size_t>(ring_replicas_of(topic), nodes); ++i)
        out.push_back(topic.nodes[(partition.value + i) % nodes]);
    return out;
}

std::vector<std::string> target_of(const TopicDescription& topic, PartitionIndex partition) {
    const PartitionPlacement* move = move_of(topic, partition);
    return move == nullptr ? replicas_of(topic, partition) : move->target;
}

std::vector<std::string> source_of(const TopicDescription& topic, PartitionIndex partition) {
    std::vector<std::string> nodes = replicas_of(topic, partition);
    if (const PartitionPlacement* move = move_of(topic, partition)) nodes.resize(move->before);
    return nodes;
}

bool keeps(const TopicDescription& topic, PartitionIndex partition, std::string_view node) {
    if (const PartitionPlacement* exception = exception_of(topic, partition))
        return std::ranges::find(exception->holders, node) != exception->holders.end();
    const std::size_t nodes = topic.nodes.size();
    if (nodes == 0) return true;
    for (std::size_t i = 0; i < std::min<std::size_t>(ring_replicas_of(topic), nodes); ++i)
        if (topic.nodes[(partition.value + i) % nodes] == node) return true;
    return false;
}

NodeLoads loads_of(const Catalogue& catalogue) {
    NodeLoads loads;
    for (const auto& [name, topic] : catalogue.topics()) {
        const TopicDescription& description = topic->description;
        const std::size_t places = description.nodes.size();
        const std::size_t width = std::min<std::size_t>(ring_replicas_of(description), places);
        const auto led_from = [&](std::size_t place) {  // the partitions whose replicas begin there
            return description.partitions / places + (place < description.partitions % places ? 1 : 0);
        };
        for (std::size_t place = 0; place < places; ++place) {
            NodeLoad& load = loads[description.nodes[place]];
            load.leaders += led_from(place);
            for (std::size_t before = 0; before < width; ++before)
                load.replicas += led_from((place + places - before) % places);
        }
        for (const auto& [index, exception] : description.placement.exceptions) {
            for (std::size_t i = 0; i < width; ++i) {
                NodeLoad& load = loads[description.nodes[(index + i) % places]];
                --load.replicas;
                if (i == 0) --load.leaders;
            }
            const std::vector<std::string>& nodes = exception.target.empty() ? exception.holders : exception.target;
            ++loads[nodes.front()].leaders;
            for (const std::string& node : nodes) ++loads[node].replicas;
        }
    }
    return loads;
}

std::vector<std::string> choose_ring(const std::vector<Member>& members, std::size_t replicas, const NodeLoads& loads) {
    std::map<std::string_view, const Member*> known;  // a node that came back with another disk may be there twice for a while
    for (const Member& member : members)
        if (member.state == MemberState::alive && !is_witness(member)) known.emplace(member.facts.name, &member);
    std::vector<const Member*> nodes;
    for (const auto& [name, member] : known) nodes.push_back(member);
    const auto has_to_do = [&](const Member* member) {
        const auto found = loads.find(member->facts.name);
        const NodeLoad load = found == loads.end() ? NodeLoad{} : found->second;
        return std::tuple(!label_of(*member, kDiskLabel).empty(), load.leaders, load.replicas);
    };
    std::stable_sort(nodes.begin(), nodes.end(), [&](const Member* a, const Member* b) { return has_to_do(a) < has_to_do(b); });

    Racks racks;
    std::map<std::string_view, std::size_t> places;
    std::size_t largest = 0;
    for (const Member* node : nodes) {
        const std::string_view rack = label_of(*node, "rack");
        const std::size_t at = rack.empty() ? racks.size() : places.emplace(rack, racks.size()).first->second;
        if (at == racks.size()) racks.emplace_back();
        racks[at].push_back(node->facts.name);
        largest = std::max(largest, racks[at].size());
    }
    std::vector<Place> ring = each_node_once(racks, replicas);
    if (replicas <= racks.size() && racks.size() * largest <= limits::kMaxNodes && !keeps_racks_apart(ring, replicas))
        ring = racks_by_turns(racks, largest);
    std::vector<std::string> names;
    for (const Place& place : ring) names.emplace_back(place.node);
    return names;
}

}  // namespace sedge::node
