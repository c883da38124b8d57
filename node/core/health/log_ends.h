// Tells the group coordinator how far the partitions reach that other nodes lead, for the metric of group lag.
//
// Each leader sends the partitions whose offsets changed since the coordinator last acknowledged them, so an idle mesh
// sends nothing. A new coordinator is sent everything once.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "node/core/log/catalogue.h"
#include "node/core/log/log_ends_message.h"
#include "node/core/peer/peer_sender.h"
#include "node/core/replication/partition_directory.h"

namespace sedge::node {

class LogEnds {
  public:
    static constexpr std::uint64_t kIntervalMs = 1'000;
    static constexpr std::uint64_t kResendMs = 5'000;

    LogEnds(Catalogue& catalogue, PeerSender& peers, const PartitionDirectory& directory, std::uint64_t first_sequence)
        : catalogue_(catalogue), peers_(peers), directory_(directory), sent_{first_sequence, {}} {}

    // Call every kIntervalMs while another node coordinates the groups. An urgent report waits for no acknowledgement.
    void report(std::uint64_t now_ms, const Member& coordinator, bool is_urgent = false);
    void on_message(std::uint64_t now_ms, NodeId from, const LogEndsMessage& message);
    void forget(TopicId topic);
    // The best that this node knows; nullopt if it neither keeps the partition nor has heard of it.
    std::optional<LogEnd> find(const Topic& topic, const Partition& partition) const;
    // 0 if no leader has reported it.
    Offset heard_start(const PartitionId& partition) const;
    std::uint64_t heard_start_moves() const { return heard_start_moves_; }

  private:
    void send_changes(std::uint64_t now_ms);
    void send(NodeId to, const LogEndsMessage& message);

    Catalogue& catalogue_;
    PeerSender& peers_;
    const PartitionDirectory& directory_;
    // As a leader:
    std::pair<NodeId, std::uint64_t> coordinator_;  // with the nonce of its incarnation
    std::map<PartitionId, LogEnd> acknowledged_;
    LogEndsMessage sent_;  // not acknowledged yet
    std::uint64_t resend_ms_ = 0;
    std::size_t full_reports_ = 0;  // sent in a row without waiting for the interval
    // As the coordinator:
    std::map<PartitionId, LogEnd> received_;
    std::uint64_t heard_start_moves_ = 0;
};

}  // namespace sedge::node
