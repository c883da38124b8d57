#include "node/gateway/session/partition_fetcher.h"

#include <utility>

#include "node/gateway/session/fetching.h"
#include "schema/util/format.h"

namespace sedge::gateway {
namespace {

constexpr std::size_t kMaxReadEpochs = 64;

}  // namespace

PartitionFetcher::PartitionFetcher(RequestChannel& channel, Owner& owner, std::string_view topic, PartitionId partition,
                                   std::optional<ReadPosition> position, StartAt start)
    : owner_(owner), topic_(topic), partition_(partition), start_(start), call_(channel), position_(position) {}

void PartitionFetcher::fetch(std::uint32_t max_bytes, std::uint32_t max_wait_ms, const RecordFilter& filter) {
    const auto handler = [this](const Reply& reply) { on_reply(reply); };
    if (!position_) {
        const auto at = start_ == StartAt::end ? ListOffsetsRequest::At::end : ListOffsetsRequest::At::start;
        call_.start(ListOffsetsRequest{topic_, partition_.partition, at, 0, false, Isolation::committed}, handler);
        return;
    }
    if (search_) return call_.start(probe_of(topic_, partition_.partition, search_->probe()), handler);
    FetchRequest request = fetch_of(topic_, partition_.partition, position_->next, max_bytes, max_wait_ms);
    request.filter = filter;
    call_.start(request, handler);
}

void PartitionFetcher::on_reply(const Reply& reply) {
    owner_.on_fetch_finished();
    is_caught_up_ = false;
    Status status;
    if (const ErrorResponse* error = reply.error()) {
        status = on_error(*error);
    } else if (const auto* fetched = std::get_if<FetchResponse>(&reply.body)) {
        status = on_fetched(*fetched, reply.frames);
    } else {
        position_ = ReadPosition{std::get<ListOffsetsResponse>(reply.body).offset};
        owner_.on_position(partition_.partition, *position_);
    }
    if (search_ && search_->is_done()) finish_search();
    if (status.ok()) return retry_.on_success();
    if (status.code == ErrorCode::unknown_topic || status.code == ErrorCode::unknown_partition) {
        owner_.on_topic_in_doubt();
    }
    retry_.on_failure(reply.now_ms, std::move(status.message));
}

// Returns the error unless the position could be moved past it.
Status PartitionFetcher::on_error(const ErrorResponse& error) {
    const bool is_out_of_range = error.status.code == ErrorCode::offset_out_of_range;
    if (!position_ || !error.next_offset || (!is_out_of_range && error.status.code != ErrorCode::damaged)) {
        return error.status;
    }
    // An error does not name the topic's id, so it may be about a recreated topic.
    if (is_out_of_range) owner_.on_topic_in_doubt();
    const Offset requested = search_ ? search_->probe() : position_->next;
    const bool is_beyond_end = is_out_of_range && *error.next_offset <= requested;
    if (search_) {
        is_beyond_end ? search_->on_beyond_end() : search_->on_unreadable();
    } else if (is_beyond_end) {
        search_.emplace(*position_, *error.next_offset);
    } else {
        skip_to(*error.next_offset, is_out_of_range ? "they have expired" : "they are damaged or lost");
    }
    return {};
}

Status PartitionFetcher::on_fetched(const FetchResponse& response, const std::vector<SharedBytes>& frames) {
    if (response.topic_id != partition_.topic && response.topic_id != TopicId{}) {
        return {ErrorCode::unknown_topic, "topic '" + std::string(topic_) + "' was recreated"};
    }
    log_start_ = response.start;
    std::vector<FetchedBatch> batches;
    BatchCursor cursor(frames);
    while (cursor.next()) batches.push_back({cursor.header(), cursor.shared_bytes()});
    if (!cursor.status().ok()) return cursor.status();
    if (search_) return on_probe(response, batches);
    if (!batches.empty()) {
        // Within one epoch, a log only grows.
        if (position_->last_epoch != Epoch{} && batches.front().header.epoch != position_->last_epoch) {
            search_.emplace(*position_, response.start);
            return {};
        }
        const ReadPosition end{batches.back().header.end_offset(), batches.back().header.epoch};
        for (const FetchedBatch& each : batches) read_epochs_.insert(each.header.epoch);
        while (read_epochs_.size() > kMaxReadEpochs) read_epochs_.erase(read_epochs_.begin());
        if (!owner_.on_batches(partition_.partition, position_->next, std::move(batches))) return {};
        position_ = end;
    }
    is_caught_up_ = position_->next >= response.stable_end.value_or(response.high_watermark);
    return {};
}

Status PartitionFetcher::on_probe(const FetchResponse& response, const std::vector<FetchedBatch>& batches) {
    if (!batches.empty()) {
        const BatchHeader& found = batches.front().header;
        search_->on_batch(found);
        if (found.end_offset() <= search_->shared_end()) surviving_epoch_ = found.epoch;
    } else if (search_->probe() >= response.end) {
        search_->on_beyond_end();
    } else {
        return {ErrorCode::not_leader, "the leader of " + name() + " does not know its high watermark yet"};
    }
    return {};
}

void PartitionFetcher::finish_search() {
    const Offset old = position_->next;
    // An older disk may lack the last epoch altogether, and end in an earlier one that was read.
    const bool was_read = read_epochs_.contains(std::exchange(surviving_epoch_, {}));
    position_ = ReadPosition{was_read ? search_->shared_end() : search_->result()};
    search_.reset();
    if (position_->next >= old) return;
    owner_.on_position(partition_.partition, *position_);
    owner_.on_discontinuity(
        formatted("the log of {} no longer has the records that were read; continuing at offset {} instead of {}",
                  name(), position_->next.value, old.value));
}

void PartitionFetcher::skip_to(Offset next, std::string_view cause) {
    owner_.on_discontinuity(
        formatted("skipped offsets {} to {} of {}: {}", position_->next.value, next.value - 1, name(), cause));
    position_ = ReadPosition{next};
}

std::string PartitionFetcher::name() const { return formatted("{}/{}", topic_, partition_.partition.value); }

}  // namespace sedge::gateway
