#include "node/gateway/mqtt/codec/packet_encoder.h"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <type_traits>

#include "node/gateway/mqtt/codec/wire_format.h"
#include "schema/mqtt/mqtt_limits.h"

namespace sedge::gateway::mqtt {
namespace {

// Lengths precede their data, so each packet is written twice: without memory to measure it, and then into its place.
class PacketFieldWriter {
  public:
    explicit PacketFieldWriter(Version version, std::byte* place = nullptr) : version_(version), place_(place) {}

    bool is_v5() const { return version_ == Version::v5; }
    std::size_t size() const { return size_; }

    void byte(std::size_t value) {
        if (place_ != nullptr) place_[size_] = static_cast<std::byte>(value);
        ++size_;
    }
    template <class Integer>
    void integer(Integer value) {
        for (std::size_t left = sizeof value; left > 0; --left)
            byte(static_cast<std::size_t>(value) >> (8 * (left - 1)));
    }
    void varint(std::size_t value) {
        for (; value >= 0x80; value >>= 7) byte(value | 0x80);
        byte(value);
    }
    void bytes(ByteView data) {
        if (place_ != nullptr) std::ranges::copy(data, place_ + size_);
        size_ += data.size();
    }
    void string(std::string_view text) {
        assert(text.size() <= kMaxStringBytes);
        integer(static_cast<std::uint16_t>(text.size()));
        bytes(as_bytes(text));
    }

    void properties(PacketType carrier, const Properties& values) {
        if (!is_v5()) return;
        const std::size_t list_bytes = size_of(carrier, values);
        varint(list_bytes);
        if (list_bytes != 0) property_list(carrier, values);
    }

    // Omits empty properties, and then also a reason of 0. AUTH may omit only both.
    void outcome(PacketType carrier, Reason reason, const Properties& values) {
        if (!is_v5()) return;
        const bool has_properties = size_of(carrier, values) != 0;
        if (!has_properties && reason == Reason::success) return;
        integer(reason);
        if (has_properties || carrier == PacketType::auth) properties(carrier, values);
    }

  private:
    static std::size_t size_of(PacketType carrier, const Properties& values) {
        PacketFieldWriter measure(Version::v5);
        measure.property_list(carrier, values);
        return measure.size();
    }
    void property_list(PacketType carrier, const Properties& values) {
        for_each_property(values, [this, carrier](const PropertyRule& rule, const auto& member) {
            if (rule.carriers.contains(carrier)) property(rule.id, member);
        });
    }
    template <class Value>
    void property(std::uint8_t id, const std::optional<Value>& value) {
        if (!value) return;
        byte(id);
        if constexpr (std::is_same_v<Value, std::string_view>) {
            string(*value);
        } else {
            integer(*value);
        }
    }
    void property(std::uint8_t id, const std::vector<std::uint32_t>& subscription_ids) {
        for (const std::uint32_t each : subscription_ids) {
            byte(id);
            varint(each);
        }
    }
    void property(std::uint8_t id, const std::vector<UserProperty>& pairs) {
        for (const UserProperty& each : pairs) {
            byte(id);
            string(each.name);
            string(each.value);
        }
    }

    Version version_;
    std::byte* place_;
    std::size_t size_ = 0;
};

constexpr unsigned flag_if(bool is_set, unsigned flag) { return is_set ? flag : 0; }

void write_body(PacketFieldWriter& out, PacketType type, const Connect& packet) {
    unsigned flags = flag_if(packet.clean_start, kCleanStartFlag) |
                     flag_if(packet.user_name.has_value(), kUserNameFlag) |
                     flag_if(packet.password.has_value(), kPasswordFlag);
    if (packet.will) {
        flags |= kWillFlag | static_cast<unsigned>(packet.will->qos) << kWillQosShift |
                 flag_if(packet.will->retain, kWillRetainFlag);
    }
    out.string(packet.is_version_31 ? kProtocolName31 : kProtocolName);
    out.byte((packet.is_version_31 ? kProtocolLevel31 : static_cast<unsigned>(packet.version)) |
             flag_if(packet.is_bridge, kBridgeLevelFlag));
    out.byte(flags);
    out.integer(packet.keep_alive_s);
    out.properties(type, packet.properties);
    out.string(packet.client_id);
    if (packet.will) {
        out.properties(PacketType::will, packet.will->properties);
        out.string(packet.will->topic);
        out.string(as_text(packet.will->payload));
    }
    if (packet.user_name) out.string(*packet.user_name);
    if (packet.password) out.string(*packet.password);
}

std::size_t connect_return_code(Reason reason) {
    const auto code_of = [](Reason wanted) {
        return static_cast<std::size_t>(std::ranges::find(kConnectReturnCodes, wanted) - kConnectReturnCodes);
    };
    if (code_of(reason) < std::size(kConnectReturnCodes)) return code_of(reason);
    const bool is_forbidden = reason == Reason::banned || reason == Reason::bad_authentication_method;
    return code_of(is_forbidden ? Reason::not_authorized : Reason::server_unavailable);
}

void write_body(PacketFieldWriter& out, PacketType type, const Connack& packet) {
    out.byte(flag_if(packet.session_present, 1));
    out.byte(out.is_v5() ? static_cast<std::size_t>(packet.reason) : connect_return_code(packet.reason));
    out.properties(type, packet.properties);
}

void write_body(PacketFieldWriter& out, PacketType type, const Publish& packet) {
    out.string(packet.topic);
    if (packet.qos != QoS::at_most_once) out.integer(packet.id);
    out.properties(type, packet.properties);
    out.bytes(packet.payload);
}

template <std::uint8_t kType>
void write_body(PacketFieldWriter& out, PacketType type, const Acknowledgement<kType>& packet) {
    out.integer(packet.id);
    out.outcome(type, packet.reason, packet.properties);
}

void write_body(PacketFieldWriter& out, PacketType type, const Subscribe& packet) {
    out.integer(packet.id);
    out.properties(type, packet.properties);
    for (const SubscribeEntry& entry : packet.entries) {
        const unsigned options = flag_if(entry.no_local, kNoLocalOption) |
                                 flag_if(entry.retain_as_published, kRetainAsPublishedOption) |
                                 static_cast<unsigned>(entry.retain_handling) << kRetainHandlingShift;
        out.string(entry.filter);
        out.byte(static_cast<unsigned>(entry.qos) | flag_if(out.is_v5(), options));
    }
}

void write_body(PacketFieldWriter& out, PacketType type, const Suback& packet) {
    out.integer(packet.id);
    out.properties(type, packet.properties);
    for (const Reason reason : packet.reasons) {
        out.integer(out.is_v5() || !is_failure(reason) ? reason : Reason::unspecified_error);
    }
}

void write_body(PacketFieldWriter& out, PacketType type, const Unsubscribe& packet) {
    out.integer(packet.id);
    out.properties(type, packet.properties);
    for (const std::string_view filter : packet.filters) out.string(filter);
}

void write_body(PacketFieldWriter& out, PacketType type, const Unsuback& packet) {
    out.integer(packet.id);
    out.properties(type, packet.properties);
    if (!out.is_v5()) return;
    for (const Reason reason : packet.reasons) out.integer(reason);
}

void write_body(PacketFieldWriter& /*out*/, PacketType /*type*/, const Pingreq& /*packet*/) {}
void write_body(PacketFieldWriter& /*out*/, PacketType /*type*/, const Pingresp& /*packet*/) {}

void write_body(PacketFieldWriter& out, PacketType type, const Disconnect& packet) {
    out.outcome(type, packet.reason, packet.properties);
}

void write_body(PacketFieldWriter& out, PacketType type, const Auth& packet) {
    out.outcome(type, packet.reason, packet.properties);
}

template <class Body>
std::size_t body_size(Version version, PacketType type, const Body& packet) {
    PacketFieldWriter measure(version);
    write_body(measure, type, packet);
    return measure.size();
}

template <class Body>
void append_packet(Buffer& out, Version version, PacketType type, const Body& packet, unsigned publish_flags = 0,
                   std::size_t following_bytes = 0) {
    const std::size_t start = out.size(), body_bytes = body_size(version, type, packet) + following_bytes;
    out.resize(start + 1 + varint_size(body_bytes) + body_bytes - following_bytes);
    PacketFieldWriter writer(version, out.data() + start);
    writer.byte(static_cast<unsigned>(type) << 4 | fixed_flags(type) | publish_flags);
    writer.varint(body_bytes);
    write_body(writer, type, packet);
}

unsigned flags_of(const Publish& packet) {
    return flag_if(packet.duplicate, kDuplicateFlag) | static_cast<unsigned>(packet.qos) << kQosShift |
           flag_if(packet.retain, kRetainFlag);
}

}  // namespace

void encode(Buffer& out, Version /*version*/, const Connect& packet) {
    append_packet(out, packet.version, PacketType::connect, packet);
}

void encode(Buffer& out, Version version, const Publish& packet) {
    append_packet(out, version, PacketType::publish, packet, flags_of(packet));
}

void encode_up_to_payload(Buffer& out, Version version, Publish packet) {
    const std::size_t payload_bytes = packet.payload.size();
    packet.payload = {};
    append_packet(out, version, PacketType::publish, packet, flags_of(packet), payload_bytes);
}

void encode(Buffer& out, Version version, const Auth& packet) {
    if (version == Version::v5) append_packet(out, version, PacketType::auth, packet);
}

void encode(Buffer& out, Version version, const Connack& packet) {
    append_packet(out, version, PacketType::connack, packet);
}

void encode(Buffer& out, Version version, const Puback& packet) {
    append_packet(out, version, PacketType::puback, packet);
}

void encode(Buffer& out, Version version, const Pubrec& packet) {
    append_packet(out, version, PacketType::pubrec, packet);
}

void encode(Buffer& out, Version version, const Pubrel& packet) {
    append_packet(out, version, PacketType::pubrel, packet);
}

void encode(Buffer& out, Version version, const Pubcomp& packet) {
    append_packet(out, version, PacketType::pubcomp, packet);
}

void encode(Buffer& out, Version version, const Subscribe& packet) {
    append_packet(out, version, PacketType::subscribe, packet);
}

void encode(Buffer& out, Version version, const Suback& packet) {
    append_packet(out, version, PacketType::suback, packet);
}

void encode(Buffer& out, Version version, const Unsubscribe& packet) {
    append_packet(out, version, PacketType::unsubscribe, packet);
}

void encode(Buffer& out, Version version, const Unsuback& packet) {
    append_packet(out, version, PacketType::unsuback, packet);
}

void encode(Buffer& out, Version version, const Pingreq& packet) {
    append_packet(out, version, PacketType::pingreq, packet);
}

void encode(Buffer& out, Version version, const Pingresp& packet) {
    append_packet(out, version, PacketType::pingresp, packet);
}

void encode(Buffer& out, Version version, const Disconnect& packet) {
    append_packet(out, version, PacketType::disconnect, packet);
}

void encode_packet(Buffer& out, Version version, const Packet& packet) {
    std::visit([&out, version](const auto& body) { encode(out, version, body); }, packet);
}

std::size_t encoded_size(Version version, const Publish& packet) {
    const std::size_t body_bytes = body_size(version, PacketType::publish, packet);
    return 1 + varint_size(body_bytes) + body_bytes;
}

}  // namespace sedge::gateway::mqtt
