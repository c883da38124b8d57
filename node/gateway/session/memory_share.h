// A port's share of the memory in which the node holds messages for its clients (docs/design/memory.md). Pure.
//
// A port with many holders, such as the plain sockets, gives each an account. None has a fixed size: a holder may take
// a part of what the others leave, so it always leaves something for the next.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "node/gateway/session/waiting_line.h"

namespace sedge::gateway {

class MemoryShare {
  public:
    // It changes with what the other ports hold.
    virtual std::size_t limit_bytes() const = 0;
    virtual std::size_t used_bytes() const = 0;
    virtual void on_changed(std::size_t before_bytes, std::size_t now_bytes) = 0;
    // Of a client that held memory without making progress.
    virtual void count_disconnect() = 0;

    // For a share without accounts.
    void set_used(std::size_t bytes) { on_changed(used_bytes(), bytes); }
    // For accounts that are all on one thread.
    WaitingLine& line() { return line_; }
    WaitingLine::Waiter new_waiter() { return ++waiters_; }

    static std::size_t two_thirds_of_rest(std::size_t limit, std::size_t taken) {
        return (limit - std::min(limit, taken)) / 3 * 2;
    }

  protected:
    ~MemoryShare() = default;

  private:
    WaitingLine line_;
    WaitingLine::Waiter waiters_ = 0;
};

// For one thread. Without a share it has no limit of its own.
class MemoryAccount {
  public:
    // An account may always hold so much.
    static constexpr std::size_t kSmallBytes = 64U << 10U;

    // The share must outlive the account.
    explicit MemoryAccount(MemoryShare* share) : share_(share) {}
    ~MemoryAccount() {
        leave_line();
        set_used(0);
    }
    MemoryAccount(const MemoryAccount&) = delete;
    MemoryAccount& operator=(const MemoryAccount&) = delete;

    // How far a holder that wants `most_bytes` may read ahead. Half of the share is kept for large messages.
    std::size_t limit_bytes(std::size_t most_bytes) const {
        if (share_ == nullptr) return most_bytes;
        const std::size_t left =
            MemoryShare::two_thirds_of_rest(share_->limit_bytes() / 2, share_->used_bytes() - used_bytes_);
        return std::min(most_bytes, std::max(kSmallBytes, left));
    }
    void set_used(std::size_t bytes) {
        if (share_ != nullptr) share_->on_changed(std::exchange(used_bytes_, bytes), bytes);
    }

    // --- For something that exceeds limit_bytes(), and cannot be split. See WaitingLine. ---
    bool has_turn(std::uint64_t now_ms) {
        if (share_ == nullptr) return true;
        if (number_ == 0) number_ = share_->new_waiter();
        return share_->line().is_turn_of(number_, share_->used_bytes() < share_->limit_bytes(), now_ms);
    }
    void leave_line() {
        if (number_ != 0) share_->line().leave(number_);
    }
    bool is_anybody_waiting() const { return share_ != nullptr && !share_->line().empty(); }

  private:
    MemoryShare* const share_;
    WaitingLine::Waiter number_ = 0;  // 0 until it asks for a turn
    std::size_t used_bytes_ = 0;
};

}  // namespace sedge::gateway
