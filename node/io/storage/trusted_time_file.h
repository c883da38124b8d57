// Keeps the latest time that the node has trusted across restarts, in the data directory's file `trusted-time`.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

namespace sedge::node {

class TrustedTimeFile {
  public:
    static constexpr std::uint64_t kStoreEveryMs = 86'400'000;

    // A missing or damaged file counts as the time 0.
    explicit TrustedTimeFile(std::string directory);

    // Any thread.
    std::uint64_t wall_ms() const { return wall_ms_; }
    // Also an earlier time replaces the last one, since a clock may have been trusted while it ran ahead. Any thread.
    void on_trusted(std::uint64_t wall_ms) { wall_ms_ = wall_ms; }
    // May block on the disk; one thread at a time.
    void store_if_due();

  private:
    const std::string directory_;
    std::uint64_t stored_ms_ = 0;
    std::atomic<std::uint64_t> wall_ms_{0};
};

}  // namespace sedge::node
