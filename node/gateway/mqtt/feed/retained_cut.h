// Finds the place among a subscriber's records at which it gets retained messages. Pure.
//
// The retained messages below retained_end() are sent when the reader stands at ends(). All earlier messages of their
// MQTT topics lie before that place, and each later retained message reaches the subscriber as a record. So no MQTT
// topic goes back in time.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/gateway/mqtt/feed/feeds.h"
#include "node/gateway/mqtt/store/copied_retained.h"

namespace sedge::gateway::mqtt {

class RetainedCut {
  public:
    // `start` is where the subscription begins in the feeds, if it has just asked for that.
    RetainedCut(EngineContext& context, RetainedStore& retained, CopiedRetained& copies, std::vector<TopicFeed*> feeds,
                std::vector<TopicOffsets> start);

    // Whether retained_end() is known. The task is woken until then.
    bool has_synced(EngineTask& task);
    // Whether ends() is known too. If the mesh does not respond for some seconds, the cut takes what the node has.
    bool is_done(EngineTask& task);
    // Takes what the node has at once.
    void give_up();

    std::uint64_t retained_end() const { return retained_end_; }
    const std::vector<TopicOffsets>& ends() const { return ends_; }

  private:
    enum class Step : std::uint8_t { first_sync, settling, finding_ends, second_sync, done };

    bool take_step(EngineTask& task);
    bool is_synced();
    void advance_to(Step goal, EngineTask& task);

    EngineContext& context_;
    RetainedStore& retained_;
    CopiedRetained& copies_;
    const std::vector<TopicFeed*> feeds_;
    std::vector<TopicOffsets> ends_;
    std::optional<CopiedRetained::SyncTicket> copies_sync_;
    std::optional<LogTail::SyncTicket> sync_;
    std::optional<EndsQuery> query_;
    std::uint64_t retained_end_ = UINT64_MAX;
    std::uint64_t deadline_ms_ = kNeverMs;
    Step step_ = Step::first_sync;
};

}  // namespace sedge::gateway::mqtt
