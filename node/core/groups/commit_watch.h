// Warns of committed offsets beyond the end of their partition, after which a group would skip records.
//
// The coordinator knows the end of a partition that another node leads only with a delay, and a fast consumer is
// always ahead of that knowledge. Such a commit is therefore only a suspect until the end has had time to catch up.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "node/core/groups/group_listener.h"
#include "node/core/groups/group_store.h"
#include "schema/group_offset.h"

namespace sedge::node {

class CommitWatch {
  public:
    // Long enough for a leader's report of its log ends, and for one repetition of it.
    static constexpr std::uint64_t kPatienceMs = 10'000;

    // Without a listener it never warns.
    CommitWatch(const GroupStore& store, GroupListener* listener) : store_(store), listener_(listener) {}

    void before_commit(std::string_view group, const PartitionId& partition) const;
    // Call it after the offsets were applied. Returns the warning for the response, or an empty string.
    std::string on_commit(std::uint64_t now_ms, std::string_view group, std::span<const GroupOffset> offsets);
    void on_tick(std::uint64_t now_ms);
    std::uint64_t next_tick_ms() const { return suspects_.empty() ? UINT64_MAX : next_review_ms_; }

  private:
    using Key = std::pair<std::string, PartitionId>;
    struct Suspect {
        Offset offset;
        std::uint64_t since_ms = 0;
        bool is_reported = false;
    };

    // Returns the warning, and reports it the first time.
    std::string confirm(const Key& key, Suspect& suspect, Offset end);

    const GroupStore& store_;
    GroupListener* listener_;
    std::map<Key, Suspect> suspects_;  // at most GroupLimits::offsets
    std::uint64_t next_review_ms_ = 0;
};

}  // namespace sedge::node
