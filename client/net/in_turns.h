// Some entries of a map at a time, each in its turn. Internal to libsedge.
#pragma once

#include <cstddef>
#include <iterator>

namespace sedge {

// Leaves at most `most` of them: those behind `last`, which is where the call before this one ended, or the first ones. Requires most > 0.
template <class Map>
void keep_next(Map& entries, std::size_t most, typename Map::key_type& last) {
    if (entries.size() <= most) return;
    if (const auto next = entries.upper_bound(last); next != entries.end()) entries.erase(entries.begin(), next);
    if (entries.size() > most) entries.erase(std::next(entries.begin(), static_cast<std::ptrdiff_t>(most)), entries.end());
    last = std::prev(entries.end())->first;
}

}  // namespace sedge
