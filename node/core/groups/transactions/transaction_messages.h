// The messages between the transaction coordinator and the partitions' leaders. Any of them may be
// lost, repeated or delayed without harm.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/core/groups/transactions/transaction_state.h"
#include "schema/bytes.h"

namespace sedge::node {

// Senders split longer lists.
inline constexpr std::size_t kMaxTransactionMessageItems = 2'000;

// Where an open transaction's last batch ends in one leader's log.
struct LastAppend {
    Epoch leader_epoch{};
    Offset end{};
    bool operator==(const LastAppend&) const = default;
};

// PeerKind::open_transactions, from a leader to the coordinator. A follower reports only the doomed ones.
struct ReportedTransaction {
    PartitionId partition;
    std::string topic;
    ProducerEpoch producer;
    LastAppend last{};
    std::uint64_t age_ms = 0;
    bool wants_name = false;
    bool is_doomed = false;  // the node wants to drop its records (open_records.h)
    bool operator==(const ReportedTransaction&) const = default;
};

struct MarkerOrder {
    PartitionId partition;
    TransactionMarker marker;
    std::uint64_t ticket = 0;             // for the acknowledgement; 0: none is wanted
    bool is_urgent = false;               // a client waits for it
    std::optional<LastAppend> only_at{};  // the order is void if the producer has appended since
    bool operator==(const MarkerOrder&) const = default;
};

struct ProducerName {
    ProducerId producer;
    std::string transactional_id;
    bool operator==(const ProducerName&) const = default;
};

// PeerKind::marker_orders, from the coordinator to a leader.
struct MarkerOrders {
    std::vector<MarkerOrder> orders{};
    std::vector<ProducerName> names{};  // for the leader's health report

    bool empty() const { return orders.empty() && names.empty(); }
    bool operator==(const MarkerOrders&) const = default;
};

// PeerKind::marker_acks, from a leader to the coordinator: the marker is committed.
struct MarkerAck {
    std::uint64_t ticket = 0;
    bool found_nothing = false;  // the partition held no batch of the transaction
    bool operator==(const MarkerAck&) const = default;
};

// The decoders return nullopt for malformed bytes.
Buffer encode_open_transactions(const std::vector<ReportedTransaction>& open);
std::optional<std::vector<ReportedTransaction>> decode_open_transactions(ByteView bytes);
Buffer encode_marker_orders(const MarkerOrders& message);
std::optional<MarkerOrders> decode_marker_orders(ByteView bytes);
Buffer encode_marker_acks(const std::vector<MarkerAck>& acks);
std::optional<std::vector<MarkerAck>> decode_marker_acks(ByteView bytes);

}  // namespace sedge::node
