// The subscriptions of a session that got their retained messages before an open transaction let them reach their
// cuts. Pure.
//
// Of the records that the transaction has held back, they get only those that are retained messages when all are read.
// Any other one may be older than what they have got. A message that such a record may have replaced waits for the
// transaction too.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/gateway/mqtt/feed/feed_reader.h"
#include "node/gateway/mqtt/retained/retained_cut.h"

namespace sedge::gateway::mqtt {

class EarlyScans {
  public:
    void add(const std::string& filter, const std::shared_ptr<RetainedCut>& cut,
             const std::vector<TopicOffsets>& stable_ends);
    void remove(const std::string& filter) { scans_.erase(filter); }
    // Whether the scan must leave this MQTT topic out for now.
    bool defers(const std::string& filter, std::string_view name, const RetainedStore& store);
    // Lets go of the cuts that are done. The task is woken for the others. Returns the deferred MQTT topics whose
    // messages no record will bring.
    std::vector<std::string> poll(EngineTask& task, const RetainedStore& store);

    // Whether hides() cannot tell yet for a retained record.
    bool must_wait_at(const RecordPlace& place) const;
    bool hides(const std::string& filter, const MqttMessage& message, const RecordPlace& place,
               const RetainedStore& store) const;

  private:
    struct HeldBack {
        std::shared_ptr<RetainedCut> cut;
        std::vector<TopicOffsets> from, to;
        std::set<std::string> deferred{};

        bool has(const RecordPlace& place) const { return place.is_before(to) && !place.is_before(from); }
    };

    std::map<std::string, HeldBack> scans_;  // by filter
};

}  // namespace sedge::gateway::mqtt
