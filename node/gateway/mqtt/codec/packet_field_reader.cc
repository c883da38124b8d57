#include "node/gateway/mqtt/codec/packet_field_reader.h"

#include <type_traits>
#include <vector>

#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {

void PacketFieldReader::fail(Reason reason, std::string_view cause, std::string_view topic) {
    if (!error_) error_ = DecodeError{reason, cause, topic};
    if (!reads_on_) rest_ = {};
}

ByteView PacketFieldReader::bytes(std::size_t count) {
    if (count > rest_.size()) {
        fail(Reason::malformed_packet, "the packet ends inside a field");
        rest_ = {};
        return {};
    }
    const ByteView taken = rest_.first(count);
    rest_ = rest_.subspan(count);
    return taken;
}

std::uint32_t PacketFieldReader::varint() {
    std::uint32_t value = 0;
    for (unsigned size = 1; size <= 4; ++size) {
        const auto digit = integer<std::uint8_t>();
        value |= (digit & 0x7FU) << (7 * (size - 1));
        if (digit >= 0x80) continue;
        if (size == varint_size(value)) return value;
        break;
    }
    fail(Reason::malformed_packet, "a variable byte integer has more bytes than it needs");
    return 0;
}

std::string_view PacketFieldReader::string() {
    const std::string_view text = binary();
    require(is_mqtt_string(text), Reason::malformed_packet, "a string is not UTF-8, or contains U+0000");
    return text;
}

template <class Value>
void PacketFieldReader::property(const PropertyRule& rule, std::optional<Value>& value) {
    require(!value, Reason::protocol_error, "a property appears twice");
    if constexpr (std::is_same_v<Value, std::string_view>) {
        value = rule.form == PropertyRule::Form::binary ? binary() : string();
    } else {
        const auto number = integer<Value>();
        const bool is_valid =
            sizeof(Value) == 1 ? number <= 1 : number != 0 || rule.form != PropertyRule::Form::not_zero;
        require(is_valid, Reason::protocol_error, "a property has a value outside its range");
        value = number;
    }
}

void PacketFieldReader::property(const PropertyRule& /*rule*/, std::vector<std::uint32_t>& subscription_ids) {
    subscription_ids.push_back(varint());
    require(subscription_ids.back() != 0, Reason::protocol_error, "a subscription identifier is 0");
}

void PacketFieldReader::property(const PropertyRule& /*rule*/, std::vector<UserProperty>& pairs) {
    static_assert(kMaxUserProperties == 1'000);
    require(pairs.size() < kMaxUserProperties, Reason::quota_exceeded, "a packet has more than 1,000 user properties");
    const std::string_view name = string();
    pairs.push_back({name, string()});
}

void PacketFieldReader::properties(PacketType carrier, Properties& values) {
    PacketFieldReader list(bytes(varint()));
    while (!list.is_done()) {
        const std::uint32_t id = list.varint();
        bool is_allowed = false;
        for_each_property(values, [&](const PropertyRule& rule, auto& member) {
            if (rule.id != id || !rule.carriers.contains(carrier)) return;
            is_allowed = true;
            list.property(rule, member);
        });
        list.require(is_allowed, Reason::malformed_packet, "a property is unknown, or not for this type of packet");
    }
    if (list.error_) return fail(list.error_->reason, list.error_->cause);
    require(!values.response_topic || is_topic_name(*values.response_topic), Reason::protocol_error,
            "the response topic is not a valid topic name");
    require(!values.authentication_data || values.authentication_method, Reason::protocol_error,
            "authentication data needs an authentication method");
}

void PacketFieldReader::valid_properties(PacketType carrier, Properties& values) {
    PacketFieldReader list(bytes(varint()));
    list.reads_on_ = true;
    for (bool is_known = true; is_known && !list.is_done(); list.error_.reset()) {
        const std::uint32_t id = list.varint();
        is_known = false;
        for_each_property(values, [&](const PropertyRule& rule, auto& member) {
            if (rule.id != id) return;
            is_known = true;
            list.property(rule, member);
            if (!list.error_ && rule.carriers.contains(carrier)) return;
            if constexpr (requires { member.pop_back(); }) {
                member.pop_back();
            } else {
                member.reset();
            }
        });
    }
    if (values.response_topic && !is_topic_name(*values.response_topic)) values.response_topic.reset();
}

}  // namespace sedge::gateway::mqtt
