// A record as JSON, as the command line and the HTTP API show it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schema/record_batch.h"
#include "schema/record_origin.h"

namespace sedge {

void append_record_json(std::string_view topic, PartitionIndex partition, Offset offset, const RecordView& record,
                        const std::optional<RecordOrigin>& origin, std::string& out);

}  // namespace sedge
