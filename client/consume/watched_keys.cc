#include "client/consume/watched_keys.h"

#include <algorithm>

#include "schema/keys/last_value_table.h"

namespace sedge {
namespace {

constexpr std::uint64_t kTombstonesPerGeneration = 500'000;

}  // namespace

WatchedKeys::Entry WatchedKeys::entry_of(const KeyRecord& record) const {
    const std::size_t hash = record.value ? std::hash<std::string_view>()(as_text(*record.value)) : 0;
    const auto generation = static_cast<std::uint32_t>(tombstones_ / kTombstonesPerGeneration);
    return {sighting_of(record), record.offset, hash, generation, record.value.has_value()};
}

void WatchedKeys::on_listed(const KeyRecord& record) {
    const std::string key(as_text(record.key));
    logs_[record.partition].entries[key] = entry_of(record);
    Shown& shown = shown_.try_emplace(key, Shown{record.partition}).first->second;
    if (shown.partition != record.partition) shown = {record.partition, true};
}

void WatchedKeys::on_record(KeyRecord record) {
    Log& log = logs_[record.partition];
    if (!log.review) return admit(std::move(record));
    const std::string key(as_text(record.key));
    log.review->differing.erase(key);
    if (record.offset >= log.review->new_from) return admit(std::move(record));
    const auto known = log.entries.find(key);
    if (known != log.entries.end() && known->second.offset == record.offset &&
        known->second.value_hash == entry_of(record).value_hash)
        known->second.is_in_doubt = false;
    else
        log.review->differing.emplace(key, std::move(record));
}

void WatchedKeys::admit(KeyRecord record) {
    if (!record.value && ++tombstones_ % kTombstonesPerGeneration == 0) forget_old_tombstones();
    const std::string key(as_text(record.key));
    logs_[record.partition].entries[key] = entry_of(record);
    Shown& shown = shown_.try_emplace(key, Shown{record.partition}).first->second;
    if (shown.partition != record.partition) {
        shown.has_rivals = true;
        if (!is_later_(record, logs_.at(shown.partition).entries.at(key).sighting)) return;
        shown.partition = record.partition;
    }
    changes_.push_back(std::move(record));
}

void WatchedKeys::on_horizon(PartitionIndex partition, Offset from, Offset horizon) {
    Log& log = logs_[partition];
    if (std::exchange(log.horizon, horizon) == horizon || horizon <= from) return;
    if (log.review) {
        log.review->has_horizon_moved = true;
        if (horizon <= log.review->seen_to) return;
    }
    for (const auto& [key, entry] : log.entries) {
        if (entry.has_value && entry.offset < horizon) wanted_reviews_.insert(partition);
    }
}

void WatchedKeys::on_news(const LogNews& news) {
    if (news.bounds) {
        Log& log = logs_[news.partition];
        on_horizon(news.partition, log.position, news.bounds->tombstone_horizon);
        log.position = news.bounds->position;
        advance_review(news.partition, *news.bounds);
        advance_start(news.partition, *news.bounds);
    }
    if (news.has_lost_last_read) {
        logs_.try_emplace(news.partition);
        wanted_reviews_.insert(news.partition);
    }
}

bool WatchedKeys::on_gap(PartitionIndex partition, Offset from, Offset to, bool is_damage) {
    Log& log = logs_[partition];
    if (to <= from) {  // other records have the offsets from `to` on
        wanted_reviews_.insert(partition);
        // The reader may have gone back too far, so it may meet values again that were overwritten long ago.
        log.replaced_to = std::max({log.replaced_to, from, log.review ? log.review->new_from : from});
        log.review.reset();
        log.trimmed.reset();
        log.start = {};
        return true;
    }
    if (log.review && to <= log.review->seen_to) return false;
    if (is_damage && !log.review) wanted_reviews_.insert(partition);
    return true;
}

void WatchedKeys::on_topic_deleted() {
    for (const auto& [partition, log] : logs_) remove_if(partition, [](const Entry&) { return true; });
    logs_.clear();
    wanted_reviews_.clear();
}

// A review is not interrupted for the next one, or a slow reader might never finish any.
std::vector<PartitionIndex> WatchedKeys::due_reviews() const {
    std::vector<PartitionIndex> due;
    for (const PartitionIndex partition : wanted_reviews_) {
        if (!logs_.at(partition).review) due.push_back(partition);
    }
    return due;
}

Offset WatchedKeys::begin_review(PartitionIndex partition, Offset position) {
    Log& log = logs_.at(partition);
    // Older values count again when newer ones are lost, which may also happen unnoticed during the review.
    const Offset from = std::min(log.start, position);
    wanted_reviews_.erase(partition);
    for (auto& [key, entry] : log.entries) entry.is_in_doubt = entry.offset >= from;
    log.review = Review{position, std::max(position, std::exchange(log.replaced_to, {}))};
    log.position = from;
    return from;
}

void WatchedKeys::advance_review(PartitionIndex partition, const LogBounds& bounds) {
    Log& log = logs_.at(partition);
    if (!log.review) return;
    // A new leader's stable end may lie below what the reader has seen.
    if (bounds.position < std::min(std::max(log.review->seen_to, log.review->aim), bounds.end)) return;
    log.review->aim = bounds.stable_end;
    if (bounds.position < bounds.stable_end && log.review->aims_reached++ < kMaxEndsFollowed) return;
    Review review = std::move(*log.review);
    log.review.reset();
    std::erase_if(review.differing, [&](const auto& each) {
        return each.second.offset < bounds.start || (!each.second.value && !shown_.contains(each.first));
    });
    // If the log was also replaced meanwhile, the tombstones that have expired below `seen_to` may have been new ones.
    const auto is_missing = [&](const auto& each) {
        return each.second.is_in_doubt && (each.second.has_value || each.second.offset >= log.horizon);
    };
    if (review.has_horizon_moved && (!review.differing.empty() || std::ranges::any_of(log.entries, is_missing)))
        wanted_reviews_.insert(partition);
    for (auto& [key, record] : review.differing) {
        const auto known = log.entries.find(key);
        const bool had_value = known != log.entries.end() && known->second.has_value;
        // Its tombstone may have expired between two responses.
        const bool may_be_deleted = record.value && review.has_horizon_moved && record.offset < log.horizon;
        if (had_value || !may_be_deleted) admit(std::move(record));
    }
    remove_if(partition, [](const Entry& entry) { return entry.is_in_doubt; });
}

// A key below the start has not gone if it has a newer record that the reader has yet to reach.
void WatchedKeys::advance_start(PartitionIndex partition, const LogBounds& bounds) {
    Log& log = logs_.at(partition);
    while (log.trimmed || bounds.start > log.start) {
        if (!log.trimmed) log.trimmed = bounds;
        if (bounds.position < std::min(log.trimmed->stable_end, bounds.end)) return;
        log.start = log.trimmed->start;
        log.trimmed.reset();
        remove_if(partition, [&](const Entry& entry) { return entry.offset < log.start; });
    }
}

void WatchedKeys::remove_if(PartitionIndex partition, const std::function<bool(const Entry&)>& has_gone) {
    auto& entries = logs_.at(partition).entries;
    const auto first_change = std::ssize(changes_);
    for (auto each = entries.begin(); each != entries.end();) {
        const auto place = each++;
        if (!has_gone(place->second)) continue;
        const auto [key, entry] = *place;
        entries.erase(place);
        const Shown shown = shown_.at(key);
        if (shown.partition != partition) continue;
        shown_.erase(key);
        const ByteView name = as_bytes(key);
        if (entry.has_value)
            changes_.push_back({partition, entry.offset, entry.sighting.timestamp_ms, {name.begin(), name.end()}});
        if (shown.has_rivals) uncover_rivals(key);
    }
    std::ranges::sort(changes_.begin() + first_change, changes_.end(), {}, &KeyRecord::offset);
}

// A value in another partition is the key's last one now. Entries hold no values, so a review fetches it.
void WatchedKeys::uncover_rivals(const std::string& key) {
    std::vector<Entry> rivals;
    for (auto& [partition, log] : logs_) {
        if (const auto rival = log.entries.extract(key)) rivals.push_back(rival.mapped());
    }
    if (std::ranges::none_of(rivals, &Entry::has_value)) return;
    for (const Entry& each : rivals) wanted_reviews_.insert(each.sighting.partition);
}

// A tombstone's entry only hides the older records that a slower partition has yet to deliver.
void WatchedKeys::forget_old_tombstones() {
    const std::uint64_t generation = tombstones_ / kTombstonesPerGeneration;
    for (auto& [partition, log] : logs_) {
        std::erase_if(log.entries, [&](const auto& each) {
            const auto& [key, entry] = each;
            const bool is_old = !entry.has_value && entry.generation + 2 < generation && !shown_.at(key).has_rivals;
            if (is_old) shown_.erase(key);
            return is_old;
        });
    }
}

}  // namespace sedge
