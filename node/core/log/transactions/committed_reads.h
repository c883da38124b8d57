// Reads a log below its last stable offset, and replaces each aborted batch by an empty one with the same offsets.
//
// Invariant: no result holds an aborted record. A batch whose outcome cannot be told, because its marker may have been
// among lost records, is replaced by the batch that stands for lost records.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <vector>

#include "node/core/journal/disk_reads.h"
#include "node/core/log/catalogue.h"
#include "node/core/log/transactions/marker_search.h"

namespace sedge::node {

// For verified batches from memory that begin at `from`. False if they must be read through CommittedReads instead.
bool empty_aborted_batches(const Partition& partition, Offset from, std::vector<SharedBytes>& batches);

class CommittedReads final : private ReadOwner {
  public:
    static constexpr std::size_t kMaxSearches = 32;    // kept between the reads of their readers
    static constexpr std::size_t kMaxReadsAhead = 64;  // for one read
    static constexpr std::size_t kReadAheadBytes = 1U << 20U;

    CommittedReads(Catalogue& catalogue, DiskReads& disk) : catalogue_(catalogue), disk_(disk) {}

    // As DiskReads::start(). Requires that the partition exists, and that `read.end` is at most its stable end.
    // The outcome `failed` also means that the log has changed meanwhile, or that the markers lie further ahead than
    // kMaxReadsAhead reads; the same read then continues the search. With `damaged`, ReadResult::offset is where the
    // damage begins if that is ahead of the read.
    std::uint64_t start(const ReadRecords& read, ReadOwner& owner);

  private:
    struct Search {
        PartitionId partition;
        std::uint32_t rewrites = 0;  // Partition::rewrites
        MarkerSearch markers;
    };
    struct Job {
        ReadOwner* owner = nullptr;
        std::uint64_t id = 0;
        ReadRecords read;
        std::uint32_t rewrites = 0;
        std::vector<SharedBytes> batches{};  // once they are read
        std::list<Search> search{};          // one, while the job reads ahead
        std::size_t reads_ahead = 0;
    };

    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;
    // False if the job needs to read ahead. Otherwise `result` is its result.
    bool advance(Job& job, const Partition& partition, ReadResult& result);
    bool take_read_ahead(Job& job, const Partition& partition, ReadResult& result);
    void begin_search(Job& job, const Partition& partition);

    Catalogue& catalogue_;
    DiskReads& disk_;
    std::map<std::uint64_t, Job> jobs_;  // by the id of the running disk read
    std::list<Search> searches_;         // the most recently used first
};

}  // namespace sedge::node
