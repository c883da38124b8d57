// The cursors of one source partition at a receiver that cannot keep them itself, by the rules of
// schema/origin_cursors.h. Its text is the metadata of a committed offset. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/origin_history.h"

namespace sedge::gateway::link {

// Hashes of names of a receiver. A book is valid there if the two share one.
using PlaceMarks = std::vector<std::uint32_t>;
std::uint32_t place_mark(std::string_view name);

// A partition of the receiver, and an end that it had with the book's records.
using TargetEnd = std::pair<PartitionIndex, Offset>;

class CursorBook {
  public:
    explicit CursorBook(PlaceMarks place = {}) : place_(std::move(place)) {}
    // nullopt if the text is not that of a book.
    static std::optional<CursorBook> parse(std::string_view text);
    std::string text() const;

    const std::vector<CursorHistory>& cursors() const { return cursors_; }
    OriginCursor cursor_of(const CursorStep& step) const;
    void apply(const CursorStep& step);

    const TargetEnd& target_end() const { return target_end_; }
    void set_target_end(TargetEnd end) { target_end_ = std::move(end); }

    bool is_valid_at(const PlaceMarks& place) const;
    void move_to(PlaceMarks place) { place_ = std::move(place); }

    bool operator==(const CursorBook&) const = default;

  private:
    PlaceMarks place_;
    TargetEnd target_end_;
    std::vector<CursorHistory> cursors_;  // the one that has moved last comes last
};

}  // namespace sedge::gateway::link
