#include "client/consume/watched_keys.h"

#include <catch2/catch.hpp>
#include <random>

namespace sedge {
namespace {

// One partition, and a watch that reads it a few records at a time.
class WatchedLog {
  public:
    using Values = std::map<std::string, std::string>;

    void write(const std::string& key, bool has_value) {
        const std::string value = std::to_string(++writes_);
        const auto buffer_of = [](ByteView bytes) { return Buffer(bytes.begin(), bytes.end()); };
        KeyRecord& record = records_[end_] = {{}, end_, 0, buffer_of(as_bytes(key))};
        if (has_value) record.value = buffer_of(as_bytes(value));
        end_ = end_ + 1;
    }
    // Tombstones expire, except in the last `spared` offsets.
    void compact(std::uint64_t spared) {
        std::map<Buffer, Offset> last;
        for (const auto& [offset, record] : records_) last[record.key] = offset;
        std::erase_if(records_, [&](const auto& each) {
            if (last[each.second.key] != each.first) return true;
            const bool expires = !each.second.value && each.first + spared < end_;
            if (expires) horizon_ = std::max(horizon_, each.first + 1);
            return expires;
        });
        compacted_to_ = end_;
    }
    void purge(std::uint64_t count) {
        start_ = std::min(start_ + count, end_);
        records_.erase(records_.begin(), records_.lower_bound(start_));
    }
    void truncate(std::uint64_t count) {
        end_ = std::max({Offset{end_.value - std::min(end_.value, count)}, start_, compacted_to_});
        records_.erase(records_.lower_bound(end_), records_.end());
        if (position_ > end_) keys_.on_gap({}, std::exchange(position_, end_), end_, false);
        settle();
    }
    void fetch(std::uint64_t count) {
        if (position_ < start_) keys_.on_gap({}, std::exchange(position_, start_), start_, false);
        auto each = records_.lower_bound(position_);
        for (; each != records_.end() && count-- > 0; ++each) keys_.on_record(each->second);
        position_ = each == records_.end() ? end_ : each->first;
        keys_.on_news({{}, LogBounds{position_, start_, end_, end_, horizon_}});
        settle();
    }

    Values listed() const {
        Values values;
        for (const auto& [offset, record] : records_) apply(record, values);
        return values;
    }
    const Values& shown() const { return shown_; }
    int reviews() const { return reviews_; }

  private:
    static void apply(const KeyRecord& record, Values& values) {
        const std::string key(as_text(record.key));
        values.erase(key);
        if (record.value) values[key] = as_text(*record.value);
    }
    void settle() {
        for (const KeyRecord& each : keys_.take_changes()) apply(each, shown_);
        if (keys_.due_reviews().empty()) return;
        position_ = keys_.begin_review({}, position_);
        ++reviews_;
    }

    std::map<Offset, KeyRecord> records_;
    Offset start_, end_, horizon_, compacted_to_, position_;
    WatchedKeys keys_{nullptr};
    Values shown_;
    int writes_ = 0, reviews_ = 0;
};

TEST_CASE("a watch that has caught up equals a new listing", "[watched_keys]") {
    for (unsigned seed = 0; seed < 12'000; ++seed) {
        std::mt19937 random(seed);
        WatchedLog log;
        for (unsigned step = 0; step < 20 + seed % 100; ++step) {
            const auto choice = random() % 20, amount = random() % 8;
            if (choice < 10) log.write(std::to_string(amount), choice < 7);
            if (choice == 10 || choice == 11) log.compact(amount);
            if (choice == 12) log.purge(amount);
            if (choice == 13) log.truncate(amount);
            if (choice > 13) log.fetch(1 + amount / 2);
        }
        for (int round = 0; round < 3; ++round) log.fetch(1'000);
        CAPTURE(seed);
        REQUIRE(log.shown() == log.listed());
    }
}

TEST_CASE("a watch that keeps up reads nothing twice", "[watched_keys]") {
    WatchedLog log;
    for (int step = 0; step < 100; ++step) {
        log.write(std::to_string(step % 7), step % 3 != 0);
        log.fetch(1);
        log.compact(0);
        if (step % 10 == 9) log.purge(9);
    }
    log.fetch(1);
    CHECK(log.shown() == log.listed());
    CHECK(log.reviews() == 0);
}

}  // namespace
}  // namespace sedge
