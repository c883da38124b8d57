// The topic that `sedge ship` writes to, as a receiver of copied batches (schema/protocol/copying.md).
#pragma once

#include "client/cli/ship/command.h"
#include "client/cli/ship/engine/shipper.h"
#include "client/net/connection.h"
#include "schema/record_batch.h"

namespace sedge::cli::ship {

// Each call ends early after a stop signal. `arguments` outlive it.
class Destination final : public Receiver, private Connection::Worker {
  public:
    // Calls run `while_waiting` until their response comes.
    Destination(const Context& context, const ShipArguments& arguments, std::function<void()> while_waiting);

    Result<OriginCursor> read_cursor(Track& track) override;
    ReadLimits limits_for(const Track& track) const override;
    Status append(const Track& track, const Lines& lines, const OriginCursor& from, const OriginCursor& to,
                  Offset repeated_to) override;

    // True once after read_cursor() has seen a sign that the topic may have lost records, of whatever path.
    bool take_sign_of_loss() { return std::exchange(has_sign_of_loss_, false); }

  private:
    std::uint64_t work(std::uint64_t now_ms) override;
    template <class Response>
    Result<Response> call(const RequestBody& request, const SharedBytes& payload = {});
    void compare_with_last(const TopicInfo& topic);
    ByteView key_of(const Track& track) const { return as_bytes(arguments_.key ? *arguments_.key : track.path); }

    const ShipArguments& arguments_;
    const std::function<void()> while_waiting_;
    std::vector<RecordHeader> headers_;
    TopicInfo topic_;  // as last described, with the high watermarks that later appends have shown
    bool has_sign_of_loss_ = false;
    std::size_t max_batch_bytes_ = 0;
    std::size_t batch_bytes_;  // shrinks on a link that is too slow for it
    std::atomic<bool> is_constructed_{false};
    Connection connection_;  // last, because its thread uses the members above
};

}  // namespace sedge::cli::ship
