// What produce_many and fetch_many share in splitting a request into parts.
#pragma once

#include <cstddef>
#include <cstdint>

#include "schema/limits.h"
#include "schema/request.h"
#include "schema/response.h"

namespace sedge::node {

// The correlation id of a part: the number of the request that was split, and the part's place in it.
struct PartId {
    static constexpr std::uint64_t kPlaces = 1u << 16;
    static_assert(limits::kMaxPartsPerRequest + limits::kMaxNodes <= kPlaces);

    std::uint64_t request = 0;
    std::size_t place = 0;

    static PartId of(std::uint64_t correlation_id) {
        return {correlation_id / kPlaces, static_cast<std::uint16_t>(correlation_id % kPlaces)};
    }
    std::uint64_t correlation_id() const { return request * kPlaces + place; }
};

// Further failed parts of a response have only their error code, so that its header always fits a frame.
inline constexpr std::size_t kMaxPartMessages = 64;

Status too_many_parts();
// The response to a part that was a request of this type; an error if it does not parse.
ResponseBody decode_part(ByteView header, const RequestBody& request);

}  // namespace sedge::node
