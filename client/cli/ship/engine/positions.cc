#include "client/cli/ship/engine/positions.h"

#include <algorithm>
#include <cassert>

namespace sedge::cli::ship {
namespace {

// Follows the runs back from the cursor, and calls visit(run, its end).
template <class Visit>
void for_each_stored_run(const Track& track, const OriginCursor& cursor, Visit visit) {
    std::uint32_t epoch = cursor.last_epoch.value;
    Mark end{cursor.next.value};
    for (auto run = track.runs.rbegin(); run != track.runs.rend(); ++run) {
        if (run->epoch != epoch) continue;
        visit(*run, end);
        epoch = run->from_epoch;
        end = run->from;
    }
}

void forget_oldest_run(Track& track, const OriginCursor& cursor) {
    for_each_stored_run(track, cursor, [&track](const Run& run, Mark end) {
        Generation* generation = run == track.runs.front() ? track.find(run.generation) : nullptr;
        if (generation != nullptr && end.offset() > generation->base.offset()) generation->base = end;
    });
    track.runs.erase(track.runs.begin());
}

}  // namespace

Positions positions_at(const Track& track, const OriginCursor& cursor) {
    Positions positions;
    for (const Generation& each : track.generations) positions[each.number] = each.base.offset();
    const auto raise = [&positions](std::uint32_t number, std::uint64_t offset) {
        if (const auto found = positions.find(number); found != positions.end())
            found->second = std::max(found->second, offset);
    };
    for_each_stored_run(track, cursor, [&](const Run& run, Mark end) { raise(run.generation, end.offset()); });

    // A parent has the lower number, so one pass in each direction reaches all relatives.
    std::map<std::uint32_t, Inheritance> heirs;
    for (const Generation& each : track.generations)
        if (positions.contains(each.inherited.parent)) heirs[each.number] = each.inherited;
    for (auto heir = heirs.rbegin(); heir != heirs.rend(); ++heir) {
        const auto& [number, shared] = *heir;
        assert(shared.parent < number);
        if (positions[number] > shared.from)
            raise(shared.parent, shared.shift + std::min(positions[number], shared.to));
    }
    for (const auto& [number, shared] : heirs) {
        const std::uint64_t of_parent = positions[shared.parent];
        raise(number, std::clamp(of_parent - std::min(of_parent, shared.shift), shared.from, shared.to));
    }
    return positions;
}

std::uint64_t missing_bytes(const Track& track, const Generation& generation, std::uint64_t position) {
    const std::uint64_t end = generation.seen.offset();
    if (position >= end) return 0;
    std::vector<std::pair<std::uint64_t, std::uint64_t>> elsewhere{{end, end}};
    for (const Generation& each : track.generations) {
        const Inheritance& shared = each.inherited;
        if (shared.parent == generation.number)
            elsewhere.emplace_back(shared.shift + shared.from, shared.shift + shared.to);
        if (each.number == generation.inherited.parent && !each.is_gone())
            elsewhere.emplace_back(generation.inherited.from, generation.inherited.to);
    }
    std::ranges::sort(elsewhere);
    std::uint64_t missing = 0;
    for (const auto& [from, to] : elsewhere) {
        missing += std::max(std::min(from, end), position) - position;
        position = std::max(position, to);
    }
    return missing;
}

bool has_heir_of_its_end(const Track& track, const Generation& generation) {
    return std::ranges::any_of(track.generations, [&](const Generation& each) {
        return each.inherited.parent == generation.number &&
               each.inherited.shift + each.inherited.to == generation.seen.offset();
    });
}

FirstPlace first_place_of(const Track& track, const Generation& generation, std::uint64_t offset) {
    FirstPlace place{generation.number};
    for (const Generation* each = &generation; each != nullptr; each = track.find(place.generation)) {
        const Inheritance& shared = each->inherited;
        const std::uint64_t at = offset + place.shift;
        if (at < shared.from || at >= shared.to) break;
        place = {shared.parent, place.shift + shared.shift, std::min(place.bytes, shared.to - at)};
    }
    return place;
}

std::uint32_t generation_at(const Track& track, const OriginCursor& cursor) {
    const auto run = std::ranges::find(track.runs, cursor.last_epoch.value, &Run::epoch);
    return run == track.runs.end() ? 0 : run->generation;
}

Epoch begin_run(Track& track, std::uint32_t generation, const OriginCursor& cursor) {
    Run run{track.runs.empty() ? 0 : track.runs.back().epoch, generation, cursor.last_epoch.value, {cursor.next.value}};
    if (!track.runs.empty() && track.runs.back() == run) return Epoch{run.epoch};  // its first batch is repeated
    ++run.epoch;
    if (track.runs.size() == kMaxRuns) forget_oldest_run(track, cursor);
    track.runs.push_back(run);
    return Epoch{run.epoch};
}

}  // namespace sedge::cli::ship
