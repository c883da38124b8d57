// The records that a PUB socket has published while one subscriber's queue was full. It keeps only their offsets, and
// reads them from the log again. Pure.
//
// Invariant: it hands out each added record at most once, in the order of its partition, and no other record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "node/gateway/plain_sockets/entry.h"
#include "node/gateway/session/read/consumer_session.h"

namespace sedge::gateway {

class SubscriberBacklog {
  public:
    // A backlog beyond both limits is given up, so that a subscriber that is too slow gets recent messages again. The
    // first is the default high-water mark of a PUB socket.
    static constexpr std::uint64_t kMaxRecords = 1'000, kMaxBytes = 16U << 20;

    SubscriberBacklog(RequestChannel& channel, const ZmqEntry& entry);

    // Each partition's records come in order and without gaps. `cost_bytes`: see OutgoingMessage.
    void add(const RecordTicket& ticket, std::size_t cost_bytes);
    // Nothing if the next record has yet to be fetched.
    std::optional<OutgoingMessage> take();
    // Fetches. Returns when to call it again at the latest.
    std::uint64_t poll(std::uint64_t now_ms) { return consumer_.poll(now_ms); }
    // In place of poll(), while the subscriber takes nothing.
    void rest(std::uint64_t now_ms) { consumer_.make_way(now_ms); }

    bool empty() const { return ranges_.empty(); }
    bool is_too_long() const { return records_ > kMaxRecords && bytes_ > kMaxBytes; }
    // That were added and not taken. Once the backlog is empty, the log has lost these.
    std::uint64_t records() const { return records_; }

  private:
    struct Range {
        Offset first, end;
    };

    void assign(PartitionIndex partition, const Range& range) {
        consumer_.assign(partition, ReadPosition{range.first, {}});
    }

    ConsumerSession consumer_;
    std::map<PartitionIndex, Range> ranges_;
    std::uint64_t records_ = 0, bytes_ = 0;
};

}  // namespace sedge::gateway
