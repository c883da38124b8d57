// The payloads of the peer messages that carry and fence forwarded requests.
#pragma once

#include <cstdint>
#include <optional>

#include "schema/bytes.h"
#include "schema/request_stamp.h"

namespace sedge::node {

// A time on the monotonic clock of one incarnation of a node.
struct PeerTime {
    std::uint64_t nonce = 0;
    std::uint64_t ms = 0;
    bool operator==(const PeerTime&) const = default;
};

// PeerKind::forward_request. Without a deadline it is the ticket alone, as a number of log_entries.h. With one it is a
// msgpack array.
struct ForwardHeader {
    std::uint64_t ticket = 0;            // the response carries it back; 0: no response is wanted
    std::optional<PeerTime> deadline{};  // from then on the target rejects the request
    RequestStamp stamp{};                // only with a deadline, and in the same clock
    bool operator==(const ForwardHeader&) const = default;
};

// PeerKind::clock_reading: the response to a clock_request, or to a request that came after its deadline.
struct ClockReading {
    std::uint64_t monotonic_ms = 0;
    std::uint64_t late_ticket = 0;  // of the rejected request; 0: none
    bool operator==(const ClockReading&) const = default;
};

// The decoders return nullopt for malformed bytes.
Buffer encode_forward_header(const ForwardHeader& header);
std::optional<ForwardHeader> decode_forward_header(ByteView bytes);
Buffer encode_clock_reading(const ClockReading& reading);
std::optional<ClockReading> decode_clock_reading(ByteView bytes);

}  // namespace sedge::node
