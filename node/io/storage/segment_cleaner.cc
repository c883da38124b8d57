#include "node/io/storage/segment_cleaner.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "node/io/os/file.h"

namespace sedge::node {
namespace {

// A start replays from the newest whole checkpoint on. The one before it is left too, with all that follows: the newest may be damaged. A
// node that must free space on a full disk or after a purge does without it.
constexpr int kCheckpointsLeft = 2;

// It rests so many times longer than it worked, so that it takes a quarter of the disk's time at most, whatever disk that is.
constexpr int kRestsPerWork = 3;

// How soon to see whether a file that was replaced is still being read.
constexpr auto kLookAgainAfter = std::chrono::milliseconds(100);

constexpr const char* kCleanedCopyName = "copy.tmp";

// How many segments, the oldest, no start has to replay.
std::size_t replayed_from(const std::vector<SegmentRecord>& segments, int checkpoints_left) {
    int checkpoints = 0;
    std::size_t from = segments.size();
    while (from > 0 && checkpoints < checkpoints_left) {
        const SegmentRecord& record = segments[--from];
        const bool has_begun = record.state == SegmentState::open || record.last_sequence != 0;
        if (has_begun && record.state != SegmentState::damaged) ++checkpoints;
    }
    return from;
}

}  // namespace

SegmentCleaner::SegmentCleaner(const JournalOptions& options, JournalCatalogue& catalogue, SegmentStore& store, List list)
    : directory_(options.directory), segment_bytes_(options.segment_bytes), node_id_(options.node_id),
      must_free_space_(options.max_disk_bytes != 0 || options.drops_oldest), catalogue_(catalogue), store_(store), list_(std::move(list)),
      rewriter_(directory_, node_id_, catalogue, hooks_for_rewriter()) {}

// A rewrite frees nothing, so it never takes the last space of a full disk.
SegmentRewriter::Hooks SegmentCleaner::hooks_for_rewriter() {
    return {list_.read, list_.topics, list_.replace_file, [this](std::uint64_t bytes) { return !store_.room().disk_full && room_bytes() > bytes; },
            [this] { return rest(); }, store_.space()};
}

bool SegmentCleaner::rewrite_next() {
    working_since_ = Clock::now();
    return rewriter_.rewrite_next();
}

void SegmentCleaner::start() { thread_ = std::thread([this] { run(); }); }

void SegmentCleaner::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_all();
    if (!thread_.joinable()) return;
    thread_.join();
    remove_replaced();
}

void SegmentCleaner::look() {
    {
        const std::lock_guard lock(mutex_);
        has_news_ = true;
    }
    wake_.notify_all();
}

bool SegmentCleaner::has_news() {
    const std::lock_guard lock(mutex_);
    return has_news_;
}

void SegmentCleaner::run() {
    const auto called = [this] { return has_news_ || stopping_; };
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        const bool has_news = std::exchange(has_news_, false);
        lock.unlock();
        const bool had_replaced = !replaced_.empty();
        remove_replaced();
        const bool has_work = has_news || (had_replaced && replaced_.empty());
        while (has_work && clean_next()) remove_replaced();
        if (has_work && replaced_.empty()) list_.on_done();
        const bool has_rewritten = rewrite_next();  // one at a time, so that cleaning does not wait for all of them
        if (has_work || has_rewritten) store_.space().measure();
        lock.lock();
        if (has_rewritten) continue;
        if (!replaced_.empty())
            wake_.wait_for(lock, kLookAgainAfter, called);
        else if (const auto retry_at = rewriter_.retry_at())
            wake_.wait_until(lock, *retry_at, called);
        else
            wake_.wait(lock, called);
    }
}

// --- What to clean ---

bool SegmentCleaner::clean_next() {
    const Manifest manifest = list_.read();
    const std::vector<SegmentUse> all = uses(manifest);
    const bool is_full = store_.room().disk_full;
    const bool is_eager = is_full || is_after_purge_;
    if (rows_to_clean(all, segment_bytes_, is_eager).empty()) return false;
    if (is_full) store_.drop_ballast();
    const std::uint64_t room = room_bytes();
    // With little space, short rows free what the next ones need. The other half is for the copy's index.
    for (const CleaningRow& row : rows_to_clean(all, std::min(segment_bytes_, room / 2), is_eager)) {
        if (room <= row.living_bytes) return false;  // the others need more
        if (const auto id = free_id(manifest, row)) return clean(manifest, row, *id);
    }
    return false;
}

std::vector<SegmentUse> SegmentCleaner::uses(const Manifest& manifest) const {
    const bool is_urgent = is_after_purge_ || (must_free_space_ && store_.room().disk_full);
    std::vector<SegmentUse> uses(replayed_from(manifest.segments, is_urgent ? 1 : kCheckpointsLeft));
    for (std::size_t i = 0; i < uses.size(); ++i) {
        const SegmentRecord& record = manifest.segments[i];
        if (record.state != SegmentState::sealed || record.id <= manifest.keep_to || damaged_ids_.contains(record.id)) continue;
        const auto living = catalogue_.living_in(record.id);
        if (living.segment) uses[i] = {living.segment->file_bytes, living.bytes, living.passing_bytes, true};
    }
    return uses;
}

// On a full disk nobody else can use what little is left. Otherwise the journal's next segment comes first.
std::uint64_t SegmentCleaner::room_bytes() const {
    const std::uint64_t free = free_bytes(File::open(directory_, O_RDONLY | O_DIRECTORY)).value_or(0);
    const auto in_budget = static_cast<std::uint64_t>(std::max<std::int64_t>(store_.space().left_bytes(DiskSpace::Use::cleaning), 0));
    const std::uint64_t left = std::min(free, in_budget);
    return left - std::min(left, store_.room().disk_full ? 0 : store_.file_bytes());
}

// The copy's place is among its neighbours: where two segments hold the same offset the newer one counts. A name is not used again while
// there is a file that has it: somebody may be reading it.
std::optional<std::uint64_t> SegmentCleaner::free_id(const Manifest& manifest, const CleaningRow& row) const {
    const auto& segments = manifest.segments;
    const std::uint64_t before = std::max(manifest.keep_to, row.first == 0 ? 0 : segments[row.first - 1].id);
    const std::uint64_t behind = segments[row.first + row.count].id;  // the newest segment is in no row
    for (std::uint64_t id = before + 1; id < behind; ++id)
        if (::access(path_of(segment_file_name(id)).c_str(), F_OK) != 0) return id;
    return std::nullopt;
}

// --- Cleaning ---

bool SegmentCleaner::clean(const Manifest& manifest, const CleaningRow& row, std::uint64_t copy_id) {
    std::vector<std::uint64_t> ids;
    for (std::size_t i = 0; i < row.count; ++i) ids.push_back(manifest.segments[row.first + i].id);
    working_since_ = Clock::now();
    SegmentCopy copy(copy_id, manifest.segments[row.first].first_sequence, node_id_, [this] { return rest(); });
    const auto outcome = copy_living(ids, row.living_bytes, copy);
    if (outcome == SegmentCopy::Outcome::good && take_place(ids, copy)) return true;
    ::unlink(path_of(kCleanedCopyName).c_str());
    return outcome == SegmentCopy::Outcome::damaged;  // known now: others may be worth it
}

SegmentCopy::Outcome SegmentCleaner::copy_living(const std::vector<std::uint64_t>& ids, std::uint64_t living_bytes, SegmentCopy& copy) {
    const std::string path = path_of(kCleanedCopyName);
    auto outcome = copy.begin(path, living_bytes, store_.space().claim(path, DiskSpace::Use::cleaning));
    for (auto id = ids.begin(); id != ids.end() && outcome == SegmentCopy::Outcome::good; ++id) {
        const auto living = catalogue_.living_in(*id);
        if (!living.segment) return SegmentCopy::Outcome::failed;  // the rest of it has died
        outcome = copy.add(living);
        if (outcome == SegmentCopy::Outcome::damaged) damaged_ids_.insert(*id);
    }
    return outcome == SegmentCopy::Outcome::good ? copy.finish(list_.topics()) : outcome;
}

bool SegmentCleaner::take_place(const std::vector<std::uint64_t>& ids, const SegmentCopy& copy) {
    const SegmentRecord& record = copy.record();
    const std::string path = path_of(segment_file_name(record.id));
    if (std::rename(path_of(kCleanedCopyName).c_str(), path.c_str()) != 0) return false;
    auto segment = std::make_shared<Segment>(
        Segment{record.id, record.nonce, path, record.used_bytes, copy.index(), nullptr, false, copy.file_bytes(), true});
    const auto replaced = sync_directory(directory_) == 0 ? list_.replace(ids, record, std::move(segment)) : decltype(replaced_){};
    if (replaced.empty()) {
        ::unlink(path.c_str());
        return false;
    }
    std::uint64_t replaced_bytes = 0;
    for (const auto& each : replaced) replaced_bytes += each->file_bytes;
    counts_.written_bytes += copy.file_bytes();
    counts_.freed_bytes += replaced_bytes - std::min(replaced_bytes, copy.file_bytes());
    counts_.cleaned_segments += replaced.size();
    replaced_.insert(replaced_.end(), replaced.begin(), replaced.end());
    return true;
}

bool SegmentCleaner::rest() {
    const auto worked = Clock::now() - working_since_;
    std::unique_lock lock(mutex_);
    // On a full disk nobody writes, and room is what everybody waits for.
    if (!store_.room().disk_full) wake_.wait_for(lock, kRestsPerWork * worked, [this] { return stopping_; });
    working_since_ = Clock::now();
    return !stopping_;
}

void SegmentCleaner::remove_replaced() {
    std::erase_if(replaced_, [this](const std::shared_ptr<Segment>& segment) {
        if (segment.use_count() > 1) return false;
        catalogue_.forget_file(segment->path);
        store_.retire(segment_file_name(segment->id), false);
        return true;
    });
}

}  // namespace sedge::node
