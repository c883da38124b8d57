#include "node/gateway/mqtt/base/mesh_view.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "schema/keys/partition_counts.h"
#include "schema/mqtt/topic_names.h"
#include "schema/topics/partitioner.h"
#include "schema/topics/topic_level.h"
#include "schema/topics/topic_settings.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kMetadataEveryMs = 1'000;
// A single node tells its engine of each change.
constexpr std::uint64_t kLoneMetadataEveryMs = 30'000;
// A record is larger than its packet, by the names of its headers.
constexpr std::size_t kRecordOverheadBytes = 32U << 10;
constexpr std::size_t kRelease02BatchBytes = (1U << 20) + kRecordOverheadBytes;

MappedTopic::Spec own_topic_spec() { return {1, {kMqttTopicSettings.begin(), kMqttTopicSettings.end()}, true}; }

MappedTopic::Spec rule_topic_spec(const MqttOptions& options) {
    const std::size_t batch_bytes = std::clamp<std::size_t>(options.max_packet_bytes + kRecordOverheadBytes,
                                                            limits::kDefaultBatchBytes, limits::kMaxBatchBytes);
    return {options.partitions, {{"max_batch_bytes", std::to_string(batch_bytes)}}, false};
}

bool has_setting(const TopicInfo& info, std::string_view key, const auto& passes) {
    return std::ranges::any_of(info.config, [&](const auto& each) { return each.first == key && passes(each.second); });
}

}  // namespace

PartitionIndex partition_among(const RecordView& record, std::uint32_t partitions) {
    return partitions <= 1 ? PartitionIndex{} : partition_of_key(record.key.value_or(ByteView()), partitions);
}

Epoch last_epoch_in(const std::vector<TopicOffsets>& list, std::string_view topic, std::uint64_t tag,
                    PartitionIndex partition) {
    const TopicOffsets* entry = find_offsets(list, topic);
    const Epoch epoch = entry != nullptr && entry->tag == tag ? entry->epochs.of(partition) : Epoch{};
    return epoch != Epoch{} ? epoch : kAnyEpoch;
}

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

bool MappedTopic::need_created() {
    may_create_ = !is_known();
    return need();
}

bool MappedTopic::need_present() {
    const bool is_present = is_known() && seen_id_tag_ == id_tag_;
    if (!is_present) on_error(ErrorCode::unknown_topic);
    return is_present;
}

bool MappedTopic::is_down() const { return !is_known() && is_needed_ && context_.is_due(needed_since_ms_ + kOutageMs); }

bool MappedTopic::raise_batch_limit() {
    if (max_bytes_.batch != kRelease02BatchBytes || context_.options.max_packet_bytes <= 1U << 20) return false;
    if (!std::exchange(has_raised_limit_, true)) {
        alter_call_.start(AlterTopicRequest{name_, {{spec_.config.front().first, spec_.config.front().second}}},
                          [this](const Reply&) { on_error(ErrorCode::record_too_large); });
    }
    return alter_call_.is_pending() || is_looking_up();
}

void MappedTopic::on_error(ErrorCode code) {
    if (code != ErrorCode::unknown_topic && code != ErrorCode::unknown_partition &&
        code != ErrorCode::record_too_large) {
        return;
    }
    if (!std::exchange(is_needed_, true)) needed_since_ms_ = context_.now_ms();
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

Offset MappedTopic::end_in(const std::vector<TopicOffsets>& list, PartitionIndex partition) const {
    Offset highest;
    for (const TopicOffsets& each : list) {
        if (each.topic == name_) highest = std::max(highest, offset_in(tag_, ancestors_, each, partition));
    }
    return highest;
}

bool MappedTopic::is_before(const std::vector<TopicOffsets>& list, PartitionIndex partition, Offset offset,
                            Epoch epoch) const {
    return offset < end_in(list, partition) && epoch <= last_epoch_in(list, name_, tag_, partition);
}

void MappedTopic::on_read_failure(const Retry& retry, const Status& status) {
    on_error(status.code);
    context_.report_if_lasting(retry, "read the topic '" + name() + "'", status);
}

ListOffsetsRequest MappedTopic::end_request(PartitionIndex partition, Isolation isolation) const {
    return {name_, partition, ListOffsetsRequest::At::end, 0, false, isolation};
}

void MappedTopic::on_metadata(const TopicInfo& info) {
    std::uint64_t leaders = 0;
    for (const PartitionInfo& each : info.partitions) leaders += each.leader ? each.epoch.value + 1 : 0;
    if (std::exchange(leaders_, leaders) != leaders) ++leader_changes_;
    if (seen_id_tag_ != tag_of(info.id)) ++context_.topic_changes;
    seen_id_tag_ = tag_of(info.id);
    if (step_ == Step::none && (tag_of(info.id) != id_tag_ || info.partitions.size() != partitions_)) {
        step_ = Step::look_up;
    }
    if (info.partitions.empty() || tag_of(info.id) != id_tag_) return;
    most_replicas_ = std::max(most_replicas_, info.partitions.front().replicas.size());
}

void MappedTopic::look_up_again() {
    if (!is_known() || spec_.is_internal || step_ == Step::create) return;
    call_.cancel();
    step_ = Step::look_up;
}

void MappedTopic::on_missing() {
    if (awaits_voters_ || seen_id_tag_ == 0U) return;
    seen_id_tag_ = 0;
    ++context_.topic_changes;
    context_.tasks.wake_waiting();
}

void MappedTopic::on_named(std::uint64_t tag) {
    if (tag == 0 || tag == tag_ || !named_tags_.insert(tag).second) return;
    if (!exists()) seen_id_tag_.reset();
    ask_voters();
}

bool MappedTopic::awaits_partitions(std::uint64_t tag, std::size_t count) {
    on_named(tag);
    if (tag != tag_) return is_known() && awaits_voters_;  // the topic may have been restored or created again
    if (count <= partitions_) return false;
    if (count > awaited_partitions_) {
        awaited_partitions_ = count;
        ask_voters();
    }
    return awaits_voters_;
}

// A lookup that is under way may have begun too early.
void MappedTopic::ask_voters() {
    awaits_voters_ = true;
    if (step_ == Step::create) return;
    call_.cancel();
    step_ = Step::look_up;
}

void MappedTopic::poll() {
    if (step_ == Step::none && awaits_voters_) step_ = Step::look_up;
    if (step_ == Step::none || call_.is_pending() || !context_.is_due(retry_.due_ms())) return;
    if (step_ == Step::create) return create();
    RequestStamp stamp;
    stamp.asks_voters = awaits_voters_;
    call_.start(
        DescribeTopicRequest{name_, Operation::read},
        [this, is_from_voters = awaits_voters_](const Reply& reply) { on_reply(reply, is_from_voters); }, {}, stamp);
}

void MappedTopic::create() {
    CreateTopicRequest request{name_, spec_.partitions, kDefaultReplicas, {}};
    for (const auto& [key, value] : spec_.config) request.config.emplace_back(key, value);
    call_.start(request, [this](const Reply& reply) { on_reply(reply, false); });
}

void MappedTopic::on_reply(const Reply& reply, bool is_from_voters) {
    const ErrorCode code = reply.status().code;
    if (is_from_voters && (code == ErrorCode::ok || code == ErrorCode::unknown_topic)) awaits_voters_ = false;
    if (const ErrorResponse* error = reply.error()) {
        if (step_ == Step::look_up && error->status.code == ErrorCode::unknown_topic) {
            on_missing();
            seen_id_tag_ ? retry_.on_success() : retry_.on_failure(context_.now_ms(), error->status.message);
            is_needed_ = is_needed_ && (is_written_ || may_create_);
            step_ = is_needed_ ? Step::create : Step::none;
            return;
        }
        const std::string action = step_ == Step::create ? "create" : "look up";
        step_ = Step::look_up;
        return context_.on_failure(retry_, action + " the topic '" + name_ + "'", error->status);
    }
    on_described(std::get<TopicResponse>(reply.body).topic);
}

void MappedTopic::on_described(const TopicInfo& info) {
    is_compacted_ = has_setting(info, "cleanup", [](const std::string& value) { return value != "delete"; });
    max_bytes_ = {max_batch_bytes_of(info), std::min(max_lone_bytes_of(info), limits::kMaxBatchBytes)};
    is_of_level_4_ = sedge::is_of_level_4(info.id);
    sync_policy_ = sync_policy_of(info);
    stamps_writer_ = is_turned_on(info, "stamp_writer");
    partitions_ = static_cast<std::uint32_t>(info.partitions.size());
    if (std::exchange(id_tag_, tag_of(info.id)) != id_tag_) {
        most_replicas_ = awaited_partitions_ = 0;
        const bool has_grown =
            has_setting(info, kGrownFrom, [](const std::string& value) { return value != kNeverGrown; });
        first_partitions_ = has_grown && partitions_ > 1 ? 0 : partitions_;
        if (written_partitions_ == 0) written_partitions_ = partitions_;
    }
    seen_id_tag_ = id_tag_;
    ancestors_ = spec_.is_internal ? TopicAncestors() : ancestors_of(info);
    tag_ = tag_of(info.id, ancestors_);
    was_empty_ = ancestors_.empty() &&
                 std::ranges::all_of(info.partitions, [](const auto& each) { return each.start == each.end; });
    seen_ends_.clear();
    for (const PartitionInfo& each : info.partitions) seen_ends_.push_back(each.high_watermark);
    if (!info.partitions.empty()) most_replicas_ = std::max(most_replicas_, info.partitions.front().replicas.size());
    step_ = Step::none;
    is_needed_ = may_create_ = false;
    ++lookups_;
    ++context_.topic_changes;
    retry_.on_success();
    context_.tasks.wake_waiting();
}

// --- The mesh ---

MeshView::MeshView(EngineContext& context)
    : context_(context), routes_(context.options.rules), rules_call_(context.channel), call_(context.channel) {
    const auto add_own = [&](std::string_view name) {
        return &topics_.try_emplace(std::string(name), context, std::string(name), own_topic_spec()).first->second;
    };
    sessions_ = add_own(kSessionsTopic);
    retained_ = add_own(kRetainedTopic);
    default_ = &follow(kDefaultTopic);
    follow_routes();
}

MappedTopic* MeshView::find(std::string_view name) {
    const auto found = topics_.find(name);
    if (found == topics_.end() || &found->second == sessions_ || &found->second == retained_) return nullptr;
    return &found->second;
}

MappedTopic& MeshView::follow(std::string_view name) {
    if (const auto found = topics_.find(name); found != topics_.end()) return found->second;
    MappedTopic& added =
        topics_.try_emplace(std::string(name), context_, std::string(name), rule_topic_spec(context_.options))
            .first->second;
    added.set_written(false);
    next_metadata_ms_ = 0;
    return added;
}

std::vector<MappedTopic*> MeshView::topics_of(const Routes::Rules& rules) {
    std::vector<MappedTopic*> topics{default_};
    for (const MqttRule& rule : rules) {
        MappedTopic* topic = &follow(rule.topic);
        if (std::ranges::count(topics, topic) == 0) topics.push_back(topic);
    }
    return topics;
}

std::vector<MappedTopic*> MeshView::existing_topics() {
    std::vector<MappedTopic*> topics = topics_of(routes_.rules());
    for (const std::string_view name : routes_.indexed_other_rules().topics()) {
        if (MappedTopic* topic = &follow(name); !std::ranges::contains(topics, topic)) topics.push_back(topic);
    }
    std::erase_if(topics, [](const MappedTopic* topic) { return !topic->exists(); });
    return topics;
}

MappedTopic& MeshView::topic_of(std::string_view mqtt_topic) {
    return routes_.rules().empty() ? *default_ : follow(topic_for(routes_.rules(), mqtt_topic));
}

std::vector<MappedTopic*> MeshView::own_topics_of_filter(std::string_view filter) {
    const std::vector<std::string_view> mapped = topics_for_filter(routes_.rules(), filter);
    std::vector<MappedTopic*> result;
    for (auto& [name, topic] : topics_) {
        if (&topic == sessions_ || &topic == retained_ || !topic.is_written()) continue;
        if (std::ranges::count(mapped, name) > 0 || overlaps(filter, name + "/#")) result.push_back(&topic);
    }
    return result;
}

// A topic that only other rules name counts unless it is known to be missing.
std::vector<MappedTopic*> MeshView::topics_of_filter(std::string_view filter) {
    std::vector<MappedTopic*> result = own_topics_of_filter(filter);
    for (const auto& [name, list] : routes_.indexed_other_rules().topics_for(filter)) {
        MappedTopic* topic = &follow(name);
        if (topic->seen_id_tag() != 0U && std::ranges::count(result, topic) == 0) result.push_back(topic);
    }
    return result;
}

// --- Rules ---

void MeshView::set_rules(Routes::Rules rules) {
    routes_.set_rules(std::move(rules));
    follow_routes();
}

// A topic of other rules that appears or goes changes what subscribers read.
void MeshView::follow_routes() {
    for (auto& [name, topic] : topics_) topic.set_written(&topic == sessions_ || &topic == retained_);
    for (MappedTopic* topic : topics_of(routes_.rules())) topic->set_written(true);
    for (const Routes::StoredSeam& each : routes_.seams()) {
        if (each.number <= followed_version_ || each.has_expired) continue;
        for (const TopicOffsets& ends : each.seam.ends) follow(ends.topic).on_named(ends.tag);
    }
    std::vector<const MappedTopic*> existing;
    for (const std::string_view name : routes_.indexed_other_rules().topics()) {
        if (const MappedTopic* topic = &follow(name); topic->seen_id_tag() != 0U) existing.push_back(topic);
    }
    if (std::exchange(existing_others_, std::move(existing)) != existing_others_) routes_.touch();
    followed_version_ = routes_.version();
}

void MeshView::on_access_changed() {
    are_rules_current_ = false;
    rules_call_.cancel();
    for (auto& [name, topic] : topics_) topic.look_up_again();
}

void MeshView::on_rules(const Reply& reply) {
    if (const ErrorResponse* error = reply.error())
        return context_.on_failure(rules_retry_, "list the rules", error->status);
    rules_retry_.on_success();
    set_wanted_rules(std::get<MqttRulesResponse>(reply.body));
    are_rules_current_ = true;
    context_.tasks.wake_waiting();
}

void MeshView::set_wanted_rules(const MqttRulesResponse& listed) {
    wanted_rules_ = all_rules(listed);
    ++rules_changes_;
}

// --- Nodes ---

bool MeshView::is_alive(std::string_view node) const {
    return living_.empty() || std::ranges::binary_search(living_, node, std::less<>());
}

std::uint64_t MeshView::dead_for_ms(std::string_view node, std::uint64_t not_before_ms) {
    if (is_alive(node)) return 0;
    const std::uint64_t since_ms = dead_since_ms_.try_emplace(std::string(node), context_.now_ms()).first->second;
    return context_.now_ms() - std::max(since_ms, not_before_ms);
}

void MeshView::on_heard_from(std::string_view node) {
    if (const auto found = dead_since_ms_.find(node); found != dead_since_ms_.end()) found->second = context_.now_ms();
}

std::size_t MeshView::rank() const {
    return static_cast<std::size_t>(std::ranges::lower_bound(living_, context_.options.node_name) - living_.begin());
}

bool MeshView::is_first_writer() const {
    const auto first =
        std::ranges::find_if(living_, [this](const std::string& node) { return possible_writers_.contains(node); });
    return !members_.empty() && (first == living_.end() || *first >= context_.options.node_name);
}

void MeshView::follow_seams() {
    if (followed_version_ != routes_.version()) follow_routes();
}

void MeshView::poll() {
    follow_seams();
    for (auto& [name, topic] : topics_) topic.poll();
    if (!are_rules_current_ && !rules_call_.is_pending() && context_.is_due(rules_retry_.due_ms()))
        rules_call_.start(ListMqttRulesRequest{}, [this](const Reply& reply) { on_rules(reply); });
    const bool can_rest = next_metadata_ms_ != 0 && !has_mesh_changed_;
    if (call_.is_pending() || !context_.is_due(std::max(next_metadata_ms_, can_rest ? can_rest_until_ms_ : 0))) return;
    has_mesh_changed_ = false;
    can_rest_until_ms_ = 0;
    MetadataRequest request;
    for (const auto& [name, topic] : topics_) request.topics.emplace_back(name);
    next_metadata_ms_ = kNeverMs;
    call_.start(request, [this](const Reply& reply) { on_metadata(reply); });
}

void MeshView::on_metadata(const Reply& reply) {
    context_.read_clock();
    const auto* metadata = std::get_if<MetadataResponse>(&reply.body);
    next_metadata_ms_ =
        std::min(next_metadata_ms_, context_.now_ms() + (metadata != nullptr ? kMetadataEveryMs : kTickMs));
    if (metadata == nullptr) return;
    on_nodes(metadata->nodes);
    const auto is_settled = [](const auto& each) { return !each.second.is_looking_up(); };
    if (is_only_member() && std::ranges::all_of(topics_, is_settled))
        can_rest_until_ms_ = context_.now_ms() + kLoneMetadataEveryMs;
    for (const TopicInfo& info : metadata->topics) {
        if (const auto found = topics_.find(info.name); found != topics_.end()) found->second.on_metadata(info);
    }
    for (const std::string& name : metadata->unknown) {
        if (const auto found = topics_.find(name); found != topics_.end()) found->second.on_missing();
    }
    follow_routes();
}

void MeshView::on_nodes(const std::vector<NodeInfo>& nodes) {
    living_.clear();
    removed_.insert(members_.begin(), members_.end());
    members_.clear();
    possible_writers_.clear();
    stopped_.clear();
    Routes::Names writers;
    has_older_node_ = std::ranges::any_of(nodes, [](const NodeInfo& node) {
        return std::ranges::contains(node.labels, std::pair<std::string, std::string>("sedge.feature_level", "4"));
    });
    for (const NodeInfo& node : nodes) {
        if (std::ranges::any_of(node.labels, [](const auto& label) { return label.first == kMqttLabel; }))
            writers.insert(node.name);
        members_.insert(node.name);
        removed_.erase(node.name);
        const bool may_write = writers.contains(node.name) || node.version.empty();
        if (may_write) possible_writers_.insert(node.name);
        if (node.state == "left" || !may_write) stopped_.insert(node.name);
        if (node.state != "alive" && node.state != "suspect") continue;
        living_.push_back(node.name);
        dead_since_ms_.erase(node.name);
    }
    std::ranges::sort(living_);
    context_.is_alone = is_only_member();
    // A node that was replaced is listed beside its successor.
    std::erase_if(stopped_, [&](const std::string& node) { return is_alive(node) && writers.contains(node); });
}

}  // namespace sedge::gateway::mqtt
