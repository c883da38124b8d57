// Publishing records.
//
//     sedge::Producer producer({.nodes = {"edge-1:7701"}}, {});
//     const auto accepted = producer.send({.topic = "readings", .key = sedge::as_bytes("pump-7"), .value = sedge::as_bytes("21.5")},
//                   [](const sedge::Delivery& delivery) { if (!delivery.status.ok()) complain(delivery.status.message); });
//     if (!accepted.ok()) complain(accepted.message);  // no such topic, no node: the record is still yours
//     producer.flush(10'000);
//
// Records gather in a batch per partition, which leaves when it is full or `linger_ms` old. Batches of one partition are stored in
// the order of sending and never twice: after a lost answer, a restart or a change of leader they are sent again with the same
// sequence numbers, which the mesh recognises. Every accepted record is reported exactly once: acknowledged, or failed.
//
// With ProducerOptions::transactional_id every record belongs to a transaction, which committed readers see entirely or not at all:
//
//     if (const auto begun = producer.begin_transaction(); !begun.ok()) return complain(begun.message);
//     producer.send({.topic = "orders", .value = order});
//     producer.send({.topic = "stock", .value = change});
//     const auto result = producer.commit_transaction();
//     if (!result.is_committed()) complain(result.cause.message);  // result.outcome says what to do
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/connect_options.h"
#include "client/partitioner.h"
#include "client/transaction_result.h"
#include "schema/bytes.h"
#include "schema/ids.h"
#include "schema/limits.h"
#include "schema/record_batch.h"
#include "schema/request.h"
#include "schema/status.h"

namespace sedge {

class GroupConsumer;

struct ProducerOptions {
    // What an acknowledgement means. none: the node has read the batch, but may have refused it. leader: the leader has stored it.
    // all: so has every in-sync replica.
    Acks acks = Acks::all;
    std::uint32_t linger_ms = 5;        // how long a batch waits for more records; 0: leaves at once
    std::size_t batch_bytes = 256u << 10;  // a batch leaves when it has this size; less if the topic's max_batch_bytes is less
    Codec codec = Codec::none;
    std::size_t buffer_bytes = 32u << 20;  // of records accepted and not yet reported
    enum class WhenFull : std::uint8_t { block, refuse } when_full = WhenFull::block;
    // From send() to the report, retries included. An attempt in flight is allowed to finish first: a batch abandoned early might still be
    // stored, after later records. While a byte quota slows the producer down, it counts from the first failed attempt of a partition.
    std::uint32_t delivery_timeout_ms = 120'000;
    std::size_t batches_in_flight = 5;  // per partition, at most 5
    // Without it a record may be stored twice after a lost answer; then one batch is in flight, to keep the order.
    bool idempotent = true;                // not with Acks::none
    std::shared_ptr<Partitioner> partitioner{};  // null: make_key_hash_partitioner()
    // Not empty: the producer is transactional. Keep the id over restarts, and give each running producer its own: a new holder fences the old one.
    std::string transactional_id{};
    // The mesh aborts a transaction that is still open so long after its first record; 100 ms to 1 h.
    std::uint32_t transaction_timeout_ms = limits::kDefaultTransactionTimeoutMs;
    // A commit or abort returns only once readers can see its effect, or after a few seconds. Otherwise they see it a moment later.
    bool waits_for_markers = false;
};

// Views only: the producer has copied what it needs when send() returns.
struct ProducerRecord {
    std::string_view topic;
    std::optional<ByteView> key{};
    std::optional<ByteView> value{};
    std::vector<RecordHeader> headers{};
    std::optional<std::uint64_t> timestamp_ms{};    // Unix time; absent: now
    std::optional<PartitionIndex> partition{};      // absent: the partitioner chooses
    std::uint64_t tag = 0;                          // the application's own, returned in the Delivery
};

// What became of one record.
struct Delivery {
    Status status;                    // ok: acknowledged. In a transaction that is not yet committed
    std::string_view topic;           // lives until the callback returns; with a future: as long as the producer
    PartitionIndex partition;
    Offset offset;                    // when acknowledged; not known with Acks::none
    std::uint32_t durable_copies = 0;
    bool maybe_stored = false;        // failed, but an attempt may have been stored without an answer coming back
    std::uint64_t tag = 0;
};

using DeliveryCallback = std::function<void(const Delivery&)>;

struct ProducerStats {
    std::uint64_t accepted = 0;       // by send()
    std::uint64_t acknowledged = 0;
    std::uint64_t failed = 0;         // reported failed, after send() had accepted them
    std::uint64_t batches_sent = 0;   // attempts
    std::uint64_t batches_retried = 0;
    std::size_t buffered_bytes = 0;
    bool has_quota = false;           // a node limits this user's byte rate, so the buffer may stay full for long
};

// Thread-safe. Callbacks run one at a time, on a thread of the library: keep them short. Inside one, send() may be used, but it
// refuses where it would have to wait.
class Producer {
  public:
    // Does not wait for a connection: the first send() to a topic does.
    explicit Producer(ConnectOptions connect = {}, ProducerOptions options = {});
    // Flushes for up to `delivery_timeout_ms`, and reports what is left as failed: to its callbacks, and records without one on stderr. Call
    // abandon() first to end at once. An open transaction is aborted instead, with a wait of up to 2 s for the coordinator.
    ~Producer();
    Producer(const Producer&) = delete;
    Producer& operator=(const Producer&) = delete;

    // Accepts a record; `done`, if any, is called once. A failure here means that the record was not accepted and nothing is called:
    // busy (the buffer is full), record_too_large, unknown_topic, unknown_partition, unreachable, timed_out, invalid_record (no key for a
    // compacted topic). In a transaction any failure but `busy` aborts it, as does a failed delivery; further records then get transaction_aborted.
    // The first record of a topic waits until the topic is known.
    Status send(const ProducerRecord& record, DeliveryCallback done = {});
    // As send(), with a future. What send() would refuse is in the Delivery too.
    std::future<Delivery> submit(const ProducerRecord& record);

    // Sends what has gathered without waiting for `linger_ms`. Returns at once.
    void push();
    // push(), and waits until every record that was accepted before is reported, not those that are sent meanwhile. timed_out when some are not
    // yet; they stay under way.
    Status flush(std::uint32_t timeout_ms);
    // Reports everything that is not acknowledged as failed, now.
    void abandon();

    // Call the following from one thread at a time, and never from a callback.
    //
    // The first call registers the transactional id, which fences its earlier holder and aborts the transaction that it left open. After a failure no
    // transaction is open; call again if is_retriable(code).
    Status begin_transaction(std::uint32_t timeout_ms = 30'000);
    // The same for read-transform-write. The commit also commits the offsets of all that `consumer` has returned, and an abort or a failure here
    // rewinds it, so that poll() returns those records again. It needs GroupOptions::transactional, and must live until the transaction has a result.
    Status begin_transaction(GroupConsumer& consumer, std::uint32_t timeout_ms = 30'000);
    // Flushes and commits. After `unknown` the producer keeps trying, and the next call waits for the same commit. A transaction without records and
    // offsets needs no request.
    TransactionResult commit_transaction(std::uint32_t timeout_ms = 30'000);
    // Fails the records that are not yet acknowledged, and aborts. If a commit may already be stored, it returns that commit's result instead.
    TransactionResult abort_transaction(std::uint32_t timeout_ms = 30'000);

    ProducerStats stats() const;

  private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace sedge
