// The positions of a batch header's fields, and the bits of its flags; see record_batch.h. Internal to schema/.
#pragma once

#include <cstddef>
#include <cstdint>

#include "schema/record_batch.h"

namespace sedge::batch_layout {

inline constexpr std::size_t kSizeAt = 0, kCrcAt = 4, kBaseOffsetAt = 8, kAppendTimeAt = 16, kEpochAt = 24,
                             kLeaderCrcAt = 28, kVersionAt = 32, kCodecAt = 33, kFlagsAt = 34, kCountAt = 36,
                             kProducerIdAt = 40, kProducerEpochAt = 48, kBaseSequenceAt = 52, kBaseTimestampAt = 56,
                             kMaxTimestampAt = 64, kRecordsAt = 72, kExtensionSizeAt = 76;

inline constexpr std::uint16_t kLostFlag = 1;  // version 1 only

std::uint16_t flags_of(const BatchHeader& header);
// Sets the header's members from the flags of a version 2 batch. False if a flag is unknown or contradicts another.
bool apply_flags(std::uint16_t flags, BatchHeader& header);

}  // namespace sedge::batch_layout
