// The memory in which the node's ports hold messages for their clients (docs/design/memory.md). Pure, and for any
// thread unless a method says otherwise.
//
// Each port has a share of the pool. A port with many holders, such as the plain sockets, gives each an account. None
// has a fixed size: a holder may take a part of what the others leave, so it always leaves something for the next.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "node/gateway/session/waiting_line.h"

namespace sedge::gateway {

struct MemoryPool {
    std::size_t limit_bytes = SIZE_MAX;
    std::atomic<std::size_t> used_bytes = 0;
    std::atomic<std::uint64_t> disconnects = 0;  // of clients that held memory without making progress
};

class MemoryShare {
  public:
    // The pool must outlive the share.
    explicit MemoryShare(MemoryPool& pool) : pool_(pool) {}
    ~MemoryShare() { set_used(0); }
    MemoryShare(const MemoryShare&) = delete;
    MemoryShare& operator=(const MemoryShare&) = delete;

    // Two thirds of what the other ports leave. A port can go on whatever they hold.
    std::size_t limit_bytes() const {
        constexpr std::size_t kLeastPart = 8;
        const std::size_t all = pool_.used_bytes, others = all - std::min(all, used_bytes());
        return std::max(pool_.limit_bytes / kLeastPart, two_thirds_of_rest(pool_.limit_bytes, others));
    }
    std::size_t used_bytes() const { return used_bytes_; }
    // For a share without accounts.
    void set_used(std::size_t bytes) { change(used_bytes(), bytes); }
    void count_disconnect() { ++pool_.disconnects; }
    // For accounts that are all on one thread.
    WaitingLine& line() { return line_; }

  private:
    friend class MemoryAccount;

    static std::size_t two_thirds_of_rest(std::size_t limit, std::size_t taken) {
        return (limit - std::min(limit, taken)) / 3 * 2;
    }
    void change(std::size_t before, std::size_t now) {
        if (before == now) return;
        used_bytes_ += now - before;
        pool_.used_bytes += now - before;
    }

    MemoryPool& pool_;
    std::atomic<std::size_t> used_bytes_ = 0;
    std::atomic<WaitingLine::Waiter> accounts_ = 0;
    WaitingLine line_;
};

// For one thread. Without a share it has no limit of its own.
class MemoryAccount {
  public:
    // An account may always hold so much.
    static constexpr std::size_t kSmallBytes = 64U << 10U;

    // The share must outlive the account.
    explicit MemoryAccount(MemoryShare* share) : share_(share), number_(share != nullptr ? ++share->accounts_ : 0) {}
    ~MemoryAccount() {
        if (has_waited_) leave_line();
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
        if (share_ != nullptr) share_->change(std::exchange(used_bytes_, bytes), bytes);
    }

    // --- For something that exceeds limit_bytes(), and cannot be split. See WaitingLine. ---
    bool has_turn(std::uint64_t now_ms) {
        has_waited_ = true;
        return share_ == nullptr ||
               share_->line_.is_turn_of(number_, share_->used_bytes() < share_->limit_bytes(), now_ms);
    }
    void leave_line() {
        if (share_ != nullptr) share_->line_.leave(number_);
    }
    bool is_anybody_waiting() const { return share_ != nullptr && !share_->line_.empty(); }

  private:
    MemoryShare* const share_;
    const WaitingLine::Waiter number_;
    std::size_t used_bytes_ = 0;
    bool has_waited_ = false;
};

}  // namespace sedge::gateway
