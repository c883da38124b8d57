// Hands messages of QoS 0 to this node's subscribers while their topic cannot be written. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/feed/feed_reader.h"
#include "node/gateway/mqtt/feed/feeds.h"
#include "node/gateway/mqtt/retained/retained_store.h"

namespace sedge::gateway::mqtt {

class LocalRelay {
  public:
    LocalRelay(EngineContext& context, MeshView& mesh, MqttFeeds& feeds, RetainedStore& retained)
        : context_(context), mesh_(mesh), feeds_(feeds), retained_(retained) {}

    // Delivers the record, and retains it at this node if it asks for that.
    void deliver(const RecordView& record, std::uint64_t sent_after_ms = kNeverMs);
    // The same for a publish that will also be stored. False if there is no room to note it; it is then not delivered.
    bool deliver_queued(const RecordView& record, std::uint64_t sent_after_ms = kNeverMs);
    // For a record of a queue that has gone down. It cannot have been stored before `sent_after_ms`.
    void on_stranded(const RecordView& record, std::uint64_t sent_after_ms);
    void deliver_unstored(const RecordView& record);
    // Whether the subscribers have got this message from a log, or a newer one of its MQTT topic, from the relay.
    // In the second case they miss it, which is reported as a gap.
    bool has_overtaken(const MqttMessage& message, const RecordPlace& place) const;
    bool has_notes() const { return !timestamps_.empty(); }
    // Forgets the notes once all subscribers have passed their records. Requires that none of those is still queued.
    void review_notes();

  private:
    bool note(const RecordView& record);

    EngineContext& context_;
    MeshView& mesh_;
    MqttFeeds& feeds_;
    RetainedStore& retained_;
    std::map<std::string, std::uint64_t, std::less<>> timestamps_;  // the last one, by MQTT topic
    std::set<std::size_t> queued_;                                  // hashes of the records
    std::size_t bytes_ = 0;
    std::uint64_t noted_ms_ = 0, next_look_ms_ = 0;
    std::optional<EndsQuery> query_;
    std::optional<std::vector<TopicOffsets>> ends_;  // no relayed record lies behind them
};

}  // namespace sedge::gateway::mqtt
