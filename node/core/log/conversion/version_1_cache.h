// Keeps converted batches for the next fetches of version 1 readers. Such a reader gets only the batches up to the next
// offset without a record. On a compacted log it would otherwise cost a read and a conversion for each record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <vector>

#include "node/core/log/conversion/batch_converter.h"
#include "node/core/log/partition.h"

namespace sedge::node {

// What a reader of version 1 gets at one offset.
struct Version1Read {
    std::vector<SharedBytes> frames;  // without gaps; empty if the offset holds no record
    Offset next{};                    // where the reader goes on
};

class Version1Cache {
  public:
    static constexpr std::size_t kMaxBytes = 8U << 20U;
    static constexpr std::size_t kMaxEntries = 256;
    static constexpr std::uint64_t kKeepMs = 2'000;  // after an entry's last use

    // Serves the read at `from` out of the committed batches that were converted for it, and keeps the rest.
    Version1Read add(std::uint64_t now_ms, const Partition& partition, Offset from, const ConvertedBatches& converted,
                     std::size_t max_bytes);
    std::optional<Version1Read> find(std::uint64_t now_ms, const Partition& partition, Offset from,
                                     std::size_t max_bytes);

    void on_tick(std::uint64_t now_ms);
    std::uint64_t next_tick_ms() const { return entries_.empty() ? UINT64_MAX : entries_.back().used_ms + kKeepMs; }

  private:
    struct Piece {
        Offset base, end;
        SharedBytes batch;
    };
    struct Entry {
        PartitionId partition;
        std::uint32_t rewrites = 0;  // Partition::rewrites
        Offset from, to;
        std::uint64_t used_ms = 0;
        std::vector<Piece> pieces{};
        std::size_t bytes = 0;
    };

    static Version1Read read(const Entry& entry, Offset from, std::size_t max_bytes);
    void erase(std::list<Entry>::iterator entry);

    std::list<Entry> entries_;  // the most recently used first
    std::size_t bytes_ = 0;
};

}  // namespace sedge::node
