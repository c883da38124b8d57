// Adds up the progress of moves over successive responses to list_moves, which forget the moves that have ended. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "client/cli/output/progress_bar.h"
#include "schema/response.h"

namespace sedge::cli {

using MoveFilter = std::function<bool(const MoveInfo&)>;

class MoveTally {
  public:
    explicit MoveTally(MoveFilter counts) : counts_(std::move(counts)) {}

    void add(std::uint64_t now_ms, const MovesResponse& listed);

    Progress progress() const { return progress_; }
    // 0 if no response has given the size.
    std::uint64_t total_bytes_of(const MoveInfo& move) const;
    // Of the moves that count, as far as the last response lists them.
    std::uint64_t open_moves() const { return open_moves_; }
    // Why moves have stood still for some seconds; each reason once for as long as it lasts, with one of its
    // partitions.
    std::vector<std::string> take_new_reasons(std::uint64_t now_ms);

  private:
    struct Move {
        std::uint64_t copied_bytes = 0;
        std::uint64_t total_bytes = 0;
        bool is_open = false;
    };
    struct Reason {
        std::string partition;
        std::uint64_t since_ms = 0;
        bool is_reported = false;
    };

    const MoveFilter counts_;
    std::map<std::string, Move> moves_;      // by "topic/partition"
    std::map<std::string, Reason> reasons_;  // by their text
    Progress progress_;
    std::uint64_t open_moves_ = 0;
};

}  // namespace sedge::cli
