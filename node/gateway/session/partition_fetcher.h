// Fetches the committed batches of one partition in order, and continues after records that have expired or are lost.
// A batch may have fewer records than offsets, or none. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/session/divergence_search.h"
#include "node/gateway/session/request_channel.h"
#include "node/gateway/session/retry.h"

namespace sedge::gateway {

enum class StartAt : std::uint8_t { beginning, end };

struct FetchedBatch {
    BatchHeader header;
    SharedBytes bytes;
};

class PartitionFetcher {
  public:
    // No method may destroy the fetcher.
    class Owner {
      public:
        // The first call in the handling of every response.
        virtual void on_fetch_finished() = 0;
        // Reading starts here; or continues here, because the log no longer has the records that were fetched.
        virtual void on_position(PartitionIndex partition, ReadPosition position) = 0;
        // The first batch may start before `from`. Returns false if there is no capacity; the batches are then fetched
        // again later.
        virtual bool on_batches(PartitionIndex partition, Offset from, std::vector<FetchedBatch> batches) = 0;
        // Records were skipped, or will be read again.
        virtual void on_discontinuity(std::string cause) = 0;
        // The topic may have been deleted or recreated.
        virtual void on_topic_in_doubt() = 0;

      protected:
        ~Owner() = default;
    };

    // `topic` must outlive the fetcher. `start` applies if there is no `position`.
    PartitionFetcher(RequestChannel& channel, Owner& owner, std::string_view topic, PartitionId partition,
                     std::optional<ReadPosition> position, StartAt start);

    // Sends the next request. Requires !is_pending().
    void fetch(std::uint32_t max_bytes, std::uint32_t max_wait_ms, const RecordFilter& filter);

    bool is_pending() const { return call_.is_pending(); }
    // Whether the last response reached the last stable offset. The next fetch is then a long poll.
    bool is_caught_up() const { return is_caught_up_; }
    bool has_position() const { return position_.has_value(); }
    // The log's first offset, by the last response.
    Offset log_start() const { return log_start_; }
    const Retry& retry() const { return retry_; }

  private:
    void on_reply(const Reply& reply);
    Status on_error(const ErrorResponse& error);
    Status on_fetched(const FetchResponse& response, const std::vector<SharedBytes>& frames);
    Status on_probe(const FetchResponse& response, const std::vector<FetchedBatch>& batches);
    void finish_search();
    void skip_to(Offset next, std::string_view cause);
    std::string name() const;

    Owner& owner_;
    const std::string_view topic_;
    const PartitionId partition_;
    const StartAt start_;
    RequestChannel::Call call_;
    Retry retry_;
    std::optional<ReadPosition> position_;  // of the next fetch
    std::optional<DivergenceSearch> search_;
    std::set<Epoch> read_epochs_;  // the highest few
    Epoch surviving_epoch_;        // of the last record that the search has found unchanged
    Offset log_start_;
    bool is_caught_up_ = false;
};

}  // namespace sedge::gateway
