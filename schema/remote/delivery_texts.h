// Values of LinkStatus::delivery that a mesh acts on.
#pragma once

#include <string_view>

namespace sedge {

inline constexpr std::string_view kDeliveryInDoubt =
    "exactly once, but Kafka had forgotten the link's offsets or its client id has changed, so the records of one "
    "transaction may be there twice";

}  // namespace sedge
