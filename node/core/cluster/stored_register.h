// A register that every node stores, so that after a restart it goes by the value without reaching a peer.
//
// A voter's disk may also hold a value that was accepted but never chosen. So the node asks the voters about a restored
// value if no peer confirms it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "node/core/cluster/cluster.h"

namespace sedge::node {

class StoredRegister {
  public:
    // Peers usually report the chosen value within this time.
    static constexpr std::uint64_t kConfirmAfterMs = 5'000;

    // `blank` means the same as a register that was never written.
    StoredRegister(Cluster& cluster, std::string_view key, RegisterValue blank)
        : cluster_(cluster), key_(key), blank_(std::move(blank)) {}

    // The value on this node's disk, or nullptr. Call it after Cluster::start(), and after a forced quorum.
    const RegisterValue* load(Now now) {
        const RegisterValue* stored = cluster_.registers().remembered(key_);
        if (stored != nullptr) confirm_at_ms_ = now.monotonic_ms + kConfirmAfterMs;
        return stored;
    }
    // The node has applied a chosen value.
    void on_applied() {
        confirm_at_ms_ = UINT64_MAX;
        cluster_.registers().remember(key_);
    }
    // A read of an empty register produces no update, so the register gets the blank value instead.
    void on_tick(Now now) {
        if (now.monotonic_ms < confirm_at_ms_) return;
        confirm_at_ms_ = UINT64_MAX;
        const auto fill_if_empty = [blank = blank_](const RegisterValue& current) {
            return current.empty() ? std::optional(blank) : std::nullopt;
        };
        cluster_.change_register(now, key_, fill_if_empty, [](Now, const RegisterValue&) {});
    }
    std::uint64_t next_tick_ms() const { return confirm_at_ms_; }

  private:
    Cluster& cluster_;
    const RegisterKey key_;
    const RegisterValue blank_;
    std::uint64_t confirm_at_ms_ = UINT64_MAX;
};

}  // namespace sedge::node
