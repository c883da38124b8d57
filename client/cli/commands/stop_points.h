// Where `sedge consume` stops in each partition: at the present end (-e), at --until, or at the earlier of the two.
#pragma once

#include <optional>
#include <vector>

#include "client/admin.h"
#include "client/cli/place.h"

namespace sedge::cli {

// The offsets that `at` stands for in `places`, which are grouped by topic.
Result<Offsets> offsets_in(Admin& admin, const std::vector<Place>& places, StartAt at, Isolation isolation);

class StopPoints {
  public:
    // A group gives a record to one member only, so a member also prints records that arrived after its start.
    StopPoints(bool stops_at_end, std::optional<StartAt> until, bool is_member, Isolation isolation)
        : stops_at_end_(stops_at_end), is_member_(is_member), isolation_(isolation), until_(until) {}

    bool is_bounded() const { return stops_at_end_ || until_.has_value(); }
    Status begin(Admin& admin, const std::vector<Place>& places);

    // True once --until names a time that was in the future and has passed; then call resolve_until().
    bool is_until_due() const;
    Status resolve_until(Admin& admin);

    // The first offset not to print, given these records of `place`.
    Offset limit(const Place& place, const Records& records);
    // The partitions that have not been read to their stop yet, each with that stop. The caller removes finished ones.
    Offsets& remaining() { return remaining_; }
    // The first offset of each partition that is not printed.
    const Offsets& limits() const { return limits_; }

  private:
    void lower(const Place& place, Offset stop, bool is_limit);

    const bool stops_at_end_;
    const bool is_member_;
    const Isolation isolation_;
    const std::optional<StartAt> until_;
    std::optional<std::uint64_t> future_until_ms_;  // no offset stands for this time yet
    Offsets remaining_;
    Offsets limits_;
};

}  // namespace sedge::cli
