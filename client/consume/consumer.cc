#include "client/consumer.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <utility>

#include "client/net/connection.h"
#include "client/consume/fetch_window.h"
#include "client/net/never.h"
#include "client/consume/partition_reader.h"
#include "client/consume/start_offsets.h"
#include "schema/batch/batch_assembly.h"

namespace sedge {
namespace {

// With very many partitions each asks for less, so that all together stay near the budget.
constexpr std::uint32_t kLeastFetchBytes = 16u << 10;
// After a replica nearby could not help, its partition is read from the leader for this long.
constexpr std::uint64_t kLeaderInsteadMs = 5'000;

}  // namespace

// Two threads meet here, all under `mutex_`: the connection's thread fetches and checks, the application's takes.
class Consumer::Impl final : public Connection::Worker {
  public:
    Impl(ConnectOptions connect, ConsumerOptions options) : options_(std::move(options)), connection_(std::move(connect), this) {}

    Status assign(const std::vector<Assignment>& assignments, std::uint32_t timeout_ms);
    Status assign_topic(std::string_view topic, StartAt start, std::uint32_t timeout_ms);
    void follow_topic(std::string_view topic);
    Batches poll_batches(std::uint32_t timeout_ms);
    bool has_more() const;
    std::optional<StartAt> resume_point(std::string_view topic, PartitionIndex partition) const;
    std::vector<Assignment> positions() const;
    Trouble trouble() const;
    Trouble trouble(std::string_view topic, PartitionIndex partition) const;
    std::uint64_t work(std::uint64_t now_ms) override;
    void report_log_news();
    LogNews take_log_news() { return std::exchange(polled_news_, {}); }
    void rewind(std::string_view topic, PartitionIndex index, Offset offset);

  private:
    struct Ready;
    struct Partition {
        std::shared_ptr<const std::string> topic;
        PartitionIndex index;
        PartitionReader reader;
        ReadPosition position; // what poll() returns next
        bool dropped = false;  // another assignment took its place
        std::uint64_t leader_until_ms = 0;  // only it is asked until then
        std::size_t answer_bytes = 0;       // of the last answer: the next one will be about as large
        Status trouble{};                   // since the last good answer, and since when
        std::uint64_t trouble_since_ms = 0;
        bool is_in_active_queue = false;
        Ready* last_ready = nullptr;        // its newest entry in ready_
        std::optional<Offset> held_from{};  // a fetch has found nothing but an open transaction that begins here, and since when
        std::uint64_t held_since_ms = 0;
        Trouble trouble_now() const;
    };
    using PartitionPtr = std::shared_ptr<Partition>;
    // Fetched, not yet taken.
    struct Ready {
        PartitionPtr partition;
        PartitionReader::Output output;
        ReadPosition end;
        std::size_t bytes = 0;
    };

    using Lane = FetchWindow::Lane;
    // A fetch that is under way.
    struct Sent {
        std::uint64_t id = 0;
        Lane lane = Lane::sweep;
        bool any_replica = false;
        std::size_t expected_bytes = 0;
    };

    const Partition* find(std::string_view topic, PartitionIndex index) const;  // under the lock
    bool may_fetch(Lane lane) const { return !is_full() && window_.has_capacity(lane, partitions_.size()); }
    void add_new_partitions();  // under the lock
    void fetch_from(const PartitionPtr& partition, Lane lane, std::uint64_t now_ms);
    void fetch(const PartitionPtr& partition, const PartitionReader::Fetch& fetch, Lane lane, std::uint64_t now_ms);
    void on_answer(const PartitionPtr& partition, const Sent& sent, Reply& reply);
    // Under the lock:
    void set_trouble(Partition& partition, const Status& status, std::uint64_t now_ms);
    void set_held(Partition& partition, std::optional<Offset> from, std::uint64_t now_ms);
    void queue_output(const PartitionPtr& partition, PartitionReader::Output output);
    void hand_over(const PartitionPtr& partition, Ready ready, ReadPosition end);
    std::uint32_t fetch_bytes() const;
    bool is_full() const { return ready_bytes_ + expected_bytes_ >= options_.buffer_bytes; }
    // Further fetches of a partition leave half of the buffer to others: in time a slow node's partitions would have all of it.
    bool has_room(const PartitionReader& reader) const {
        return ready_bytes_ + expected_bytes_ < options_.buffer_bytes / (reader.is_fetching() ? 2 : 1);
    }

    const ConsumerOptions options_;
    mutable std::mutex mutex_;
    std::condition_variable arrived_;
    std::vector<PartitionPtr> partitions_;
    std::map<std::pair<std::string_view, std::uint32_t>, const Partition*> by_name_;  // points into partitions_
    std::map<std::string, const Partition*, std::less<>> followed_;  // each topic's highest partition
    std::uint64_t followed_routes_ = 0;  // the routes_version() in which they were last compared
    std::size_t troubled_count_ = 0;
    std::size_t held_count_ = 0;
    FetchWindow window_;
    std::deque<PartitionPtr> active_;  // while sweeping: partitions that have just returned records
    std::deque<Ready> ready_;
    std::size_t ready_bytes_ = 0;
    std::size_t expected_bytes_ = 0;  // of answers under way, taken to be as large as the last one
    bool look_ = false;               // a partition may have something to fetch
    std::uint64_t look_at_ms_ = kNever;
    std::size_t first_ = 0;           // the partition to begin with: each gets its turn when memory is short
    bool reports_log_news_ = false;
    LogNews polled_news_;             // only the application's thread uses it
    Connection connection_;           // last: its thread uses all of the above
};

Status Consumer::Impl::assign(const std::vector<Assignment>& assignments, std::uint32_t timeout_ms) {
    if (Status status = check_record_filter(options_.filter); !status.ok()) return status;
    const auto starts = start_offsets(connection_, assignments, timeout_ms, nullptr, !options_.labels.empty(), options_.isolation);
    for (const auto& start : starts)
        if (!start.ok()) return start.status();
    std::vector<PartitionPtr> partitions;
    std::shared_ptr<const std::string> topic;  // shared by neighbours
    for (std::size_t i = 0; i < assignments.size(); ++i) {
        const ReadPosition start{*starts[i], assignments[i].start.last_epoch};
        if (!topic || *topic != assignments[i].topic) topic = std::make_shared<const std::string>(assignments[i].topic);
        PartitionReader reader(start, options_.follows_new_log, assignments[i].start.topic);
        partitions.push_back(std::make_shared<Partition>(Partition{topic, assignments[i].partition, std::move(reader), start, false, 0}));
    }
    {
        const std::lock_guard lock(mutex_);
        for (const auto& partition : partitions_) partition->dropped = true;
        by_name_.clear();
        followed_.clear();
        partitions_ = std::move(partitions);
        for (const auto& partition : partitions_) by_name_.try_emplace({*partition->topic, partition->index.value}, partition.get());
        troubled_count_ = held_count_ = 0;
        active_.clear();
        ready_.clear();
        ready_bytes_ = expected_bytes_ = 0;
        first_ = 0;
        look_ = true;
    }
    connection_.wake();
    return {};
}

Status Consumer::Impl::assign_topic(std::string_view topic, StartAt start, std::uint32_t timeout_ms) {
    const auto reply = connection_.call_until(DescribeTopicRequest{topic, Operation::read}, timeout_ms);
    if (!reply.status.ok()) return reply.status;
    const auto* answer = std::get_if<TopicResponse>(&reply.body);
    if (answer == nullptr) return {ErrorCode::bad_request, "the node's description of the topic makes no sense"};
    std::vector<Assignment> assignments;
    for (const auto& partition : answer->topic.partitions) assignments.push_back({std::string(topic), partition.partition, start});
    Status status = assign(assignments, timeout_ms);
    if (status.ok()) follow_topic(topic);
    return status;
}

void Consumer::Impl::follow_topic(std::string_view topic) {
    {
        const std::lock_guard lock(mutex_);
        const auto after = by_name_.upper_bound({topic, UINT32_MAX});
        if (after == by_name_.begin() || std::prev(after)->first.first != topic) return;
        followed_.insert_or_assign(std::string(topic), std::prev(after)->second);
        followed_routes_ = 0;
    }
    connection_.wake();
}

void Consumer::Impl::add_new_partitions() {
    if (std::exchange(followed_routes_, connection_.routes_version()) == connection_.routes_version()) return;
    for (auto& [name, highest] : followed_) {
        const TopicShape shape = connection_.shape_of(name);
        const TopicId read_id = highest->reader.topic_id();
        if (read_id != TopicId{} && read_id != shape.id) continue;  // another topic has the name now
        while (highest->index.value + 1 < shape.partitions) {
            const PartitionIndex index{highest->index.value + 1};
            PartitionReader reader(ReadPosition{}, options_.follows_new_log, shape.id);
            partitions_.push_back(std::make_shared<Partition>(Partition{highest->topic, index, std::move(reader), {}, false, 0}));
            highest = partitions_.back().get();
            by_name_.try_emplace({*highest->topic, index.value}, highest);
            look_ = true;
        }
    }
}

std::uint32_t Consumer::Impl::fetch_bytes() const {
    const auto share = options_.buffer_bytes / (2 * std::max<std::size_t>(partitions_.size(), 1));
    return static_cast<std::uint32_t>(
        std::clamp<std::size_t>(share, std::min(kLeastFetchBytes, options_.fetch_bytes), options_.fetch_bytes));
}

std::uint64_t Consumer::Impl::work(std::uint64_t now_ms) {
    const std::lock_guard lock(mutex_);
    add_new_partitions();
    if (!look_ && now_ms < look_at_ms_) return look_at_ms_;
    look_ = false;
    look_at_ms_ = kNever;
    if (partitions_.empty()) return kNever;
    const auto count = partitions_.size();
    for (; !active_.empty() && may_fetch(Lane::active); active_.pop_front()) {
        active_.front()->is_in_active_queue = false;
        fetch_from(active_.front(), Lane::active, now_ms);
    }
    for (std::size_t i = 0; i < count; ++i) {
        if (!may_fetch(Lane::sweep)) {
            first_ = (first_ + i) % count;
            return kNever;  // the next answer or poll() looks again
        }
        const auto& partition = partitions_[(first_ + i) % count];
        fetch_from(partition, Lane::sweep, now_ms);
        look_at_ms_ = std::min(look_at_ms_, partition->reader.resumes_ms());
    }
    return look_at_ms_;
}

void Consumer::Impl::fetch_from(const PartitionPtr& partition, Lane lane, std::uint64_t now_ms) {
    while (has_room(partition->reader) && window_.has_capacity(lane, partitions_.size())) {
        const auto next = partition->reader.next_fetch(now_ms);
        if (!next) break;
        fetch(partition, *next, lane, now_ms);
    }
}

void Consumer::Impl::fetch(const PartitionPtr& partition, const PartitionReader::Fetch& fetch, Lane lane, std::uint64_t now_ms) {
    FetchRequest request;
    request.topic = *partition->topic;
    request.partition = partition->index;
    request.offset = fetch.offset;
    request.known = fetch.known;
    request.max_bytes = fetch_bytes();
    request.max_wait_ms = window_.wait_ms(std::min(options_.max_wait_ms, limits::kMaxFetchWaitMs), partitions_.size());
    request.any_replica = !options_.labels.empty() && now_ms >= partition->leader_until_ms;
    request.filter = options_.filter;
    request.isolation = options_.isolation;
    request.as_stored = true;
    auto route = request.any_replica ? connection_.to_nearest(*partition->topic, partition->index, options_.labels)
                                     : connection_.to_leader(*partition->topic, partition->index);
    const auto expected_bytes = partition->reader.is_behind() ? partition->answer_bytes : 0;
    expected_bytes_ += expected_bytes;
    window_.on_sent(lane);
    const Sent sent{fetch.id, lane, request.any_replica, expected_bytes};
    connection_.send(
        request, {}, request.max_wait_ms + connection_.options().request_timeout_ms,
        [this, partition, sent](Reply& reply) { on_answer(partition, sent, reply); },
        std::move(route));
}

void Consumer::Impl::on_answer(const PartitionPtr& partition, const Sent& sent, Reply& reply) {
    std::size_t answer_bytes = 0;
    for (const auto& frame : reply.frames) answer_bytes += frame.size();
    auto answer = read_fetch_answer(reply, partition->topic, partition->index, options_.isolation);  // checksums, outside the lock
    const auto now = Connection::now_ms();
    const std::lock_guard lock(mutex_);
    const bool asked_too_much = window_.on_response(sent.lane, answer.status.code == ErrorCode::busy);
    look_ = true;
    if (partition->dropped) return;
    expected_bytes_ -= sent.expected_bytes;
    if (answer_bytes != 0) partition->answer_bytes = answer_bytes;
    const bool may_be_new = partition->reader.next_offset() == Offset{} && (partition->trouble.ok() || now < partition->trouble_since_ms + kNewPartitionGraceMs);
    if (answer.status.code == ErrorCode::unknown_partition && may_be_new) answer.status.code = ErrorCode::not_leader;
    if (sent.any_replica && !answer.status.ok()) partition->leader_until_ms = now + kLeaderInsteadMs;
    if (!sent.any_replica && answer.status.code == ErrorCode::not_leader) partition->leader_until_ms = 0;
    if (!asked_too_much) set_trouble(*partition, answer.status, now);
    set_held(*partition, answer.batches.empty() ? answer.held_from : std::nullopt, now);
    PartitionReader::Output output;
    partition->reader.on_answer(now, sent.id, std::move(answer), output);
    if (partition->reader.stopped()) set_trouble(*partition, {}, now);  // it is told as a problem, and keeps nobody waiting
    if (!reports_log_news_) output.news = {};
    if (output.batches.empty() && output.problems.empty() && output.news.empty()) return;
    if (window_.is_sweeping(partitions_.size()) && !std::exchange(partition->is_in_active_queue, true)) active_.push_back(partition);
    queue_output(partition, std::move(output));
}

// A few compressed bytes may be many records: each poll() unpacks one such batch. Empty batches only move the position.
void Consumer::Impl::queue_output(const PartitionPtr& partition, PartitionReader::Output output) {
    Ready ready;
    ReadPosition passed;
    const auto position_at = [&passed](Offset offset) { return offset == passed.next ? passed : ReadPosition{offset}; };
    for (auto& batch : output.batches) {
        const BatchHeader header = batch.header;
        if (!header.is_empty) {
            if (!ready.output.batches.empty() && (header.codec != Codec::none || ready.output.batches.back().header.codec != Codec::none))
                hand_over(partition, std::exchange(ready, {}), position_at(header.base_offset));
            ready.bytes += batch.bytes.size();
            ready.output.batches.push_back(std::move(batch));
        }
        passed = {header.end_offset(), header.epoch};
    }
    ready.output.problems = std::move(output.problems);
    ready.output.news = output.news;
    if (!output.news.empty()) ready.bytes += sizeof(Ready);  // news alone must fill the buffer too
    hand_over(partition, std::move(ready), position_at(partition->reader.next_offset()));
}

// The first failure since the last good response is kept.
void Consumer::Impl::set_trouble(Partition& partition, const Status& status, std::uint64_t now_ms) {
    if (status.ok() == partition.trouble.ok()) return;
    troubled_count_ = status.ok() ? troubled_count_ - 1 : troubled_count_ + 1;
    partition.trouble = status;
    partition.trouble_since_ms = now_ms;
}

void Consumer::Impl::set_held(Partition& partition, std::optional<Offset> from, std::uint64_t now_ms) {
    if (from == partition.held_from) return;
    if (partition.held_from) --held_count_;
    if (from) ++held_count_;
    partition.held_from = from;
    partition.held_since_ms = now_ms;
}

// poll() is not woken for offsets without records: a caller may take an empty result for an expired time-out.
void Consumer::Impl::hand_over(const PartitionPtr& partition, Ready ready, ReadPosition end) {
    if (ready.output.batches.empty() && ready.output.problems.empty() && ready.output.news.empty()) {
        (partition->last_ready != nullptr ? partition->last_ready->end : partition->position) = end;
        return;
    }
    ready.partition = partition;
    ready.end = end;
    ready_bytes_ += ready.bytes;
    partition->last_ready = &ready_.emplace_back(std::move(ready));
    arrived_.notify_all();
}

Batches Consumer::Impl::poll_batches(std::uint32_t timeout_ms) {
    std::unique_lock lock(mutex_);
    if (!arrived_.wait_for(lock, std::chrono::milliseconds(timeout_ms), [this] { return !ready_.empty(); })) return {};
    auto ready = std::move(ready_.front());
    if (ready.partition->last_ready == &ready_.front()) ready.partition->last_ready = nullptr;
    ready_.pop_front();
    const bool was_full = is_full();
    ready_bytes_ -= ready.bytes;
    if (ready.end.next != ready.partition->position.next) ready.partition->position = ready.end;
    if (was_full) look_ = true;
    lock.unlock();
    if (was_full) connection_.wake();
    polled_news_ = ready.output.news;
    polled_news_.partition = ready.partition->index;
    for (auto& problem : ready.output.problems) {
        problem.topic = *ready.partition->topic;
        problem.partition = ready.partition->index;
    }
    return {std::move(ready.output.batches), std::move(ready.output.problems)};
}

void Consumer::Impl::report_log_news() {
    const std::lock_guard lock(mutex_);
    reports_log_news_ = true;
}

void Consumer::Impl::rewind(std::string_view topic, PartitionIndex index, Offset offset) {
    {
        const std::lock_guard lock(mutex_);
        const PartitionPtr partition = *std::ranges::find(partitions_, find(topic, index), [](const PartitionPtr& each) { return each.get(); });
        partition->reader.rewind(offset);
        partition->position = {offset};
        for (Ready& each : ready_)  // they stay in the queue, since `last_ready` points into it
            if (each.partition == partition) each = {partition, {}, {offset}, each.bytes};
        look_ = true;
    }
    connection_.wake();
}

bool Consumer::Impl::has_more() const {
    const std::lock_guard lock(mutex_);
    return !ready_.empty();
}

const Consumer::Impl::Partition* Consumer::Impl::find(std::string_view topic, PartitionIndex index) const {
    const auto found = by_name_.find({topic, index.value});
    return found == by_name_.end() ? nullptr : found->second;
}

std::optional<StartAt> Consumer::Impl::resume_point(std::string_view topic, PartitionIndex index) const {
    const std::lock_guard lock(mutex_);
    const Partition* partition = find(topic, index);
    if (partition == nullptr) return std::nullopt;
    return StartAt::position(partition->position, partition->reader.topic_id());
}

std::vector<Assignment> Consumer::Impl::positions() const {
    const std::lock_guard lock(mutex_);
    std::vector<Assignment> out;
    for (const auto& partition : partitions_)
        out.push_back({*partition->topic, partition->index, StartAt::position(partition->position, partition->reader.topic_id())});
    return out;
}

Consumer::Trouble Consumer::Impl::Partition::trouble_now() const {
    if (!trouble.ok()) return {trouble, Connection::now_ms() - trouble_since_ms};
    if (!held_from) return {};
    return {{ErrorCode::transaction_pending, "an open transaction holds back the records of " + *topic + " partition " + std::to_string(index.value) +
                                                 " from offset " + std::to_string(held_from->value)},
            Connection::now_ms() - held_since_ms};
}

Consumer::Trouble Consumer::Impl::trouble() const {
    const std::lock_guard lock(mutex_);
    if (troubled_count_ == 0 && held_count_ == 0) return {};
    const auto since_ms = [this](const PartitionPtr& each) {
        if (troubled_count_ > 0) return each->trouble.ok() ? kNever : each->trouble_since_ms;
        return each->held_from ? each->held_since_ms : kNever;
    };
    return (*std::ranges::min_element(partitions_, {}, since_ms))->trouble_now();
}

Consumer::Trouble Consumer::Impl::trouble(std::string_view topic, PartitionIndex index) const {
    const std::lock_guard lock(mutex_);
    const Partition* partition = find(topic, index);
    return partition == nullptr ? Trouble{} : partition->trouble_now();
}

Consumer::Consumer(ConnectOptions connect, ConsumerOptions options)
    : impl_(std::make_unique<Impl>(std::move(connect), std::move(options))) {}
Consumer::~Consumer() = default;

Status Consumer::assign(const std::vector<Assignment>& assignments, std::uint32_t timeout_ms) {
    return impl_->assign(assignments, timeout_ms);
}
Status Consumer::assign_topic(std::string_view topic, StartAt start, std::uint32_t timeout_ms) {
    return impl_->assign_topic(topic, start, timeout_ms);
}
void Consumer::follow_topic(std::string_view topic) { impl_->follow_topic(topic); }
Batches Consumer::poll_batches(std::uint32_t timeout_ms) { return impl_->poll_batches(timeout_ms); }
bool Consumer::has_more() const { return impl_->has_more(); }
std::optional<Offset> Consumer::position(std::string_view topic, PartitionIndex partition) const {
    const auto point = resume_point(topic, partition);
    return point ? std::optional(Offset{point->value}) : std::nullopt;
}
std::optional<StartAt> Consumer::resume_point(std::string_view topic, PartitionIndex partition) const { return impl_->resume_point(topic, partition); }
std::vector<Assignment> Consumer::positions() const { return impl_->positions(); }
Consumer::Trouble Consumer::trouble() const { return impl_->trouble(); }
Consumer::Trouble Consumer::trouble(std::string_view topic, PartitionIndex partition) const { return impl_->trouble(topic, partition); }
void Consumer::report_log_news() { impl_->report_log_news(); }
LogNews Consumer::take_log_news() { return impl_->take_log_news(); }
void Consumer::rewind(std::string_view topic, PartitionIndex partition, Offset offset) { impl_->rewind(topic, partition, offset); }

Records Consumer::poll(std::uint32_t timeout_ms) {
    auto fetched = poll_batches(timeout_ms);
    Records records;
    records.problems_ = std::move(fetched.problems);
    records.batches_ = std::move(fetched.batches);
    std::size_t count = 0;
    for (const auto& batch : records.batches_) count += batch.header.records;
    records.records_.reserve(std::min<std::size_t>(count, limits::kMaxRecordsPerBatch));
    for (const auto& batch : records.batches_) records.unpack(batch);
    return records;
}

// Adds the records of one of batches_. If it cannot be read to its end, the rest of it is a problem.
void Records::unpack(const FetchedBatch& batch) {
    ConsumerRecord record;
    record.topic = *batch.topic;
    record.partition = batch.partition;
    const auto give_up = [&](Status why) {
        const auto from = std::max(record.offset, batch.from);
        problems_.push_back({std::move(why), *batch.topic, batch.partition, from, batch.header.end_offset(), false});
    };
    Buffer scratch;
    const auto body = batch_body(batch.header, batch.bytes.view(), scratch);
    if (!body.ok()) return give_up(body.status());
    auto bytes = *body;
    if (!scratch.empty()) {
        decompressed_.push_back(SharedBytes::take(std::move(scratch)));
        bytes = decompressed_.back().view();
    }
    if (batch.header.version != 1) {
        if (const auto origins = read_origins(batch.header, batch.bytes.view()))
            record.origins = origins_.emplace_back(std::make_shared<const RecordOrigins>(*origins)).get();
        RecordCursor cursor(batch.header, bytes);
        for (; cursor.next(record); record.offset = cursor.offset() + 1) {
            record.offset = cursor.offset();
            if (record.offset >= batch.from) records_.push_back(record);
        }
        if (!cursor.status().ok()) give_up(cursor.status());
        return;
    }
    MsgpackReader reader(bytes);
    for (std::uint32_t i = 0; i < batch.header.count; ++i) {
        record.offset = batch.header.base_offset + i;
        if (!read_record(reader, batch.header.base_timestamp_ms, record))
            return give_up({ErrorCode::corrupt_batch, "record " + std::to_string(i) + " of the batch is malformed"});
        if (record.offset >= batch.from) records_.push_back(record);
    }
}

}  // namespace sedge
