// Tells from a topic's id that the topic was created at feature level 4 or later, so that none of its own records is
// older than that level. As in a UUID, some bits of the id are fixed; the other 96 are random.
#pragma once

#include <algorithm>
#include <array>

#include "schema/ids.h"

namespace sedge {

inline constexpr std::array<std::uint8_t, 4> kLevel4IdMark{0x5e, 0xd9, 0xe0, 0x04};
// Each half of an id serves as a hash, so each gives up two bytes.
inline constexpr std::ptrdiff_t kLevel4IdMarkAt = 6;

inline void mark_as_level_4(TopicId& id) { std::ranges::copy(kLevel4IdMark, id.bytes.begin() + kLevel4IdMarkAt); }

inline bool is_of_level_4(const TopicId& id) {
    return std::equal(kLevel4IdMark.begin(), kLevel4IdMark.end(), id.bytes.begin() + kLevel4IdMarkAt);
}

}  // namespace sedge
