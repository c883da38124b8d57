#include "node/core/keys/stray_keys.h"

#include <algorithm>
#include <utility>

#include "node/core/keys/record_walk.h"
#include "node/core/log/topic/topic_register.h"
#include "schema/keys/key_order.h"

namespace sedge::node {
namespace {

constexpr std::size_t kSampledBytes = 64U << 10U;
constexpr std::uint64_t kJudgeAgainMs = 1'000;
// A link may copy keys of a source that has grown before it lets the target grow.
constexpr std::uint64_t kLinkGrowthPatienceMs = 30'000;

bool may_become_unknown(const Topic* topic) {
    return topic != nullptr && topic->description.config.grown_from != kUnknownGrowth;
}

bool is_stray_in(const TopicDescription& topic, PartitionIndex partition, ByteView key) {
    return is_stray_key(key, partition_counts_of(topic.config.grown_from, topic.partitions), partition);
}

}  // namespace

StrayKeys::StrayKeys(const CoreContext& context, DiskReads& disk, Cluster& cluster, TopicManager& topics)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      catalogue_(context.catalogue),
      cluster_(cluster),
      topics_(topics),
      reads_(context.catalogue, disk) {}

void StrayKeys::on_tick(Now now) {
    std::erase_if(suspicions_, [this](const auto& each) { return !may_become_unknown(catalogue_.find(each.first)); });
    for (auto& [topic, suspicion] : suspicions_) {
        if (suspicion.due_ms <= now.monotonic_ms) ask_voters(now, *catalogue_.find(topic), suspicion);
    }
    if (std::exchange(catalogue_changes_, catalogue_.changes()) != catalogue_.changes()) queue_samples();
    if (unread_.empty() && now.monotonic_ms >= resume_ms_) unread_.swap(postponed_);
    while (!reading_ && !unread_.empty()) read_sample(now);
}

std::uint64_t StrayKeys::next_tick_ms() const {
    if (catalogue_changes_ != catalogue_.changes() || (!reading_ && !unread_.empty())) return 0;
    std::uint64_t due_ms = postponed_.empty() || reading_ ? UINT64_MAX : resume_ms_;
    for (const auto& [topic, suspicion] : suspicions_) due_ms = std::min(due_ms, suspicion.due_ms);
    return due_ms;
}

// --- Judging ---

void StrayKeys::on_stray(Now now, const PartitionId& partition, ByteView key, bool is_copy) {
    const std::uint64_t due_ms = is_copy ? now.monotonic_ms + kLinkGrowthPatienceMs : 0;
    suspect(partition.topic, {Buffer(key.begin(), key.end()), partition.partition, due_ms});
}

void StrayKeys::on_new_source(TopicId topic) { suspect(topic, {std::nullopt, {}}); }

void StrayKeys::suspect(TopicId topic, Suspicion suspicion) {
    if (!may_become_unknown(catalogue_.find(topic))) return;
    const auto [place, is_new] = suspicions_.try_emplace(topic, suspicion);
    Suspicion& known = place->second;
    const bool is_more_urgent = !known.is_question_void && suspicion.due_ms < known.due_ms;
    if (!is_new && known.key && (!suspicion.key || is_more_urgent)) known = std::move(suspicion);
}

void StrayKeys::ask_voters(Now now, const Topic& topic, Suspicion& suspicion) {
    suspicion.due_ms = now.monotonic_ms + kJudgeAgainMs + cluster_.query_timeout_ms();
    if (!cluster_.has_majority(now) || lifecycle_.is_shutting_down()) return;
    if (suspicion.is_question_void) *suspicion.is_question_void = true;
    suspicion.is_question_void = std::make_shared<bool>(false);
    const auto then = [this, id = topic.description.id](Now later, const RegisterValue& newest) {
        judge(later, id, newest);
    };
    cluster_.refresh_register(now, topic_key(topic.description.name), then, suspicion.is_question_void);
}

// The suspicion stays until this node has the setting, so a change that fails is repeated.
void StrayKeys::judge(Now now, TopicId topic, const RegisterValue& newest) {
    const auto found = suspicions_.find(topic);
    const Topic* known = catalogue_.find(topic);
    if (found == suspicions_.end() || known == nullptr) return;
    const auto agreed = decode_topic_register(newest);
    const TopicDescription& description = agreed ? agreed->topic : known->description;
    const std::optional<Buffer>& key = found->second.key;
    if (description.id != topic || (key && !is_stray_in(description, found->second.partition, *key))) {
        suspicions_.erase(found);
        return;
    }
    topics_.on_alter(now, ConnectionId::internal(), 0, {known->description.name, {{kGrownFrom, kUnknownGrowth}}});
}

// --- The oldest records ---

void StrayKeys::queue_samples() {
    std::erase_if(sampled_, [this](const auto& each) { return catalogue_.find(each.first) == nullptr; });
    for (const auto& [name, topic] : catalogue_.topics()) {
        const TopicDescription& description = topic->description;
        if (!names_counts(description.config.grown_from) ||
            std::exchange(sampled_[description.id], description.partitions) == description.partitions)
            continue;
        for (const auto& partition : topic->partitions) unread_.push_back(partition->id);
    }
}

void StrayKeys::read_sample(Now now) {
    const PartitionId id = unread_.front();
    unread_.pop_front();
    const Partition* partition = catalogue_.find(id);
    if (partition == nullptr || partition->is_elsewhere || !may_become_unknown(catalogue_.find(id.topic))) return;
    const Offset from = partition->lost_until(partition->start).value_or(partition->start);
    const Offset end = std::min(partition->stable_end(), partition->next_lost(from));
    if (from >= partition->end || lifecycle_.is_shutting_down()) return;
    if (from >= end || !lifecycle_.may_replicate()) {
        postponed_.push_back(id);
        resume_ms_ = now.monotonic_ms + options_.retention_check_interval_ms;
        return;
    }
    reading_ = id;
    reads_.start({0, id, from, end, kSampledBytes}, *this);
}

void StrayKeys::on_read(Now now, std::uint64_t /*read_id*/, ReadResult& result) {
    const PartitionId id = std::exchange(reading_, std::nullopt).value_or(PartitionId{});
    const Topic* topic = catalogue_.find(id.topic);
    if (topic == nullptr || result.outcome != ReadResult::Outcome::found) return;
    const auto counts = partition_counts_of(topic->description.config.grown_from, topic->description.partitions);
    bool has_stray = false;
    for_each_keyed_record(result.batches, Offset{}, Offset{UINT64_MAX}, [&](const WalkedRecord& each) {
        const ByteView key = each.record.key.value_or(ByteView());
        if (has_stray || !is_stray_key(key, counts, id.partition)) return;
        has_stray = true;
        on_stray(now, id, key, each.origins.has_value());
    });
}

}  // namespace sedge::node
