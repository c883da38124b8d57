// Cuts stored batches into pieces that suit a slow line: joins small batches, splits large ones, and compresses.
// A link cuts what it pushes, and a node cuts for a link that pulls (FetchManyRequest::cut).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/batch/batch_assembly.h"
#include "schema/bytes.h"
#include "schema/keys/record_matcher.h"
#include "schema/record_batch.h"

namespace sedge {

// A piece has at most this much before compression, plus one record.
inline constexpr std::size_t kMaxPlainPieceBytes = 2U << 20;

// "zstd", "lz4" or "none".
std::optional<Codec> piece_codec(std::string_view name);

// What a link's key prefix does to a record's key, and to its MQTT response topic.
struct Rekeying {
    std::string_view removed{}, added{};

    bool empty() const { return removed.empty() && added.empty(); }
    Rekeying reversed() const { return {added, removed}; }
    // nullopt if the key does not begin with `removed`.
    std::optional<std::string> of(std::string_view key) const {
        if (!key.starts_with(removed)) return std::nullopt;
        return std::string(added).append(key.substr(removed.size()));
    }
};

struct CutRules {
    // Of a piece's body after compression. A single record may exceed it.
    std::size_t max_bytes = 0;
    Codec codec = Codec::none;
    // Records that have been in this mesh are left out.
    std::string_view skipped_mesh{};
    // The expected bytes before compression for each byte after it. Too high a value costs a second attempt.
    std::size_t expected_ratio = 1;
    // Whether a piece may span empty batches. It never spans records that are left out.
    bool spans_holes = true;
    // The piece ends here at the latest. It lies behind the piece's first offset.
    Offset until{UINT64_MAX};
    // Records with other keys are left out.
    KeyMatcher keys{};
    // Applies after `keys`. Records to which it does not apply are left out. An empty key counts as none.
    Rekeying rekeying{};
    // A piece up to this size is not compressed.
    std::size_t max_plain_bytes = 0;
};

// Consecutive records of one leader epoch and one origin.
struct BatchPiece {
    // Without a producer or a transaction. The first and the last offset hold a record, unless `records` is 0.
    BatchHeader header{};
    Buffer body{};
    // Of the stored batch with the first record, but for the piece's base offset. Its views point into that batch.
    BatchExtension extension{};
    // The piece stands for all offsets below this one, which may lie behind its last record.
    Offset next{};
    std::size_t spent_bytes = 0;  // of the leading batches that end at or below `next`
    std::size_t plain_bytes = 0;  // of the body before compression
    std::size_t work_bytes = 0;   // decompressed or compressed for the piece
};

// The piece that begins at `from`. `batches` are verified and contiguous, and the first one holds `from`. Fails if a
// batch is malformed.
Result<BatchPiece> cut_piece(ByteView batches, Offset from, const CutRules& rules);

// Appends the piece as it is served to a reader at `from`: its batch, and empty batches for the offsets around it.
void append_piece(const BatchPiece& piece, Offset from, Buffer& out);

}  // namespace sedge
