// The messages and the PUB/SUB topics of the replication stream (docs/design/replication.md, "The stream").
//
//   records topic = 0x00, 4 bytes of the leader's nonce, slot / 8, a mask with bit (slot % 8) for each recipient
//   ticket topic  = 0xff, 8 bytes of the ticket
//   publication   = frame 1: a records topic, then a peer envelope of kind `publication`; further frames: batches
//
// Offers and acknowledgements are ordinary peer messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "schema/bytes.h"

namespace sedge::node {

// A leader gives each subscribed follower a slot. Followers in the same group of slots can share a publication.
using StreamSlot = std::uint8_t;
inline constexpr unsigned kSlotsPerGroup = 8;
inline constexpr std::size_t kRecordsTopicBytes = 7;

// Leader to follower: subscribe for this session. It replaces every session with a lower number.
struct StreamOffer {
    std::uint64_t session = 0;
    std::uint64_t follower_nonce = 0;  // the incarnation that the offer is for
    StreamSlot slot = 0;
    std::uint64_t ticket = 0;  // a random number that no publication shows; 0: the session has ended, disconnect
};

// Follower to leader: every publication of the session up to `position` has arrived.
struct StreamAck {
    std::uint64_t ticket = 0;
    std::uint64_t position = 0;
    bool has_gap = false;  // the publication at `position` is lost
};

// The payload of a publication's envelope.
struct Publication {
    struct Recipient {
        std::uint64_t session = 0;
        std::uint64_t position = 0;  // the sum of publication_bytes() of the session's earlier publications
    };
    std::vector<Recipient> recipients;  // at most kSlotsPerGroup
    ByteView chunks;                    // see encode_chunks(); a view into the frame
};

// How far a publication advances the position of its recipients.
inline std::uint64_t publication_bytes(const Publication& publication, std::size_t body_bytes) {
    return publication.chunks.size() + body_bytes;
}

void encode_stream_offer(const StreamOffer& offer, Buffer& out);
void encode_stream_ack(const StreamAck& ack, Buffer& out);
void encode_publication(const Publication& publication, Buffer& out);
// nullopt if the bytes are no such message. Fields that a later version appends are ignored.
std::optional<StreamOffer> decode_stream_offer(ByteView bytes);
std::optional<StreamAck> decode_stream_ack(ByteView bytes);
std::optional<Publication> decode_publication(ByteView bytes);

// The recipients of one publication.
struct SlotSet {
    std::uint8_t group = 0;
    std::uint8_t mask = 0;

    static SlotSet of(StreamSlot slot);
    bool operator==(const SlotSet&) const = default;
};

Buffer records_topic(std::uint64_t leader_nonce, SlotSet recipients);
Buffer ticket_topic(std::uint64_t ticket);
// nullopt if `topic` is no ticket topic.
std::optional<std::uint64_t> decode_ticket_topic(ByteView topic);
// Every records topic that includes the offer's slot, and then its ticket topic. The list is sorted, because libzmq
// sends subscriptions in sorted order after a reconnect, and the ticket tells the leader that the others are in place.
std::vector<Buffer> follower_topics(std::uint64_t leader_nonce, const StreamOffer& offer);

}  // namespace sedge::node
