#include "node/core/log/filtering/filtered_scan.h"

#include <algorithm>
#include <optional>

#include "node/core/log/filtering/batch_filter.h"

namespace sedge::node {
namespace {

// Stays in the processor's cache between its checksum and the filter.
constexpr std::size_t kScanStepBytes = 512U << 10U;
// A jump reads the index and a few batches.
constexpr std::size_t kJumpWorkBytes = 1U << 20U;
// Leaves room for the last batch within the count of one hole.
constexpr std::uint64_t kMaxJumpOffsets = 1U << 30U;

std::optional<BatchHeader> header_at(StoredLog& log, const PartitionId& partition, Offset offset) {
    const ReadResult result = log.read_unfiltered({0, partition, offset, offset + 1, 1});
    if (result.outcome != ReadResult::Outcome::found || result.batches.empty()) return std::nullopt;
    const auto header = read_batch_header(result.batches.front().view());
    return header.ok() && !header->is_lost ? std::optional(*header) : std::nullopt;
}

// Readers tell a changed log by its epochs, so a hole must not span two. Epochs only rise: if the first and the last
// batch have the same one, all between them have it too.
bool jump(StoredLog& log, const ReadRecords& rest, BatchFilter& filter) {
    const Offset end = std::min({log.end_of_other_times(rest), rest.end, rest.offset + kMaxJumpOffsets});
    const auto first = end > rest.offset ? header_at(log, rest.partition, rest.offset) : std::nullopt;
    if (!first) return false;
    for (std::uint64_t offsets = end - rest.offset; offsets != 0; offsets /= 2) {
        const auto last = header_at(log, rest.partition, rest.offset + (offsets - 1));
        if (!last || last->epoch != first->epoch || last->end_offset() - rest.offset > INT32_MAX) continue;
        filter.pass_over(*last, kJumpWorkBytes);
        return true;
    }
    return false;
}

}  // namespace

ReadResult scan_filtered(const ReadRecords& request, StoredLog& log) {
    BatchFilter filter(*request.filter, request.offset, request.max_bytes);
    ReadRecords rest = request;
    rest.max_bytes = request.max_bytes <= 1 ? 1 : kScanStepBytes;
    for (; !filter.is_full() && rest.offset < request.end; rest.offset = filter.next()) {
        if (request.filter->has_times() && jump(log, rest, filter)) continue;
        ReadResult step = log.read_unfiltered(rest);
        if (step.outcome == ReadResult::Outcome::found) filter.add(step.batches);
        if (filter.next() > rest.offset) continue;
        // The next read meets the damage or the failure first.
        if (rest.offset == request.offset && step.outcome != ReadResult::Outcome::found) return step;
        break;
    }
    return filtered_result(filter);
}

}  // namespace sedge::node
