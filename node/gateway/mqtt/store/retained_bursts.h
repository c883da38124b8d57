// Tells the nodes when the records of a burst of retained messages are stored. Pure.
//
// A retained copy is stored before its record. If the record of an earlier message of the same MQTT topic is not stored
// yet either, a subscriber could get the copy and then that older record. Such a copy therefore has a number, and a
// later record in the topic of retained messages says up to which number the records are stored.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "node/gateway/mqtt/store/publish_queues.h"

namespace sedge::gateway::mqtt {

inline constexpr std::string_view kBurstHeader = "mqtt.burst";  // "NODE/NUMBER"
// With the node's name it is the key of that record, and no MQTT topic.
inline constexpr std::string_view kBurstEndPrefix = "#";

class RetainedBursts {
  public:
    RetainedBursts(EngineContext& context, MappedTopic& retained, PublishQueues& queues)
        : context_(context), retained_(retained), queues_(queues) {}

    // The value of kBurstHeader for the next message of this MQTT topic; empty if it needs none.
    std::string header_for(std::string_view name) {
        if (!unstored_.contains(name)) return {};
        number_ = std::max(number_ + 1, context_.wall_ms() * 1000);
        return context_.options.node_name + "/" + std::to_string(number_);
    }
    // `record` is the batch with that message's record.
    void on_queued(std::string_view name, OutcomeRef record) {
        const auto entry = unstored_.try_emplace(std::string(name)).first;
        queued_.push_back({entry, std::move(record), entry->second++ == 0 ? 0 : number_});
    }

    void poll() {
        std::uint64_t stored = 0;
        for (; !queued_.empty() && queued_.front().record->is_done; queued_.pop_front()) {
            stored = std::max(stored, queued_.front().number);
            if (--queued_.front().name->second == 0) unstored_.erase(queued_.front().name);
        }
        if (stored == 0) return;
        const std::string key = std::string(kBurstEndPrefix) + context_.options.node_name,
                          value = std::to_string(stored);
        const RecordView end{context_.wall_ms(), as_bytes(key), as_bytes(value), {}};
        queues_.queue_for(retained_, end).add(end, nullptr, 0, nullptr);
    }

  private:
    using Names = std::map<std::string, std::size_t, std::less<>>;
    struct Queued {
        Names::iterator name;
        OutcomeRef record;
        std::uint64_t number = 0;
    };

    EngineContext& context_;
    MappedTopic& retained_;
    PublishQueues& queues_;
    Names unstored_;
    std::deque<Queued> queued_;
    std::uint64_t number_ = 0;
};

}  // namespace sedge::gateway::mqtt
