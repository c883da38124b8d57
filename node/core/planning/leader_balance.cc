// A node can pass a leadership to each follower of a partition that it leads. The numbers are as even as they can be
// once no chain of such steps leads from a node to one that leads at least two partitions fewer (Harvey et al.,
// "Semi-matchings for bipartite graphs and load balancing", 2003).
#include "node/core/planning/leader_balance.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace sedge::node {
namespace {

class LeaderBalance {
  public:
    explicit LeaderBalance(Layout& layout);
    // Passes on one leadership. False if none can be passed on with gain.
    bool take_step();

  private:
    void offer(std::size_t partition);
    // The partitions that `from` leads and `to` follows, the best to reorder last.
    std::vector<std::size_t>& offers(std::size_t from, std::size_t to);
    bool relieve(std::size_t source, bool only_directly);
    void hand_over(std::size_t from, std::size_t to);
    std::size_t leaders(std::size_t node) const { return layout_.load(node).leaders; }

    Layout& layout_;
    const std::size_t count_;  // of nodes
    std::vector<std::vector<std::size_t>>
        offers_;  // by pair of nodes; may hold partitions that have another leader now
};

LeaderBalance::LeaderBalance(Layout& layout)
    : layout_(layout), count_(layout.nodes().size()), offers_(count_ * count_) {
    // To reorder a partition that moves anyway takes no further move.
    for (const bool is_changed : {false, true}) {
        for (std::size_t partition = 0; partition < layout.partitions().size(); ++partition) {
            const bool differs = layout.partitions()[partition].replicas != layout.original(partition);
            if (differs == is_changed && layout.is_movable(partition)) offer(partition);
        }
    }
}

void LeaderBalance::offer(std::size_t partition) {
    const Layout::Replicas& replicas = layout_.partitions()[partition].replicas;
    for (std::size_t i = 1; i < replicas.size(); ++i) {
        if (layout_.nodes()[replicas[i]].is_eligible())
            offers_[replicas.front() * count_ + replicas[i]].push_back(partition);
    }
}

std::vector<std::size_t>& LeaderBalance::offers(std::size_t from, std::size_t to) {
    std::vector<std::size_t>& list = offers_[from * count_ + to];
    while (!list.empty() && layout_.partitions()[list.back()].replicas.front() != from) list.pop_back();
    return list;
}

bool LeaderBalance::take_step() {
    std::vector<std::size_t> nodes(count_);
    std::iota(nodes.begin(), nodes.end(), std::size_t{0});
    std::ranges::stable_sort(nodes, std::greater(), [this](std::size_t node) { return leaders(node); });
    return std::ranges::any_of(nodes, [this](std::size_t node) { return relieve(node, true) || relieve(node, false); });
}

// A breadth-first search, which finds the shortest chain to the node with the fewest leaders.
bool LeaderBalance::relieve(std::size_t source, bool only_directly) {
    std::vector<std::size_t> reached{source}, previous(count_, SIZE_MAX);
    previous[source] = source;
    for (std::size_t next = 0; next < (only_directly ? 1 : reached.size()); ++next) {
        for (std::size_t to = 0; to < count_; ++to) {
            if (previous[to] != SIZE_MAX || offers(reached[next], to).empty()) continue;
            previous[to] = reached[next];
            reached.push_back(to);
        }
    }
    const std::size_t sink = *std::ranges::min_element(reached, {}, [this](std::size_t node) { return leaders(node); });
    if (leaders(sink) + 2 > leaders(source)) return false;
    for (std::size_t to = sink; to != source; to = previous[to]) hand_over(previous[to], to);
    return true;
}

void LeaderBalance::hand_over(std::size_t from, std::size_t to) {
    const std::size_t partition = offers(from, to).back();
    Layout::Replicas replicas = layout_.partitions()[partition].replicas;
    // The other replicas keep their order, so a partition that gets its first leader back is unchanged.
    if (std::ranges::is_permutation(replicas, layout_.original(partition))) replicas = layout_.original(partition);
    const auto leader = std::ranges::find(replicas, to);
    std::rotate(replicas.begin(), leader, std::next(leader));
    layout_.assign(partition, std::move(replicas));
    offer(partition);
}

}  // namespace

void balance_leaders(Layout& layout) {
    LeaderBalance leaders(layout);
    while (leaders.take_step()) {
    }
}

}  // namespace sedge::node
