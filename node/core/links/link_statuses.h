// The newest status of each link that this node has, from its own runner or from the node that runs the links. From
// them follows what retention must hold.
//
// While a link does not report a partition, as after a restart, the partition is held from its stored offset.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "node/core/links/link_directory.h"
#include "node/core/log/retention/log_holds.h"
#include "node/core/log/retention/sent_offsets.h"

namespace sedge::node {

class LinkStatuses final : public LogHolds {
  public:
    // A link that fails over or reconnects is stalled for less than this, which is no problem.
    static constexpr std::uint64_t kStallProblemMs = 3'000;
    // Of one link. Further stalled topics keep only their reason, so that a response fits a frame.
    static constexpr std::size_t kMaxStallMessages = 100;

    LinkStatuses(const LinkDirectory& directory, SentOffsets& stored) : directory_(directory), stored_(stored) {}

    // `has_topics`: false if `status.topics` was left out; the known ones then stay.
    void update(Now now, LinkStatus status, bool has_topics);
    // Another node runs the links now. What has been sent stays known.
    void on_new_runner();
    // Drops the statuses of deleted and replaced links.
    void forget_others();

    // A link without a status is connecting. A pause and its end show at once, whatever the runner has reported.
    LinkStatus of(const LinkDefinition& link, bool with_topics) const;
    bool is_stalled_for_long(Now now, const LinkDefinition& link) const;

    std::optional<Offset> held_from(const Topic& topic, PartitionIndex partition) const override;
    bool takes_dead_letters(std::string_view topic) const override;

  private:
    struct Known {
        LinkStatus summary{};  // without topics
        std::vector<LinkTopicStatus> topics{};
        std::map<PartitionId, Offset> sent{};  // of pushed topics
        std::uint64_t stalled_ms = 0;          // monotonic; since when the state is `stalled`
    };

    void store_sent(Now now);

    const LinkDirectory& directory_;
    SentOffsets& stored_;
    std::map<std::uint64_t, Known> known_;  // by LinkDefinition::id
};

}  // namespace sedge::node
