// Turns the batches that were read for a fetch into what its reader understands: stored or converted batches, or plain
// records. Owns the budgets for that work.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/core/log/conversion/batch_converter.h"
#include "node/core/log/conversion/version_1_cache.h"
#include "node/core/log/plain_records.h"
#include "node/core/requests/fetch/fetch_waiters.h"

namespace sedge::node {

// The end of the log for a reader of version 1. It lies before the markers and aborted records at the log's end, so
// that a loop over the records reaches it.
Offset version_1_end(const Partition& partition);
// Readers of that isolation get nothing from here on. Version 1, which has none, reads committed records.
Offset visible_end(const Partition& partition, std::optional<Isolation> isolation);

Status lost_records(Offset from, Offset end);
// Tells a reader of version 1 that it must pass over offsets.
Status no_records_at(Offset from, Offset end);

struct Presentation {
    Status status{};
    // With an error: ErrorResponse::next_offset. For plain records: where the reader goes on.
    std::optional<Offset> next{};
    std::vector<SharedBytes> frames{};
    std::vector<PlainRecord> records{};
    std::size_t stored_bytes = 0;  // of the batches that were read for `records`
};

class FetchPresenter {
  public:
    // `batches`: verified, from the one that holds the fetch's offset on, with aborted batches emptied if the reader
    // must not see them.
    Presentation present(Now now, const PendingFetch& fetch, const Partition& partition,
                         std::vector<SharedBytes> batches);
    // The same without a read, if an earlier fetch has left converted batches.
    std::optional<Presentation> present_kept(Now now, const PendingFetch& fetch, const Partition& partition);

    // Renews the budgets.
    void end_iteration();
    void on_tick(Now now) { version_1_.on_tick(now.monotonic_ms); }
    std::uint64_t next_tick_ms() const { return version_1_.next_tick_ms(); }

  private:
    PlainRecordReader plain_records_;
    BatchConverter converter_;
    Version1Cache version_1_;
};

// The fields of a response without its records.
FetchResponse describe_log(const PendingFetch& fetch, const Partition& partition);

}  // namespace sedge::node
