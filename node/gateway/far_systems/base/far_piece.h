// A piece on its way to another system.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>

#include "node/gateway/far_systems/base/cursor_book.h"
#include "schema/batch/batch_assembly.h"

namespace sedge::gateway::link {

// Names one record of a source for good.
struct RecordPlace {
    std::uint64_t source = 0;  // a source_tag()
    Epoch epoch{};
    Offset offset{};
    auto operator<=>(const RecordPlace&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 errs
};

// The extension points into the batch, so a piece is shared and never copied.
struct FarPiece {
    std::uint64_t correlation_id = 0;
    std::string target{};
    Buffer batch{};
    BatchHeader header{};  // with the source's offsets
    BatchExtension extension{};
    CursorStep step{};
    std::uint64_t source = 0;
    CursorBook book{};                   // behind this piece
    std::map<Offset, Status> refused{};  // these go to the dead-letter topic instead
    bool has_failed = false;             // the engine knows that

    RecordPlace place_of(Offset offset) const { return {source, header.epoch, offset}; }
};

}  // namespace sedge::gateway::link
