#include "node/gateway/far_systems/mqtt/far_messages.h"

#include <algorithm>

#include "node/gateway/far_systems/mqtt/echo_marks.h"
#include "node/gateway/mqtt/base/clock_stamp.h"
#include "schema/mqtt/topic_names.h"
#include "schema/remote/remote_rules.h"
#include "schema/util/printable.h"

namespace sedge::gateway::link {
namespace {

void append_url_escaped(std::string_view text, std::string& out) {
    constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~",
                               kDigits = "0123456789ABCDEF";
    for (const char each : text) {
        const auto byte = static_cast<unsigned char>(each);
        out += kPlain.find(each) != std::string_view::npos ? std::string(1, each)
                                                           : std::string{'%', kDigits[byte / 16], kDigits[byte % 16]};
    }
}

Status too_large_message(std::size_t bytes, std::size_t most) {
    return {ErrorCode::record_too_large,
            "its message has " + std::to_string(bytes) + " bytes, and the broker takes " + std::to_string(most)};
}

}  // namespace

FarMessages::FarMessages(const FarContext& context, const BrokerTerms& terms)
    : context_(context),
      terms_(terms),
      profile_(remote_profile(context.link.remote.profile)),
      prefix_(mqtt_prefix_of(context.link, context.own_mesh)),
      device_(profile_.has_device_topics ? azure_device_of(context.link.remote.user) : "") {}

std::optional<mqtt::Publish> FarMessages::make(const RecordView& record, const BatchExtension& way,
                                               const mqtt::Moment& now) {
    const mqtt::MqttMessage message(record);
    const std::uint64_t age_ms = message.expiry_s ? mqtt::proven_age_ms(message, now) : 0;
    const bool is_expired = message.is_expired(age_ms);
    if (is_expired && !(message.retain && terms_.retains)) return std::nullopt;
    if (profile_.has_device_topics) {
        topic_ = "devices/" + device_ + "/messages/events/" + (record.key ? "key=" : "");
        if (record.key) append_url_escaped(prefix_ + std::string(message.topic), topic_);
    } else {
        topic_.assign(prefix_).append(message.topic);
    }
    mqtt::Publish publish = message.to_publish(terms_.version, age_ms);
    if (is_expired) {  // it has still replaced the message that the broker retains
        publish.payload = {};
        publish.properties.message_expiry_s.reset();
    }
    EchoMarks marks(publish);
    publish.topic = topic_;
    publish.qos = mqtt::QoS::at_least_once;
    publish.retain = message.retain && terms_.retains;
    // Other messages go without the mark, since it costs 32 bytes.
    const std::string_view origin = way.origin ? way.origin->mesh_id : context_.own_mesh;
    const bool may_return = publish.retain || !marks.empty() || origin.starts_with(kBrokerIdPrefix) ||
                            std::ranges::any_of(context_.pulled_filters, [this](const std::string& each) {
                                return mqtt::matches(each, topic_);
                            });
    if (!may_return || terms_.version != mqtt::Version::v5) return publish;
    if (!origin.starts_with(kBrokerIdPrefix)) marks.add(origin);
    for (const std::string_view each : way.via) marks.add(each);
    marks.add(context_.own_mesh);
    marks.put(publish, marks_);
    return publish;
}

Status FarMessages::check(const RecordView& record, const BatchExtension& way, const mqtt::Moment& now) {
    if (!record.key && !profile_.has_device_topics)
        return {ErrorCode::invalid_record, "it has no key, which would be its MQTT topic"};
    std::optional<mqtt::Publish> publish = make(record, way, now);
    if (!publish) return {};
    const auto invalid = [this](const std::string& cause) {
        return Status{ErrorCode::invalid_record,
                      "'" + printable(excerpt(topic_)) + "' is not a valid MQTT topic: " + cause};
    };
    if (const auto problem = mqtt::topic_name_problem(topic_)) return invalid(std::string(*problem));
    if (topic_.size() > profile_.max_topic_bytes)
        return invalid("the service allows " + std::to_string(profile_.max_topic_bytes) + " bytes");
    if (static_cast<std::size_t>(std::ranges::count(topic_, '/')) >= profile_.max_topic_levels)
        return invalid("the service allows " + std::to_string(profile_.max_topic_levels) + " levels");
    const std::size_t bytes = mqtt::encoded_size(terms_.version, *publish);
    if (bytes > terms_.max_packet_bytes) return too_large_message(bytes, terms_.max_packet_bytes);
    if (bytes <= profile_.max_message_bytes) return {};
    // A service counts the payload and the properties, which Azure has in the topic.
    std::size_t counted = publish->payload.size();
    publish->payload = {};
    counted += mqtt::encoded_size(terms_.version, *publish) -
               mqtt::encoded_size(terms_.version,
                                  {.topic = profile_.has_device_topics ? "" : publish->topic, .qos = publish->qos});
    return counted <= profile_.max_message_bytes ? Status{} : too_large_message(counted, profile_.max_message_bytes);
}

}  // namespace sedge::gateway::link
