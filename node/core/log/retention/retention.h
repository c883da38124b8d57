// Which offsets of a partition were appended when, coarsely: enough to find how far retention may move the log's start.
//
// The log is seen as a row of pieces. Retention drops whole pieces, oldest first: all of a piece's records are old enough, or the log is
// large enough without it. A piece is a 32nd of what is kept, so that about a 32nd too much is kept.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "schema/ids.h"

namespace sedge::node {

// An append is dated by a mark of the node's running time (running_clock.h) that lies less than this far back.
inline constexpr std::uint64_t kRunningTimeStepMs = 1'000;

struct RetentionPolicy {
    std::optional<std::uint64_t> max_age_ms;  // nullopt: for ever
    std::optional<std::uint64_t> max_bytes;   // nullopt: no bound
    std::uint64_t compaction_lag_ms = 0;      // the pieces also tell which records are older than this
};

class RetentionLog {
  public:
    struct Piece {
        Offset base;
        std::uint64_t bytes = 0;
        std::uint64_t newest_ms = 0;  // the latest append time in it; later pieces may be earlier if the clock was set back
        std::uint64_t running_ms = 0;  // the node's running time at the latest append in it
        bool operator==(const Piece&) const = default;
    };
    static constexpr std::size_t kMaxPieces = 64;

    void on_append(Offset base, std::uint64_t bytes, std::uint64_t append_time_ms, const RetentionPolicy& policy, std::uint64_t running_ms = 0);
    // Nothing is known of the running time of any append but that it was before this mark.
    void date_all(std::uint64_t running_ms);
    // The newest batch, which begins at `base`, was cut off.
    void undo(Offset base, std::uint64_t bytes);
    // Everything below `start` is gone; `end` is the end of the log.
    void on_start_moved(Offset start, Offset end);
    // Compaction has changed the size of the piece that begins at `base`, if there is one.
    void resize(Offset base, std::uint64_t bytes);

    // The lowest offset that must stay, not below `start`. What is not stored yet, from `stored_end` to the log's `end`, stays in any case.
    // `now_ms`: nullopt if nobody knows the time. A piece is also old enough once the node has run for its retention time (`running_ms`).
    Offset keep_from(Offset start, Offset stored_end, Offset end, const RetentionPolicy& policy, std::optional<std::uint64_t> now_ms,
                     std::uint64_t running_ms = 0) const;

    std::uint64_t bytes() const { return total_bytes_; }
    std::uint64_t newest_running_ms() const { return pieces_.empty() ? 0 : pieces_.back().running_ms; }

    // For checkpoints.
    const std::vector<Piece>& pieces() const { return pieces_; }
    std::uint64_t open_since_ms() const { return open_since_ms_; }
    std::uint64_t open_since_running_ms() const { return open_since_running_ms_; }
    // False if the pieces make no sense.
    bool restore(std::vector<Piece> pieces, std::uint64_t open_since_ms, std::uint64_t open_since_running_ms = 0);
    bool operator==(const RetentionLog&) const = default;

  private:
    void merge_smallest();

    std::vector<Piece> pieces_;  // the last one is open
    std::uint64_t open_since_ms_ = 0;
    std::uint64_t open_since_running_ms_ = 0;
    std::uint64_t total_bytes_ = 0;
};

}  // namespace sedge::node
