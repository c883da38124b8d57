#include "node/gateway/link/partition/target_cutting.h"

#include <algorithm>
#include <string>

#include "node/gateway/link/trouble.h"
#include "schema/util/to_size.h"

namespace sedge::gateway::link {

Result<BatchPiece> cut_for_target(ByteView batches, Offset from, CutRules rules, const PieceTarget& target) {
    const std::uint64_t limit = target.pair.max_batch_bytes - kVersion2HeaderBytes;
    rules.max_bytes = std::min(rules.max_bytes, to_size(limit));
    auto piece = cut_piece(batches, from, rules);
    if (piece.ok() && piece->body.size() > limit && rules.codec != Codec::zstd) {
        rules.codec = Codec::zstd;  // the source may hold the record only because it is compressed
        piece = cut_piece(batches, from, rules);
    }
    if (!piece.ok() || kBatchHeaderBytes + piece->body.size() <= target.pair.max_batch_bytes) return piece;
    return Status{ErrorCode::record_too_large,
                  "the record at offset " + std::to_string(piece->header.base_offset.value) + " of partition " +
                      std::to_string(target.partition.value) + " needs " +
                      std::to_string(kBatchHeaderBytes + piece->body.size()) + " bytes; raise max_batch_bytes of '" +
                      target.pair.target + "' in " + name_of(target.route.receiver.side)};
}

}  // namespace sedge::gateway::link
