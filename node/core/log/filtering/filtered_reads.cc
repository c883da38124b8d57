#include "node/core/log/filtering/filtered_reads.h"

#include <utility>

#include "node/core/log/filtering/batch_filter.h"

namespace sedge::node {
namespace {

// A shorter stretch before an aborted transaction is not worth a read of its own.
constexpr std::uint64_t kLeastCleanOffsets = 4'096;
constexpr std::size_t kUnfilteredReadBytes = 1U << 20U;

}  // namespace

std::uint64_t FilteredReads::start(ReadRecords read, Isolation isolation, ReadOwner& owner) {
    const bool sees_aborted = isolation == Isolation::uncommitted;
    if (!read.filter) return sees_aborted ? disk_.start(read, owner) : committed_.start(read, owner);
    const Partition& partition = *catalogue_.find(read.partition);
    const auto meets_aborted = [&] { return !sees_aborted && partition.may_have_aborted(read.offset, read.end); };
    while (meets_aborted() && read.end - read.offset >= 2 * kLeastCleanOffsets)
        read.end = read.offset + (read.end - read.offset) / 2;
    const ReadRecords unfiltered{0, read.partition, read.offset, read.end,
                                 read.max_bytes <= 1 ? 1 : kUnfilteredReadBytes};
    const std::uint64_t id = meets_aborted() ? committed_.start(unfiltered, *this) : disk_.start(read, *this);
    jobs_.emplace(id, Job{&owner, std::move(read)});
    return id;
}

void FilteredReads::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    const Job job = std::move(jobs_.extract(read_id).mapped());
    if (result.outcome == ReadResult::Outcome::found && !result.is_filtered) {
        BatchFilter filter(*job.read.filter, job.read.offset, job.read.max_bytes);
        filter.add(result.batches);
        result = filtered_result(filter);
    }
    job.owner->on_read(now, read_id, result);
}

}  // namespace sedge::node
