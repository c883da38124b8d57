// Tells how old a message with an expiry is at least, whatever the wall clocks have shown. Pure.
//
// The message names the clocks of its node. While the wall clock is not confirmed, that node also stores a reading of
// them now and then, from which the other nodes count on. Each reading passes on how far its node has counted for the
// others, so a node that starts can count on from its own last one, or from any other node's.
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
    explicit MessageAges(EngineContext& context) : context_(context) {}

    // Adds kSinceHeader to a record with an expiry. The record is valid until the next call.
    void stamp(RecordView& record);
    // 0 for a message without an expiry.
    std::uint64_t age_ms(const MqttMessage& message) const;
    bool is_expired(const MqttMessage& message) const {
        return message.expiry_s && message.is_expired(age_ms(message));
    }

    // The same, but a record of another writer does not age by a wall clock that the mesh has not confirmed.
    bool is_expiry_proven(const MqttMessage& message) const;
    // is_expired() for a subscriber that would get the message. It reports an expiry that is not proven.
    bool skips_expired(const MqttMessage& message);

    // Empty unless the other nodes need a new reading.
    std::string due_reading() const;
    void on_reading(std::string_view text);

  private:
    struct Reading {
        std::uint64_t its_running_ms = 0, own_running_ms = 0;
        std::uint64_t number = 0;  // in the order in which the incarnations were first heard of
    };

    std::string reading(std::uint64_t timestamp_ms) const;
    std::uint64_t held_ms(const MqttMessage& message) const;
    std::uint64_t count_on(const Reading& reading) const;
    void note(std::uint64_t incarnation, Reading reading);

    EngineContext& context_;
    std::string stamp_;
    std::map<std::uint64_t, Reading> readings_;  // by incarnation
    std::uint64_t next_reading_ms_ = 0, last_number_ = 0;
    bool is_reading_due_ = false;
};

}  // namespace sedge::gateway::mqtt
