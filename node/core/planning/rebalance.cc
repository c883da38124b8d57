// Each step that relocates a replica lowers the first of these that it changes: the number of replicas that share a
// rack, the sum of the squares of the nodes' surplus bytes, and the sum of the squares of their numbers of replicas.
// So the rounds end, in a layout that no step improves.
#include "node/core/planning/rebalance.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "node/core/planning/leader_balance.h"

namespace sedge::node {
namespace {

// A node's share of the bytes is at most this much of its capacity, unless the mesh as a whole is fuller.
constexpr double kShareFill = 0.8;
// Two nodes count as even if their surpluses differ by less than a tenth of the mean share, or by less than this.
constexpr std::int64_t kLeastToleranceBytes = 1 << 20;

// Equal shares, except that a small disk gets no more than it can take.
std::vector<std::uint64_t> shares_of(const Layout& layout, std::vector<std::size_t> nodes, std::uint64_t total_bytes) {
    const auto capacity = [&layout](std::size_t node) {
        return static_cast<double>(layout.nodes()[node].capacity_bytes);
    };
    double total_capacity = 1;
    for (const std::size_t node : nodes) total_capacity += capacity(node);
    const double fill = std::max(kShareFill, static_cast<double>(total_bytes) / total_capacity);
    std::ranges::stable_sort(nodes, {}, capacity);
    std::vector<std::uint64_t> shares(layout.nodes().size());
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        const std::uint64_t equal = total_bytes / (nodes.size() - i);
        const double most = fill * capacity(nodes[i]);
        shares[nodes[i]] = most < static_cast<double>(equal) ? static_cast<std::uint64_t>(most) : equal;
        total_bytes -= shares[nodes[i]];
    }
    return shares;
}

class ReplicaBalance {
  public:
    explicit ReplicaBalance(Layout& layout);
    // False if it changed nothing.
    bool run_round();

  private:
    enum class Goal : std::uint8_t { bytes, replicas };

    void weigh();
    bool spread_over_racks(std::size_t partition);
    bool even_out(Goal goal);
    bool take_step(Goal goal, const std::vector<std::vector<std::size_t>>& candidates,
                   std::vector<std::size_t>& cursors);
    std::vector<std::vector<std::size_t>> candidates_by_node(Goal goal) const;
    std::int64_t level(Goal goal, std::size_t node) const;
    bool helps(Goal goal, std::size_t partition, std::size_t from, std::size_t to) const;
    void relocate(std::size_t partition, std::size_t from, std::size_t to);

    Layout& layout_;
    std::vector<std::size_t> nodes_;     // the staying ones
    std::vector<std::size_t> movable_;   // partitions
    std::vector<std::int64_t> weights_;  // by partition: its bytes, or 0 if they are negligible
    std::vector<std::int64_t> surplus_;  // by node: the weight that it has beyond its share
    std::int64_t tolerance_bytes_ = kLeastToleranceBytes;
};

ReplicaBalance::ReplicaBalance(Layout& layout) : layout_(layout), surplus_(layout.nodes().size()) {
    for (std::size_t node = 0; node < layout.nodes().size(); ++node) {
        if (layout.nodes()[node].is_staying) nodes_.push_back(node);
    }
    for (std::size_t partition = 0; partition < layout.partitions().size(); ++partition) {
        if (layout.is_movable(partition)) movable_.push_back(partition);
    }
    if (!movable_.empty()) weigh();
}

// Hundreds of small partitions must not move because of a large one that cannot be split.
void ReplicaBalance::weigh() {
    std::uint64_t bytes = 0, replicas = 0;
    for (const std::size_t node : nodes_) {
        bytes += layout_.load(node).bytes;
        replicas += layout_.load(node).replicas;
    }
    const std::uint64_t mean_share = bytes / nodes_.size();
    const std::uint64_t negligible =
        std::max(Layout::kNegligibleBytes, std::min(bytes / replicas / 4, mean_share / 1'000));
    tolerance_bytes_ = std::max(kLeastToleranceBytes, static_cast<std::int64_t>(mean_share / 10));
    for (const Layout::Part& part : layout_.partitions()) {
        weights_.push_back(part.bytes < negligible ? 0 : static_cast<std::int64_t>(part.bytes));
        for (const std::size_t node : part.replicas) surplus_[node] += weights_.back();
    }
    const std::vector<std::uint64_t> shares = shares_of(layout_, nodes_, bytes);
    for (const std::size_t node : nodes_) surplus_[node] -= static_cast<std::int64_t>(shares[node]);
}

bool ReplicaBalance::run_round() {
    bool has_changed = false;
    for (const std::size_t partition : movable_) has_changed = spread_over_racks(partition) || has_changed;
    return has_changed || even_out(Goal::bytes) || even_out(Goal::replicas);
}

bool ReplicaBalance::spread_over_racks(std::size_t partition) {
    const Layout::Part& part = layout_.partitions()[partition];
    const Goal goal = weights_[partition] == 0 ? Goal::replicas : Goal::bytes;
    std::optional<std::size_t> from;
    for (const std::size_t node : part.replicas) {
        if (!layout_.shares_rack(node, part.replicas, node)) continue;
        if (!from || level(goal, node) >= level(goal, *from)) from = node;
    }
    if (!from) return false;
    const auto to = layout_.best_node(part.replicas, part.bytes);
    if (!to || layout_.shares_rack(*to, part.replicas)) return false;
    relocate(partition, *from, *to);
    return true;
}

// Each pair of nodes goes through the giver's partitions once, which keeps a round linear in the partitions.
bool ReplicaBalance::even_out(Goal goal) {
    const auto candidates = candidates_by_node(goal);
    std::vector<std::size_t> cursors(layout_.nodes().size() * layout_.nodes().size());
    bool has_changed = false;
    while (take_step(goal, candidates, cursors)) has_changed = true;
    return has_changed;
}

// From the highest node that can give to the lowest that can take.
bool ReplicaBalance::take_step(Goal goal, const std::vector<std::vector<std::size_t>>& candidates,
                               std::vector<std::size_t>& cursors) {
    std::ranges::sort(nodes_, {}, [&](std::size_t node) { return std::pair(level(goal, node), node); });
    const std::int64_t tolerance = goal == Goal::bytes ? tolerance_bytes_ : 1;
    for (auto from = nodes_.rbegin(); from != nodes_.rend(); ++from) {
        for (const std::size_t to : nodes_) {
            if (level(goal, *from) - level(goal, to) <= tolerance) break;
            for (std::size_t& at = cursors[*from * layout_.nodes().size() + to]; at < candidates[*from].size(); ++at) {
                if (!helps(goal, candidates[*from][at], *from, to)) continue;
                relocate(candidates[*from][at], *from, to);
                return true;
            }
        }
    }
    return false;
}

// For bytes the largest come first, which takes the fewest moves. For numbers the cheapest do: the replicas that the
// plan copies anyway, then the smallest. Topics take turns, so that each is spread.
std::vector<std::vector<std::size_t>> ReplicaBalance::candidates_by_node(Goal goal) const {
    std::vector<std::vector<std::size_t>> candidates(layout_.nodes().size());
    for (const std::size_t partition : movable_) {
        if (goal == Goal::bytes && weights_[partition] == 0) continue;
        for (const std::size_t node : layout_.partitions()[partition].replicas) candidates[node].push_back(partition);
    }
    for (const std::size_t node : nodes_) {
        std::ranges::sort(candidates[node], {}, [&](std::size_t partition) {
            return std::tuple(std::ranges::count(layout_.original(partition), node),
                              goal == Goal::bytes ? -weights_[partition] : weights_[partition],
                              layout_.partitions()[partition].id.partition.value, partition);
        });
    }
    return candidates;
}

std::int64_t ReplicaBalance::level(Goal goal, std::size_t node) const {
    return goal == Goal::bytes ? surplus_[node] : static_cast<std::int64_t>(layout_.load(node).replicas);
}

bool ReplicaBalance::helps(Goal goal, std::size_t partition, std::size_t from, std::size_t to) const {
    const Layout::Part& part = layout_.partitions()[partition];
    if (std::ranges::count(part.replicas, from) == 0 || std::ranges::count(part.replicas, to) > 0) return false;
    if (!layout_.can_take(to, part.bytes)) return false;
    if (layout_.shares_rack(to, part.replicas, from) && !layout_.shares_rack(from, part.replicas, from)) return false;
    const std::int64_t gap = surplus_[from] - surplus_[to], weight = weights_[partition];
    // A partition nearly as large as the gap would only turn the gap round.
    return goal == Goal::bytes ? 3 * weight <= 2 * gap : weight == 0 || weight <= gap;
}

void ReplicaBalance::relocate(std::size_t partition, std::size_t from, std::size_t to) {
    Layout::Replicas replicas = layout_.partitions()[partition].replicas;
    std::ranges::replace(replicas, from, to);
    // A replica that returns to its node takes its old place, or the plan would reorder for nothing.
    if (std::ranges::is_permutation(replicas, layout_.original(partition))) replicas = layout_.original(partition);
    layout_.assign(partition, std::move(replicas));
    surplus_[from] -= weights_[partition];
    surplus_[to] += weights_[partition];
}

}  // namespace

void rebalance(Layout& layout) {
    ReplicaBalance replicas(layout);
    while (replicas.run_round()) {
    }
    balance_leaders(layout);
}

}  // namespace sedge::node
