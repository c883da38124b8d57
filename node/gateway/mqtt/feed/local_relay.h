// Hands messages of QoS 0 to this node's subscribers while their topic cannot be written. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "node/gateway/mqtt/feed/feeds.h"
#include "node/gateway/mqtt/store/retained_store.h"

namespace sedge::gateway::mqtt {

class LocalRelay {
  public:
    LocalRelay(EngineContext& context, MeshView& mesh, MqttFeeds& feeds, RetainedStore& retained)
        : context_(context), mesh_(mesh), feeds_(feeds), retained_(retained) {}

    // Delivers the record, and retains it at this node if it asks for that.
    void deliver(const RecordView& record);
    // The same for a publish that will also be stored. False if there is no room to note it; it is then not delivered.
    bool deliver_queued(const RecordView& record);
    void deliver_unstored(const RecordView& record);
    // Whether the subscribers have got this message from a log, or a newer one of its MQTT topic, from the relay.
    // In the second case they miss it, which is reported as a gap.
    bool has_overtaken(const MqttMessage& message) const;
    // `is_outage`: some queue is down. The notes are kept until its records have surely been read.
    void poll(bool is_outage);

  private:
    bool note(const RecordView& record);

    EngineContext& context_;
    MeshView& mesh_;
    MqttFeeds& feeds_;
    RetainedStore& retained_;
    std::map<std::string, std::uint64_t, std::less<>> timestamps_;  // the last one, by MQTT topic
    std::set<std::size_t> queued_;                                  // hashes of the records
    std::size_t bytes_ = 0;
    std::uint64_t forget_ms_ = 0;
};

}  // namespace sedge::gateway::mqtt
