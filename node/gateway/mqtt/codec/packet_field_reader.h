// Reads MQTT's data types from the body of one packet. Pure.
//
// The first error is kept and ends the input, so a parser reads all its fields and checks once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "node/gateway/mqtt/codec/packet_decoder.h"
#include "node/gateway/mqtt/codec/wire_format.h"

namespace sedge::gateway::mqtt {

class PacketFieldReader {
  public:
    explicit PacketFieldReader(ByteView body) : rest_(body) {}

    template <class Integer>
    Integer integer() {
        std::uint32_t value = 0;
        for (const std::byte each : bytes(sizeof(Integer))) value = value << 8 | std::to_integer<std::uint32_t>(each);
        return static_cast<Integer>(value);
    }
    std::string_view binary() { return as_text(bytes(integer<std::uint16_t>())); }
    std::string_view string();
    ByteView rest() { return bytes(rest_.size()); }
    void properties(PacketType carrier, Properties& values);
    // Leaves out the invalid ones, and all behind one whose length is not known.
    void valid_properties(PacketType carrier, Properties& values);

    void fail(Reason reason, std::string_view cause, std::string_view topic = {});
    void require(bool holds, Reason reason, std::string_view cause) {
        if (!holds) fail(reason, cause);
    }

    bool is_done() const { return rest_.empty(); }
    const std::optional<DecodeError>& error() const { return error_; }

  private:
    ByteView bytes(std::size_t count);
    std::uint32_t varint();
    template <class Value>
    void property(const PropertyRule& rule, std::optional<Value>& value);
    void property(const PropertyRule& rule, std::vector<std::uint32_t>& subscription_ids);
    void property(const PropertyRule& rule, std::vector<UserProperty>& pairs);

    ByteView rest_;
    std::optional<DecodeError> error_;
    bool reads_on_ = false;  // behind an invalid value
};

}  // namespace sedge::gateway::mqtt
