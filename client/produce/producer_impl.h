// What is behind a Producer. Internal to libsedge.
//
// Two threads meet here. Under `mutex_`: topics, the batches that are filling or wait, the buffer, the counters, the transaction. On the
// connection's thread only, without the lock: the senders, which number, transmit and settle batches.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <vector>

#include "client/net/connection.h"
#include "client/group_consumer.h"
#include "client/net/never.h"
#include "client/produce/partition_sender.h"
#include "client/produce/record_limits.h"
#include "client/producer.h"
#include "client/produce/transaction_state.h"

namespace sedge {

class Producer::Impl final : public Connection::Worker {
  public:
    Impl(ConnectOptions connect, ProducerOptions options);
    ~Impl() override;
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    Status send(const ProducerRecord& record, DeliveryCallback done);
    void push();
    Status flush(std::uint32_t timeout_ms);
    void abandon();
    Status begin_transaction(GroupConsumer* consumer, std::uint32_t timeout_ms);
    TransactionResult end_transaction(bool commits, std::uint32_t timeout_ms);
    ProducerStats stats() const;
    std::uint64_t work(std::uint64_t now_ms) override;

  private:
    struct Partition {
        std::string_view topic;
        PartitionIndex index;
        std::unique_ptr<OutgoingBatch> filling;               // under the lock
        std::size_t last_bytes = 0, last_count = 0;           // of the batch before it: the next one will be about as large
        std::deque<std::unique_ptr<OutgoingBatch>> complete;  // under the lock
        std::uint64_t leaderless_until_ms = 0;                // as far as the last look-up counts; under the lock
        std::uint64_t is_new_until_ms = 0;                    // added to the topic; some nodes may not know it until then
        bool listed = false;                                  // in active_, under the lock
        // The connection's thread's.
        std::unique_ptr<PartitionSender> sender;
        Connection::Route route;
        std::uint64_t routes_version = 0;                     // that `route` was chosen in
    };
    struct Topic {
        std::string name;
        TopicId id;
        std::size_t batch_bytes = 0;
        RecordLimits record_limits;
        std::uint32_t partition_count = 0;
        bool stale = false;  // look it up again before the next record
        std::uint64_t looked_up_ms = 0;
        std::uint64_t look_for_partition_ms = 0;  // a record for a partition beyond the count causes no look-up before
        std::vector<std::unique_ptr<Partition>> partitions;
    };
    using Lock = std::unique_lock<std::mutex>;

    bool on_own_thread() const { return own_thread_.load(std::memory_order_relaxed) == std::this_thread::get_id(); }

    // --- The application's threads (producer.cc) ---
    Status accept(Lock& lock, const ProducerRecord& record, DeliveryCallback&& done, bool& wake);
    Result<Topic*> find_topic(Lock& lock, std::string_view name);
    Status look_up(Lock& lock, const std::string& name);
    std::unique_ptr<Partition> make_partition(const Topic& topic, std::uint32_t index);
    static bool may_look_up_after(Topic& topic, const Status& refusal);
    PartitionIndex choose(const Topic& topic, std::optional<ByteView> key);
    static bool is_stuck(const Partition& partition);
    static Status check(const Topic& topic, const ProducerRecord& record, std::size_t payload);  // `payload`: its bytes
    Status wait_for_room(Lock& lock, std::size_t bytes);
    bool append(Topic& topic, Partition& partition, const ProducerRecord& record, std::size_t bytes, DeliveryCallback done);
    void list(Partition& partition);
    void let_go(const Lock& held);
    // Under the lock, on either thread.
    std::unique_ptr<OutgoingBatch> close_filling(Partition& partition);
    void set_shape(Topic& topic, TopicShape shape);

    // --- The connection's thread (producer_sending.cc) ---
    void follow_growth();  // under the lock
    std::uint64_t work_on(Partition& partition, std::uint64_t now_ms);
    bool choose_route(Partition& partition);
    std::unique_ptr<OutgoingBatch> take_ready(Partition& partition, std::uint64_t now_ms, std::uint64_t& next_ms);
    void give_up_overdue(Partition& partition, std::uint64_t now_ms);
    void transmit(Partition& partition, const OutgoingBatch& batch, std::uint64_t attempt);
    void transmit_unanswered(Partition& partition, const ProduceRequest& request, const OutgoingBatch& batch, std::uint64_t attempt);
    void deliver(const Partition& partition, OutgoingBatch& batch, const Status& status, const ProduceResponse* stored);
    void fail_batches(const Status& why);
    // Its partitions or limits may be others by now.
    void look_up_again(std::string_view topic);

    // --- Transactions (producer_transactions.cc) ---
    bool is_transactional() const { return !options_.transactional_id.empty(); }
    Status register_id(Lock& lock, std::uint32_t timeout_ms);
    void wait_until_settled(Lock& lock, std::uint32_t timeout_ms);
    void start_commit(const Lock& held);
    std::uint64_t send_end_request(const Lock& held, std::uint64_t now_ms);  // on the connection's thread; returns as work() does

    const ProducerOptions options_;
    const ProducerId producer_id_;
    const std::shared_ptr<Partitioner> partitioner_;

    mutable std::mutex mutex_;
    std::condition_variable changed_;  // records were reported, or room was made
    std::unordered_map<std::string, Topic> topics_;
    std::vector<Partition*> active_;   // partitions with anything to do
    ProducerStats stats_;
    std::uint64_t flushes_ = 0;                                // calls of flush() so far
    std::map<std::uint64_t, std::size_t> unreported_batches_;  // by the number of flushes before
    bool abandoning_ = false;
    std::uint64_t unheard_failures_ = 0;  // failed records that had no callback
    Status last_unheard_failure_;
    TransactionState transaction_;
    std::condition_variable settled_;  // the coordinator has responded
    GroupConsumer* group_ = nullptr;   // whose offsets belong to the transaction
    GroupCommit group_commit_;         // transaction_ points into it

    std::vector<Partition*> working_;  // the connection's thread's copy of active_
    std::uint64_t followed_routes_ = 0;  // the routes_version() in which that thread last looked for new partitions
    std::size_t followed_topics_ = 0;    // and how many topics there were
    std::atomic<std::thread::id> own_thread_{};
    Connection connection_;            // last: its thread uses all of the above
};

}  // namespace sedge
