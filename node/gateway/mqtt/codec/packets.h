// The control packets of MQTT 3.1.1 and 5.0 as plain structs, in the terms of version 5.
//
// Strings and binary data are views: of the input after decoding, of the caller's data for encoding.
// The encoder leaves out what 3.1.1 cannot express, and maps reason codes to its return codes.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "schema/bytes.h"
#include "schema/mqtt/qos.h"

namespace sedge::gateway::mqtt {

// What the gateway shares with the core and the command line.
using namespace sedge::mqtt;

// The values are the protocol levels of CONNECT.
enum class Version : std::uint8_t { v311 = 4, v5 = 5 };

// Section 2.4 of MQTT 5.0. Values from 0x80 are failures.
enum class Reason : std::uint8_t {
    success = 0x00,  // also: normal disconnection, granted QoS 0
    granted_qos_1 = 0x01,
    granted_qos_2 = 0x02,
    disconnect_with_will = 0x04,
    no_matching_subscribers = 0x10,
    no_subscription_existed = 0x11,
    continue_authentication = 0x18,
    reauthenticate = 0x19,
    unspecified_error = 0x80,
    malformed_packet = 0x81,
    protocol_error = 0x82,
    implementation_specific_error = 0x83,
    unsupported_protocol_version = 0x84,
    client_id_not_valid = 0x85,
    bad_user_name_or_password = 0x86,
    not_authorized = 0x87,
    server_unavailable = 0x88,
    server_busy = 0x89,
    banned = 0x8A,
    server_shutting_down = 0x8B,
    bad_authentication_method = 0x8C,
    keep_alive_timeout = 0x8D,
    session_taken_over = 0x8E,
    topic_filter_invalid = 0x8F,
    topic_name_invalid = 0x90,
    packet_id_in_use = 0x91,
    packet_id_not_found = 0x92,
    receive_maximum_exceeded = 0x93,
    topic_alias_invalid = 0x94,
    packet_too_large = 0x95,
    message_rate_too_high = 0x96,
    quota_exceeded = 0x97,
    administrative_action = 0x98,
    payload_format_invalid = 0x99,
    retain_not_supported = 0x9A,
    qos_not_supported = 0x9B,
    use_another_server = 0x9C,
    server_moved = 0x9D,
    shared_subscriptions_not_supported = 0x9E,
    connection_rate_exceeded = 0x9F,
    maximum_connect_time = 0xA0,
    subscription_ids_not_supported = 0xA1,
    wildcard_subscriptions_not_supported = 0xA2,
};

constexpr bool is_failure(Reason reason) { return static_cast<std::uint8_t>(reason) >= 0x80; }
// The enumerator's name, such as "malformed_packet"; empty for a value that is none.
std::string_view to_string(Reason reason);

struct UserProperty {
    std::string_view name;
    std::string_view value;

    bool operator==(const UserProperty&) const = default;
};

// Section 2.2.2.2 of MQTT 5.0. The decoder rejects a property that its packet may not carry; the encoder skips it.
struct Properties {
    // Of PUBLISH and of a will.
    std::optional<std::uint8_t> payload_format{};  // 1: UTF-8
    std::optional<std::uint32_t> message_expiry_s{};
    std::optional<std::string_view> content_type{};
    std::optional<std::string_view> response_topic{};
    std::optional<std::string_view> correlation_data{};  // binary
    std::optional<std::uint16_t> topic_alias{};          // PUBLISH only
    std::optional<std::uint32_t> will_delay_s{};         // will only
    std::vector<std::uint32_t> subscription_ids{};       // at most one in SUBSCRIBE; any number in a server's PUBLISH

    // Of CONNECT and CONNACK.
    std::optional<std::uint32_t> session_expiry_s{};  // also of a client's DISCONNECT
    std::optional<std::uint16_t> receive_maximum{};
    std::optional<std::uint32_t> maximum_packet_size{};
    std::optional<std::uint16_t> topic_alias_maximum{};
    std::optional<std::string_view> authentication_method{};  // also of AUTH
    std::optional<std::string_view> authentication_data{};    // binary; also of AUTH

    // Of CONNECT.
    std::optional<std::uint8_t> request_problem_information{};
    std::optional<std::uint8_t> request_response_information{};

    // Of CONNACK.
    std::optional<std::string_view> assigned_client_id{};
    std::optional<std::uint16_t> server_keep_alive_s{};
    std::optional<std::string_view> response_information{};
    std::optional<std::string_view> server_reference{};  // also of DISCONNECT
    std::optional<std::uint8_t> maximum_qos{};
    std::optional<std::uint8_t> retain_available{};
    std::optional<std::uint8_t> wildcard_subscriptions_available{};
    std::optional<std::uint8_t> subscription_ids_available{};
    std::optional<std::uint8_t> shared_subscriptions_available{};

    std::optional<std::string_view> reason_string{};  // of every acknowledgement, DISCONNECT and AUTH
    std::vector<UserProperty> user_properties{};      // in order; names may repeat

    bool operator==(const Properties&) const = default;
};

struct Will {
    std::string_view topic{};
    ByteView payload{};
    QoS qos = QoS::at_most_once;
    bool retain = false;
    Properties properties{};
};

struct Connect {
    Version version = Version::v5;
    std::string_view client_id{};  // may be empty
    bool clean_start = true;       // "clean session" in 3.1.1
    std::uint16_t keep_alive_s = 0;
    std::optional<std::string_view> user_name{};
    std::optional<std::string_view> password{};  // binary
    std::optional<Will> will{};
    Properties properties{};
    // These two go with Version::v311.
    bool is_version_31 = false;  // its packets differ from those of 3.1.1 only in a few flags
    bool is_bridge = false;      // the top bit of the protocol level, as Mosquitto's bridges set it
};

struct Connack {
    bool session_present = false;
    Reason reason = Reason::success;
    Properties properties{};
};

struct Publish {
    std::string_view topic{};  // empty only with a topic alias
    ByteView payload{};
    QoS qos = QoS::at_most_once;
    bool retain = false;
    bool duplicate = false;
    PacketId id = 0;
    Properties properties{};
};

// The four packets that acknowledge a PUBLISH differ only in their type.
template <std::uint8_t kType>
struct Acknowledgement {
    PacketId id = 0;
    Reason reason = Reason::success;
    Properties properties{};
};
using Puback = Acknowledgement<4>;
using Pubrec = Acknowledgement<5>;
using Pubrel = Acknowledgement<6>;
using Pubcomp = Acknowledgement<7>;

enum class RetainHandling : std::uint8_t { send = 0, send_if_new = 1, do_not_send = 2 };

struct SubscribeEntry {
    std::string_view filter{};  // as sent, with any "$share/NAME/"; see parse_subscription()
    QoS qos = QoS::at_most_once;
    bool no_local = false;
    bool retain_as_published = false;
    RetainHandling retain_handling = RetainHandling::send;
};

struct Subscribe {
    PacketId id = 0;
    std::vector<SubscribeEntry> entries{};  // at least one
    Properties properties{};
};

struct Suback {
    PacketId id = 0;
    std::vector<Reason> reasons{};  // one for each entry
    Properties properties{};
};

struct Unsubscribe {
    PacketId id = 0;
    std::vector<std::string_view> filters{};  // at least one
    Properties properties{};
};

struct Unsuback {
    PacketId id = 0;
    std::vector<Reason> reasons{};  // one for each filter; version 5 only
    Properties properties{};
};

struct Pingreq {};
struct Pingresp {};

struct Disconnect {
    Reason reason = Reason::success;
    Properties properties{};
};

// Version 5 only.
struct Auth {
    Reason reason = Reason::success;
    Properties properties{};
};

// An alternative's index is its packet type minus 1.
using Packet = std::variant<Connect, Connack, Publish, Puback, Pubrec, Pubrel, Pubcomp, Subscribe, Suback, Unsubscribe,
                            Unsuback, Pingreq, Pingresp, Disconnect, Auth>;

// A broker is another maker's server. It may use any reason code, and pass on what its clients should not have sent. A
// PUBLISH then lacks its invalid properties, and its topic is not checked.
enum class Sender : std::uint8_t { client, server, broker };

}  // namespace sedge::gateway::mqtt
