// Decides when a node accepts that its mesh rejects it.
//
// A rejection can be temporary: the mesh may not have noticed yet that the previous owner of the node's name is dead.
// The time therefore counts from the first rejection, however long the node has waited for the mesh before.
#pragma once

#include <cstdint>

namespace sedge::node {

class JoinRefusals {
  public:
    explicit JoinRefusals(std::uint64_t patience_ms) : patience_ms_(patience_ms) {}

    // Call for each rejection. True once rejections have continued for the patience.
    bool is_final(std::uint64_t now_ms) {
        if (now_ms >= counts_until_ms_) first_ms_ = now_ms;
        counts_until_ms_ = now_ms + kPauseMs;
        return now_ms >= first_ms_ + patience_ms_;
    }

  private:
    // After so long without a rejection, the mesh was down or has changed its mind, and the count begins again.
    static constexpr std::uint64_t kPauseMs = 60'000;

    std::uint64_t patience_ms_;
    std::uint64_t first_ms_ = 0;
    std::uint64_t counts_until_ms_ = 0;
};

}  // namespace sedge::node
