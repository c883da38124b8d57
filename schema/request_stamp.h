// What a gateway tells the core about a request, beside its frames. It is no part of the native protocol, so no
// client can forge it. node/core/requests/sender_order.h says what the core does with it.
#pragma once

#include <cstdint>
#include <optional>

namespace sedge {

// Of a produce, or of a list_offsets that seals a partition; see node/core/log/write_fence.h. A leader below feature
// level 4 ignores it.
struct StampedFence {
    static constexpr std::uint64_t kAnyTerm = 0;  // the request only raises the floor
    static constexpr std::uint64_t kUnknownTerm = 1;
    // As `needs`: the writers' log has lost the floor's position, so the leader shall begin a new term.
    static constexpr std::uint64_t kEndsTerm = UINT64_MAX;

    std::uint64_t term = kAnyTerm;
    std::uint64_t valid_to = 0;  // nothing below this position outdates the batch
    std::uint64_t needs = 0;     // the floor rises to this position
    // The other writers cannot know that their decisions outdate this batch, so they have raised no floor for it. The
    // floor rises as far as any of them has read.
    bool is_unannounced = false;

    bool is_set() const { return term != kAnyTerm || valid_to != 0 || needs != 0; }
    bool operator==(const StampedFence&) const = default;
};

struct RequestStamp {
    std::uint64_t connection = 0;  // random for each client connection; 0: the request has no place in any order
    std::uint64_t sequence = 0;    // rises with each request of that connection
    // The client sent the request no earlier than this, by the monotonic clock of the node that holds the stamp.
    std::uint64_t sent_after_ms = 0;
    std::uint32_t client = 0;   // a hash of the client's id and host, which tells senders without a name apart
    bool raises_epoch = false;  // of end_transaction: a producer that kept its epoch goes on in the next one (KIP-890)
    // The core sets these two itself, for a request that names a group's member or uses a cursor of copies. See
    // node/core/access/member_owner.h.
    std::uint64_t user = 0;
    bool manages = false;    // the group, or the topic
    std::uint64_t view = 0;  // a hash of the user's limits on the keys that it reads; 0: it has none
    StampedFence fence{};
    // Of describe_topic and list_mqtt_rules: the response reflects every change that the mesh has made before. Of
    // list_users for one user: so does the error unknown_user, and with `with_ids` the id.
    bool asks_voters = false;
    // Of a batch that refers only to topics with durability=os. It is not forwarded.
    bool skips_sync = false;
    // Of a write that its gateway has gathered itself: how long it may still wait, in place of its topic's `linger`.
    std::optional<std::uint16_t> linger_ms{};
    // The sender is a link of this mesh, and so no site. It is not forwarded.
    bool is_own_link = false;

    bool is_ordered() const { return connection != 0; }
    bool operator==(const RequestStamp&) const = default;
};

// A Kafka client commits a leader epoch of its own choice, which means nothing to a native consumer. It is stored in
// GroupOffset::last_epoch with this bit, and only a stamped describe_group shows it.
inline constexpr std::uint32_t kKafkaEpochBit = 1U << 31U;

}  // namespace sedge
