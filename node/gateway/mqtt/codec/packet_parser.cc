#include "node/gateway/mqtt/codec/packet_parser.h"

#include <algorithm>
#include <iterator>

#include "node/gateway/mqtt/codec/packet_field_reader.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {
namespace {

// Table 2-6 of MQTT 5.0.
bool may_carry_reason(PacketType type, std::uint8_t code) {
    const auto is_one_of = [code](std::initializer_list<int> codes) { return std::ranges::count(codes, code) != 0; };
    switch (type) {
        case PacketType::connack:
            return (code >= 0x80 && code <= 0x8A) ||
                   is_one_of({0x00, 0x8C, 0x90, 0x95, 0x97, 0x99, 0x9A, 0x9B, 0x9C, 0x9D, 0x9F});
        case PacketType::puback:
        case PacketType::pubrec: return is_one_of({0x00, 0x10, 0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99});
        case PacketType::pubrel:
        case PacketType::pubcomp: return is_one_of({0x00, 0x92});
        case PacketType::suback:
            return is_one_of({0x00, 0x01, 0x02, 0x80, 0x83, 0x87, 0x8F, 0x91, 0x97, 0x9E, 0xA1, 0xA2});
        case PacketType::unsuback: return is_one_of({0x00, 0x11, 0x80, 0x83, 0x87, 0x8F, 0x91});
        case PacketType::disconnect:
            return (code >= 0x93 && code <= 0xA2) ||
                   is_one_of({0x00, 0x04, 0x80, 0x81, 0x82, 0x83, 0x87, 0x89, 0x8B, 0x8C, 0x8D, 0x8E, 0x8F, 0x90});
        default: return is_one_of({0x00, 0x18, 0x19});
    }
}

class BodyParser {
  public:
    BodyParser(std::uint8_t first_byte, ByteView body, Sender sender, std::optional<Version>& version)
        : in_(body),
          type_(static_cast<PacketType>(first_byte >> 4)),
          flags_(first_byte & 0x0FU),
          sender_(sender),
          version_(version) {}

    Decoded parse() {
        switch (type_) {
            case PacketType::connect: return parse_as<Connect>();
            case PacketType::connack: return parse_as<Connack>();
            case PacketType::publish: return parse_as<Publish>();
            case PacketType::puback: return parse_as<Puback>();
            case PacketType::pubrec: return parse_as<Pubrec>();
            case PacketType::pubrel: return parse_as<Pubrel>();
            case PacketType::pubcomp: return parse_as<Pubcomp>();
            case PacketType::subscribe: return parse_as<Subscribe>();
            case PacketType::suback: return parse_as<Suback>();
            case PacketType::unsubscribe: return parse_as<Unsubscribe>();
            case PacketType::unsuback: return parse_as<Unsuback>();
            case PacketType::pingreq: return parse_as<Pingreq>();
            case PacketType::pingresp: return parse_as<Pingresp>();
            case PacketType::disconnect: return parse_as<Disconnect>();
            default: return parse_as<Auth>();
        }
    }

  private:
    // A packet is large, so it is filled where the caller gets it.
    template <class Body>
    Decoded parse_as() {
        Decoded decoded(std::in_place_type<Packet>, std::in_place_type<Body>);
        read(std::get<Body>(std::get<Packet>(decoded)));
        in_.require(in_.is_done(), Reason::malformed_packet, "the packet has bytes after its last field");
        if (const auto& error = in_.error()) decoded = *error;
        return decoded;
    }

    bool is_v5() const { return version_ == Version::v5; }

    void read_properties(Properties& values) {
        if (is_v5()) sender_ == Sender::broker ? in_.valid_properties(type_, values) : in_.properties(type_, values);
    }

    PacketId read_id() {
        const auto id = in_.integer<PacketId>();
        in_.require(id != 0, Reason::protocol_error, "a packet identifier is 0");
        return id;
    }

    Reason read_reason() {
        const auto code = in_.integer<std::uint8_t>();
        // A bridge of Mosquitto refuses a message with this code, against the specification.
        const bool is_too_large = static_cast<Reason>(code) == Reason::packet_too_large &&
                                  (type_ == PacketType::puback || type_ == PacketType::pubrec);
        in_.require(sender_ == Sender::broker || is_too_large || may_carry_reason(type_, code), Reason::protocol_error,
                    "a reason code is unknown, or not for this type of packet");
        return static_cast<Reason>(code);
    }

    // Version 5 may omit the properties, and then also a reason of 0.
    void read_outcome(Reason& reason, Properties& values) {
        if (is_v5() && !in_.is_done()) reason = read_reason();
        if (!in_.is_done()) read_properties(values);
    }

    QoS qos_of(unsigned bits, Reason if_invalid) {
        in_.require((bits & 3) != 3, if_invalid, "a QoS is 3");
        return static_cast<QoS>(std::min(bits & 3, 2U));
    }

    void check_topic_name(std::string_view name) {
        if (const auto problem = topic_name_problem(name)) in_.fail(Reason::topic_name_invalid, *problem, name);
    }

    void read_protocol(Connect& packet) {
        const std::string_view name = in_.binary();
        const unsigned level_byte = in_.integer<std::uint8_t>();
        in_.require(name == kProtocolName || name == kProtocolName31, Reason::malformed_packet,
                    "the protocol is not MQTT");
        if (in_.error()) return;
        packet.is_version_31 = name == kProtocolName31;
        packet.is_bridge = (level_byte & kBridgeLevelFlag) != 0;
        const bool is_old = (level_byte & ~kBridgeLevelFlag) ==
                            (packet.is_version_31 ? kProtocolLevel31 : static_cast<unsigned>(Version::v311));
        const bool is_5 = !packet.is_version_31 && level_byte == static_cast<unsigned>(Version::v5);
        version_ = is_5 ? Version::v5 : Version::v311;
        in_.require(is_old || is_5, Reason::unsupported_protocol_version, "only MQTT 3.1, 3.1.1 and 5.0 are supported");
    }

    void read(Connect& packet) {
        read_protocol(packet);
        packet.version = version_.value_or(Version::v311);
        const unsigned flags = in_.integer<std::uint8_t>();
        const auto has = [flags](unsigned flag) { return (flags & flag) != 0; };
        in_.require(!has(kReservedConnectFlag), Reason::malformed_packet, "the reserved flag of CONNECT is set");
        in_.require(has(kWillFlag) || !has(kWillRetainFlag | 3U << kWillQosShift), Reason::malformed_packet,
                    "CONNECT has the QoS or the retain flag of a will, but no will");
        in_.require(is_v5() || has(kUserNameFlag) || !has(kPasswordFlag), Reason::malformed_packet,
                    "CONNECT has a password, but no user name");
        packet.clean_start = has(kCleanStartFlag);
        packet.keep_alive_s = in_.integer<std::uint16_t>();
        read_properties(packet.properties);
        packet.client_id = in_.string();
        if (has(kWillFlag)) {
            Will& will = packet.will.emplace();
            will.qos = qos_of(flags >> kWillQosShift, Reason::malformed_packet);
            will.retain = has(kWillRetainFlag);
            if (is_v5()) in_.properties(PacketType::will, will.properties);
            will.topic = in_.string();
            check_topic_name(will.topic);
            will.payload = as_bytes(in_.binary());
        }
        // In 3.1 the packet's length outweighs these flags.
        const auto follows = [&](unsigned flag) { return has(flag) && !(packet.is_version_31 && in_.is_done()); };
        if (follows(kUserNameFlag)) packet.user_name = in_.string();
        if (follows(kPasswordFlag)) packet.password = in_.binary();
    }

    void read(Connack& packet) {
        const auto flags = in_.integer<std::uint8_t>();
        in_.require(flags <= 1, Reason::malformed_packet, "a reserved flag of CONNACK is set");
        packet.session_present = flags == 1;
        if (is_v5()) {
            packet.reason = read_reason();
        } else if (const auto code = in_.integer<std::uint8_t>(); code < std::size(kConnectReturnCodes)) {
            packet.reason = kConnectReturnCodes[code];
        } else {
            in_.fail(Reason::protocol_error, "the return code of CONNACK is unknown");
        }
        in_.require(!packet.session_present || !is_failure(packet.reason), Reason::protocol_error,
                    "CONNACK refuses the client, but has a session");
        read_properties(packet.properties);
    }

    void read(Publish& packet) {
        packet.qos = qos_of(flags_ >> kQosShift, Reason::malformed_packet);
        packet.retain = (flags_ & kRetainFlag) != 0;
        packet.duplicate = (flags_ & kDuplicateFlag) != 0;
        if (sender_ == Sender::broker) {
            packet.topic = in_.binary();
            if (packet.qos != QoS::at_most_once) packet.id = read_id();
            read_properties(packet.properties);
            packet.payload = in_.rest();
            return;
        }
        in_.require(!packet.duplicate || packet.qos != QoS::at_most_once, Reason::malformed_packet,
                    "a PUBLISH with QoS 0 is marked as a duplicate");
        packet.topic = in_.string();
        if (packet.qos != QoS::at_most_once) packet.id = read_id();
        read_properties(packet.properties);
        const auto& alias = packet.properties.topic_alias;
        in_.require(alias != 0, Reason::topic_alias_invalid, "a topic alias is 0");
        in_.require(alias || !packet.topic.empty(), Reason::protocol_error, "a PUBLISH has no topic");
        if (!packet.topic.empty()) check_topic_name(packet.topic);
        in_.require(sender_ == Sender::server || packet.properties.subscription_ids.empty(), Reason::protocol_error,
                    "a client's PUBLISH has a subscription identifier");
        packet.payload = in_.rest();
    }

    template <std::uint8_t kType>
    void read(Acknowledgement<kType>& packet) {
        packet.id = read_id();
        read_outcome(packet.reason, packet.properties);
    }

    // At least one, up to the end of the packet.
    template <class Element, class ReadOne>
    void read_list(std::vector<Element>& list, ReadOne read_one) {
        static_assert(kMaxFiltersPerPacket == 1'000);
        in_.require(!in_.is_done(), Reason::protocol_error, "the packet needs at least one topic filter");
        while (!in_.is_done() && list.size() < kMaxFiltersPerPacket) list.push_back(read_one());
        in_.require(in_.is_done(), Reason::quota_exceeded, "a packet has more than 1,000 topic filters");
    }

    SubscribeEntry read_entry() {
        SubscribeEntry entry;
        entry.filter = in_.string();
        const unsigned options = in_.integer<std::uint8_t>();
        in_.require(options < (is_v5() ? 0x40U : 0x04U), Reason::malformed_packet,
                    "a reserved subscription option is set");
        entry.qos = qos_of(options, Reason::protocol_error);
        entry.no_local = (options & kNoLocalOption) != 0;
        entry.retain_as_published = (options & kRetainAsPublishedOption) != 0;
        const unsigned handling = options >> kRetainHandlingShift;
        in_.require(handling < 3, Reason::protocol_error, "the retain handling is 3");
        entry.retain_handling = static_cast<RetainHandling>(handling);
        in_.require(!entry.no_local || !entry.filter.starts_with(kSharePrefix), Reason::protocol_error,
                    "a shared subscription has the option no local");
        return entry;
    }

    void read(Subscribe& packet) {
        packet.id = read_id();
        read_properties(packet.properties);
        in_.require(packet.properties.subscription_ids.size() <= 1, Reason::protocol_error,
                    "SUBSCRIBE has several subscription identifiers");
        read_list(packet.entries, [this] { return read_entry(); });
    }

    void read(Suback& packet) {
        packet.id = read_id();
        read_properties(packet.properties);
        read_list(packet.reasons, [this] {
            const Reason reason = read_reason();
            in_.require(is_v5() || reason <= Reason::unspecified_error, Reason::protocol_error,
                        "a return code of SUBACK is unknown");
            return reason;
        });
    }

    void read(Unsubscribe& packet) {
        packet.id = read_id();
        read_properties(packet.properties);
        read_list(packet.filters, [this] { return in_.string(); });
    }

    void read(Unsuback& packet) {
        packet.id = read_id();
        read_properties(packet.properties);
        if (is_v5()) read_list(packet.reasons, [this] { return read_reason(); });
    }

    static void read(Pingreq& /*packet*/) {}
    static void read(Pingresp& /*packet*/) {}

    void read(Disconnect& packet) {
        read_outcome(packet.reason, packet.properties);
        in_.require(sender_ == Sender::client || !packet.properties.session_expiry_s, Reason::protocol_error,
                    "a server's DISCONNECT has a session expiry interval");
    }

    void read(Auth& packet) { read_outcome(packet.reason, packet.properties); }

    PacketFieldReader in_;
    const PacketType type_;
    const unsigned flags_;
    const Sender sender_;
    std::optional<Version>& version_;
};

}  // namespace

std::optional<DecodeError> check_first_byte(std::uint8_t first_byte, Sender sender, std::optional<Version> version) {
    using Type = PacketType;
    constexpr PacketTypes kOnlyOfClients{Type::connect, Type::subscribe, Type::unsubscribe, Type::pingreq};
    constexpr PacketTypes kOnlyOfServers{Type::connack, Type::suback, Type::unsuback, Type::pingresp};
    const auto type = static_cast<Type>(first_byte >> 4);
    if (!version && type != Type::connect) return {{Reason::protocol_error, "the first packet is not CONNECT"}};
    if (type == Type::will || (type == Type::auth && version != Version::v5)) {
        return {{Reason::malformed_packet, "the packet type is reserved"}};
    }
    if (type != Type::publish && (first_byte & 0x0FU) != fixed_flags(type)) {
        return {{Reason::malformed_packet, "the reserved flags of a packet are wrong"}};
    }
    if (sender == Sender::client) {
        if (kOnlyOfServers.contains(type)) return {{Reason::protocol_error, "only a server sends this type of packet"}};
        if (version && type == Type::connect) return {{Reason::protocol_error, "the client sent a second CONNECT"}};
    } else if (kOnlyOfClients.contains(type) || (type == Type::disconnect && version != Version::v5)) {
        return {{Reason::protocol_error, "only a client sends this type of packet"}};
    }
    return std::nullopt;
}

Decoded parse_packet(std::uint8_t first_byte, ByteView body, Sender sender, std::optional<Version>& version) {
    return BodyParser(first_byte, body, sender, version).parse();
}

}  // namespace sedge::gateway::mqtt
