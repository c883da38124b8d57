#include "client/cli/commands/stop_points.h"

#include <algorithm>

#include "client/cli/clocks.h"

namespace sedge::cli {
namespace {

constexpr Offset kNoStop{UINT64_MAX};

}  // namespace

Result<Offsets> offsets_in(Admin& admin, const std::vector<Place>& places, StartAt at, Isolation isolation) {
    Offsets offsets;
    for (auto next = places.begin(); next != places.end();) {
        const std::string& topic = next->first;
        std::vector<PartitionIndex> partitions;
        for (; next != places.end() && next->first == topic; ++next) partitions.push_back({next->second});
        const auto found = admin.offsets_at(topic, partitions, at, isolation);
        if (!found.ok()) return found.status();
        for (std::size_t i = 0; i < partitions.size(); ++i) offsets[{topic, partitions[i].value}] = (*found)[i];
    }
    return offsets;
}

Status StopPoints::begin(Admin& admin, const std::vector<Place>& places) {
    if (!is_bounded()) return {};
    for (const Place& place : places) remaining_[place] = kNoStop;
    if (stops_at_end_) {
        // Behind open transactions, which may hold back records that were acknowledged long ago.
        const auto ends = offsets_in(admin, places, StartAt::end(), Isolation::uncommitted);
        if (!ends.ok()) return ends.status();
        for (const auto& [place, end] : *ends) lower(place, end, !is_member_);
    }
    if (!until_ || until_->kind != StartAt::Kind::time || until_->value <= unix_time_ms()) return resolve_until(admin);
    future_until_ms_ = until_->value;
    return {};
}

bool StopPoints::is_until_due() const { return future_until_ms_ && unix_time_ms() >= *future_until_ms_; }

Status StopPoints::resolve_until(Admin& admin) {
    if (!until_) return {};
    future_until_ms_.reset();
    std::vector<Place> places;
    places.reserve(remaining_.size());
    for (const auto& entry : remaining_) places.push_back(entry.first);
    // An open transaction must not make the stop earlier. -N counts only the records that can be read.
    const Isolation isolation = until_->kind == StartAt::Kind::before_end ? isolation_ : Isolation::uncommitted;
    const auto stops = offsets_in(admin, places, *until_, isolation);
    if (!stops.ok()) return stops.status();
    for (const auto& [place, stop] : *stops) lower(place, stop, true);
    return {};
}

Offset StopPoints::limit(const Place& place, const Records& records) {
    if (future_until_ms_) {
        const auto late = std::ranges::find_if(
            records, [until_ms = *future_until_ms_](const auto& record) { return record.timestamp_ms >= until_ms; });
        if (late != records.end()) lower(place, late->offset, true);
    }
    const auto found = limits_.find(place);
    return found == limits_.end() ? kNoStop : found->second;
}

void StopPoints::lower(const Place& place, Offset stop, bool is_limit) {
    if (const auto open = remaining_.find(place); open != remaining_.end()) open->second = std::min(open->second, stop);
    if (!is_limit) return;
    Offset& limit = limits_.try_emplace(place, stop).first->second;
    limit = std::min(limit, stop);
}

}  // namespace sedge::cli
