// Limits how many fetches a consumer has open. A pure state machine; internal to libsedge.
//
// A node keeps only so many fetches of one connection waiting (1,024 by default) and rejects more as `busy`. A consumer
// with more partitions than the window cannot long-poll them all. It sweeps instead: the partitions take turns, with
// waits so short that each has a turn about once a second. A partition that has just returned records does not wait
// for its turn; a quarter of the window is reserved for such partitions.
#pragma once

#include <cstddef>
#include <cstdint>

namespace sedge {

class FetchWindow {
  public:
    static constexpr std::size_t kMostOpen = 1'000;
    static constexpr std::size_t kLeastOpen = 16;

    enum class Lane : std::uint8_t { sweep, active };

    // True if `partitions` are too many for each to have a fetch open.
    bool is_sweeping(std::size_t partitions) const { return partitions > size_; }
    bool has_capacity(Lane lane, std::size_t partitions) const;
    // How long the node may delay a fetch that finds no records; at most `wanted_ms`.
    std::uint32_t wait_ms(std::uint32_t wanted_ms, std::size_t partitions) const;

    void on_sent(Lane lane);
    // Returns true if the node was `busy` and the window shrank: the consumer has asked for too much, and the node is
    // not in trouble. The window grows back slowly.
    bool on_response(Lane lane, bool is_busy);

  private:
    std::size_t open() const { return open_sweep_ + open_active_; }

    std::size_t size_ = kMostOpen;
    std::size_t open_sweep_ = 0;
    std::size_t open_active_ = 0;
    std::size_t responses_since_change_ = 0;
};

}  // namespace sedge
