// The topic that `sedge ship` writes to, as a receiver of copied batches (schema/protocol/copying.md).
#pragma once

#include "client/cli/ship/command.h"
#include "client/cli/ship/followed_path.h"
#include "client/net/connection.h"
#include "schema/record_batch.h"

namespace sedge::cli::ship {

// Each call makes one attempt, and ends early after a stop signal. `arguments` outlive it.
class Destination final : private Connection::Worker {
  public:
    // Calls run `while_waiting` until their response comes.
    Destination(const Context& context, const ShipArguments& arguments, std::function<void()> while_waiting);

    // Also reads the topic's settings, and chooses the track's partition if it has none.
    Result<OriginCursor> read_cursor(Track& track);
    // Requires a successful read_cursor().
    ReadLimits limits_for(const Track& track) const;
    // out_of_order_sequence: the cursor is not `from`, and this call has stored nothing. `repeated_to`: see
    // ShippedLines.
    Status append(const Track& track, const Lines& lines, const OriginCursor& from, const OriginCursor& to,
                  Offset repeated_to);

  private:
    std::uint64_t work(std::uint64_t now_ms) override;
    template <class Response>
    Result<Response> call(const RequestBody& request, const SharedBytes& payload = {});
    ByteView key_of(const Track& track) const { return as_bytes(arguments_.key ? *arguments_.key : track.path); }

    const ShipArguments& arguments_;
    const std::function<void()> while_waiting_;
    std::vector<RecordHeader> headers_;
    std::size_t max_batch_bytes_ = 0;
    std::size_t batch_bytes_;  // shrinks on a link that is too slow for it
    std::atomic<bool> is_constructed_{false};
    Connection connection_;  // last, because its thread uses the members above
};

}  // namespace sedge::cli::ship
