// Reads this node's logs in the background, so that damage is found while other replicas still have the records.
//
// The disk verifies every batch that it returns; the scrubber only decides what to read and when. It has one read in
// flight at most, reads committed records only, and reports whole batches to NodeContext::on_damage.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>

#include "node/core/base/random.h"
#include "node/core/log/catalogue.h"
#include "node/core/replication/node_context.h"

namespace sedge::node {

namespace scrub_limits {
inline constexpr std::uint64_t kFirstPassAfterMs = 10'000;
// The pause after a pass is this many times as long as its reads took, within the minimum and the maximum.
inline constexpr std::uint64_t kPauseFactor = 20;
inline constexpr std::uint64_t kMaxPauseMs = 7ull * 24 * 3600 * 1000;
inline constexpr std::uint64_t kReadBytes = 256u << 10;
// A read counts as this much at least, which bounds the reads per second when logs are tiny.
inline constexpr std::uint64_t kMinChargeBytes = 16u << 10;
inline constexpr std::uint64_t kVerifyBytesPerSecond = 16u << 20;
inline constexpr std::uint64_t kRetryMs = 1'000;
}  // namespace scrub_limits

class Scrubber {
  public:
    struct Options {
        std::uint64_t bytes_per_second = 0;  // 0: no passes; verify() and search() still work
        std::uint64_t min_pause_ms = 0;
        std::uint64_t random_seed = 0;
    };
    struct Counts {
        std::uint64_t bytes = 0, passes = 0;
    };

    Scrubber(Catalogue& catalogue, NodeContext& node, Options options);

    void start(std::uint64_t now_ms);
    // Reads the whole log at kVerifyBytesPerSecond, ahead of the pass.
    void verify(const Partition& partition);
    bool is_verifying(const PartitionId& partition) const { return verifying_.contains(partition); }
    bool is_verifying() const { return !verifying_.empty(); }
    // Finds the damaged batches around `offset` as fast as the disk allows, because a client waits for them.
    void search(const Partition& partition, Offset offset);

    void on_tick(Now now);
    std::uint64_t next_tick_ms() const;
    // False if the read is not the scrubber's.
    bool on_read(Now now, std::uint64_t read_id, const ReadResult& result);
    const Counts& counts() const { return counts_; }

  private:
    struct Range {
        PartitionId partition;
        Offset from, to;  // `from` is the start of a batch
    };
    struct Queue {
        std::uint64_t bytes_per_second = 0;  // 0: unlimited
        std::deque<Range> ranges = {};
        std::uint64_t due_ms = 0;
    };
    struct Read {
        std::uint64_t id = 0;
        Queue* queue = nullptr;  // the read is for its first range
        LogId log;
        Offset end;
    };

    void begin_pass(std::uint64_t now_ms);
    void read_next(std::uint64_t now_ms, Queue& queue);
    void finish_range(std::uint64_t now_ms, Queue& queue);
    void postpone_range(std::uint64_t now_ms, Queue& queue);

    Catalogue& catalogue_;
    NodeContext& node_;
    const Options options_;
    Random random_;
    Queue searches_, verifications_, pass_;  // in order of priority
    std::set<PartitionId> verifying_;
    std::optional<Read> read_;
    std::uint64_t pass_work_ms_ = 0;  // what its reads take at the rate; a suspended process adds nothing
    std::uint64_t next_pass_ms_ = UINT64_MAX;
    Counts counts_;
};

}  // namespace sedge::node
