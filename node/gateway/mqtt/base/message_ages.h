// Tells how old a message with an expiry is at least, whatever the wall clocks have shown. Pure.
//
// The message names the clocks of its node. While the wall clock is not confirmed, that node also stores a reading of
// them now and then, from which the other nodes count on.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "node/gateway/mqtt/base/message.h"

namespace sedge::gateway::mqtt {

class EngineContext;

// With a node's name it is the key of that node's reading, in the topic of retained messages.
inline constexpr std::string_view kClockKeyPrefix = "#clock/";

class MessageAges {
  public:
    explicit MessageAges(const EngineContext& context) : context_(context) {}

    // Adds kSinceHeader to a record with an expiry. The record is valid until the next call.
    void stamp(RecordView& record);
    // 0 for a message without an expiry.
    std::uint64_t age_ms(const MqttMessage& message) const;
    bool is_expired(const MqttMessage& message) const {
        return message.expiry_s && message.is_expired(age_ms(message));
    }

    // Empty unless the other nodes need a new reading.
    std::string due_reading() const;
    void on_reading(std::string_view text);

  private:
    struct Reading {
        std::uint64_t its_running_ms = 0, own_running_ms = 0;
    };

    std::string reading(std::uint64_t timestamp_ms) const;

    const EngineContext& context_;
    std::string stamp_;
    std::map<std::uint64_t, Reading> readings_;  // by incarnation
    std::uint64_t next_reading_ms_ = 0;
    bool is_reading_due_ = false;
};

}  // namespace sedge::gateway::mqtt
