// The messages with which replicas repair each other, see log_repair.h.
#pragma once

#include <cstdint>
#include <optional>

#include "schema/bytes.h"
#include "schema/ids.h"

namespace sedge::node {

struct RepairRequest {
    enum class Kind : std::uint8_t {
        copy = 0,    // send the first batches of [from, to), all of which were written in `epoch`
        verify = 1,  // as the leader of `epoch`, read the first batches of [from, to) and send none
        digest = 2,  // as a replica in `epoch`, read the first batches of [from, to) and send their digest
    };
    std::uint64_t ticket = 0;
    Kind kind = Kind::copy;
    PartitionId partition;
    Epoch epoch;
    Offset from, to;
    bool operator==(const RepairRequest&) const = default;
};

// The batches of a copy follow as body frames. So does a digest, as a number of log_entries.h.
struct RepairReply {
    std::uint64_t ticket = 0;
    bool is_intact = false;
    // If intact: the end of what was read. If not: the first offset that the sender may be able to read.
    Offset next;
    bool operator==(const RepairReply&) const = default;
};

void encode_repair_request(const RepairRequest& request, Buffer& out);
void encode_repair_reply(const RepairReply& reply, Buffer& out);
// nullopt if the bytes are not such a message.
std::optional<RepairRequest> decode_repair_request(ByteView bytes);
std::optional<RepairReply> decode_repair_reply(ByteView bytes);

}  // namespace sedge::node
