// Appends MQTT packets to a buffer. Pure.
//
// The caller passes valid fields: strings of UTF-8 (see is_mqtt_string()), strings and binary data of at most 65,535
// bytes, and a packet of at most 256 MB. For 3.1.1 the encoder drops properties and reason codes, maps those of CONNACK
// and SUBACK to return codes, and writes nothing for AUTH. A server of 3.1.1 sends no DISCONNECT.
#pragma once

#include <cstddef>

#include "node/gateway/mqtt/codec/packets.h"

namespace sedge::gateway::mqtt {

// `version` is ignored for a Connect, which has its own.
void encode(Buffer& out, Version version, const Connect& packet);
void encode(Buffer& out, Version version, const Connack& packet);
void encode(Buffer& out, Version version, const Publish& packet);
void encode(Buffer& out, Version version, const Puback& packet);
void encode(Buffer& out, Version version, const Pubrec& packet);
void encode(Buffer& out, Version version, const Pubrel& packet);
void encode(Buffer& out, Version version, const Pubcomp& packet);
void encode(Buffer& out, Version version, const Subscribe& packet);
void encode(Buffer& out, Version version, const Suback& packet);
void encode(Buffer& out, Version version, const Unsubscribe& packet);
void encode(Buffer& out, Version version, const Unsuback& packet);
void encode(Buffer& out, Version version, const Pingreq& packet);
void encode(Buffer& out, Version version, const Pingresp& packet);
void encode(Buffer& out, Version version, const Disconnect& packet);
void encode(Buffer& out, Version version, const Auth& packet);
void encode_packet(Buffer& out, Version version, const Packet& packet);
// The caller sends the payload behind these bytes.
void encode_up_to_payload(Buffer& out, Version version, Publish packet);

// The bytes that encode() appends: compare it with a client's Maximum Packet Size.
std::size_t encoded_size(Version version, const Publish& packet);

}  // namespace sedge::gateway::mqtt
