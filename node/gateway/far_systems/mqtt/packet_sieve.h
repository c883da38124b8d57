// Takes the messages that are too large for this mesh out of a broker's bytes, without holding them. Pure.
//
// The broker would send such a message again on every connection, until it is acknowledged.
#pragma once

#include <cstddef>
#include <functional>

#include "node/gateway/mqtt/codec/packets.h"

namespace sedge::gateway::link {

class PacketSieve {
  public:
    using OnBytes = std::function<void(ByteView)>;
    using OnDropped = std::function<void(const mqtt::Publish&)>;  // with only its QoS and its id

    explicit PacketSieve(std::size_t max_packet_bytes) : max_packet_bytes_(max_packet_bytes) {}

    // Calls the handlers in the order of the stream.
    void feed(ByteView input, const OnBytes& on_bytes, const OnDropped& on_dropped);

  private:
    void on_header(const OnBytes& on_bytes);
    mqtt::PacketId dropped_id() const;

    std::size_t max_packet_bytes_;
    Buffer header_;  // of the present packet
    Buffer start_;   // of a dropped body, with its topic and packet id
    std::size_t body_left_ = 0;
    bool is_dropping_ = false, is_first_ = true;
};

}  // namespace sedge::gateway::link
