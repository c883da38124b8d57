// The pieces that the engine has sent over one connection to another system, until each has its response. Pure.
//
// It judges each step as a mesh would. A source is open from the engine's request for its history until one of its
// pieces fails; the engine then asks again.
//
// Invariant: a source's pieces complete in order, and only when each refused record is a dead letter.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "node/gateway/far_systems/base/dead_letters.h"
#include "node/gateway/far_systems/base/local_cursors.h"
#include "node/gateway/far_systems/base/translator.h"

namespace sedge::gateway::link {

// What a push keeps from one connection to the next.
struct PushMemory {
    explicit PushMemory(const FarContext& context) : cursors(context), refusals(context), letters(context, refusals) {}

    void add_to(LinkStatus& status, std::uint64_t now_ms) const {
        status.dead_letters = letters.count();
        if (!status.stall) status.stall = cursors.stall(now_ms);
    }

    LocalCursors cursors;
    Refusals refusals;
    DeadLetters letters;
};

class PieceQueue {
  public:
    using Piece = std::shared_ptr<FarPiece>;
    // The cause, if the far side is known not to take such a record.
    using Screen = std::function<Status(const RecordView&, const BatchExtension&)>;

    PieceQueue(const FarContext& context, PushMemory& memory, Answers& answers)
        : context_(context), memory_(memory), answers_(answers) {}
    ~PieceQueue() { memory_.letters.cancel_all(); }
    PieceQueue(const PieceQueue&) = delete;
    PieceQueue& operator=(const PieceQueue&) = delete;

    // While this is true, the source's cursors may still move.
    bool has_pieces_of(std::uint64_t source) const;
    void begin_source(std::uint64_t source, CursorBook book) { books_.insert_or_assign(source, std::move(book)); }
    void close(std::uint64_t source) { books_.erase(source); }

    // Null if the request has its response already.
    Piece admit(std::uint64_t now_ms, std::uint64_t correlation_id, const ProduceRequest& request, Buffer batch,
                const Screen& screen);
    // The far side will never take this record. Without a dead-letter topic that fails the piece's source.
    void refuse(std::uint64_t now_ms, FarPiece& piece, Offset offset, Status cause);
    // The far side has the piece and all before it, and the dead-letter topic has the refused records.
    void complete(const Piece& piece);
    // These concern the pieces that are not complete.
    void fail(std::uint64_t source, const Status& error, std::optional<Offset> refused = std::nullopt);
    void fail_all(const Status& error);

    // Responds to the complete pieces whose books are stored.
    void poll();

  private:
    const FarContext& context_;
    PushMemory& memory_;
    Answers& answers_;
    std::map<std::uint64_t, CursorBook> books_;  // of the open sources, behind all their pieces
    std::deque<Piece> incomplete_;
    std::deque<std::pair<std::uint64_t, Piece>> storing_;  // with the number from LocalCursors::store()
};

}  // namespace sedge::gateway::link
