// One record as bytes of its own, such as a will in its session.
#pragma once

#include <optional>

#include "schema/record_batch.h"

namespace sedge::mqtt {

// A copy of a record that has a key and a value.
Buffer pack_record(const RecordView& record);
// The views refer to `packed`. Nothing if it is malformed.
std::optional<RecordView> unpack_record(ByteView packed);

}  // namespace sedge::mqtt
