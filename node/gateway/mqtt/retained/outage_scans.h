// What a session got of the retained messages while its subscriptions had no start. Pure.
//
// Such a subscription starts when the outage ends, behind what other nodes have retained meanwhile. So its scan is
// repeated then, without the messages that it has.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "node/gateway/mqtt/base/message.h"

namespace sedge::gateway::mqtt {

class OutageScans {
  public:
    void add(const std::string& filter) { filters_.insert(filter); }
    void remove(const std::string& filter) { filters_.erase(filter); }
    bool has_filters() const { return !filters_.empty(); }
    std::set<std::string> take_filters() { return std::exchange(filters_, {}); }

    void on_sent(const MqttMessage& message) {
        if (payloads_.size() < kMaxNoted || payloads_.contains(hash_of(message.topic)))
            payloads_[hash_of(message.topic)] = payload_hash_of(message);
    }
    bool has_sent(const MqttMessage& message) const {
        const auto found = payloads_.find(hash_of(message.topic));
        return found != payloads_.end() && found->second == payload_hash_of(message);
    }

  private:
    static constexpr std::size_t kMaxNoted = 1'024;  // further messages are sent again

    static std::size_t hash_of(std::string_view text) { return std::hash<std::string_view>()(text); }
    static std::size_t payload_hash_of(const MqttMessage& message) {
        return hash_of(as_text(message.record.value.value_or(ByteView())));
    }

    std::set<std::string> filters_;
    std::map<std::size_t, std::size_t> payloads_;  // by MQTT topic; both as hashes
};

}  // namespace sedge::gateway::mqtt
