#include "client/producer.h"

#include <algorithm>
#include <chrono>
#include <cinttypes>
#include <cstdio>
#include <random>
#include <utility>

#include "client/produce/producer_impl.h"
#include "schema/limits.h"
#include "schema/topics/topic_settings.h"

namespace sedge {
namespace {

// What a record costs in the buffer beside its bytes: framing, and its report.
constexpr std::size_t kRecordOverheadBytes = 64;
// A batch that could have left so long ago waits for somebody who does not answer.
constexpr std::uint64_t kStuckAfterMs = 100;
// What a topic does not take is not asked about more often.
constexpr std::uint64_t kLookUpAgainMs = 30'000;
constexpr std::uint64_t kLookForPartitionAgainMs = 1'000;
// So long it is believed that a partition has no leader, without trying it.
constexpr std::uint64_t kLeaderlessMs = 1'000;
// By one record. The next one goes on from there.
constexpr std::uint32_t kMostPassedOver = 16;
constexpr std::uint32_t kLastAbortMs = 2'000;

std::uint64_t unix_now_ms() {
    const auto since = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

std::uint64_t random_above_zero() {
    std::random_device device;
    for (;;) {
        const auto number = (std::uint64_t{device()} << 32) | device();
        if (number != 0) return number;
    }
}

// Not without answers: a refusal would go unnoticed, and everything behind it be refused for the gap.
bool is_idempotent(const ProducerOptions& options) { return options.idempotent && options.acks != Acks::none; }

}  // namespace

Producer::Impl::Impl(ConnectOptions connect, ProducerOptions options)
    : options_(std::move(options)),
      producer_id_(is_idempotent(options_) && !is_transactional() ? ProducerId{random_above_zero()} : ProducerId{}),
      partitioner_(options_.partitioner ? options_.partitioner : make_key_hash_partitioner()),
      transaction_({options_.transactional_id, random_above_zero(), options_.transaction_timeout_ms}, options_.waits_for_markers),
      connection_(std::move(connect), this) {}

Producer::Impl::~Impl() {
    Lock lock(mutex_);
    unheard_failures_ = 0;  // stats() could show the earlier ones
    transaction_.abort({});
    wait_until_settled(lock, kLastAbortMs);
    lock.unlock();
    if (!is_transactional()) (void)flush(options_.delivery_timeout_ms);
    abandon();
    lock.lock();
    if (unheard_failures_ == 0 || is_transactional()) return;
    // There is no callback to tell, and nobody can call stats() any more.
    (void)std::fprintf(stderr, "libsedge: a producer has ended with %" PRIu64 " unacknowledged %s: %s\n", unheard_failures_,
                       unheard_failures_ == 1 ? "record" : "records", last_unheard_failure_.message.c_str());
}

Status Producer::Impl::send(const ProducerRecord& record, DeliveryCallback done) {
    Lock lock(mutex_);
    if (is_transactional() && !transaction_.is_open()) return transaction_.refusal();
    bool wake = false;
    Status status = accept(lock, record, std::move(done), wake);
    // An application that overlooks the failure must not commit the other records.
    if (!status.ok() && status.code != ErrorCode::busy && is_transactional()) {
        transaction_.abort(status);
        wake = true;
    }
    lock.unlock();
    if (wake) connection_.wake();
    return status;
}

// Sets `wake` if the connection's thread should look.
Status Producer::Impl::accept(Lock& lock, const ProducerRecord& record, DeliveryCallback&& done, bool& wake) {
    const auto found = find_topic(lock, record.topic);
    if (!found.ok()) return found.status();
    Topic& topic = **found;
    const auto payload = payload_bytes(record);
    auto status = check(topic, record, payload);
    // The topic may take more by now.
    if (!status.ok() && !on_own_thread() && may_look_up_after(topic, status) && look_up(lock, topic.name).ok())
        status = check(topic, record, payload);
    if (!status.ok()) return status;
    const auto bytes = payload + kRecordOverheadBytes;
    if (status = wait_for_room(lock, bytes); !status.ok()) return status;
    const auto index = record.partition ? *record.partition : choose(topic, record.key);
    if (index.value >= topic.partition_count)
        return {ErrorCode::unknown_partition, "the partitioner chose " + std::to_string(index.value)};
    Partition& partition = *topic.partitions[index.value];
    if (is_transactional()) {
        if (!transaction_.is_open()) return transaction_.refusal();  // it has ended while the lock was released
        if (!partition.filling)
            if (status = transaction_.add_partition({partition.topic, index}); !status.ok()) return status;
    }
    wake = append(topic, partition, record, bytes, std::move(done));
    return {};
}

bool Producer::Impl::may_look_up_after(Topic& topic, const Status& refusal) {
    const std::uint64_t now_ms = Connection::now_ms();
    if (refusal.code == ErrorCode::record_too_large) return now_ms >= topic.looked_up_ms + kLookUpAgainMs;
    if ((refusal.code != ErrorCode::unknown_partition && refusal.code != ErrorCode::invalid_record) || now_ms < topic.look_for_partition_ms) return false;
    topic.look_for_partition_ms = now_ms + kLookForPartitionAgainMs;
    return true;
}

// Without a key any partition will do: one that takes nothing now, since its leader is away, is passed over.
PartitionIndex Producer::Impl::choose(const Topic& topic, std::optional<ByteView> key) {
    auto index = partitioner_->choose(topic.name, key, topic.partition_count);
    if (key) return index;
    const std::uint32_t most = std::min(topic.partition_count, kMostPassedOver);
    for (std::uint32_t passed = 0; passed < most && index.value < topic.partition_count && is_stuck(*topic.partitions[index.value]); ++passed) {
        partitioner_->batch_closed(topic.name, index);  // so that it moves on
        index = partitioner_->choose(topic.name, key, topic.partition_count);
    }
    return index;
}

bool Producer::Impl::is_stuck(const Partition& partition) {
    if (!partition.complete.empty()) return true;
    const std::uint64_t now_ms = Connection::now_ms();
    return now_ms < partition.leaderless_until_ms || (partition.filling && now_ms >= partition.filling->leaves_ms + kStuckAfterMs);
}

Status Producer::Impl::check(const Topic& topic, const ProducerRecord& record, std::size_t payload) {
    if (Status status = topic.record_limits.check(record, payload); !status.ok()) return status;
    if (record.partition && record.partition->value >= topic.partition_count)
        return {ErrorCode::unknown_partition, "partition " + std::to_string(record.partition->value) + " of topic " + topic.name +
                                                  ", which has " + std::to_string(topic.partition_count)};
    return {};
}

Result<Producer::Impl::Topic*> Producer::Impl::find_topic(Lock& lock, std::string_view name) {
    // Reused: most records go to the same topic as the one before, and then nothing is allocated.
    thread_local std::string key;
    key.assign(name);
    auto found = topics_.find(key);
    // A callback cannot wait for what is new, and goes on with what was known.
    if (found == topics_.end() || (found->second.stale && !on_own_thread())) {
        if (auto status = look_up(lock, key); !status.ok()) return status;
        found = topics_.find(key);
    }
    return &found->second;
}

// Learns a topic's partitions from the mesh. Releases the lock meanwhile.
Status Producer::Impl::look_up(Lock& lock, const std::string& name) {
    if (on_own_thread()) return {ErrorCode::busy, "the topic " + name + " is not known yet, and a callback must not wait for it"};
    if (auto status = check_topic_name(name); !status.ok()) return status;
    lock.unlock();
    const auto reply = connection_.call_until(DescribeTopicRequest{name, Operation::write}, connection_.options().request_timeout_ms);
    lock.lock();
    if (const auto known = topics_.find(name); known != topics_.end()) known->second.looked_up_ms = Connection::now_ms();
    if (!reply.status.ok()) return reply.status;
    const auto* answer = std::get_if<TopicResponse>(&reply.body);
    if (answer == nullptr || answer->topic.partitions.empty())
        return {ErrorCode::bad_request, "the node's description of topic " + name + " makes no sense"};
    auto& topic = topics_[name];
    if (topic.name.empty()) topic.name = name;  // others look at it already
    topic.batch_bytes = std::min(options_.batch_bytes, max_batch_bytes_of(answer->topic));
    topic.record_limits = RecordLimits::of(answer->topic);
    set_shape(topic, {answer->topic.id, static_cast<std::uint32_t>(answer->topic.partitions.size())});
    topic.stale = false;
    topic.looked_up_ms = Connection::now_ms();
    for (std::size_t i = 0; i < answer->topic.partitions.size(); ++i)
        topic.partitions[i]->leaderless_until_ms = answer->topic.partitions[i].leader ? 0 : topic.looked_up_ms + kLeaderlessMs;
    return {};
}

// A topic only grows, so a lower count is that of a node that is behind. Keys must not change their partitions back.
void Producer::Impl::set_shape(Topic& topic, TopicShape shape) {
    const bool is_known = topic.partition_count != 0 && topic.id == shape.id;
    topic.id = shape.id;
    topic.partition_count = is_known ? std::max(topic.partition_count, shape.partitions) : shape.partitions;
    while (topic.partitions.size() < topic.partition_count) {
        topic.partitions.push_back(make_partition(topic, static_cast<std::uint32_t>(topic.partitions.size())));
        if (is_known) topic.partitions.back()->is_new_until_ms = Connection::now_ms() + kNewPartitionGraceMs;
    }
}

std::unique_ptr<Producer::Impl::Partition> Producer::Impl::make_partition(const Topic& topic, std::uint32_t index) {
    auto partition = std::make_unique<Partition>();
    partition->topic = topic.name;  // an unordered_map does not move its elements
    partition->index = PartitionIndex{index};
    PartitionSender::Options options;
    options.producer_id = producer_id_;
    options.is_transactional = is_transactional();
    options.max_in_flight = std::clamp<std::size_t>(options_.batches_in_flight, 1, limits::kBatchesInFlight);
    auto* self = partition.get();
    partition->sender = std::make_unique<PartitionSender>(
        options, [this, self](const OutgoingBatch& batch, std::uint64_t attempt) { transmit(*self, batch, attempt); },
        [this, self](OutgoingBatch& batch, const Status& status, const ProduceResponse* stored) {
            deliver(*self, batch, status, stored);
        });
    return partition;
}

Status Producer::Impl::wait_for_room(Lock& lock, std::size_t bytes) {
    // From a callback about what was given up: nobody would look at it any more.
    if (abandoning_) return {ErrorCode::shutting_down, "the producer is being closed"};
    const auto fits = [this, bytes] {
        return abandoning_ || stats_.buffered_bytes == 0 || stats_.buffered_bytes + bytes <= options_.buffer_bytes;
    };
    if (fits()) return {};
    if (options_.when_full == ProducerOptions::WhenFull::refuse || on_own_thread())
        return {ErrorCode::busy, "the producer's buffer of " + std::to_string(options_.buffer_bytes) + " bytes is full"};
    // Nothing that waits here may wait for its linger: it would make the waiting longer.
    let_go(lock);
    lock.unlock();
    connection_.wake();
    lock.lock();
    const auto limit = std::chrono::milliseconds(options_.delivery_timeout_ms);
    // Under a quota the deadlines of the buffered batches may be postponed. They still end this wait.
    while (!changed_.wait_for(lock, limit, fits))
        if (!connection_.has_quota()) return {ErrorCode::timed_out, "the producer's buffer stayed full"};
    if (abandoning_) return {ErrorCode::shutting_down, "the producer is being closed"};
    return {};
}

// Adds the record to the batch that fills. True if the connection's thread should look.
bool Producer::Impl::append(Topic& topic, Partition& partition, const ProducerRecord& record, std::size_t bytes, DeliveryCallback done) {
    bool wake = false;
    if (partition.filling && partition.filling->builder.size_bytes() + bytes > topic.batch_bytes) {
        partition.complete.push_back(close_filling(partition));
        wake = true;
    }
    if (!partition.filling) {
        const auto now = Connection::now_ms();
        partition.filling = std::make_unique<OutgoingBatch>(options_.codec);
        partition.filling->builder.reserve(std::min(topic.batch_bytes, partition.last_bytes + partition.last_bytes / 8));
        partition.filling->reports.reserve(partition.last_count);
        partition.filling->flushes_before = flushes_;
        if (is_transactional()) {
            partition.filling->transaction = transaction_.stamp();
            partition.filling->builder.set_transactional();
        }
        ++unreported_batches_[flushes_];
        partition.filling->leaves_ms = now + options_.linger_ms;
        partition.filling->deadline_ms = now + options_.delivery_timeout_ms;
        wake = true;
    }
    auto& batch = *partition.filling;
    batch.builder.add(record.timestamp_ms ? *record.timestamp_ms : unix_now_ms(), record.key, record.value, record.headers);
    batch.reports.push_back({record.tag, std::move(done)});
    batch.budget_bytes += bytes;
    stats_.buffered_bytes += bytes;
    ++stats_.accepted;
    if (batch.builder.size_bytes() >= topic.batch_bytes || batch.count() >= limits::kMaxRecordsPerBatch) {
        partition.complete.push_back(close_filling(partition));
        wake = true;
    }
    list(partition);
    return wake;
}

std::unique_ptr<OutgoingBatch> Producer::Impl::close_filling(Partition& partition) {
    auto batch = std::move(partition.filling);
    partition.last_bytes = batch->builder.size_bytes();
    partition.last_count = batch->count();
    partitioner_->batch_closed(partition.topic, partition.index);
    return batch;
}

void Producer::Impl::list(Partition& partition) {
    if (partition.listed) return;
    partition.listed = true;
    active_.push_back(&partition);
}

// What has gathered waits for nothing more; what comes after it begins other batches, which linger.
void Producer::Impl::let_go(const Lock& /*held*/) {
    const auto now = Connection::now_ms();
    for (auto* partition : active_)
        if (partition->filling) partition->filling->leaves_ms = std::min(partition->filling->leaves_ms, now);
}

void Producer::Impl::push() {
    let_go(Lock(mutex_));
    connection_.wake();
}

Status Producer::Impl::flush(std::uint32_t timeout_ms) {
    if (on_own_thread()) return {ErrorCode::busy, "a callback must not wait"};
    Lock lock(mutex_);
    const auto before = flushes_++;  // what others go on sending is not waited for
    lock.unlock();
    push();
    lock.lock();
    const auto done = [this, before] { return unreported_batches_.empty() || unreported_batches_.begin()->first > before; };
    if (changed_.wait_for(lock, std::chrono::milliseconds(timeout_ms), done)) return {};
    return {ErrorCode::timed_out, "some records that were sent before are not acknowledged yet"};
}

void Producer::Impl::abandon() {
    if (on_own_thread()) return;
    Lock lock(mutex_);
    abandoning_ = true;
    changed_.notify_all();
    lock.unlock();
    connection_.wake();
    lock.lock();
    changed_.wait(lock, [this] { return !abandoning_; });
}

ProducerStats Producer::Impl::stats() const {
    const Lock lock(mutex_);
    ProducerStats now = stats_;
    now.has_quota = connection_.has_quota();
    return now;
}

// --- The public face ---

Producer::Producer(ConnectOptions connect, ProducerOptions options)
    : impl_(std::make_unique<Impl>(std::move(connect), std::move(options))) {}
Producer::~Producer() = default;

Status Producer::send(const ProducerRecord& record, DeliveryCallback done) { return impl_->send(record, std::move(done)); }

std::future<Delivery> Producer::submit(const ProducerRecord& record) {
    auto promise = std::make_shared<std::promise<Delivery>>();
    auto future = promise->get_future();
    const auto status = send(record, [promise](const Delivery& delivery) { promise->set_value(delivery); });
    if (!status.ok()) {
        Delivery refused;
        refused.status = status;
        refused.tag = record.tag;
        promise->set_value(refused);
    }
    return future;
}

void Producer::push() { impl_->push(); }
Status Producer::flush(std::uint32_t timeout_ms) { return impl_->flush(timeout_ms); }
void Producer::abandon() { impl_->abandon(); }
ProducerStats Producer::stats() const { return impl_->stats(); }

}  // namespace sedge
