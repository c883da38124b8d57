#include "node/io/storage/journal_catalogue.h"

#include <algorithm>
#include <utility>

#include "node/io/storage/manifest.h"
#include "node/io/storage/segment/segment_rebuild.h"
#include "node/io/storage/segment/segment_scan.h"

namespace sedge::node {
namespace {

constexpr Offset kNoEnd{UINT64_MAX};
constexpr std::size_t kRunsPerSearch = 1024;

}  // namespace

void JournalCatalogue::add_segment(std::shared_ptr<Segment> segment) {
    const std::lock_guard lock(mutex_);
    newest_id_ = std::max(newest_id_, segment->id);
    segments_[segment->id] = std::move(segment);
}

void JournalCatalogue::add_batches(std::uint64_t segment_id, const std::vector<SegmentWriter::Placed>& batches) {
    std::vector<std::uint64_t> earliest_ms(batches.size());
    for (std::size_t i = 0; i < batches.size(); ++i) earliest_ms[i] = min_timestamp_of(batches[i].batch.view());
    const std::lock_guard lock(mutex_);
    SegmentIndexBuilder& index = *segments_.at(segment_id)->open;
    for (std::size_t i = 0; i < batches.size(); ++i) {
        const SegmentWriter::Placed& placed = batches[i];
        const auto header = parse_batch_header(placed.batch.view());
        if (header.ok()) index.add(placed.partition, *header, placed.entry_at, placed.stored_bytes, earliest_ms[i]);
    }
}

const SegmentIndexBuilder& JournalCatalogue::open_index(std::uint64_t segment_id) const {
    const std::lock_guard lock(mutex_);
    return *segments_.at(segment_id)->open;
}

void JournalCatalogue::seal(std::uint64_t segment_id, std::uint64_t used_bytes, std::uint64_t file_bytes,
                            std::shared_ptr<const SegmentIndex> index) {
    const std::lock_guard lock(mutex_);
    Segment& segment = *segments_.at(segment_id);
    segment.used_bytes = used_bytes;
    segment.file_bytes = file_bytes;
    segment.index = std::move(index);
    segment.open.reset();
}

void JournalCatalogue::begin_logs(std::uint64_t segment_id, const std::vector<PartitionId>& partitions) {
    const std::lock_guard lock(mutex_);
    for (const PartitionId& partition : partitions) {
        if (is_held_before(partition, segment_id)) begun_in_[partition] = segment_id;
        released_.erase(partition);  // the new log may begin below what compaction had released of the old one
    }
}

void JournalCatalogue::release(const std::vector<ReleaseRecords>& releases) {
    const std::lock_guard lock(mutex_);
    // The last word counts: a replica's log may be begun anew below what was released of the one before.
    for (const ReleaseRecords& each : releases) released_[each.partition] = each.below;
}

void JournalCatalogue::retain(const std::vector<ReleaseRecords>& live, std::uint64_t keep_to) {
    const std::lock_guard lock(mutex_);
    retained_.emplace();
    retained_from_id_ = keep_to;
    retained_to_id_ = newest_id_;
    for (const ReleaseRecords& each : live) {
        retained_->insert(each.partition);
        if (each.below > Offset{0}) released_[each.partition] = each.below;
    }
    if (keep_to == 0) note_replaced_logs();
}

// No read reaches past a segment that holds a log's start. Older ones have at most the records of a log that this one has replaced.
void JournalCatalogue::note_replaced_logs() {
    std::map<PartitionId, Offset> older_ends;
    for (const auto& [id, segment] : segments_) {
        if (!segment->index) continue;
        for (const IndexSpan& span : segment->index->spans()) {
            const auto released = released_.find(span.partition);
            const Offset start = released == released_.end() ? Offset{} : released->second;
            Offset& older_end = older_ends[span.partition];
            if (span.first <= start && start < older_end && !segment->is_kept) begun_in_[span.partition] = id;
            older_end = std::max(older_end, span.end);
        }
    }
}

void JournalCatalogue::end_copy(const PartitionId& copy, Offset end) {
    const std::lock_guard lock(mutex_);
    copy_ends_[copy] = end;
}

bool JournalCatalogue::was_retained(const Segment& segment) const {
    return retained_ && !segment.is_copy && segment.id > retained_from_id_ && segment.id <= retained_to_id_;
}

Offset JournalCatalogue::living_end(const Segment& segment, const IndexSpan& span) const {
    const auto copy = was_retained(segment) ? copy_ends_.find(span.partition) : copy_ends_.end();
    return copy == copy_ends_.end() ? span.end : std::min(span.end, copy->second);
}

bool JournalCatalogue::is_dead(const Segment& segment, const IndexSpan& span) const {
    const PartitionId& partition = span.partition;
    const Offset end = living_end(segment, span);
    if (was_retained(segment) && !retained_->contains(partition)) return true;
    if (end < span.end && end <= span.first) return true;
    const auto begun = begun_in_.find(partition);
    if (begun != begun_in_.end() && segment.id < begun->second) return true;
    const auto released = released_.find(partition);
    return released != released_.end() && end <= released->second;
}

std::vector<std::shared_ptr<Segment>> JournalCatalogue::take_dead(std::uint64_t& expired_to) {
    return take_dead(expired_to, {newest_id_});  // only the caller's thread adds segments
}

std::vector<std::shared_ptr<Segment>> JournalCatalogue::take_dead(std::uint64_t& expired_to, const std::set<std::uint64_t>& spared_ids) {
    const std::lock_guard lock(mutex_);
    std::vector<std::shared_ptr<Segment>> dead;
    for (auto at = segments_.begin(); at != segments_.end();) {
        const Segment& segment = *at->second;
        const auto is_dead_span = [&](const IndexSpan& span) { return is_dead(segment, span); };
        const bool all_dead = !spared_ids.contains(segment.id) && segment.index && !segment.is_kept &&
                              std::all_of(segment.index->spans().begin(), segment.index->spans().end(), is_dead_span);
        if (!all_dead) {
            ++at;
            continue;
        }
        if (!segment.index->spans().empty()) expired_to = segment.id;
        dead.push_back(std::move(at->second));
        at = segments_.erase(at);
    }
    if (!dead.empty()) forget_releases();
    return dead;
}

// Of deleted topics whose last records have gone nothing need be remembered.
void JournalCatalogue::forget_releases() {
    std::set<PartitionId> held;
    for (const auto& [id, segment] : segments_)
        if (segment->index)
            for (const IndexSpan& span : segment->index->spans()) held.insert(span.partition);
    std::erase_if(released_, [&](const auto& each) { return each.second == kNoEnd && !held.contains(each.first) && !in_open(each.first); });
    std::erase_if(begun_in_, [&](const auto& each) { return !is_held_before(each.first, each.second); });
}

bool JournalCatalogue::is_held_before(const PartitionId& partition, std::uint64_t segment_id) const {
    return std::any_of(segments_.begin(), segments_.lower_bound(segment_id), [&](const auto& each) { return each.second->find(partition) != nullptr; });
}

bool JournalCatalogue::in_open(const PartitionId& partition) const {
    const auto newest = segments_.find(newest_id_);
    return newest != segments_.end() && newest->second->open && newest->second->open->find(partition) != nullptr;
}

JournalCatalogue::Living JournalCatalogue::living_in(std::uint64_t segment_id) const {
    const std::lock_guard lock(mutex_);
    const auto found = segments_.find(segment_id);
    if (found == segments_.end() || !found->second->index || found->second->is_kept) return {};
    const Segment& segment = *found->second;
    Living living{found->second, segment.index, {}, 0, 0};
    for (const IndexSpan& span : segment.index->spans()) {
        if (is_dead(segment, span)) continue;
        const auto released = released_.find(span.partition);
        const Offset from = released == released_.end() ? span.first : std::max(span.first, released->second);
        const Offset end = living_end(segment, span);
        living.records.push_back({span.partition, from, end});
        const double part = static_cast<double>(end - from) / static_cast<double>(std::max<std::uint64_t>(span.end - span.first, 1));
        const auto bytes = static_cast<std::uint64_t>(part * static_cast<double>(span.bytes));
        living.bytes += bytes;
        if (from > span.first) living.passing_bytes += bytes;
    }
    return living;
}

std::vector<std::shared_ptr<Segment>> JournalCatalogue::replace(const std::vector<std::uint64_t>& ids, std::shared_ptr<Segment> copy) {
    const std::lock_guard lock(mutex_);
    std::vector<std::shared_ptr<Segment>> replaced;
    for (const std::uint64_t id : ids) {
        const auto found = segments_.find(id);
        replaced.push_back(std::move(found->second));
        segments_.erase(found);
    }
    // The copy takes a free id among its neighbours', which may lie before the one where its logs were begun.
    for (auto& [partition, begun] : begun_in_)
        if (begun <= ids.back()) begun = std::min(begun, copy->id);
    segments_[copy->id] = std::move(copy);
    return replaced;
}

std::set<std::uint64_t> JournalCatalogue::without_databases() const {
    const std::lock_guard lock(mutex_);
    std::set<std::uint64_t> ids;
    for (const auto& [id, segment] : segments_)
        if (segment->index && !segment->index->has_databases()) ids.insert(id);
    return ids;
}

void JournalCatalogue::pin_file(std::uint64_t segment_id, std::shared_ptr<const File> file) {
    const std::lock_guard lock(mutex_);
    segments_.at(segment_id)->pinned_file = std::move(file);
}

std::shared_ptr<Segment> JournalCatalogue::replace_file(const SegmentRecord& record, std::uint64_t file_bytes,
                                                        std::shared_ptr<const SegmentIndex> index) {
    const std::lock_guard lock(mutex_);
    std::shared_ptr<Segment>& listed = segments_.at(record.id);
    const Segment& old = *listed;
    return std::exchange(listed, std::make_shared<Segment>(Segment{old.id, old.nonce, old.path, record.used_bytes, std::move(index), nullptr, old.is_kept,
                                                                   file_bytes, old.is_copy, record.last_sequence}));
}

// Opens the path first: if no file is pinned afterwards, the path still named this segment's file.
std::shared_ptr<const File> JournalCatalogue::file_of(const Segment& segment) {
    auto file = files_.get(segment.path);
    const std::lock_guard lock(mutex_);
    return segment.pinned_file ? segment.pinned_file : file;
}

// Where two segments hold the same offset (a log was cut off and went on, or damage) the newer one counts.
std::vector<JournalCatalogue::Part> JournalCatalogue::parts_from(const PartitionId& partition, Offset offset, RunLimit limit) const {
    const std::lock_guard lock(mutex_);
    std::vector<Part> parts;
    Offset end = kNoEnd;
    for (auto at = segments_.rbegin(); at != segments_.rend() && end > offset; ++at) {
        const Segment& segment = *at->second;
        const IndexSpan* span = segment.find(partition);
        if (span == nullptr) continue;
        Part part{at->second, segment.index, {}, std::min(end, span->end), span->max_timestamp_ms, span->first};
        if (segment.open) part.runs = segment.open->runs_from(partition, offset, limit);
        if (part.end > offset) parts.push_back(std::move(part));
        end = std::min(end, span->first);
    }
    std::reverse(parts.begin(), parts.end());
    return parts;
}

bool JournalCatalogue::read_runs(Part& part, const PartitionId& partition, Offset offset, RunLimit limit,
                                 std::shared_ptr<const File>& file) {
    file = file_of(*part.segment);
    if (file == nullptr) return false;
    if (!part.index) return true;
    auto runs = part.index->runs_from(*file, partition, offset, limit);
    const bool has_bad_sector = runs.outcome == SegmentIndex::Outcome::failed && file->disk_answers();
    if (runs.outcome == SegmentIndex::Outcome::damaged || has_bad_sector) {
        const auto rebuilt = rebuild(part, *file);
        if (rebuilt) runs = rebuilt->runs_from(*file, partition, offset, limit);
    }
    part.runs = std::move(runs.runs);
    return runs.outcome == SegmentIndex::Outcome::good;
}

std::shared_ptr<const SegmentIndex> JournalCatalogue::rebuild(const Part& part, const File& file) {
    const Segment& segment = *part.segment;
    ScanResult scan = scan_segment(file, segment.id, segment.nonce, segment.used_bytes);
    std::erase_if(scan.values, [&](const ScannedValue& value) { return value.header.sequence > segment.last_sequence; });
    if (scan.values.empty()) return nullptr;
    const RebuiltIndex rebuilt = rebuild_index(file, scan.values);
    auto index = SegmentIndex::in_memory(rebuilt.index.encode(segment.nonce), segment.nonce);
    report_damaged_index(health_, segment_file_name(segment.id));
    const std::lock_guard lock(mutex_);
    part.segment->index = index;
    part.segment->is_kept = part.segment->is_kept || !rebuilt.is_whole || scan.unreadable_bytes > 0;
    return index;
}

JournalCatalogue::Locations JournalCatalogue::locate(const PartitionId& partition, Offset offset, Offset end, RunLimit limit) {
    Locations out;
    for (Part& part : parts_from(partition, offset, limit)) {
        if (limit.count == 0 || limit.bytes == 0) break;
        std::shared_ptr<const File> file;
        // What was found before the failure can be served.
        if (!read_runs(part, partition, offset, limit, file)) {
            out.failed = out.found.empty();
            return out;
        }
        for (BatchRun& run : part.runs) {
            if (run.base >= std::min(end, part.end) || limit.count == 0 || limit.bytes == 0) break;
            run.end = std::min(run.end, part.end);
            out.found.push_back({part.segment, file, run});
            --limit.count;
            limit.bytes -= std::min(limit.bytes, run.bytes);
        }
    }
    return out;
}

JournalCatalogue::Locations JournalCatalogue::locate_time(const PartitionId& partition, Offset start, Offset end,
                                                          std::uint64_t timestamp_ms) {
    for (Part& part : parts_from(partition, start, {SIZE_MAX})) {
        if (part.max_timestamp_ms < timestamp_ms) continue;
        for (Offset from = start; from < std::min(end, part.end);) {
            std::shared_ptr<const File> file;
            if (!read_runs(part, partition, from, {kRunsPerSearch}, file)) return {true, {}};
            for (BatchRun& run : part.runs) {
                if (run.base >= end) return {};
                if (run.base >= part.end) break;
                run.end = std::min(run.end, part.end);
                if (run.end > start && run.max_timestamp_ms >= timestamp_ms) return {false, {{part.segment, file, run}}};
            }
            if (part.runs.empty() || !part.index) break;  // of an open segment all runs have been seen
            from = part.runs.back().end;
        }
    }
    return {};
}

Offset JournalCatalogue::end_of_other_times(const PartitionId& partition, Offset start, Offset end, const RecordMatcher& filter) {
    constexpr std::size_t kMostRuns = 4'096;
    // Less than this is read sooner than a jump over it is prepared.
    constexpr std::uint64_t kWorthJumpingBytes = 2 * kMaxRunBytes;
    Offset next = start;
    std::uint64_t passed_bytes = 0;
    const auto reached = [&] { return passed_bytes < kWorthJumpingBytes ? start : next; };
    // Where the first runs may match, as they mostly do within the range, few are read.
    for (std::size_t count = 4; count <= kMostRuns && next < end; count *= 4) {
        for (Part& part : parts_from(partition, next, {count})) {
            if (part.first > next || next >= end) return reached();
            if (!filter.may_match(0, part.max_timestamp_ms)) {
                passed_bytes += kWorthJumpingBytes;
                next = part.end;
                continue;
            }
            std::shared_ptr<const File> file;
            if (!read_runs(part, partition, next, {count}, file)) return reached();
            for (const BatchRun& run : part.runs) {
                if (run.base >= part.end) break;
                if (run.base > next || filter.may_match(run.min_timestamp_ms, run.max_timestamp_ms)) return reached();
                passed_bytes += run.bytes;
                next = std::max(next, std::min(run.end, part.end));
            }
            break;
        }
    }
    return reached();
}

bool JournalCatalogue::may_hold(const PartitionId& partition, Offset offset) const {
    const std::lock_guard lock(mutex_);
    const auto released = released_.find(partition);
    if (released != released_.end() && offset < released->second) return false;
    return std::any_of(segments_.begin(), segments_.end(), [&](const auto& each) { return each.second->find(partition) != nullptr; });
}

bool JournalCatalogue::contains(std::uint64_t segment_id) const {
    const std::lock_guard lock(mutex_);
    return segments_.contains(segment_id);
}

std::size_t JournalCatalogue::segments() const {
    const std::lock_guard lock(mutex_);
    return segments_.size();
}

std::uint64_t JournalCatalogue::file_bytes() const {
    const std::lock_guard lock(mutex_);
    std::uint64_t bytes = 0;
    for (const auto& [id, segment] : segments_) bytes += segment->file_bytes;
    return bytes;
}

}  // namespace sedge::node
