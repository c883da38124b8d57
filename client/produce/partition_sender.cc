#include "client/produce/partition_sender.h"

#include <algorithm>
#include <utility>

#include "client/net/leader_change.h"
#include "client/net/never.h"

namespace sedge {
namespace {

std::uint32_t advance(std::uint32_t sequence, std::uint32_t count) {
    return static_cast<std::uint32_t>((std::uint64_t{sequence} + count) % kSequenceModulus);
}

// A copy of a finished batch under another epoch and sequence.
SharedBytes renumbered(const SharedBytes& batch, std::uint32_t epoch, std::uint32_t sequence) {
    Buffer bytes(batch.view().begin(), batch.view().end());
    renumber_batch(bytes, epoch, sequence);
    return SharedBytes::take(std::move(bytes));
}

// Refusals that say where the node stands with this producer; they are answered by numbering anew, or by patience.
bool is_about_sequence(ErrorCode code) {
    return code == ErrorCode::out_of_order_sequence || code == ErrorCode::unknown_producer;
}

}  // namespace

PartitionSender::PartitionSender(Options options, Transmit transmit, Deliver deliver)
    : options_(options), transmit_(std::move(transmit)), deliver_(std::move(deliver)), pause_ms_(options.retry_min_ms) {}

bool PartitionSender::has_room() const {
    // Without sequences, order is kept by one batch at a time.
    const std::uint64_t most = has_sequences() ? options_.max_in_flight : 1;
    return !recovering_ && (in_flight_.empty() || next_number_ - in_flight_.front()->number < most);
}

void PartitionSender::send(std::unique_ptr<OutgoingBatch> batch) {
    if (std::exchange(transaction_, batch->transaction) != batch->transaction) next_sequence_ = 0;
    batch->sequence = next_sequence_;
    batch->number = next_number_++;
    if (has_sequences()) {
        const TransactionStamp sender = options_.is_transactional ? transaction_ : TransactionStamp{options_.producer_id, epoch_};
        batch->builder.set_producer(sender.producer_id, sender.epoch, next_sequence_);
        next_sequence_ = advance(next_sequence_, batch->count());
    }
    batch->bytes = SharedBytes::take(batch->builder.finish());
    in_flight_.push_back(std::move(batch));
    transmit(*in_flight_.back());
}

void PartitionSender::transmit(OutgoingBatch& batch) {
    batch.attempt = ++last_attempt_;
    batch.was_first = &batch == in_flight_.front().get();
    if (++batch.attempts > 1) ++retries_;
    transmit_(batch, batch.attempt);
}

void PartitionSender::on_answer(std::uint64_t now_ms, std::uint64_t attempt, const Status& status, bool maybe_done,
                                const ProduceResponse* stored) {
    const auto found = std::find_if(in_flight_.begin(), in_flight_.end(),
                                    [attempt](const auto& batch) { return batch->attempt == attempt; });
    if (attempt == 0 || found == in_flight_.end()) return;
    auto& batch = **found;
    batch.attempt = 0;
    is_failing_ = !status.ok();
    if (status.ok()) {
        pause_ms_ = options_.retry_min_ms;
        const auto done = std::move(*found);
        in_flight_.erase(found);
        deliver_(*done, status, stored);
        return;
    }
    // Behind a batch that failed for another reason all others are out of sequence: that reason is what is to be told.
    if (!is_about_sequence(status.code) || &batch == in_flight_.front().get()) last_failure_ = status;
    if (is_about_sequence(status.code) && has_sequences()) {
        on_sequence_refused(batch, status);
        return;
    }
    batch.maybe_stored = batch.maybe_stored || maybe_done;
    if (maybe_done || is_retriable(status.code)) {
        // One pause for all that fail together, not one for each.
        if (!recovering_ || now_ms >= retry_at_ms_) {
            if (may_have_new_leader(status.code)) pause_ms_ = std::min(pause_ms_, kLongestLeaderPauseMs);
            retry_at_ms_ = now_ms + pause_ms_;
            pause_ms_ = std::min(pause_ms_ * 2, options_.retry_max_ms);
        }
        recovering_ = true;
        return;
    }
    give_up(static_cast<std::size_t>(found - in_flight_.begin()), status);
}

// The node did not take the batch because of what it knows, or not, of the batches before.
void PartitionSender::on_sequence_refused(OutgoingBatch& batch, const Status& status) {
    recovering_ = true;
    if (&batch != in_flight_.front().get()) return;  // an older one has yet to come; then this one is taken
    if (options_.is_transactional) {
        if (batch.was_first) give_up(0, status);  // otherwise it may only have overtaken an older one
        return;
    }
    // Behind a batch that was given up a refusal says nothing new: the given-up one may still arrive late, and an earlier attempt of
    // this one behind it (found by a storm, seed 30084).
    if (batch.after_gap) return;
    gap_ = true;
    for (auto& later : in_flight_) later->after_gap = true;
    if (status.code == ErrorCode::unknown_producer && batch.maybe_stored) {
        give_up(0, status);  // the node forgot this producer: nobody can tell whether an earlier attempt was stored
        return;
    }
    // A node remembers as many batches of a producer as may be in flight. It knows this producer and not this batch, so the batch is
    // not stored, nor is any behind it: all go again under new numbers.
    for (auto& later : in_flight_) later->maybe_stored = false;
}

// Reports a batch as failed. What follows it can't keep its numbers.
void PartitionSender::give_up(std::size_t index, const Status& status) {
    const auto at = in_flight_.begin() + static_cast<std::ptrdiff_t>(index);
    const auto batch = std::move(*at);
    in_flight_.erase(at);
    recovering_ = gap_ = true;
    for (std::size_t i = index; i < in_flight_.size(); ++i) {
        in_flight_[i]->after_gap = true;
        // If the one given up may be stored, so may those behind it; otherwise its absence kept them out for certain.
        if (!batch->maybe_stored && options_.producer_id.value != 0) in_flight_[i]->maybe_stored = false;
    }
    deliver_(*batch, status, nullptr);
}

void PartitionSender::give_up_overdue(std::uint64_t now_ms) {
    for (std::size_t i = 0; i < in_flight_.size();) {
        if (now_ms >= deadline_ms(*in_flight_[i]))
            give_up(i, {ErrorCode::timed_out, "not acknowledged in time; the last failure was: " + last_failure_.message});
        else
            ++i;
    }
}

bool PartitionSender::waits_for_answers() const {
    return std::any_of(in_flight_.begin(), in_flight_.end(), [](const auto& batch) { return batch->attempt != 0; });
}

std::uint64_t PartitionSender::work(std::uint64_t now_ms) {
    if (!recovering_ || waits_for_answers()) return kNever;
    give_up_overdue(now_ms);
    if (now_ms < retry_at_ms_ && !in_flight_.empty()) {
        auto next = retry_at_ms_;
        for (const auto& batch : in_flight_) next = std::min(next, deadline_ms(*batch));
        return next;
    }
    // What lies before a gap goes first, with the numbers that it has; only when it is settled are the others numbered anew.
    const bool all_after_gap = in_flight_.empty() || in_flight_.front()->after_gap;
    if (gap_ && all_after_gap) restart_numbering();
    recovering_ = gap_;
    for (auto& batch : in_flight_)
        if (!batch->after_gap) transmit(*batch);
    return kNever;
}

void PartitionSender::restart_numbering() {
    if (options_.is_transactional) {
        abandon({ErrorCode::transaction_aborted, "an earlier batch of the transaction failed: " + last_failure_.message});
        gap_ = false;
        return;
    }
    const Status unclear{ErrorCode::timed_out, "may be stored or not: an earlier batch of this partition failed: " + last_failure_.message};
    if (options_.producer_id.value != 0) {
        for (std::size_t i = 0; i < in_flight_.size();) {
            if (in_flight_[i]->maybe_stored)
                give_up(i, unclear);
            else
                ++i;
        }
        ++epoch_;
    }
    gap_ = false;
    next_sequence_ = 0;
    for (auto& batch : in_flight_) {
        batch->after_gap = false;
        if (options_.producer_id.value == 0) continue;
        batch->sequence = next_sequence_;
        batch->bytes = renumbered(batch->bytes, epoch_, next_sequence_);
        next_sequence_ = advance(next_sequence_, batch->count());
    }
}

void PartitionSender::abandon(const Status& status) {
    auto all = std::move(in_flight_);
    in_flight_.clear();
    recovering_ = gap_ = true;
    for (auto& batch : all) {
        batch->maybe_stored = batch->maybe_stored || batch->attempt != 0;
        deliver_(*batch, status, nullptr);
    }
}

}  // namespace sedge
