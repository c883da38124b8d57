// Decides which records of a piece its receiver must not get: it has them already, or they are older than the link's
// start. Pure.
#pragma once

#include "node/gateway/link/partition/receiver_history.h"
#include "node/gateway/link/topic_pair.h"
#include "schema/batch/piece_cutting.h"

namespace sedge::gateway::link {

// Of the piece's offsets below `until`.
struct PieceVerdict {
    Offset until;
    bool is_wanted = true;
    // The link may leave out neighbours of these records, which their origin must still be able to send.
    bool may_leave_gaps = false;
};

// `source` is 0 if epochs do not name the source's records. The source's offsets below `floor` are not wanted.
// `inherited` is the inherited_range() at its first offset. Requires a piece with records.
PieceVerdict judge_piece(const BatchPiece& piece, const TopicPair& pair, const ReceiverHistory& history,
                         std::uint64_t source, const CopiedRange& inherited, Offset floor);

// No receiver takes such records.
bool has_too_many_hops(const BatchPiece& piece, std::string_view source_mesh);

}  // namespace sedge::gateway::link
