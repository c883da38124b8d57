#include "node/core/log/retention/expired_records.h"

#include <algorithm>
#include <map>

#include "node/core/log/topic/topic_defaults.h"

namespace sedge::node {
namespace {

struct ExpiredPiece {
    std::uint64_t running_ms = 0;  // of its newest append
    PartitionId partition;
    Offset end;
    std::uint64_t bytes = 0;
};

void add_pieces_below(const Partition& partition, Offset expired, std::vector<ExpiredPiece>& all) {
    const std::vector<RetentionLog::Piece>& pieces = partition.retention.pieces();
    for (std::size_t i = 0; i < pieces.size() && pieces[i].base < expired; ++i) {
        const Offset end = i + 1 < pieces.size() ? pieces[i + 1].base : partition.end;
        all.push_back({pieces[i].running_ms, partition.id, end, pieces[i].bytes});
    }
}

}  // namespace

std::vector<LogPrefix> oldest_expired(const BrokerOptions& options, const Catalogue& catalogue, const LogHolds& holds,
                                      std::optional<std::uint64_t> wall_ms, std::uint64_t running_ms,
                                      std::uint64_t wanted_bytes) {
    std::vector<ExpiredPiece> pieces;
    for (const auto& [name, topic] : catalogue.topics()) {
        const TopicConfig& config = topic->description.config;
        if (!config.deletes || !automatic_of(topic->description, options).retention) continue;
        const RetentionPolicy policy{std::min(config.retention_ms.value_or(UINT64_MAX), options.default_retention_ms),
                                     {}};
        for (const auto& partition : topic->partitions) {
            if (partition->start >= partition->high_watermark) continue;
            const Offset limit = std::min(partition->high_watermark,
                                          holds.held_from(*topic, partition->id.partition).value_or(partition->end));
            const Offset expired =
                partition->retention.keep_from(partition->start, limit, partition->end, policy, wall_ms, running_ms);
            if (expired > partition->start) add_pieces_below(*partition, expired, pieces);
        }
    }
    // The journal's order, which frees whole segments. Running time never falls within a log.
    std::ranges::stable_sort(pieces, {}, &ExpiredPiece::running_ms);
    std::map<PartitionId, Offset> ends;
    std::uint64_t bytes = 0;
    for (auto piece = pieces.begin(); piece != pieces.end() && bytes < wanted_bytes; ++piece) {
        ends[piece->partition] = std::max(ends[piece->partition], piece->end);
        bytes += piece->bytes;
    }
    std::vector<LogPrefix> oldest;
    oldest.reserve(ends.size());
    for (const auto& [partition, end] : ends) oldest.push_back({partition, end});
    return oldest;
}

}  // namespace sedge::node
