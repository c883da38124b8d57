#include "node/core/groups/group_eviction.h"

#include <algorithm>
#include <tuple>

namespace sedge::node {
namespace {

constexpr std::size_t kMaxEvictionsAtOnce = 64;
constexpr std::uint64_t kEvictionRetryMs = 1'000;

std::size_t amount_above(std::size_t amount, std::size_t limit) { return amount - std::min(amount, limit); }

}  // namespace

GroupEviction::Amounts GroupEviction::excess_with(Amounts more) const {
    const GroupLimits& most = store_.limits();
    return {amount_above(store_.groups().size() + more.groups, most.groups),
            amount_above(store_.usage().offsets + more.offsets, most.offsets),
            amount_above(store_.usage().metadata_bytes + more.bytes, most.metadata_bytes)};
}

std::vector<std::string> GroupEviction::choose(Amounts& excess, std::string_view spared) const {
    if (!is_on() || !excess.any()) return {};
    // A user's request deletes only its own groups. If it holds little, it gets the reserve, which a tick then frees.
    const AskerShare& asker = store_.room().share;
    const bool is_user = asker.user != FairShares::kNoUser && asker.user != FairShares::kExempt;
    const Viewer viewer = is_user ? asker.permissions() : Viewer{true};
    std::vector<const ConsumerGroups::value_type*> idle;
    for (const auto& each : store_.groups()) {
        const auto& [name, group] = each;
        if (group.member_count() == 0 && store_.idle_ms(group) >= idle_ms_ && name != spared &&
            viewer.may_see(ResourceKind::group, name))
            idle.push_back(&each);
    }
    const auto is_younger = [](const auto* a, const auto* b) {
        return std::tie(a->second.idle_since_ms, a->first) > std::tie(b->second.idle_since_ms, b->first);
    };
    std::ranges::make_heap(idle, is_younger);
    std::vector<std::string> chosen;
    for (; excess.any() && !idle.empty(); idle.pop_back()) {
        std::ranges::pop_heap(idle, is_younger);
        const auto& [name, group] = *idle.back();
        const bool helps = excess.groups > 0 || (excess.offsets > 0 && !group.committed.empty()) ||
                           (excess.bytes > 0 && group.metadata_bytes > 0);
        if (!helps) continue;
        chosen.push_back(name);
        excess = {amount_above(excess.groups, 1), amount_above(excess.offsets, group.committed.size()),
                  amount_above(excess.bytes, group.metadata_bytes)};
    }
    return chosen;
}

Status GroupEviction::admit(std::string_view group, std::size_t more_offsets, std::size_t more_bytes) const {
    const Amounts more{store_.has(group) ? 0U : 1U, more_offsets, more_bytes};
    if (!more.any()) return {};
    Amounts excess = excess_with(more);
    choose(excess, group);
    const GroupLimits& most = store_.limits();
    const GroupUsage& used = store_.usage();
    const auto one = [](const ConsumerGroup& /*each*/) { return 1U; };
    const auto offsets = [](const ConsumerGroup& each) { return each.committed.size(); };
    if (more.groups > 0 && excess.groups > 0 &&
        !store_.admits(LimitId::groups, most.groups, store_.groups().size(), 1, one))
        return store_.reject_at(LimitId::groups);
    if (more.offsets > 0 && excess.offsets > 0 &&
        !store_.admits(LimitId::group_offsets, most.offsets, used.offsets, more.offsets, offsets))
        return store_.reject_at(LimitId::group_offsets);
    if (more.bytes > 0 && excess.bytes > 0 &&
        !store_.admits(LimitId::group_metadata, most.metadata_bytes, used.metadata_bytes, more.bytes,
                       &ConsumerGroup::metadata_bytes))
        return store_.reject_at(LimitId::group_metadata);
    return {};
}

void GroupEviction::evict(std::uint64_t now_ms) {
    if (now_ms < next_tick_ms()) return;
    Amounts excess = excess_with({});
    std::vector<std::string> chosen = store_.room().has_all() ? choose(excess, {}) : std::vector<std::string>();
    retry_ms_ = chosen.empty() ? now_ms + kEvictionRetryMs : 0;
    chosen.resize(std::min(chosen.size(), kMaxEvictionsAtOnce));
    for (const std::string& name : chosen) {
        if (listener_ != nullptr) listener_->on_group_expired(name, store_.idle_ms(store_.group(name)));
        store_.store(name, encode_group_deleted());
    }
}

void GroupEviction::add_limit_uses(std::vector<LimitUse>& out) const {
    const GroupLimits& most = store_.limits();
    out.push_back({LimitId::groups, store_.groups().size(), most.groups, {}, is_on()});
    out.push_back({LimitId::group_offsets, store_.usage().offsets, most.offsets, {}, is_on()});
    out.push_back({LimitId::group_metadata, store_.usage().metadata_bytes, most.metadata_bytes, {}, is_on()});
}

}  // namespace sedge::node
