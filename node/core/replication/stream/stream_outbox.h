// Gathers the chunks of one loop iteration into publications, so that all partitions with the same recipients share a
// message.
//
// Invariant: the chunks of a partition leave in the order in which they were added, whatever their recipients are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "node/core/log/replica_messages.h"
#include "node/core/replication/stream/stream_messages.h"

namespace sedge::node {

class StreamOutbox {
  public:
    // The batches of one publication. A single chunk may exceed it.
    static constexpr std::size_t kMaxBodyBytes = 1U << 20;

    struct Message {
        SlotSet recipients;
        std::vector<Chunk> chunks;
        std::vector<SharedBytes> frames;
        std::size_t body_bytes = 0;
    };

    // `order` belongs to the chunk's partition and starts at 0. It names the message that took the partition's last
    // chunk, and no later chunk joins an earlier message.
    void add(SlotSet recipients, const Chunk& chunk, std::span<const SharedBytes> frames, std::uint64_t& order);
    bool empty() const { return messages_.empty(); }
    // In the order in which they must be published.
    std::vector<Message> take();

  private:
    std::vector<Message> messages_;
    std::uint64_t taken_ = 0;  // the order of messages_[0]
};

}  // namespace sedge::node
