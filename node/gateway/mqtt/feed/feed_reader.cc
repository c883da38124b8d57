#include "node/gateway/mqtt/feed/feed_reader.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kMaxLookedUpFilters = 64;

// In the order of the log. Nothing if looking them up would cost more than offering all records.
std::optional<std::vector<const ChunkRecord*>> find_matching(const RecordChunk& chunk,
                                                             std::span<const std::string_view> filters, Offset from) {
    std::vector<const ChunkRecord*> found;
    if (filters.size() > kMaxLookedUpFilters ||
        !std::ranges::all_of(filters, [&](std::string_view filter) { return chunk.find(filter, from, found); }))
        return std::nullopt;
    std::ranges::sort(found);
    found.erase(std::ranges::unique(found).begin(), found.end());
    return found;
}

}  // namespace

bool RecordPlace::is_before(const std::vector<TopicOffsets>& list) const {
    if (list.empty() || offset >= feed->offset_in(list, partition).value_or(Offset{})) return false;
    return epoch <= last_epoch_in(list, feed->name(), tag, partition);
}

FeedReader::FeedReader(MqttFeeds& feeds, FeedTarget& target, EngineTask& task, std::vector<Offsets> starts)
    : feeds_(feeds),
      target_(target),
      task_(task),
      fitting_(std::make_unique<Fitting>(Fitting{0, std::move(starts)})),
      knew_seams_(feeds.knows_seams()) {}

FeedReader::~FeedReader() {
    for (const std::string_view filter : filters_) feeds_.index().remove(filter, task_.number());
    for (const Attachment& each : attachments_) each.feed->remove_reader();
}

void FeedReader::add_filter(std::string_view filter) {
    filters_.push_back(filter);
    feeds_.index().add(filter, task_.number(), this);
}

void FeedReader::remove_filter(std::string_view filter) {
    feeds_.index().remove(filter, task_.number());
    std::erase(filters_, filter);
    if (fitting_) fitting_->version = 0;
    if (is_fitted()) detach_all_but(needed_feeds(attachments_.size()));
}

// --- Which feeds ---

std::vector<TopicFeed*> FeedReader::needed_feeds(std::size_t at_most) const {
    std::vector<TopicFeed*> needed;
    for (auto each = filters_.begin(); each != filters_.end() && needed.size() < at_most; ++each)
        feeds_.add_feeds_of(*each, needed);
    return needed;
}

void FeedReader::detach_all_but(const std::vector<TopicFeed*>& needed) {
    std::erase_if(attachments_, [&](const Attachment& each) {
        if (std::ranges::count(needed, each.feed) > 0) return false;
        each.feed->remove_reader();
        return true;
    });
}

void FeedReader::attach_later() {
    if (!fitting_) fitting_ = std::make_unique<Fitting>(Fitting{0, std::exchange(dormant_, {})});
    fitting_->version = fitted_version_ = 0;
    fitting_->has_failed = fitting_->skips_seams = true;
}

bool FeedReader::is_dormant(std::string_view topic) const {
    return std::ranges::any_of(dormant_, [&](const Offsets& each) { return find_offsets(each, topic) != nullptr; });
}

bool FeedReader::fit_routes() {
    if (is_fitted()) return true;
    if (!fitting_) fitting_ = std::make_unique<Fitting>(Fitting{0, std::exchange(dormant_, {})});
    Fitting& fitting = *fitting_;
    const std::uint64_t version = feeds_.routes().version();
    if (std::exchange(fitting.version, version) != version) {
        // Loading the sessions changes the routes only if it finds a seam.
        const bool knew_seams =
            std::exchange(knew_seams_, feeds_.knows_seams()) || feeds_.knew_seams_at(fitted_version_);
        fitting.skips_seams |= !knew_seams;
        fitting.missing = needed_feeds(SIZE_MAX);
        detach_all_but(fitting.missing);
        passed_seam_ = 0;
        fitting.ends.reset();
    }
    if (fitting.ends && fitting.ends->is_done() && (!fitting.open_ends || fitting.open_ends->is_done())) {
        if (awaits_partitions(fitting)) {
            task_.wait();
            return false;
        }
        attach_found(fitting, *fitting.ends) ? fitting.ends.reset() : task_.wait();
        fitting.has_failed = true;
    }
    std::erase_if(fitting.missing, [this](const TopicFeed* feed) { return find(feed->name()) != nullptr; });
    if (fitting.missing.empty()) {
        fitted_version_ = version;
        for (Offsets& each : fitting.starts)
            std::erase_if(each, [this](const TopicOffsets& start) { return !feeds_.seems_missing(start.topic); });
        if (!std::ranges::all_of(fitting.starts, &Offsets::empty)) dormant_ = std::move(fitting.starts);
        fitting_.reset();
        return true;
    }
    if (!fitting.ends) {
        fitting.sync.reset();
        fitting.ends.emplace(fitting.missing, task_.number());
        if (!fitting.starts.empty()) fitting.open_ends.emplace(fitting.missing, task_.number(), Isolation::uncommitted);
    }
    return fitting.has_failed;
}

// A topic without a start begins at its ends, unless an unread seam leads there. Returns false until that is known.
bool FeedReader::attach_found(Fitting& fitting, const EndsQuery& query) {
    bool is_known = true;
    for (const auto& [feed, ends] : query.ends()) {
        const bool has_start = feed->need() && start_in(*feed, {}, first_seam_for(*feed));
        if (!has_start && (!ends->is_complete() || ends->tag != feed->tag())) continue;
        if (has_start || fitting.skips_seams || feeds_.has_read_seams(fitting.sync)) {
            attach(*feed, *ends);
        } else {
            is_known = false;
        }
    }
    return is_known;
}

// Cursors in partitions that the node does not know would get lost.
bool FeedReader::awaits_partitions(const Fitting& fitting) {
    for (TopicFeed* feed : fitting.missing) {
        for (const Offsets& each : fitting.starts) {
            const TopicOffsets* start = find_offsets(each, feed->name());
            if (start != nullptr && feed->awaits_partitions(start->tag, start->offsets.size())) return true;
        }
    }
    return false;
}

// The reader has no cursor for the topic, so it has come with a change of rules.
const FeedReader::Offsets* FeedReader::first_seam_for(TopicFeed& feed) const {
    if (!fitting_ || fitting_->skips_seams || std::ranges::count(fitting_->missing, &feed) == 0) return nullptr;
    return feeds_.routes().first_ends_for(feed.name(), filters_, true);
}

bool FeedReader::is_from_this_mesh(const Offsets& start) const {
    return std::ranges::any_of(start, [this](const TopicOffsets& each) {
        const TopicFeed* feed = feeds_.find(each.topic);
        return feed != nullptr && feed->is_own_tag(each.tag);
    });
}

// Nothing: at the end. Only a reader that has come with a restore is owed the records behind the backup's seams.
std::optional<Offset> FeedReader::start_in(const TopicFeed& feed, PartitionIndex partition, const Offsets* seam) const {
    const auto by_seam = [&](bool is_restored) -> std::optional<Offset> {
        if (seam == nullptr) return std::nullopt;
        const Offset own_start = feed.own_start(partition);
        const Offset first = feed.offset_in(*seam, partition).value_or(own_start);
        if (is_restored || first >= own_start) return first;
        const Offsets* own = feeds_.routes().first_ends_for(feed.name(), filters_, false);
        return own != nullptr ? std::min(own_start, feed.offset_in(*own, partition).value_or(own_start)) : own_start;
    };
    if (!fitting_ || fitting_->starts.empty()) return by_seam(false);
    std::optional<Offset> lowest;
    for (const Offsets& each : fitting_->starts) {
        std::optional<Offset> start = feed.offset_in(each, partition);
        if (!start) start = by_seam(!is_from_this_mesh(each));
        if (start) lowest = std::min(lowest.value_or(*start), *start);
    }
    return lowest;
}

// Only a reader that was away has a backlog.
void FeedReader::attach(TopicFeed& feed, const FeedEnds& ends) {
    if (find(feed.name()) != nullptr) return;
    Attachment attachment{&feed, feed.tag(), feed.generation(), {}};
    const Offsets* seam = first_seam_for(feed);
    const bool was_away = fitting_ && !fitting_->starts.empty();
    if (was_away) feed.on_resumed_at(fitting_->starts.front(), target_.is_share());
    const Offsets open_ends = was_away && fitting_->open_ends ? fitting_->open_ends->partial_offsets() : Offsets();
    TopicOffsets starts;
    for (const PartitionIndex partition : partitions_below(feed.partitions())) {
        const bool has_end = ends.tag == feed.tag() && ends.offsets.has(partition);
        static constexpr std::optional<Offset> kNoEnd;
        const std::optional<Offset>& end = has_end ? ends.offsets[partition] : kNoEnd;
        // The log may have been truncated.
        const Offset next =
            std::min(start_in(feed, partition, seam).value_or(end.value_or(Offset{})), end.value_or(kAnyOffset));
        const bool is_sealed =
            end && !(was_away && fitting_->open_ends && fitting_->open_ends->is_missing(feed, partition));
        const Offset backlog_end =
            end && is_sealed ? std::max(*end, feed.offset_in(open_ends, partition).value_or(Offset{})) : kAnyOffset;
        attachment.cursors.push_back({next, was_away ? backlog_end : Offset{}, end ? ends.epochs[partition] : Epoch{},
                                      false, was_away && !is_sealed ? feed.request_live_end(partition) : 0});
        add_doubts(attachment, partition, seam);
        starts.offsets.push_back(end.value_or(next));
        starts.epochs.push_back(end ? ends.epochs[partition] : epoch_of(attachment, partition));
    }
    feed.add_reader(starts);
    attachments_.push_back(std::move(attachment));
    is_behind_ = true;
    passed_seam_ = 0;
}

// A start without a cursor for the topic goes by the seam.
void FeedReader::add_doubts(Attachment& attachment, PartitionIndex partition, const Offsets* seam) {
    TopicFeed& feed = *attachment.feed;
    const Epoch present = attachment.cursors[partition].epoch;
    const auto add = [&](const TopicOffsets* start) {
        if (start == nullptr || start->tag != feed.tag() || !start->offsets.has(partition)) return;
        const Epoch epoch = start->epochs.of(partition);
        if (epoch == Epoch{} || (present != Epoch{} && present <= epoch)) return;
        const Offset offset = start->offsets[partition];
        attachment.doubts.push_back(
            {partition, epoch, offset, feed.check_history(partition, offset, epoch, task_.number())});
    };
    if (!fitting_) return;
    bool goes_by_seam = fitting_->starts.empty();
    for (const Offsets& each : fitting_->starts) {
        const TopicOffsets* start = find_offsets(each, feed.name());
        goes_by_seam = goes_by_seam || start == nullptr;
        add(start);
    }
    if (goes_by_seam && seam != nullptr) add(find_offsets(*seam, feed.name()));
}

// Returns true once the cursor has none.
bool FeedReader::settle_doubts(Attachment& attachment, PartitionIndex partition) {
    Cursor& cursor = attachment.cursors[partition];
    std::erase_if(attachment.doubts, [&](const Doubt& each) {
        if (each.partition != partition || !each.check->is_done) return false;
        if (each.check->shared_end < cursor.next) passed_seam_ = 0;
        cursor.next = std::min(cursor.next, std::max(each.check->shared_end, attachment.feed->own_start(partition)));
        cursor.epoch = std::max(cursor.epoch, each.epoch);
        return true;
    });
    return std::ranges::count(attachment.doubts, partition, &Doubt::partition) == 0;
}

// --- The cursors ---

void FeedReader::fit_cursors() {
    for (Attachment& each : attachments_) fit(each);
    if (is_behind_) task_.wake();
}

Epoch FeedReader::epoch_of(const Attachment& attachment, PartitionIndex partition) {
    std::optional<Epoch> doubted;
    for (const Doubt& each : attachment.doubts) {
        if (each.partition == partition) doubted = std::min(doubted.value_or(each.epoch), each.epoch);
    }
    const Cursor& cursor = attachment.cursors[partition];
    if (doubted) return *doubted;
    const bool is_beyond_feed = cursor.next > attachment.feed->live_position(partition);
    return is_beyond_feed ? cursor.epoch : attachment.feed->epoch(partition);
}

FeedReader::Attachment* FeedReader::find(std::string_view topic) {
    for (Attachment& each : attachments_) {
        if (each.feed->name() != topic) continue;
        fit(each);
        return &each;
    }
    return nullptr;
}

// A live cursor is fitted before it misses a record, because each record that matches comes by here.
void FeedReader::fit(Attachment& attachment) {
    const TopicFeed& feed = *attachment.feed;
    if (std::exchange(attachment.generation, feed.generation()) != feed.generation()) {
        Offsets former{{feed.name(), std::exchange(attachment.tag, feed.tag()), {}}};
        for (const Cursor& cursor : attachment.cursors)
            former.front().offsets.push_back(cursor.is_live ? kAnyOffset : cursor.next);
        const bool is_recreated = former.front().tag != feed.tag();
        hold_ = nullptr;
        if (is_recreated) {
            attachment.doubts.clear();
            attachment.feed->report_deleted_backlog(former.front().offsets);
        }
        attachment.cursors.resize(feed.partitions());
        for (const PartitionIndex partition : partitions_below(feed.partitions())) {
            Cursor& cursor = attachment.cursors[partition];
            cursor.next = is_recreated ? feed.offset_in(former, partition).value_or(Offset{})
                                       : std::min(cursor.next, feed.live_position(partition));
            cursor.backlog_end = {};
            cursor.end_ticket = 0;
        }
    }
    attachment.cursors.resize(feed.partitions());
}

bool FeedReader::is_backlog(Attachment& attachment, PartitionIndex partition, const ChunkRecord& record) {
    Cursor& cursor = attachment.cursors[partition];
    if (const auto end =
            cursor.end_ticket != 0 ? attachment.feed->live_end(partition, cursor.end_ticket) : std::nullopt) {
        cursor.backlog_end = *end;
        cursor.end_ticket = 0;
    }
    return record.offset < cursor.backlog_end;
}

Offset FeedReader::position_of(const Attachment& attachment, PartitionIndex partition) {
    const Cursor& cursor = attachment.cursors[partition];
    return cursor.is_live ? std::max(cursor.next, attachment.feed->live_position(partition)) : cursor.next;
}

// Whether the reader is owed records before the seam in a topic that it could not attach yet.
bool FeedReader::lacks_cursor_before(const Routes::StoredSeam& seam) const {
    if (!fitting_) return false;
    for (TopicFeed* feed : fitting_->missing) {
        const TopicOffsets* ends = find_offsets(seam.seam.ends, feed->name());
        if (ends == nullptr) continue;
        const Offsets* first = first_seam_for(*feed);
        for (const PartitionIndex partition : ends->offsets.partitions()) {
            if (start_in(*feed, partition, first).value_or(kAnyOffset) < ends->offsets[partition]) return true;
        }
    }
    return false;
}

// The first seam that some cursor has not reached. One that is in doubt may yet go back.
const Routes::StoredSeam* FeedReader::open_seam() {
    const auto& seams = feeds_.routes().seams();
    if (seams.empty() || seams.back().number <= passed_seam_) return nullptr;
    for (const Routes::StoredSeam& seam : seams) {
        if (seam.number <= passed_seam_) continue;
        if (lacks_cursor_before(seam)) return &seam;
        for (Attachment& each : attachments_) {
            if (each.feed->lacks_partitions_of(seam)) return &seam;
            fit(each);
            for (const PartitionIndex partition : each.cursors.partitions()) {
                const bool is_doubted = std::ranges::count(each.doubts, partition, &Doubt::partition) > 0;
                if ((is_doubted ? Offset{} : position_of(each, partition)) < each.feed->end_at(seam, partition))
                    return &seam;
            }
        }
        passed_seam_ = seam.number;
    }
    return nullptr;
}

// The offset from which on the cursor may offer nothing yet.
Offset FeedReader::limit_of(const Attachment& attachment, PartitionIndex partition) {
    if (!is_fitted() && !(fitting_ && fitting_->has_failed && fitting_->version == feeds_.routes().version()))
        return {};
    if (const Routes::StoredSeam* seam = open_seam()) return attachment.feed->end_at(*seam, partition);
    return hold_ == nullptr ? kAnyOffset : attachment.feed->offset_in(*hold_, partition).value_or(kAnyOffset);
}

bool FeedReader::has_reached(const Offsets& ends) {
    for (Attachment& each : attachments_) fit(each);
    if (std::ranges::all_of(ends, [this](const TopicOffsets& each) { return has_passed(each); })) return true;
    feeds_.wake_at_progress(task_.number());
    return false;
}

void FeedReader::freeze() {
    for (Attachment& each : attachments_) {
        fit(each);
        for (const PartitionIndex partition : each.cursors.partitions()) {
            each.cursors[partition].next = position_of(each, partition);
            each.cursors[partition].is_live = false;
        }
    }
    is_behind_ = true;
}

void FeedReader::on_live(TopicFeed& feed, PartitionIndex partition, const ChunkRecord& record) {
    const auto attachment = std::ranges::find(attachments_, &feed, &Attachment::feed);
    if (attachment == attachments_.end()) return;
    if (attachment->generation != feed.generation() || !attachment->cursors.has(partition)) fit(*attachment);
    if (!attachment->cursors[partition].is_live || record.offset < attachment->cursors[partition].next) return;
    attachment->cursors[partition].next = record.offset;
    const bool is_allowed = record.offset < limit_of(*attachment, partition);
    Cursor& cursor = attachment->cursors[partition];
    const RecordPlace place{&feed, feed.tag(), partition, record.offset, record.epoch};
    cursor.is_live = is_allowed && target_.offer(record.message, place, is_backlog(*attachment, partition, record));
    cursor.next = record.offset + (cursor.is_live ? 1 : 0);
    if (cursor.is_live) return;
    is_behind_ = true;
    task_.wake();
}

// Cursors that stood at a seam go on once the others have reached it.
void FeedReader::catch_up() {
    if (!fit_routes()) return;
    while (is_behind_ && !attachments_.empty()) {
        const Routes::StoredSeam* seam = open_seam();
        is_behind_ = false;
        if (!catch_up_once() || seam == nullptr) return;
        if (open_seam() != seam) continue;
        task_.wait();  // a log may turn out to end before the seam
        return feeds_.wake_at_progress(task_.number());
    }
    is_behind_ = false;
}

// A partition that always has records must not keep the others waiting, so the cursors begin at varying ones.
bool FeedReader::catch_up_once() {
    const std::uint64_t turn = progress();
    for (std::size_t i = 0; i < attachments_.size(); ++i) {
        Attachment& each = attachments_[static_cast<std::size_t>((turn + i) % attachments_.size())];
        for (std::size_t k = 0; k < each.cursors.size(); ++k) {
            const PartitionIndex partition{static_cast<std::uint32_t>((turn / 7 + k) % each.cursors.size())};
            if (each.cursors[partition].is_live) continue;
            const bool may_go_on = catch_up(each, partition);
            is_behind_ = is_behind_ || !each.cursors[partition].is_live;
            if (!may_go_on) return false;
        }
    }
    return true;
}

// Returns false if the target has refused a record.
bool FeedReader::catch_up(Attachment& attachment, PartitionIndex partition) {
    TopicFeed& feed = *attachment.feed;
    if (!attachment.doubts.empty() && !settle_doubts(attachment, partition)) return true;
    const Offset limit = limit_of(attachment, partition);
    Cursor& cursor = attachment.cursors[partition];
    while (cursor.next < feed.live_position(partition)) {
        if (cursor.next >= limit) return true;
        const RecordChunk* chunk = feed.chunk_at(partition, cursor.next, task_.number());
        if (chunk == nullptr) return true;
        cursor.epoch = std::max(cursor.epoch, chunk->last_epoch());  // the chunk may reach beyond the feed
        const auto take = [&](const ChunkRecord& record) {
            cursor.next = std::min(record.offset, limit);
            const RecordPlace place{&feed, feed.tag(), partition, record.offset, record.epoch};
            return record.offset < limit &&
                   target_.offer(record.message, place, is_backlog(attachment, partition, record));
        };
        const auto matching = find_matching(*chunk, filters_, cursor.next);
        const bool has_taken_all = matching
                                       ? std::ranges::all_of(*matching, take, [](auto* each) -> auto& { return *each; })
                                       : std::ranges::all_of(chunk->records_from(cursor.next), take);
        if (!has_taken_all) return cursor.next >= limit;
        cursor.next = std::min(chunk->end(), limit);
    }
    cursor.is_live = true;
    return true;
}

// A floor beyond the end that the log had at the reader's start is left from before a truncation.
FeedReader::Offsets FeedReader::positions(const Offsets& floor) {
    Offsets result;
    for (Attachment& each : attachments_) {
        fit(each);
        TopicOffsets& topic = result.emplace_back(TopicOffsets{each.feed->name(), each.tag, {}});
        for (const PartitionIndex partition : each.cursors.partitions()) {
            const Offset least = std::min(each.feed->offset_in(floor, partition).value_or(Offset{}),
                                          each.cursors[partition].backlog_end);
            const bool is_floor = least > position_of(each, partition);
            const TopicOffsets* of_floor = is_floor ? find_offsets(floor, topic.topic) : nullptr;
            topic.offsets.push_back(is_floor ? least : position_of(each, partition));
            topic.epochs.push_back(!is_floor                    ? epoch_of(each, partition)
                                   : of_floor->tag == topic.tag ? of_floor->epochs.of(partition)
                                                                : Epoch{});
        }
    }
    for (const TopicOffsets& each : floor) {
        if ((!is_fitted() || is_dormant(each.topic)) && find(each.topic) == nullptr) result.push_back(each);
    }
    return result;
}

SyncPolicy FeedReader::sync_policy() const {
    SyncPolicy policy = attachments_.empty() ? SyncPolicy() : SyncPolicy::laxest();
    for (const Attachment& each : attachments_) policy.restrict_to(each.feed->sync_policy());
    return policy;
}

std::uint64_t FeedReader::progress() {
    std::uint64_t sum = 0;
    for (Attachment& each : attachments_) {
        fit(each);
        for (const PartitionIndex partition : each.cursors.partitions()) {
            sum += position_of(each, partition).value;
        }
    }
    return sum;
}

std::uint64_t FeedReader::lag() {
    std::uint64_t sum = 0;
    for (Attachment& each : attachments_) {
        fit(each);
        for (const PartitionIndex partition : each.cursors.partitions()) {
            const Offset next = position_of(each, partition);
            sum += std::max(next, each.feed->live_position(partition)).value - next.value;
        }
    }
    return sum;
}

bool FeedReader::has_passed(const TopicOffsets& offsets) {
    const Attachment* attachment = find(offsets.topic);
    if (attachment == nullptr) return true;
    const Offsets list{offsets};
    for (const PartitionIndex partition : attachment->cursors.partitions()) {
        if (position_of(*attachment, partition) < attachment->feed->offset_in(list, partition).value_or(Offset{}))
            return false;
    }
    return true;
}

}  // namespace sedge::gateway::mqtt
