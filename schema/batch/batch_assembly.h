// Makes batches of version 2 from their parts, for code that has a header and an encoded body rather than records.
// BatchBuilder makes batches from records.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/origin_history.h"
#include "schema/record_batch.h"
#include "schema/record_origin.h"

namespace sedge {

// Where the records of a batch were first stored, if they were copied from another mesh.
struct BatchOrigin {
    std::string_view mesh_id;
    std::string_view topic;
    PartitionIndex partition{};
    Offset base_offset{};  // a record's offset there is this plus its offset delta
    // That partition's source_tag() and the epoch of these records there. 0: the first link has not named them.
    std::uint64_t source = 0;
    Epoch epoch{};
    // If a link has left out other keys: its filters, as joined_filters() gives them. It needs `source`.
    std::string_view keys{};
    bool operator==(const BatchOrigin&) const = default;
};

// Before the name of a link, it stands for that link's broker where a mesh's id would.
inline constexpr std::string_view kBrokerIdPrefix = "mqtt-";

inline constexpr std::size_t kMaxOriginKeysBytes = 512;
// With a zero byte behind each.
std::string joined_filters(const std::vector<std::string>& filters);
std::vector<std::string> split_filters(std::string_view joined);

// Where the records of a batch stood in a file that `sedge ship` has read. A restored site ships lines again, and its
// links tell by this which of them their receivers have.
struct ShippedLines {
    CopiedRange bytes{};                // its source names the followed path, and its epoch the file
    std::uint32_t delimiter_bytes = 0;  // behind each record
    Offset repeated_to{};               // the topic may have had the lines below this offset before
    bool operator==(const ShippedLines&) const = default;
};

// What a batch says beside its header and its records. The views point into the batch.
//
// A copied batch has a step, has no producer and is not transactional. It may be sparse, which keeps the offsets at
// the origin right, or empty, which only moves the cursor. It has an origin unless it is empty.
struct BatchExtension {
    std::optional<BatchOrigin> origin{};
    // The ids of the meshes that the records have left, other than the origin's and the step's.
    std::vector<std::string_view> via{};
    std::optional<CursorStep> step{};
    std::uint64_t owner = 0;  // a hash of the user who has made the step; the receiver sets it
    bool is_partial = false;  // the step's cursor passes records that the receiver does not get
    std::optional<ShippedLines> lines{};
    // Not 0: the step passes records that the receiver had in this OriginHistoryResponse::term, and holds only in it.
    std::uint64_t term = 0;
    std::uint32_t filters_tag = 0;  // of a partial step: a hash of its link's key filters; 0: it has none
    bool is_repeated = false;       // a former disk of the receiver has had the records, so they are no news

    // True if the records were stored in this mesh before they came here. A receiver rejects such an echo.
    bool has_been_in(std::string_view mesh_id) const;
    // True if a link must leave the records out for this receiver. An MQTT broker's id is only the name of a link, so
    // it counts only in the mesh that has pulled the records.
    bool is_echo_for(std::string_view receiver) const;
    // The `count` offsets of the batch at its origin; with the source 0 if that is not named.
    CopiedRange range_at_origin(std::uint32_t count) const;
    bool operator==(const BatchExtension&) const = default;
};

// The extension for a copy of records from the log that `step` names. `stored` is the extension of their batch there,
// which begins at `stored_base`, and the copy begins at that log's offset `first`. Records of several batches may
// share a copy if this gives the same result for each.
BatchExtension extension_of_copy(const BatchExtension& stored, Offset stored_base, Offset first,
                                 const CursorStep& step);

// Empty if the extension has nothing to say.
Buffer encode_extension(const BatchExtension& extension);
// corrupt_batch, with the cause, if a name or the path exceeds its limit, or the step does not lead ahead.
Status check_extension(const BatchExtension& extension);
// `header` is that of the whole `batch`. corrupt_batch if the extension is malformed.
Result<BatchExtension> read_extension(const BatchHeader& header, ByteView batch);
Result<BatchExtension> decode_extension(ByteView bytes);
// For readers. nullopt if the batch is no copy, or its extension is malformed. The names point into the batch.
std::optional<RecordOrigins> read_origins(const BatchHeader& header, ByteView batch);

// A checksummed batch, stamped with the header's base offset, append time and epoch. `body` holds `header.records`
// records and is compressed with `header.codec`. The version, the sizes and `is_empty` follow from the arguments.
Buffer assemble_batch(BatchHeader header, ByteView extension, ByteView body);

// The same in version 1, whose rules the header and the body must keep. The flags of version 2 are dropped.
Buffer assemble_version_1_batch(const BatchHeader& header, ByteView body);

// The batch without its records. It keeps its offsets, its stamp, and its place among its producer's batches.
Buffer emptied_batch(BatchHeader header, ByteView extension = {});

// Stands for `count` offsets that hold no record. Unlike make_lost_batch() it does not report a loss.
Buffer make_hole(Offset base_offset, std::uint32_t count, Epoch epoch);

}  // namespace sedge
