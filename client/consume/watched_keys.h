// The keys that a watch has shown, and which of them have gone. A pure state machine; internal to libsedge.
//
// Once the reader has caught up, the listing with all changes applied equals a new listing. A key can go without a
// tombstone that the reader sees. If the log's start has passed the key's record, that proves it. After every other
// sign the partition gets a *review*: the reader goes back, and the records that it does not meet again have gone.
// docs/design/keys.md lists the signs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "client/consume/log_news.h"
#include "schema/keys/key_order.h"
#include "schema/last_values.h"

namespace sedge {

class WatchedKeys {
  public:
    // True if the record replaces its key's record in another partition.
    using IsLater = std::function<bool(const KeyRecord&, const KeySighting&)>;

    explicit WatchedKeys(IsLater is_later) : is_later_(std::move(is_later)) {}

    // Takes the records of the listing, and then each key's last one again. They cause no changes.
    void on_listed(const KeyRecord& record);
    void on_listed_to(PartitionIndex partition, Offset position) { logs_[partition].position = position; }
    // Takes the horizon of a response that began at `from`. on_news() includes this.
    void on_horizon(PartitionIndex partition, Offset from, Offset horizon);

    void on_record(KeyRecord record);
    void on_news(const LogNews& news);
    // The reader goes on at `to` instead of `from`. False if a review has met a gap that is no news to the application.
    bool on_gap(PartitionIndex partition, Offset from, Offset to, bool is_damage);
    void on_topic_deleted();
    bool has_read(PartitionIndex partition) const { return logs_.contains(partition); }

    // The partitions for which the owner must call begin_review().
    std::vector<PartitionIndex> due_reviews() const;
    // Takes the reader's position, and returns the offset to which it must go back.
    Offset begin_review(PartitionIndex partition, Offset position);

    std::vector<KeyRecord> take_changes() { return std::exchange(changes_, {}); }

  private:
    // A key's last record in one partition.
    struct Entry {
        KeySighting sighting;
        Offset offset;
        std::size_t value_hash = 0;
        std::uint32_t generation = 0;  // see forget_old_tombstones()
        bool has_value = false;
        bool is_in_doubt = false;  // the review has not met it yet
    };
    struct Shown {
        PartitionIndex partition;
        bool has_rivals = false;  // other partitions may have entries of the key
    };
    struct Review {
        Offset seen_to;   // the records from here on may be new
        Offset new_from;  // and from here on they are; it is higher only in a log that was replaced
        Offset aim{};
        std::uint32_t aims_reached = 0;
        bool has_horizon_moved = false;
        std::map<std::string, KeyRecord> differing{};  // last records below `new_from` that match no entry
    };
    struct Log {
        std::unordered_map<std::string, Entry> entries;
        Offset position, start, horizon;
        Offset replaced_to;                // how far a log was read that has been replaced since the last review began
        std::optional<LogBounds> trimmed;  // a new start, which counts once the reader has reached that response's end
        std::optional<Review> review;
    };

    Entry entry_of(const KeyRecord& record) const;
    void admit(KeyRecord record);
    void advance_review(PartitionIndex partition, const LogBounds& bounds);
    void advance_start(PartitionIndex partition, const LogBounds& bounds);
    void remove_if(PartitionIndex partition, const std::function<bool(const Entry&)>& has_gone);
    void uncover_rivals(const std::string& key);
    void forget_old_tombstones();

    const IsLater is_later_;
    std::map<PartitionIndex, Log> logs_;
    std::unordered_map<std::string, Shown> shown_;  // its partition has an entry of the key
    std::set<PartitionIndex> wanted_reviews_;
    std::vector<KeyRecord> changes_;
    std::uint64_t tombstones_ = 0;
};

}  // namespace sedge
