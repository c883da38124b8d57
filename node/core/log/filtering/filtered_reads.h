// Starts a reader's disk read, whatever its isolation and its filter.
//
// The read pool applies a filter. Where transactions were aborted, the markers must be seen first, so this class then
// filters what CommittedReads returns. No result holds a record that the filter rejects.
#pragma once

#include <cstdint>
#include <map>

#include "node/core/log/transactions/committed_reads.h"
#include "schema/isolation.h"

namespace sedge::node {

class FilteredReads final : private ReadOwner {
  public:
    FilteredReads(Catalogue& catalogue, DiskReads& disk)
        : catalogue_(catalogue), disk_(disk), committed_(catalogue, disk) {}

    // As CommittedReads::start(), or with `uncommitted` as DiskReads::start().
    std::uint64_t start(ReadRecords read, Isolation isolation, ReadOwner& owner);

  private:
    struct Job {
        ReadOwner* owner = nullptr;
        ReadRecords read;
    };

    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;

    Catalogue& catalogue_;
    DiskReads& disk_;
    CommittedReads committed_;
    std::map<std::uint64_t, Job> jobs_;  // the reads with a filter, by id
};

}  // namespace sedge::node
