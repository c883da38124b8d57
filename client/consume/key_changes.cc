#include "client/consume/key_changes.h"

#include <algorithm>
#include <utility>

#include "client/consume/key_listing.h"

namespace sedge {
namespace {

constexpr std::uint32_t kGrowthQuestionMs = 2'000;

}  // namespace

KeyChanges::Impl::Impl(const ConnectOptions& connect, ConsumerOptions options, const TopicInfo& topic)
    : connection_(connect),
      consumer_(connect, std::move(options)),
      topic_(topic.name),
      keys_([this](const KeyRecord& record, const KeySighting& other) { return is_later(record, other); }) {
    consumer_.report_log_news();
}

Status KeyChanges::Impl::start(const std::vector<Assignment>& positions, std::uint32_t timeout_ms) {
    if (Status status = consumer_.assign(positions, timeout_ms); !status.ok()) return status;
    consumer_.follow_topic(topic_);
    return {};
}

KeyUpdates KeyChanges::Impl::poll(std::uint32_t timeout_ms) {
    KeyUpdates updates;
    const std::uint64_t deadline_ms = Connection::now_ms() + timeout_ms;
    for (std::uint32_t wait_ms = timeout_ms;;) {
        poll_once(wait_ms, updates);
        if (!updates.records.empty() || !updates.problems.empty()) return updates;
        wait_ms = static_cast<std::uint32_t>(deadline_ms - std::min(deadline_ms, Connection::now_ms()));
        if (wait_ms == 0 && !consumer_.has_more()) return updates;
    }
}

void KeyChanges::Impl::poll_once(std::uint32_t timeout_ms, KeyUpdates& updates) {
    const Records records = consumer_.poll(timeout_ms);
    counts_.reset();
    for (const ConsumerRecord& each : records) {
        if (each.key && !is_topic_deleted_)
            keys_.on_record(key_record_of(each.partition, each.offset, each, each.origin()));
    }
    for (const ConsumerProblem& each : records.problems()) {
        if (is_topic_deleted_ || on_problem(each)) updates.problems.push_back(each);
    }
    if (!is_topic_deleted_) keys_.on_news(consumer_.take_log_news());
    for (const PartitionIndex each : keys_.due_reviews())
        consumer_.rewind(topic_, each, keys_.begin_review(each, consumer_.position(topic_, each).value_or(Offset{})));
    updates.records = keys_.take_changes();
}

bool KeyChanges::Impl::on_problem(const ConsumerProblem& problem) {
    const ErrorCode code = problem.status.code;
    if (!problem.stopped) return keys_.on_gap(problem.partition, problem.from, problem.to, code == ErrorCode::damaged);
    // A topic never loses a partition, so a smaller one has taken its name.
    is_topic_deleted_ =
        code == ErrorCode::unknown_topic || (code == ErrorCode::unknown_partition && keys_.has_read(problem.partition));
    if (is_topic_deleted_) keys_.on_topic_deleted();
    return true;
}

bool KeyChanges::Impl::is_later(const KeyRecord& record, const KeySighting& other) {
    if (!counts_) counts_ = ask_for_counts();
    return is_later_sighting(record.key, *counts_, own_mesh_, sighting_of(record), other);
}

PartitionHistory KeyChanges::Impl::ask_for_counts() {
    const Reply reply = connection_.call_until(DescribeTopicRequest{topic_, Operation::read}, kGrowthQuestionMs);
    const auto* described = std::get_if<TopicResponse>(&reply.body);
    if (!reply.status.ok() || described == nullptr) return {1};  // the timestamps decide
    PartitionHistory counts = partition_counts_of(described->topic);
    if (const auto own_mesh = ask_for_mesh_tag(connection_, counts, kGrowthQuestionMs); own_mesh.ok())
        own_mesh_ = *own_mesh;
    return counts;
}

KeyChanges::KeyChanges(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
KeyChanges::~KeyChanges() = default;

KeyUpdates KeyChanges::poll(std::uint32_t timeout_ms) { return impl_->poll(timeout_ms); }
Consumer::Trouble KeyChanges::trouble() const { return impl_->consumer().trouble(); }

}  // namespace sedge
