// What a fetch has brought. Internal to libsedge.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/consumer.h"
#include "schema/ids.h"
#include "schema/response.h"
#include "schema/status.h"

namespace sedge {

// An answer to a fetch, its batches verified.
struct FetchAnswer {
    Status status;                     // of the request, or of the batches: then `batches` are those before the bad one
    std::optional<Offset> next_offset; // damaged: where reading goes on; offset_out_of_range: the start
    FetchResponse log;                 // without records; empty after an error
    std::vector<FetchedBatch> batches;
    std::optional<Offset> held_from{};  // an open transaction keeps this reader from the offsets from here on
};

struct Reply;
// Checks every batch of the response to a fetch. What follows a bad batch is left out: its place is not known.
FetchAnswer read_fetch_answer(Reply& reply, const std::shared_ptr<const std::string>& topic, PartitionIndex partition, Isolation isolation);

}  // namespace sedge
