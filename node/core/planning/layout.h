// The planners' model of a mesh: the nodes, the partitions with their replicas, and the load that follows from them.
// A planner edits a layout, and the difference from the first assignment is its plan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/ids.h"

namespace sedge::node {

class Layout {
  public:
    // Indexes into nodes(), the preferred leader first.
    using Replicas = std::vector<std::size_t>;

    struct Node {
        std::string name;
        std::string rack{};                         // empty: a rack of its own
        bool is_staying = true;                     // it runs, stores records and is not retiring
        bool is_full = false;                       // or stalled
        std::uint64_t capacity_bytes = UINT64_MAX;  // for replicas, including those that it has

        bool is_eligible() const { return is_staying && !is_full; }
    };
    struct Part {
        PartitionId id;
        Replicas replicas;  // during a move, its target
        std::uint64_t bytes = 0;
        bool is_moving = false;
    };
    struct Load {
        std::uint64_t bytes = 0;
        std::size_t replicas = 0;
        std::size_t leaders = 0;
    };

    // No plan fills a node beyond this share of its capacity.
    static constexpr std::uint64_t kMaxFillPercent = 90;
    // A smaller partition counts as empty, and is placed by the number of replicas.
    static constexpr std::uint64_t kNegligibleBytes = 64u << 10;

    // Returns its index.
    std::size_t add_node(Node node);
    std::size_t add_partition(Part partition);
    void assign(std::size_t partition, Replicas replicas);

    const std::vector<Node>& nodes() const { return nodes_; }
    const std::vector<Part>& partitions() const { return partitions_; }
    const Load& load(std::size_t node) const { return loads_[node]; }
    std::optional<std::size_t> find_node(std::string_view name) const;
    std::vector<std::string> names_of(const Replicas& replicas) const;
    // The replicas with which the partition was added.
    const Replicas& original(std::size_t partition) const { return originals_[partition]; }
    // The partitions whose replicas differ from the original ones, if only in order.
    std::vector<std::size_t> changed() const;

    // True if the partition is not moving and all its nodes are staying.
    bool is_movable(std::size_t partition) const;
    // True if the node is eligible and has the capacity.
    bool can_take(std::size_t node, std::uint64_t bytes) const;
    // True if another of `replicas` than `except` is in the node's rack.
    bool shares_rack(std::size_t node, const Replicas& replicas, std::size_t except = SIZE_MAX) const;
    // The best node for one more replica beside `replicas`, or in the place of `replaced`: in a new rack if possible,
    // and then the least loaded.
    std::optional<std::size_t> best_node(const Replicas& replicas, std::uint64_t bytes,
                                         std::size_t replaced = SIZE_MAX) const;

  private:
    std::vector<Node> nodes_;
    std::vector<std::size_t> racks_;  // by node: the first node of its rack
    std::vector<Load> loads_;
    std::vector<Part> partitions_;
    std::vector<Replicas> originals_;
};

}  // namespace sedge::node
