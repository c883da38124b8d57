// Names the writer in each record, for a topic with stamp_writer=true.
//
// A user's own header of that name is dropped. The admin's stays, because the MQTT engine, links and restores act as
// the admin for others. So does a client of a node without keys, who may do everything.
#pragma once

#include <string_view>
#include <vector>

#include "schema/record_batch.h"

namespace sedge::node {

bool may_name_other_writers(std::string_view writer);

// The result refers to `writer`.
void stamp_writer(std::vector<RecordHeader>& headers, std::string_view writer);
// The checked batch with all its records stamped. It keeps its offsets, its producer and its extension.
Result<Buffer> with_writer(ByteView batch, std::string_view writer);

Status too_many_headers_to_stamp();

}  // namespace sedge::node
