// A transactional producer's state, and its requests to the coordinator. A pure state machine; internal to libsedge.
//
//   phase        on                                    becomes
//   unregistered the response to init_transactions     idle
//   idle         begin()                               open
//   open         commit()                              flushing
//   flushing     every batch is acknowledged           committing
//   open, flushing  abort(), as after a failed record  aborting
//   committing   ok                                    idle
//   committing   an error that is not retried          aborting
//   committing   abort(), if no attempt can be stored  aborting
//   aborting     ok                                    idle
//   committing, aborting  the id is lost               fenced
//
// Invariants: a commit is requested only if no record has failed, and a commit that may have been stored is repeated
// until the coordinator responds. Only the coordinator changes the producer id and the epoch.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "client/transaction_result.h"
#include "schema/transactions.h"

namespace sedge {

// The name of a transaction, which each of its batches carries.
struct TransactionStamp {
    ProducerId producer_id{};
    std::uint32_t epoch = 0;
    bool operator==(const TransactionStamp&) const = default;
};

class TransactionState {
  public:
    // The views in `init`, and all that are passed later, outlive their use here.
    TransactionState(const InitTransactionsRequest& init, bool waits_for_markers)
        : init_(init), waits_for_markers_(waits_for_markers) {}

    bool is_registered() const { return phase_ != Phase::unregistered; }
    const InitTransactionsRequest& init_request() const { return init_; }
    void on_registered(const TransactionResponse& response);

    // True from begin() until take_result() has returned something other than `unknown`.
    bool is_begun() const { return is_begun_; }
    // True if no transaction is open or ending at the coordinator.
    bool is_settled() const {
        return phase_ == Phase::unregistered || phase_ == Phase::idle || phase_ == Phase::fenced;
    }
    // Requires is_registered() and !is_begun().
    Status begin();
    bool is_open() const { return phase_ == Phase::open; }
    // Why no record can be added. Requires !is_open().
    Status refusal() const;
    TransactionStamp stamp() const { return stamp_; }
    // Call it before a batch for this partition is begun.
    Status add_partition(NamedPartition partition);

    // These two do nothing once it is too late for them. An ok `cause`: the application wants to abort.
    // During a commit, the abort takes effect once every attempt is known to have stored nothing.
    void commit(std::vector<TransactionOffsets> groups);
    void abort(const Status& cause);
    // The batches that are not acknowledged yet have to fail with refusal().
    bool drops_batches() const { return phase_ == Phase::aborting || phase_ == Phase::fenced; }
    TransactionResult take_result();

    // The request to send now, if any. Call it only while every batch has been reported.
    std::optional<EndTransactionRequest> next_request(std::uint64_t now_ms);
    // When next_request() may have one, if it only waits for time.
    std::uint64_t resumes_ms() const;
    // `response` is there if `status` is ok. `was_sent`: the request may have reached a node.
    void on_response(std::uint64_t now_ms, const Status& status, bool was_sent, const TransactionResponse* response);

  private:
    enum class Phase : std::uint8_t { unregistered, idle, open, flushing, committing, aborting, fenced };

    bool is_requesting() const { return phase_ == Phase::committing || phase_ == Phase::aborting; }
    void abort_if_wanted();
    void on_rejected(const Status& status);

    const InitTransactionsRequest init_;
    const bool waits_for_markers_;
    Phase phase_ = Phase::unregistered;
    TransactionStamp stamp_;

    // Of the latest transaction.
    bool is_begun_ = false;
    bool is_committed_ = false;
    bool is_maybe_committed_ = false;
    bool wants_abort_ = false;
    Status cause_;
    std::set<NamedPartition> partitions_;
    std::vector<TransactionOffsets> groups_;

    bool awaits_response_ = false;
    Status last_failure_;
    std::uint32_t pause_ms_ = 0;
    std::uint64_t retry_at_ms_ = 0;
};

}  // namespace sedge
