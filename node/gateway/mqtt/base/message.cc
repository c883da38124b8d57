#include "node/gateway/mqtt/base/message.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "schema/keys/write_rank.h"
#include "schema/mqtt/discouraged_characters.h"
#include "schema/mqtt/mqtt_limits.h"
#include "schema/mqtt/topic_names.h"
#include "schema/support/quantity.h"
#include "schema/topics/topic_settings.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::string_view kHeaderPrefix = "mqtt.";
constexpr std::string_view kFormatHeader = "mqtt.payload_format";
constexpr std::string_view kContentTypeHeader = "mqtt.content_type";
constexpr std::string_view kCorrelationHeader = "mqtt.correlation_data";
// Put before a user property whose name begins with kHeaderPrefix.
constexpr std::string_view kEscapePrefix = "mqtt.user.";
constexpr std::uint64_t kMaxMessageVersion = std::uint64_t{1} << 62U;

std::string_view digit_text(std::uint8_t digit) { return std::string_view("012").substr(digit, 1); }

std::optional<std::uint32_t> header_number(std::string_view text) {
    std::uint32_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// MQTT demands that its own publishers' properties arrive unchanged.
void add_header_as_property(Properties& properties, std::string_view name, std::string_view value, bool is_from_mqtt) {
    const auto is_text = [is_from_mqtt](std::string_view text) {
        return is_mqtt_string(text) && (is_from_mqtt || !has_discouraged_character(text));
    };
    if (!name.starts_with(kHeaderPrefix) || name.starts_with(kEscapePrefix)) {
        const bool is_escaped = name.starts_with(kEscapePrefix);
        if (is_escaped) name.remove_prefix(kEscapePrefix.size());
        if (is_escaped && name == kWriterHeader) return;  // a subscriber would take it for the node's stamp
        const bool fits = properties.user_properties.size() < kMaxUserProperties;
        if (fits && is_text(name) && is_text(value)) properties.user_properties.push_back({name, value});
    } else if (name == kFormatHeader && (value == "0" || value == "1")) {
        properties.payload_format = static_cast<std::uint8_t>(value == "1");
    } else if (name == kContentTypeHeader && is_text(value)) {
        properties.content_type = value;
    } else if (name == sedge::mqtt::kResponseTopicHeader && is_topic_name(value)) {
        properties.response_topic = value;
    } else if (name == kCorrelationHeader && value.size() <= kMaxStringBytes) {
        properties.correlation_data = value;
    }
}

}  // namespace

void RecordMaker::add(std::string_view name, std::optional<std::string_view> value) {
    if (value) record_.headers.push_back({name, as_bytes(*value)});
}

RecordView& RecordMaker::make(const Publish& publish, std::uint64_t wall_ms, std::string_view no_local_id) {
    const Properties& properties = publish.properties;
    record_.timestamp_ms = wall_ms;
    record_.key = as_bytes(publish.topic);
    record_.value = publish.payload;
    record_.headers.clear();
    texts_.clear();
    for (const auto& [name, value] : properties.user_properties) {
        const bool is_reserved = name.starts_with(kHeaderPrefix);
        add(is_reserved ? texts_.emplace_back(kEscapePrefix).append(name) : name, value);
    }
    add(kQosHeader, digit_text(static_cast<std::uint8_t>(publish.qos)));
    if (publish.retain) add(kRetainHeader, "1");
    if (!no_local_id.empty()) add(kNoLocalHeader, no_local_id);
    if (properties.message_expiry_s) {
        add(kExpiryHeader, texts_.emplace_back(std::to_string(*properties.message_expiry_s)));
    }
    if (properties.payload_format) add(kFormatHeader, digit_text(*properties.payload_format));
    add(kContentTypeHeader, properties.content_type);
    add(sedge::mqtt::kResponseTopicHeader, properties.response_topic);
    add(kCorrelationHeader, properties.correlation_data);
    return record_;
}

MqttMessage::MqttMessage(RecordView stored)
    : record(std::move(stored)),
      topic(as_text(record.key.value_or(ByteView()))),
      version(std::min(record.timestamp_ms, kMaxMessageVersion / 2)) {
    for (const RecordHeader& header : record.headers) {
        const std::string_view value = as_text(header.value);
        if (header.name == kQosHeader) {
            qos = static_cast<QoS>(std::min(header_number(value).value_or(2), 2U));
            is_from_mqtt = true;
        } else if (header.name == kSeamHeader) {
            follows_seam = true;
        } else if (header.name == kVersionHeader) {
            version = std::min(parse_whole_number(value).value_or(version), kMaxMessageVersion);
        } else if (header.name == kCopiedHeader) {
            is_copied = true;
        } else if (header.name == kLateHeader) {
            is_late = true;
        } else if (header.name == kRelayedHeader) {
            relayed_at = parse_whole_number(value);
        } else if (header.name == kNumberHeader) {
            number = parse_whole_number(value).value_or(0);
        } else if (header.name == kRetainHeader) {
            retain = value == "1";
        } else if (header.name == kNoLocalHeader) {
            no_local_id = value;
        } else if (header.name == kExpiryHeader) {
            expiry_s = header_number(value);
        }
    }
    if (const std::optional<WriteRank> rank = retain ? stated_rank(record) : std::nullopt)
        version = std::max(version, std::min(rank->version, kMaxMessageVersion));
}

std::uint64_t MqttMessage::age_ms_at(std::uint64_t wall_ms) const {
    const bool was_unset = record.timestamp_ms < kEarliestRealTimeMs && wall_ms >= kEarliestRealTimeMs;
    return was_unset ? 0 : wall_ms - std::min(wall_ms, record.timestamp_ms);
}

// An expiry of 0 counts as a second: the message must first be stored, even for a subscriber that waits.
bool MqttMessage::is_expired(std::uint64_t age_ms) const {
    return expiry_s && age_ms / 1000 >= std::max(*expiry_s, 1U);
}

Publish MqttMessage::to_publish(Version protocol, std::uint64_t age_ms) const {
    Publish publish;
    publish.topic = topic;
    publish.payload = record.value.value_or(ByteView());
    if (protocol != Version::v5) return publish;
    for (const RecordHeader& header : record.headers) {
        add_header_as_property(publish.properties, header.name, as_text(header.value), is_from_mqtt);
    }
    if (expiry_s) {
        const std::uint64_t age_s = age_ms / 1000;
        publish.properties.message_expiry_s = static_cast<std::uint32_t>(*expiry_s > age_s ? *expiry_s - age_s : 0);
    }
    return publish;
}

RecordView as_retained(RecordView record) {
    if (record.value && record.value->empty()) record.value.reset();
    return record;
}

void stamp_writer(RecordView& record, std::string_view user) {
    std::erase_if(record.headers, [](const RecordHeader& each) { return each.name == kWriterHeader; });
    record.headers.push_back({kWriterHeader, as_bytes(user.empty() ? std::string_view("anonymous") : user)});
}

std::size_t batch_bytes_of(const RecordView& record) {
    constexpr std::size_t kRecordFramingBytes = 25, kHeaderFramingBytes = 11;
    std::size_t bytes = kVersion2HeaderBytes + kRecordFramingBytes + record.key.value_or(ByteView()).size() +
                        record.value.value_or(ByteView()).size();
    for (const RecordHeader& each : record.headers) bytes += kHeaderFramingBytes + each.name.size() + each.value.size();
    return bytes;
}

}  // namespace sedge::gateway::mqtt
