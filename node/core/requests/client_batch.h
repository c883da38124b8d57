// What a leader checks of a client's batch before it looks at the partition's state, and what it changes in it.
#pragma once

#include <cstdint>

#include "node/core/log/catalogue.h"
#include "schema/batch/batch_assembly.h"
#include "schema/request.h"

namespace sedge::node {

struct ClientBatch {
    BatchHeader header{};
    BatchExtension extension{};
    // As in Kafka, the leader corrects the header of a Kafka producer's batch. `header` has the right time already.
    bool has_wrong_max_timestamp = false;
};

// Parses every record, so that no consumer meets a malformed one. A request with `at_offset` restores records as they
// were: its batch may have offsets without records, and records without keys.
Result<ClientBatch> check_client_batch(ByteView bytes, const Topic& topic, const ProduceRequest& request);
// Keeps a batch that skips offsets, and would begin at `base`, from exhausting them.
Status check_sparse_end(Offset base, const BatchHeader& header);

// The checked batch in version 2, with `header` in place of its own.
Buffer with_header(const BatchHeader& header, ByteView batch);
// The same, with `time_ms` as the time of all its records.
Buffer with_append_time(BatchHeader header, ByteView batch, std::uint64_t time_ms);

Status too_large_for_topic(const Topic& topic);
Status needs_key(const Topic& topic);

}  // namespace sedge::node
