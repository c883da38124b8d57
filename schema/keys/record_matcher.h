// Tests records against a reader's filter and against the keys that the reader may see. Immutable, so threads may share
// one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/record_batch.h"
#include "schema/record_filter.h"

namespace sedge {

// Valid key filters, of which a key must match one. Without filters it passes every record, also one without a key.
class KeyMatcher {
  public:
    KeyMatcher() = default;
    explicit KeyMatcher(const std::vector<std::string>& filters);
    // Matches this key alone, whatever characters it has.
    static KeyMatcher exactly(ByteView key);

    bool passes_all() const { return filters_.empty(); }
    // Inline, because a call for each record takes about as long as parsing it.
    bool matches(const std::optional<ByteView>& key) const {
        if (filters_.empty()) return true;
        return key &&
               std::ranges::any_of(filters_, [name = as_text(*key)](const Filter& each) { return each.matches(name); });
    }

  private:
    struct Filter {
        std::string text;
        // Every matching key begins with so many bytes of `text`. Without a wildcard that is all of it.
        std::size_t literal_bytes = 0;

        bool matches(std::string_view name) const {
            if (literal_bytes == text.size()) return name == text;
            return name.starts_with(std::string_view(text).substr(0, literal_bytes)) && key_matches(text, name);
        }
    };

    std::vector<Filter> filters_;
};

class RecordMatcher {
  public:
    explicit RecordMatcher(const RecordFilter& wanted, const std::vector<std::string>& permitted = {})
        : wanted_(wanted.keys), permitted_(permitted), from_ms_(wanted.from_ms), to_ms_(wanted.to_ms) {}
    RecordMatcher(KeyMatcher wanted, std::uint64_t from_ms) : wanted_(std::move(wanted)), from_ms_(from_ms) {}

    bool matches(const RecordView& record) const {
        return may_match(record.timestamp_ms, record.timestamp_ms) && wanted_.matches(record.key) &&
               permitted_.matches(record.key);
    }
    // False if no record with a timestamp from `earliest_ms` to `latest_ms` matches.
    bool may_match(std::uint64_t earliest_ms, std::uint64_t latest_ms) const {
        return latest_ms >= from_ms_ && (!to_ms_ || earliest_ms < *to_ms_);
    }
    bool has_times() const { return from_ms_ != 0 || to_ms_.has_value(); }

  private:
    KeyMatcher wanted_, permitted_;
    std::uint64_t from_ms_ = 0;
    std::optional<std::uint64_t> to_ms_;
};

// As cursor.next(record), but passes over the records that do not match. One loop over them is faster than a call for
// each.
bool next_match(RecordCursor& cursor, const RecordMatcher& matcher, RecordView& record);

}  // namespace sedge
