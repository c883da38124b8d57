#include "node/core/log/transactions/committed_reads.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/base/frames.h"
#include "node/core/log/batch_walk.h"
#include "schema/batch/batch_assembly.h"

namespace sedge::node {
namespace {

bool needs_marker_search(const Partition& partition, const std::vector<SharedBytes>& batches) {
    if (partition.transactions == nullptr) return false;
    const AbortedRanges::Summary& summary = partition.transactions->aborted().summary();
    if (summary.from == summary.to) return false;
    return !for_each_batch(batches, [&](const BatchHeader& header, const SharedBytes&) {
        return !has_transactional_records(header) || !summary.overlaps(header.base_offset, header.end_offset());
    });
}

// `search` is null if the exact ranges tell all.
void replace_aborted(const Partition& partition, const MarkerSearch* search, std::vector<SharedBytes>& batches) {
    if (partition.transactions == nullptr) return;
    const AbortedRanges& aborted = partition.transactions->aborted();
    BatchFrames out;
    for_each_batch(batches, [&](const BatchHeader& header, const SharedBytes& batch) {
        const bool is_summed_up =
            search != nullptr && aborted.summary().overlaps(header.base_offset, header.end_offset());
        const auto verdict = is_summed_up ? search->verdict(header) : MarkerSearch::Verdict::not_found;
        if (verdict == MarkerSearch::Verdict::aborted || aborted.contains(header)) {
            out.add(SharedBytes::take(emptied_batch(header)));
        } else if (verdict == MarkerSearch::Verdict::unknown) {
            out.add(SharedBytes::take(lost_in_place_of(header)));
        } else {
            out.add(batch);
        }
        return true;
    });
    batches = out.take();
}

void walk_ahead(MarkerSearch& search, const std::vector<SharedBytes>& batches) {
    for_each_batch(batches, [&](const BatchHeader& header, const SharedBytes&) {
        search.on_batch(header);
        return true;
    });
}

ReadResult read_again() { return {ReadResult::Outcome::failed, {}, {}, {}}; }

}  // namespace

bool empty_aborted_batches(const Partition& partition, Offset from, std::vector<SharedBytes>& batches) {
    if (!partition.may_have_aborted(from, partition.end)) return true;
    if (needs_marker_search(partition, batches)) return false;
    replace_aborted(partition, nullptr, batches);
    return true;
}

std::uint64_t CommittedReads::start(const ReadRecords& read, ReadOwner& owner) {
    const Partition* partition = catalogue_.find(read.partition);
    assert(partition != nullptr && read.end <= partition->stable_end());
    if (!partition->may_have_aborted(read.offset, read.end)) return disk_.start(read, owner);
    const std::uint64_t id = disk_.start(read, *this);
    jobs_.emplace(id, Job{&owner, id, read, partition->rewrites});
    return id;
}

void CommittedReads::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    auto entry = jobs_.extract(read_id);
    assert(!entry.empty());
    Job& job = entry.mapped();
    const Partition* partition = catalogue_.find(job.read.partition);
    // The log has forgotten the aborted transactions of records that it no longer has.
    if (partition == nullptr || partition->rewrites != job.rewrites || job.read.offset < partition->start) {
        result = read_again();
        return job.owner->on_read(now, job.id, result);
    }
    if (!advance(job, *partition, result)) {
        const Offset head = job.search.front().markers.head();
        const Offset end = std::min(partition->high_watermark, partition->next_lost(head));
        ++job.reads_ahead;
        entry.key() = disk_.start(ReadRecords{0, partition->id, head, end, kReadAheadBytes}, *this);
        jobs_.insert(std::move(entry));
        return;
    }
    searches_.splice(searches_.begin(), job.search);
    if (searches_.size() > kMaxSearches) searches_.pop_back();
    job.owner->on_read(now, job.id, result);
}

bool CommittedReads::advance(Job& job, const Partition& partition, ReadResult& result) {
    if (job.search.empty()) {
        if (result.outcome != ReadResult::Outcome::found) return true;
        if (!needs_marker_search(partition, result.batches)) {
            replace_aborted(partition, nullptr, result.batches);
            return true;
        }
        job.batches = std::move(result.batches);
        begin_search(job, partition);
    } else if (!take_read_ahead(job, partition, result)) {
        return true;
    }
    MarkerSearch& search = job.search.front().markers;
    while (const auto lost_to = search.is_done() ? std::nullopt : partition.lost_until(search.head()))
        search.on_gap(*lost_to);
    if (search.head() >= partition.high_watermark) search.on_end();
    if (search.is_done()) {
        replace_aborted(partition, &search, job.batches);
        result = {ReadResult::Outcome::found, std::move(job.batches), {}, {}};
        return true;
    }
    result = read_again();
    return job.reads_ahead >= kMaxReadsAhead;
}

// False if the job ends with `result`.
bool CommittedReads::take_read_ahead(Job& job, const Partition& partition, ReadResult& result) {
    MarkerSearch& search = job.search.front().markers;
    // A longer transaction may have been summed up meanwhile.
    const bool is_outdated =
        partition.transactions == nullptr || partition.transactions->aborted().summary().reach != search.reach();
    if (is_outdated || (result.outcome == ReadResult::Outcome::found && result.batches.empty())) result = read_again();
    if (result.outcome == ReadResult::Outcome::failed) return false;
    if (result.outcome == ReadResult::Outcome::found) {
        walk_ahead(search, result.batches);
    } else if (partition.is_replicated()) {
        result.offset = search.head();  // another replica may have these records
        return false;
    } else if (result.hides_no_marker) {
        search.on_unread_records(result.next_offset);
    } else {
        search.on_gap(std::max(result.next_offset, search.head() + 1));
    }
    return true;
}

void CommittedReads::begin_search(Job& job, const Partition& partition) {
    const Offset from = read_batch_header(job.batches.front().view())->base_offset;
    const Offset to = end_of_batches(from, job.batches);
    const std::uint64_t reach = partition.transactions->aborted().summary().reach;
    const auto kept = std::ranges::find_if(searches_, [&](const Search& each) {
        return each.partition == partition.id && each.rewrites == partition.rewrites &&
               each.markers.can_serve(from, to, reach);
    });
    if (kept == searches_.end()) {
        job.search.push_back({partition.id, partition.rewrites, MarkerSearch(from, reach)});
    } else {
        job.search.splice(job.search.begin(), searches_, kept);
    }
    job.search.front().markers.serve(from, to);
    walk_ahead(job.search.front().markers, job.batches);
}

}  // namespace sedge::node
