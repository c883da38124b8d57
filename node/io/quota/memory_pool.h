// The memory that the node's ports share (docs/design/memory.md). Any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "node/gateway/session/memory_share.h"

namespace sedge::node {

struct MemoryPool {
    std::size_t limit_bytes = SIZE_MAX;
    std::atomic<std::size_t> used_bytes = 0;
    std::atomic<std::uint64_t> disconnects = 0;
};

class PortMemory final : public gateway::MemoryShare {
  public:
    // The pool must outlive it.
    explicit PortMemory(MemoryPool& pool) : pool_(pool) {}
    ~PortMemory() { pool_.used_bytes -= used_bytes_; }
    PortMemory(const PortMemory&) = delete;
    PortMemory& operator=(const PortMemory&) = delete;

    // Two thirds of what the other ports leave. A port can go on whatever they hold.
    std::size_t limit_bytes() const override {
        constexpr std::size_t kLeastPart = 8;
        const std::size_t all = pool_.used_bytes, others = all - std::min(all, used_bytes());
        return std::max(pool_.limit_bytes / kLeastPart, two_thirds_of_rest(pool_.limit_bytes, others));
    }
    std::size_t used_bytes() const override { return used_bytes_; }
    void on_changed(std::size_t before_bytes, std::size_t now_bytes) override {
        if (before_bytes == now_bytes) return;
        used_bytes_ += now_bytes - before_bytes;
        pool_.used_bytes += now_bytes - before_bytes;
    }
    void count_disconnect() override { ++pool_.disconnects; }

  private:
    MemoryPool& pool_;
    std::atomic<std::size_t> used_bytes_ = 0;
};

}  // namespace sedge::node
