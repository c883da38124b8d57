// Finds the place among a subscriber's records at which it gets retained messages. Pure.
//
// The retained messages within horizon() are sent when the reader stands at ends(). All earlier messages of their MQTT
// topics lie before that place, and each later retained message reaches the subscriber as a record. So no MQTT topic
// goes back in time.
#pragma once

#include <optional>
#include <vector>

#include "node/gateway/mqtt/feed/feeds.h"
#include "node/gateway/mqtt/retained/retained_logs.h"

namespace sedge::gateway::mqtt {

class RetainedCut {
  public:
    // `start` is where the subscription begins in the feeds, if it has just asked for that.
    RetainedCut(EngineContext& context, RetainedStore& retained, RetainedLogs& logs, std::vector<TopicFeed*> feeds,
                std::vector<TopicOffsets> start);

    // The task is woken until each of these holds. Each includes the one before.
    // The store has the copies from before the start. The logs are read up to there too, unless that takes long.
    bool has_synced(EngineTask& task);
    // ends() is known.
    bool has_ends(EngineTask& task);
    // The store has all messages within horizon(). A late copy can make it false again for a while.
    bool is_done(EngineTask& task);

    // Instead of is_done(): where open transactions hold up the logs before ends(), once the store has all messages up
    // to there. nullptr until then.
    const std::vector<TopicOffsets>* find_stable_ends(EngineTask& task);

    // Whether the logs are read as far as the cut has asked yet.
    bool has_read_logs() const;
    // Takes what the node has at once, for a subscriber that gets only relayed messages.
    void give_up();

    const RetainedStore::Horizon& horizon() const { return horizon_; }
    const std::vector<TopicOffsets>& ends() const { return horizon_.ends; }

  private:
    enum class Step : std::uint8_t { finding_start, first_sync, reading, finding_ends, second_sync, done };

    bool advance_to(Step goal, EngineTask& task);
    bool take_step(EngineTask& task);
    bool find_ends(EngineTask& task, Isolation isolation);
    std::optional<RetainedStore::Horizon> ask_for_ends(EngineTask& task, Isolation isolation);
    bool is_synced();

    EngineContext& context_;
    RetainedStore& retained_;
    RetainedLogs& logs_;
    std::vector<TopicFeed*> feeds_;
    RetainedStore::Horizon horizon_;
    RetainedLogs::Goals goals_, stable_goals_;
    std::optional<std::vector<TopicOffsets>> stable_ends_;
    std::optional<LogTail::SyncTicket> sync_;
    std::optional<EndsQuery> query_;
    std::uint64_t asked_at_changes_ = 0;
    std::uint64_t step_since_ms_;
    Step step_;
};

}  // namespace sedge::gateway::mqtt
