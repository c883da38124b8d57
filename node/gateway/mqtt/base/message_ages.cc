#include "node/gateway/mqtt/base/message_ages.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_context.h"
#include "schema/mqtt/topic_names.h"
#include "schema/util/quantity.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kReadingEveryMs = 600'000;
constexpr std::size_t kMaxReadings = 1'024;

struct ClockStamp {
    std::uint64_t timestamp_ms = 0;
    Moment moment{};
    std::uint64_t incarnation = 0;
};

std::optional<ClockStamp> parse_clock_stamp(std::string_view text) {
    ClockStamp stamp;
    TopicLevels parts(text);
    for (std::uint64_t* field : {&stamp.timestamp_ms, &stamp.moment.wall_ms, &stamp.moment.clock,
                                 &stamp.moment.running_ms, &stamp.incarnation}) {
        const auto number = parts.is_done() ? std::nullopt : parse_whole_number(parts.next());
        if (!number) return std::nullopt;
        *field = *number;
    }
    return stamp;
}

}  // namespace

std::string MessageAges::reading(std::uint64_t timestamp_ms) const {
    const Moment now = context_.moment();
    std::string text = std::to_string(timestamp_ms);
    for (const std::uint64_t field : {now.wall_ms, now.clock, now.running_ms, context_.incarnation()})
        text += "/" + std::to_string(field);
    return text;
}

void MessageAges::stamp(RecordView& record) {
    if (std::ranges::count(record.headers, kExpiryHeader, &RecordHeader::name) == 0) return;
    stamp_ = reading(record.timestamp_ms);
    record.headers.push_back({kSinceHeader, as_bytes(stamp_)});
    is_reading_due_ = is_reading_due_ || (context_.moment().wall_ms == 0 && context_.now_ms() >= next_reading_ms_);
}

// A program that writes an old record's headers again gives it a new timestamp.
std::uint64_t MessageAges::age_ms(const MqttMessage& message) const {
    if (!message.expiry_s) return 0;
    const auto header = std::ranges::find(message.record.headers, kSinceHeader, &RecordHeader::name);
    const auto stamp =
        header == message.record.headers.end() ? std::nullopt : parse_clock_stamp(as_text(header->value));
    if (!stamp || stamp->timestamp_ms != message.record.timestamp_ms) return message.age_ms_at(context_.wall_ms());
    const auto known = readings_.find(stamp->incarnation);
    const std::uint64_t own_ms = context_.moment().running_ms;
    const std::uint64_t its_ms = known == readings_.end() ? 0
                                                          : known->second.its_running_ms + own_ms -
                                                                std::min(own_ms, known->second.own_running_ms);
    return std::max(context_.age_ms(stamp->moment), its_ms - std::min(its_ms, stamp->moment.running_ms));
}

std::string MessageAges::due_reading() const { return is_reading_due_ ? reading(0) : std::string(); }

void MessageAges::on_reading(std::string_view text) {
    const std::optional<ClockStamp> stamp = parse_clock_stamp(text);
    if (!stamp) return;
    if (stamp->incarnation == context_.incarnation()) {
        is_reading_due_ = false;
        next_reading_ms_ = context_.now_ms() + kReadingEveryMs;
    } else if (!readings_.contains(stamp->incarnation)) {
        is_reading_due_ = true;  // one of the two has just started, and cannot tell how old the stored readings are
    }
    if (readings_.size() >= kMaxReadings)
        readings_.erase(
            std::ranges::min_element(readings_, {}, [](const auto& each) { return each.second.own_running_ms; }));
    readings_[stamp->incarnation] = {stamp->moment.running_ms, context_.moment().running_ms};
}

}  // namespace sedge::gateway::mqtt
