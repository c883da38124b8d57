// The requests of protocol version 2 that name many partitions, and their responses. They are alternatives of
// RequestBody and ResponseBody, and follow the rules of request.h and response.h.
//
// A response has one part for each part of its request, in the same order. Each part succeeds or fails by itself.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/ids.h"
#include "schema/isolation.h"
#include "schema/limits.h"
#include "schema/record_filter.h"
#include "schema/status.h"

namespace sedge {

enum class Acks : std::uint8_t { none, leader, all };

struct ProducePart {
    std::string_view topic;
    PartitionIndex partition{};
    std::uint32_t size = 0;  // of its batch
};

// "produce_many": the body is one batch for each part, in the parts' order.
struct ProduceManyRequest {
    std::vector<ProducePart> partitions;
    Acks acks = Acks::all;
    // The client reaches the nodes that have a label with this key. A part that such a node leads is not forwarded,
    // and fails with not_leader.
    std::string_view direct_label{};
};

struct ProducedPart {
    ErrorCode error = ErrorCode::ok;
    std::string message{};
    Offset offset{};
    std::uint32_t copies = 0;
    bool duplicate = false;
    std::uint64_t append_time_ms = 0;  // the records' timestamp, if the topic sets it
};

struct ProduceManyResponse {
    std::vector<ProducedPart> partitions;
};

struct FetchPart {
    std::string_view topic;
    PartitionIndex partition{};
    Offset offset{};
    std::uint32_t max_bytes = limits::kDefaultFetchBytes;
    Offset until{};  // with FetchManyRequest::cut, and if it is above `offset`: the batches end here at the latest
};

// "fetch_many": responds as soon as any part has records or an error, and otherwise after max_wait_ms.
struct FetchManyRequest {
    std::vector<FetchPart> partitions;
    std::uint32_t max_bytes = limits::kDefaultFetchBytes;  // over all parts; the first batch may exceed it
    std::uint32_t max_wait_ms = 0;
    Isolation isolation = Isolation::committed;
    bool any_replica = false;
    bool as_stored = false;  // as in FetchRequest
    // "zstd", "lz4" or "none": the node cuts the batches to fit max_bytes and compresses them, see piece_cutting.h.
    std::string_view cut{};
    std::string_view skip_mesh{};     // with `cut`: records that have been in this mesh arrive as empty batches
    std::string_view direct_label{};  // as in ProduceManyRequest
    // As in FetchRequest; `permitted` is by topic. With either the request is sent as "fetch_many_filtered".
    RecordFilter filter{};
    std::map<std::string, std::vector<std::string>, std::less<>> permitted{};
};

struct FetchedPart {
    ErrorCode error = ErrorCode::ok;
    std::string message{};
    std::optional<Offset> next_offset{};  // as in ErrorResponse
    Offset start{};
    Offset end{};
    Offset high_watermark{};
    Offset stable_end{};
    TopicId topic_id{};
    std::uint32_t size = 0;  // of its batches
    // With `cut`, if there are batches: the keys that the user may read, unless it may read all.
    std::vector<std::string> permitted{};
};

// The body frames hold the parts' batches in the parts' order. A frame holds whole batches.
struct FetchManyResponse {
    std::vector<FetchedPart> partitions;
};

}  // namespace sedge
