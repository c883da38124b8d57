// A time stands for one offset in each partition: that of the first record which is not older. Records behind it may be
// older all the same, if they came late or from a wrong clock. This finds out whether there are any.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "client/cli/context.h"
#include "client/cli/place.h"

namespace sedge::cli {

// Looks at the records from `starts` on for one with a time in the filter's range. Returns a part of a message,
// such as "t partition 0 has a record of TIME at offset 5", or nullopt if there surely is none. The search takes
// --timeout at most; if it has not finished, the text says that there may be such records.
std::optional<std::string> find_late_record(const Context& context, const Offsets& starts, const RecordFilter& filter);

}  // namespace sedge::cli
