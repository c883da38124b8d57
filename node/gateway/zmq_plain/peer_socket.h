// A plain ZeroMQ socket as a bridge sees it. No method blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "schema/record_batch.h"

namespace sedge::gateway {

// Identifies one connection. It is never reused.
using PeerId = std::uint64_t;

struct ReceivedMessage {
    std::size_t frames = 0;
    ByteView first;
    ByteView last;
};

// A record as frames: the key if it has one, then the value, which is empty for a tombstone. Copies share the bytes.
class OutgoingMessage {
  public:
    explicit OutgoingMessage(const RecordView& record) : key_bytes_(record.key ? record.key->size() : kNoKey) {
        const ByteView key = record.key.value_or(ByteView{});
        const ByteView value = record.value.value_or(ByteView{});
        Buffer bytes;
        bytes.reserve(key.size() + value.size());
        bytes.insert(bytes.end(), key.begin(), key.end());
        bytes.insert(bytes.end(), value.begin(), value.end());
        bytes_ = SharedBytes::take(std::move(bytes));
    }

    std::size_t frames() const { return key_bytes_ == kNoKey ? 1 : 2; }
    // Requires two frames.
    SharedBytes key() const { return bytes_.part(0, key_bytes_); }
    SharedBytes value() const {
        return key_bytes_ == kNoKey ? bytes_ : bytes_.part(key_bytes_, bytes_.size() - key_bytes_);
    }
    std::size_t size_bytes() const { return bytes_.size(); }
    // The memory that the message needs while it is queued.
    std::size_t cost_bytes() const { return bytes_.size() + kOverheadBytes; }

  private:
    static constexpr std::size_t kNoKey = SIZE_MAX, kOverheadBytes = 384;

    std::size_t key_bytes_;
    SharedBytes bytes_;
};

// For a PUSH socket: how far the messages to one peer have come.
struct Delivery {
    PeerId peer = 0;
    std::uint64_t frames = 0;  // in total, that the peer's machine has received
    bool is_final = false;     // the connection has ended
};

class PeerSocket {
  public:
    virtual ~PeerSocket() = default;

    // The peers that have completed their handshake, in ascending order.
    virtual const std::vector<PeerId>& peers() const = 0;

    // For PULL and SUB. The peers take turns. The message is valid until the next call.
    virtual std::optional<ReceivedMessage> receive() = 0;
    // Takes no new peers, and tells the present ones to stop sending. What they have sent can still be received.
    virtual void finish() = 0;
    // After finish(): everything has been received.
    virtual bool has_finished() const = 0;

    // For PUB and PUSH. The queue has no limit. False if the connection is ending; nothing was queued then.
    virtual bool send(PeerId peer, const OutgoingMessage& message) = 0;
    // For PUB: the OutgoingMessage::cost_bytes() of the messages in the peer's queue.
    virtual std::size_t queued_bytes(PeerId peer) const = 0;
    // For PUSH. Every peer gets a final delivery when it leaves peers().
    virtual std::vector<Delivery> take_deliveries() = 0;
};

}  // namespace sedge::gateway
