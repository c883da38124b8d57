#include "node/core/planning/mesh_layout.h"

#include <set>
#include <utility>

#include "node/core/log/topic/placement.h"
#include "node/core/planning/eligible_nodes.h"

namespace sedge::node {
namespace {

void add_members(const Membership& membership, const MeshSizes& sizes, const NodeNames& vacated, Layout& layout) {
    std::set<std::string> names;
    for (const Member& each : membership.members()) names.insert(each.facts.name);
    for (const std::string& name : names) {
        const Member& member = *membership.find(name);
        const auto capacity = sizes.capacity_bytes.find(name);
        const bool is_retiring = vacated.contains(name) || membership.retirements().find(name) != nullptr;
        layout.add_node({name, std::string(label_of(member, "rack")),
                         member.is_living() && stores_records(member) && !is_retiring,
                         !label_of(member, kDiskLabel).empty(),
                         capacity == sizes.capacity_bytes.end() ? UINT64_MAX : capacity->second});
    }
}

}  // namespace

Layout layout_of(const Membership& membership, const Catalogue& catalogue, const MeshSizes& sizes,
                 const NodeNames& vacated) {
    Layout layout;
    add_members(membership, sizes, vacated, layout);
    for (const auto& [name, topic] : catalogue.topics()) {
        for (const auto& partition : topic->partitions) {
            const PartitionIndex index = partition->id.partition;
            const auto reported = sizes.partition_bytes.find(partition->id);
            Layout::Part part{partition->id,
                              {},
                              reported == sizes.partition_bytes.end() ? partition->retention.bytes() : reported->second,
                              is_moving(topic->description, index)};
            for (const std::string& node : target_of(topic->description, index)) {
                const auto known = layout.find_node(node);
                part.replicas.push_back(known ? *known : layout.add_node({.name = node, .is_staying = false}));
            }
            if (!part.replicas.empty()) layout.add_partition(std::move(part));
        }
    }
    return layout;
}

NodeNames holders_of(const Catalogue& catalogue) {
    NodeNames holders;
    for (const auto& [name, topic] : catalogue.topics()) {
        const TopicDescription& description = topic->description;
        for (const auto& [index, exception] : description.placement.exceptions)
            holders.insert(exception.holders.begin(), exception.holders.end());
        // One partition without an exception stands for all that begin at the same place of the ring.
        const auto places = static_cast<std::uint32_t>(description.nodes.size());
        for (std::uint32_t place = 0; place < places; ++place) {
            PartitionIndex index{place};
            while (exception_of(description, index) != nullptr) index.value += places;
            if (index.value >= description.partitions) continue;
            for (std::string& node : replicas_of(description, index)) holders.insert(std::move(node));
        }
    }
    return holders;
}

}  // namespace sedge::node
