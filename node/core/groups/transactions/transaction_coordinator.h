// Decides the transactions of a mesh (docs/design/transactions.md). It runs beside the GroupCoordinator, on the same
// log.
//
// Invariants:
//  - A transaction commits only through end_transaction, in one record that also holds its groups' offsets.
//  - That record names the partitions, and the id keeps them until each has committed its marker. Any other open
//    transaction of a finished epoch or of an unknown producer is a stray, which may be aborted wherever it is found.
//  - A request of a Kafka producer is not applied after a later one of the same producer (producer_order.h).
//  - All output rests on the records before it. The caller lets no reply, job or verdict leave before those records are
//    committed, and no reply or verdict before this node has confirmed that it still leads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/core/base/random.h"
#include "node/core/groups/group_coordinator.h"
#include "node/core/groups/transactions/marker_job.h"
#include "node/core/groups/transactions/transaction_events.h"
#include "node/core/groups/transactions/transaction_messages.h"
#include "node/core/groups/transactions/transaction_records.h"
#include "node/core/groups/transactions/transaction_table.h"

namespace sedge::node {

struct TransactionLimits {
    std::size_t record_bytes = 0;
    std::size_t ids = 0;
    std::uint64_t id_expiry_ms = 0;
    std::size_t unfinished_bytes = 16u << 20;  // see TransactionTable::bytes()
    std::size_t completions_per_id = 256;
    std::uint32_t last_epoch = UINT32_MAX - 1;      // after it, the id gets a new producer id
    std::uint32_t last_kept_epoch = INT16_MAX - 1;  // the same with keeps_epoch, since Kafka's epochs have 15 bits
};

bool is_transaction_request(const RequestBody& request);
Status no_transactional_id(std::string_view id);

class TransactionCoordinator {
  public:
    using Asker = GroupCoordinator::Asker;
    struct Output {
        GroupCoordinator::Output log;
        std::vector<MarkerJob> jobs;
        MarkerOrders verdict;  // for the node that reported
    };

    // How long a response waits for markers.
    static constexpr std::uint64_t kMarkerWaitMs = 3'000;

    TransactionCoordinator(const Catalogue& topics, GroupCoordinator& groups, Random& random, TransactionEvents& events,
                           TransactionLimits limits)
        : topics_(topics), groups_(groups), random_(random), events_(events), limits_(limits) {}

    // A record of the groups' topic, from its start on. False if it is not a transaction's.
    bool restore(std::string_view key, ByteView value);
    // All records have been restored. Returns the jobs that an earlier coordinator may have left unfinished.
    // That one applied no request after `others_until_ms`.
    Output begin(Now now, std::uint64_t others_until_ms = 0);

    // Requires is_transaction_request().
    Output on_request(Now now, const Asker& from, const RequestBody& request, GroupRoom room);
    Output on_report(Now now, const std::vector<ReportedTransaction>& open, GroupRoom room);
    // Stores nothing.
    Output on_marked(Now now, const std::vector<MarkedPartition>& marked);
    Output on_tick(Now now, GroupRoom room);
    std::uint64_t next_tick_ms() const { return next_tick_ms_; }
    // The clients that wait for markers. They have to ask the next coordinator.
    std::vector<Asker> take_waiting();

    // The record of the first id after `cursor`, which moves there. nullopt: that was all.
    std::optional<GroupCoordinator::Record> next_of_snapshot(std::string& cursor) const;
    const TransactionTable& table() const { return table_; }
    // True if an id has been idle for long enough to give up its place at the limit.
    bool has_evictable_id() const;

  private:
    using Item = TransactionTable::Item;
    using Cause = TransactionEvents::Cause;
    using Sender = ProducerOrder::Sender;

    struct Waiter {
        Asker from;
        TransactionResponse response;
        bool is_init = false;        // waits for commits only, and fails if they take too long
        std::uint64_t last_job = 0;  // waits for no later one
        std::uint64_t until_ms = 0;
    };

    Status init(const Asker& from, const InitTransactionsRequest& request);
    Status replace_holder(const InitTransactionsRequest& request, Item* item);
    Status add(const Asker& from, const AddToTransactionRequest& request);
    Status end(const Asker& from, const EndTransactionRequest& request);
    Status decide(Item& item, const RequestStamp& stamp, const EndTransactionRequest& request);
    Status commit(Item& item, const EndTransactionRequest& request, bool closes_epoch);
    Status abort_for_producer(Item& item, const EndTransactionRequest& request, bool closes_epoch);
    Status abort_for_admin(const Asker& from, const AbortTransactionRequest& request);
    // Leaves the producer in its epoch, to learn of the abort with its next request.
    Status abort(Item& item, Cause cause, const std::string& reason, const PartitionNames& named = {});

    Status check_holder(std::string_view id, Item* item, ProducerEpoch producer);
    Status check_memory(const TransactionState& state) const;
    Status make_room_for_id();
    void advance_epoch(TransactionState& state);
    ProducerId new_producer_id();
    // Ends the state's transaction, and prepares the state for the next one.
    void finish(TransactionState& state, bool is_commit, bool closes_epoch, PartitionNames partitions);
    void add_completion(TransactionState& state, TransactionMarker marker, PartitionNames partitions) const;
    // Changes nothing if it fails.
    Status store(std::string_view id, TransactionState state, std::vector<EmbeddedGroupRecord> offsets = {},
                 bool is_urgent = false);
    void start_jobs(Item& item, bool is_urgent);
    void forget(const std::string& id);

    std::optional<MarkerOrder> judge(Item* item, const ReportedTransaction& open);
    std::optional<MarkerOrder> judge_kept_epoch(Item& item, const ReportedTransaction& open);
    void abort_if_doomed(Item& item, const ReportedTransaction& open);
    void watch_stray(Item& item, const ReportedTransaction& open);
    void fence_producer(Item& item);
    void review(Item& item);
    bool has_been_idle_for(const TransactionEntry& entry, std::uint64_t duration_ms) const;

    void respond_after_markers(const Item& item, Waiter waiter);
    // Responds and returns true unless the waiter has to wait on. `item` is null if the id is gone.
    bool release(const Item* item, const Waiter& waiter);
    void reply(const Asker& to, ResponseBody body) { out_.log.replies.push_back({to, std::move(body)}); }
    void wake_at(std::uint64_t ms);

    const Catalogue& topics_;
    GroupCoordinator& groups_;
    Random& random_;
    TransactionEvents& events_;
    const TransactionLimits limits_;
    TransactionTable table_;
    std::multimap<std::string, Waiter, std::less<>> waiters_;  // by id
    std::uint64_t last_job_ = 0;
    std::uint64_t last_tick_ms_ = 0, next_tick_ms_ = UINT64_MAX;

    // Of the call under way.
    Now now_;
    GroupRoom room_;
    Output out_;
};

}  // namespace sedge::node
