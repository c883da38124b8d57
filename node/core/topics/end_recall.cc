#include "node/core/topics/end_recall.h"

#include <algorithm>
#include <utility>

#include "node/core/log/lost_batches.h"
#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_register.h"
#include "node/core/report/health_text.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kRecallLookMs = 5, kRecallAskAgainMs = 200, kRecallPatienceMs = 10'000;
constexpr std::size_t kMaxRecallQuestions = 1'024;  // in one round

}  // namespace

EndRecall::EndRecall(const CoreContext& context, const Cluster& cluster, PeerSender& peers, WriteQueue& writes,
                     LogAppender& appender, const StartupFencing& fencing)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      catalogue_(context.catalogue),
      cluster_(cluster),
      peers_(peers),
      writes_(writes),
      appender_(appender),
      fencing_(fencing) {}

void EndRecall::on_topic_created(Now now, Topic& topic) {
    if (fencing_.has_replaced_disk() && (!inherited_ || inherited_->erase(topic_key(topic.description.name)) != 0))
        begin(now, topic, topic.description, {});
}

void EndRecall::on_topic_altered(Now now, Topic& topic, const TopicDescription& next) {
    if (fencing_.has_replaced_disk() && !inherited_) begin(now, topic, next, {topic.description.partitions});
}

// No consumer of Kafka reads the nodes' own topics.
void EndRecall::begin(Now now, Topic& topic, const TopicDescription& description, PartitionIndex first) {
    if (description.name.starts_with("__")) return;
    for (PartitionIndex index = first; index.value < description.partitions; ++index.value) {
        if (has_register(description, index) || !keeps(description, index, options_.node_name)) continue;
        Recall& recall = recalls_[description.id];
        recall.ends.try_emplace(index);
        recall.give_up_ms =
            now.monotonic_ms + cluster_.links().slowest_timeout_ms(kRecallPatienceMs, RoundTrips::forwarded);
        topic.awaits_ends = true;
        next_ms_ = next_question_ms_ = 0;
    }
}

void EndRecall::on_log_state(const PeerEnvelope& envelope) {
    const auto state = decode_log_state(envelope.payload);
    const auto recall = state ? recalls_.find(state->partition.topic) : recalls_.end();
    if (!state || recall == recalls_.end() || witness_->witness_node() != envelope.from) return;
    const auto end = recall->second.ends.find(state->partition.partition);
    if (end != recall->second.ends.end() && !end->second) end->second = state->remembered;
}

void EndRecall::on_tick(Now now) {
    if (!has_begun_ && fencing_.has_replaced_disk()) {
        has_begun_ = true;
        for (const auto& [name, topic] : catalogue_.topics()) begin(now, *topic, topic->description, {});
    }
    if (has_begun_ && !inherited_ && lifecycle_.knows_all_topics()) {
        inherited_.emplace();
        for (const auto& [key, value] : cluster_.registers().known()) {
            if (is_topic_key(key)) inherited_->insert(key);
        }
    }
    if (recalls_.empty() || now.monotonic_ms < next_ms_) return;
    next_ms_ = now.monotonic_ms + kRecallLookMs;
    std::size_t questions = now.monotonic_ms < next_question_ms_ ? 0 : kMaxRecallQuestions;
    if (questions != 0) next_question_ms_ = now.monotonic_ms + kRecallAskAgainMs;
    for (auto& [id, recall] : recalls_) {
        if (Topic* topic = catalogue_.find(id)) advance(now, *topic, recall, questions);
    }
    std::erase_if(recalls_, [this](const auto& each) {
        return each.second.ends.empty() || catalogue_.find(each.first) == nullptr;
    });
}

std::uint64_t EndRecall::next_tick_ms() const {
    if (has_begun_ ? !inherited_ && lifecycle_.knows_all_topics() : fencing_.has_replaced_disk()) return 0;
    return recalls_.empty() ? UINT64_MAX : next_ms_;
}

void EndRecall::advance(Now now, Topic& topic, Recall& recall, std::size_t& questions) {
    const std::optional<NodeId> witness = witness_->witness_node();
    const bool has_no_groups =
        inherited_ && !inherited_->contains(topic_key(kGroupsTopic)) && catalogue_.find(kGroupsTopic) == nullptr;
    for (auto each = recall.ends.begin(); each != recall.ends.end();) {
        auto& [index, end] = *each;
        Partition& partition = *topic.partition(index);
        if (!end && has_no_groups) end = Offset{};
        if (!end && witness == options_.node_id && witness_->can_witness()) end = witness_->witnessed_end(partition.id);
        if (!end && now.monotonic_ms >= recall.give_up_ms) {
            report(now, topic);
            end = Offset{};
        }
        if (!end && witness && witness != options_.node_id && questions > 0) {
            --questions;
            Buffer question;
            encode_log_question(partition.id, question);
            peers_.send(*witness, PeerKind::log_question, question);
        }
        each = end && skip_to(now, topic, partition, *end) ? recall.ends.erase(each) : std::next(each);
    }
    topic.awaits_ends = !recall.ends.empty();
}

bool EndRecall::skip_to(Now now, const Topic& topic, Partition& partition, Offset end) {
    if (partition.is_replicated() || partition.is_elsewhere) return true;  // it has moved meanwhile
    const bool is_short = partition.end < end;
    if ((is_short || were_empty_.contains(partition.id)) &&
        !writes_.ensure_capacity(now, kLostBatchEntryBytes, RoomFor::upkeep).ok())
        return false;
    if (is_short) appender_.flush(now, partition);
    if (is_short && partition.start == partition.end) were_empty_.insert(partition.id);
    // The records of this start may have filled the whole gap.
    const bool has_new_records = partition.last_epoch == lifecycle_.epoch() && partition.recalled.second == Offset{};
    if (has_new_records && end != Offset{} && !were_empty_.contains(partition.id)) report(now, topic);
    if (is_short) {
        if (partition.last_epoch != lifecycle_.epoch()) partition.recalled = {partition.end, end};
        appender_.append_lost(partition, end);
    }
    if (partition.high_watermark < end) return false;
    if (were_empty_.erase(partition.id) != 0 && partition.start < end) appender_.move_log_start(partition, end);
    return true;
}

void EndRecall::report(Now now, const Topic& topic) {
    reused_.insert(topic.description.name);
    reports_until_ms_ = now.monotonic_ms + kLossNoticeMs;
}

void EndRecall::add_problems(Now now, std::vector<HealthProblem>& all) const {
    if (now.monotonic_ms >= reports_until_ms_) return;
    all.push_back({HealthKind("offsets_reused"), options_.node_name,
                   "it runs on a new or an older disk, and took records in " +
                       listed({reused_.begin(), reused_.end()}) +
                       " before the mesh could tell it where they had ended. Kafka's consumers may skip those records; "
                       "move their groups back with sedge group seek"});
}

}  // namespace sedge::node
