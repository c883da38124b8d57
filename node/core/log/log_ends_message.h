// The message in which a node tells another how far its partitions reach.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "schema/bytes.h"
#include "schema/ids.h"

namespace sedge::node {

struct LogEnd {
    PartitionId partition;
    Offset start, high_watermark;
    bool operator==(const LogEnd&) const = default;
};

// Without any `ends` it is the acknowledgement of the report with that sequence.
struct LogEndsMessage {
    static constexpr std::size_t kMaxEnds = 4096;
    std::uint64_t sequence = 0;
    std::vector<LogEnd> ends;
    bool operator==(const LogEndsMessage&) const = default;
};

void encode_log_ends(const LogEndsMessage& message, Buffer& out);
// nullopt if the bytes are not such a message.
std::optional<LogEndsMessage> decode_log_ends(ByteView bytes);

}  // namespace sedge::node
