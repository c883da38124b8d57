// What the decoder and the encoder share: packet types, flags, and the table of properties.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>

#include "node/gateway/mqtt/codec/packets.h"

namespace sedge::gateway::mqtt {

// The upper four bits of a packet's first byte. No packet has the type 0; here it stands for the will in CONNECT.
enum class PacketType : std::uint8_t {
    will,
    connect,
    connack,
    publish,
    puback,
    pubrec,
    pubrel,
    pubcomp,
    subscribe,
    suback,
    unsubscribe,
    unsuback,
    pingreq,
    pingresp,
    disconnect,
    auth,
};

class PacketTypes {
  public:
    constexpr PacketTypes(std::initializer_list<PacketType> types) {
        for (const PacketType type : types) bits_ |= 1U << static_cast<unsigned>(type);
    }
    constexpr bool contains(PacketType type) const { return (bits_ >> static_cast<unsigned>(type) & 1U) != 0; }

  private:
    unsigned bits_ = 0;
};

// The lower four bits of the first byte, for every type but PUBLISH.
constexpr unsigned fixed_flags(PacketType type) {
    return type == PacketType::pubrel || type == PacketType::subscribe || type == PacketType::unsubscribe ? 2 : 0;
}

inline constexpr std::string_view kProtocolName = "MQTT", kProtocolName31 = "MQIsdp";
inline constexpr unsigned kProtocolLevel31 = 3, kBridgeLevelFlag = 0x80;
inline constexpr unsigned kRetainFlag = 0x01, kQosShift = 1, kDuplicateFlag = 0x08;
inline constexpr unsigned kReservedConnectFlag = 0x01, kCleanStartFlag = 0x02, kWillFlag = 0x04, kWillQosShift = 3,
                          kWillRetainFlag = 0x20, kPasswordFlag = 0x40, kUserNameFlag = 0x80;
inline constexpr unsigned kNoLocalOption = 0x04, kRetainAsPublishedOption = 0x08, kRetainHandlingShift = 4;

// The reasons that the return codes 0 to 5 of a CONNACK of 3.1.1 stand for.
inline constexpr Reason kConnectReturnCodes[] = {Reason::success,
                                                 Reason::unsupported_protocol_version,
                                                 Reason::client_id_not_valid,
                                                 Reason::server_unavailable,
                                                 Reason::bad_user_name_or_password,
                                                 Reason::not_authorized};

// Of a variable byte integer.
constexpr std::size_t varint_size(std::size_t value) {
    return value < (1U << 7) ? 1 : value < (1U << 14) ? 2 : value < (1U << 21) ? 3 : 4;
}

struct PropertyRule {
    // The type of the member gives the encoding. A single byte is always 0 or 1.
    enum class Form : std::uint8_t { plain, not_zero, binary };

    std::uint8_t id;
    PacketTypes carriers;
    Form form = Form::plain;
};

// Calls `visit(rule, member)` for each property. `Values` is Properties, const or not.
template <class Values, class Visit>
void for_each_property(Values& values, Visit visit) {
    using Type = PacketType;
    using Form = PropertyRule::Form;
    constexpr PacketTypes kMessage{Type::publish, Type::will}, kHandshake{Type::connect, Type::connack},
        kLogin{Type::connect, Type::connack, Type::auth}, kConnect{Type::connect}, kConnack{Type::connack};
    constexpr PacketTypes kWithReason{Type::connack, Type::puback,   Type::pubrec,     Type::pubrel, Type::pubcomp,
                                      Type::suback,  Type::unsuback, Type::disconnect, Type::auth};
    constexpr PacketTypes kAll{Type::will,        Type::connect,  Type::connack,    Type::publish,   Type::puback,
                               Type::pubrec,      Type::pubrel,   Type::pubcomp,    Type::subscribe, Type::suback,
                               Type::unsubscribe, Type::unsuback, Type::disconnect, Type::auth};
    visit(PropertyRule{0x01, kMessage}, values.payload_format);
    visit(PropertyRule{0x02, kMessage}, values.message_expiry_s);
    visit(PropertyRule{0x03, kMessage}, values.content_type);
    visit(PropertyRule{0x08, kMessage}, values.response_topic);
    visit(PropertyRule{0x09, kMessage, Form::binary}, values.correlation_data);
    visit(PropertyRule{0x0B, {Type::publish, Type::subscribe}}, values.subscription_ids);
    visit(PropertyRule{0x11, {Type::connect, Type::connack, Type::disconnect}}, values.session_expiry_s);
    visit(PropertyRule{0x12, kConnack}, values.assigned_client_id);
    visit(PropertyRule{0x13, kConnack}, values.server_keep_alive_s);
    visit(PropertyRule{0x15, kLogin}, values.authentication_method);
    visit(PropertyRule{0x16, kLogin, Form::binary}, values.authentication_data);
    visit(PropertyRule{0x17, kConnect}, values.request_problem_information);
    visit(PropertyRule{0x18, {Type::will}}, values.will_delay_s);
    visit(PropertyRule{0x19, kConnect}, values.request_response_information);
    visit(PropertyRule{0x1A, kConnack}, values.response_information);
    visit(PropertyRule{0x1C, {Type::connack, Type::disconnect}}, values.server_reference);
    visit(PropertyRule{0x1F, kWithReason}, values.reason_string);
    visit(PropertyRule{0x21, kHandshake, Form::not_zero}, values.receive_maximum);
    visit(PropertyRule{0x22, kHandshake}, values.topic_alias_maximum);
    visit(PropertyRule{0x23, {Type::publish}}, values.topic_alias);
    visit(PropertyRule{0x24, kConnack}, values.maximum_qos);
    visit(PropertyRule{0x25, kConnack}, values.retain_available);
    visit(PropertyRule{0x26, kAll}, values.user_properties);
    visit(PropertyRule{0x27, kHandshake, Form::not_zero}, values.maximum_packet_size);
    visit(PropertyRule{0x28, kConnack}, values.wildcard_subscriptions_available);
    visit(PropertyRule{0x29, kConnack}, values.subscription_ids_available);
    visit(PropertyRule{0x2A, kConnack}, values.shared_subscriptions_available);
}

}  // namespace sedge::gateway::mqtt
