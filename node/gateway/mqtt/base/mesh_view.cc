#include "node/gateway/mqtt/base/mesh_view.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/codec/topic_names.h"
#include "node/gateway/session/node_roles.h"
#include "schema/topics/partitioner.h"
#include "schema/topics/topic_settings.h"
#include "schema/util/little_endian.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kMetadataEveryMs = 1'000;
constexpr std::uint64_t kGrowthRetryMs = 5'000;
constexpr std::uint32_t kOwnTopicReplicas = 3;
// A record is larger than its packet, by the names of its headers.
constexpr std::size_t kRecordOverheadBytes = 32U << 10;

MappedTopic::Spec own_topic_spec() {
    return {1, kOwnTopicReplicas, {kMqttTopicSettings.begin(), kMqttTopicSettings.end()}, true};
}

MappedTopic::Spec rule_topic_spec(const MqttOptions& options) {
    const std::size_t batch_bytes = std::clamp<std::size_t>(options.max_packet_bytes + kRecordOverheadBytes,
                                                            limits::kDefaultBatchBytes, limits::kMaxBatchBytes);
    return {options.partitions, options.replicas, {{"max_batch_bytes", std::to_string(batch_bytes)}}, false};
}

}  // namespace

std::uint64_t tag_of(const TopicId& id) { return load_le<std::uint64_t>(std::as_bytes(std::span(id.bytes)), 0); }

// --- One topic ---

MappedTopic::MappedTopic(EngineContext& context, std::string topic, Spec spec)
    : context_(context),
      name_(std::move(topic)),
      spec_(std::move(spec)),
      call_(context.channel),
      alter_call_(context.channel) {}

bool MappedTopic::need() {
    if (!is_known()) on_error(ErrorCode::unknown_topic);
    return is_known();
}

void MappedTopic::on_error(ErrorCode code) {
    if (code != ErrorCode::unknown_topic && code != ErrorCode::unknown_partition &&
        code != ErrorCode::record_too_large) {
        return;
    }
    is_needed_ = true;
    if (step_ == Step::none) step_ = Step::look_up;
}

bool MappedTopic::is_current(std::uint32_t& ticket) {
    if (ticket == 0) ticket = lookups_ + (call_.is_pending() ? 2 : 1);
    if (lookups_ < ticket) {
        on_error(ErrorCode::unknown_topic);
        return false;
    }
    ticket = 0;
    return true;
}

std::uint32_t MappedTopic::partition_of(const RecordView& record) const {
    return partitions_ == 1 ? 0 : partition_of_key(record.key.value_or(ByteView()), partitions_).value;
}

ListOffsetsRequest MappedTopic::end_request(std::uint32_t partition, Isolation isolation) const {
    return {name_, PartitionIndex{partition}, ListOffsetsRequest::At::end, 0, false, isolation};
}

void MappedTopic::on_metadata(const TopicInfo& info, std::uint32_t storing_nodes) {
    if (step_ == Step::none && (tag_of(info.id) != tag_ || info.partitions.size() != partitions_)) {
        step_ = Step::look_up;
    }
    if (info.partitions.empty() || tag_of(info.id) != tag_) return;
    // A number that has fallen is an operator's decision.
    const std::size_t present = info.partitions.front().replicas.size();
    most_replicas_ = std::max(most_replicas_, present);
    const std::uint32_t wanted = std::min(spec_.replicas, storing_nodes);
    const bool may_grow = (spec_.is_internal || created_tag_ == tag_) && present == most_replicas_;
    if (!may_grow || present >= wanted || context_.now_ms() < next_growth_ms_) return;
    next_growth_ms_ = context_.now_ms() + kGrowthRetryMs;
    const std::string replicas = std::to_string(wanted);
    alter_call_.start(AlterTopicRequest{name_, {{"replicas", replicas}}}, [](const Reply&) {});
}

void MappedTopic::poll() {
    if (step_ == Step::none || call_.is_pending() || !context_.is_due(retry_.due_ms())) return;
    if (step_ == Step::create) return create(spec_.replicas);
    call_.start(DescribeTopicRequest{name_}, [this](const Reply& reply) { on_reply(reply); });
}

// The node rejects more replicas than it knows living nodes. Its view is newer than the last metadata.
void MappedTopic::create(std::uint32_t replicas) {
    CreateTopicRequest request{name_, spec_.partitions, replicas, {}};
    for (const auto& [key, value] : spec_.config) request.config.emplace_back(key, value);
    call_.start(request, [this, replicas](const Reply& reply) {
        const ErrorResponse* error = reply.error();
        if (error != nullptr && error->status.code == ErrorCode::invalid_config && replicas > 1)
            return create(replicas - 1);
        if (error == nullptr) created_tag_ = tag_of(std::get<TopicResponse>(reply.body).topic.id);
        on_reply(reply);
    });
}

void MappedTopic::on_reply(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) {
        if (step_ == Step::look_up && error->status.code == ErrorCode::unknown_topic) {
            step_ = is_needed_ ? Step::create : Step::none;
            return;
        }
        const std::string action = step_ == Step::create ? "create" : "look up";
        step_ = Step::look_up;
        return context_.on_failure(retry_, action + " the topic '" + name_ + "'", error->status);
    }
    const TopicInfo& info = std::get<TopicResponse>(reply.body).topic;
    max_batch_bytes_ = max_batch_bytes_of(info);
    if (std::exchange(tag_, tag_of(info.id)) != tag_of(info.id)) most_replicas_ = 0;
    if (!info.partitions.empty()) most_replicas_ = std::max(most_replicas_, info.partitions.front().replicas.size());
    partitions_ = static_cast<std::uint32_t>(info.partitions.size());
    step_ = Step::none;
    is_needed_ = false;
    ++lookups_;
    retry_.on_success();
    context_.tasks.wake_waiting();
}

// --- The mesh ---

MeshView::MeshView(EngineContext& context) : context_(context), call_(context.channel) {
    const auto add = [&](std::string_view name, const MappedTopic::Spec& spec) {
        return &topics_.try_emplace(std::string(name), context, std::string(name), spec).first->second;
    };
    sessions_ = add(kSessionsTopic, own_topic_spec());
    retained_ = add(kRetainedTopic, own_topic_spec());
    default_ = add(kDefaultTopic, rule_topic_spec(context.options));
    for (const MqttRule& rule : context.options.rules) add(rule.topic, rule_topic_spec(context.options));
}

MappedTopic* MeshView::find(std::string_view name) {
    const auto found = topics_.find(name);
    if (found == topics_.end() || &found->second == sessions_ || &found->second == retained_) return nullptr;
    return &found->second;
}

MappedTopic& MeshView::topic_of(std::string_view mqtt_topic) {
    if (context_.options.rules.empty()) return *default_;
    return topics_.find(topic_for(context_.options.rules, mqtt_topic))->second;
}

std::vector<MappedTopic*> MeshView::topics_of_filter(std::string_view filter) {
    const std::vector<std::string_view> mapped = topics_for_filter(context_.options.rules, filter);
    std::vector<MappedTopic*> result;
    for (auto& [name, topic] : topics_) {
        if (&topic == sessions_ || &topic == retained_) continue;
        if (std::ranges::count(mapped, name) > 0 || overlaps(filter, name + "/#")) result.push_back(&topic);
    }
    return result;
}

std::optional<std::string> MeshView::name_of_foreign(const MappedTopic& topic, std::string_view key) const {
    const std::vector<MqttRule>& rules = context_.options.rules;
    const bool has_name = is_topic_name(key);
    if (has_name && topic_for(rules, key) == topic.name()) return std::string();
    std::string name = topic.name() + "/" + std::string(has_name ? key : "");
    if (!has_name || !is_topic_name(name)) name = topic.name();
    const auto rule = std::ranges::find_if(rules, [&](const MqttRule& each) { return matches(each.filter, name); });
    if (rule != rules.end() && rule->topic != topic.name()) return std::nullopt;
    return name;
}

bool MeshView::is_alive(std::string_view node) const {
    return living_.empty() || std::ranges::binary_search(living_, node, std::less<>());
}

std::uint64_t MeshView::dead_for_ms(std::string_view node, std::uint64_t not_before_ms) {
    if (is_alive(node)) return 0;
    const std::uint64_t since_ms = dead_since_ms_.try_emplace(std::string(node), context_.now_ms()).first->second;
    return context_.now_ms() - std::max(since_ms, not_before_ms);
}

std::size_t MeshView::rank() const {
    return static_cast<std::size_t>(std::ranges::lower_bound(living_, context_.options.node_name) - living_.begin());
}

void MeshView::poll() {
    for (auto& [name, topic] : topics_) topic.poll();
    if (call_.is_pending() || !context_.is_due(next_metadata_ms_)) return;
    MetadataRequest request;
    for (const auto& [name, topic] : topics_) request.topics.emplace_back(name);
    call_.start(request, [this](const Reply& reply) { on_metadata(reply); });
}

void MeshView::on_metadata(const Reply& reply) {
    context_.read_clock();
    const auto* metadata = std::get_if<MetadataResponse>(&reply.body);
    next_metadata_ms_ = context_.now_ms() + (metadata != nullptr ? kMetadataEveryMs : kTickMs);
    if (metadata == nullptr) return;
    living_.clear();
    std::uint32_t storing_nodes = 0;
    for (const NodeInfo& node : metadata->nodes) {
        if (node.state != "alive" && node.state != "suspect") continue;
        living_.push_back(node.name);
        dead_since_ms_.erase(node.name);
        if (takes_replicas(node)) ++storing_nodes;
    }
    std::ranges::sort(living_);
    for (const TopicInfo& info : metadata->topics) {
        const auto found = topics_.find(info.name);
        if (found != topics_.end()) found->second.on_metadata(info, storing_nodes);
    }
}

}  // namespace sedge::gateway::mqtt
