#include "node/core/topics/topic_manager.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <set>

#include "node/core/base/errors.h"
#include "node/core/base/mesh_limits.h"
#include "node/core/log/checkpoint_budget.h"
#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_defaults.h"
#include "node/core/planning/eligible_nodes.h"
#include "node/core/report/health_kinds.h"
#include "node/core/topics/internal_topics.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/support/format.h"
#include "schema/support/to_size.h"
#include "schema/topics/mqtt_topics.h"
#include "schema/topics/topic_config_names.h"
#include "schema/topics/topic_level.h"
#include "schema/topics/topic_settings.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxDescriptionBytes =
    limits::kMaxTopicNameBytes + 512 + limits::kMaxNodes * (limits::kMaxNodeNameBytes + 2);

constexpr std::uint64_t kGroupsTopicRetryMs = 1'000;

using mesh_limits::kCheckpointShare;

std::size_t max_partitions(std::uint64_t segment_bytes) {
    const std::uint64_t fitting =
        checkpoint_budget::partition_bytes(segment_bytes) / checkpoint_budget::kPartitionBytes;
    return to_size(std::min<std::uint64_t>(limits::kMaxPartitionsPerNode, fitting));
}

// A log keeps its `compacted` entry for a while after its topic has ceased to be compacted.
std::uint64_t count_compacted_partitions(const Topic& topic) {
    if (topic.description.config.compacts) return topic.partitions.size();
    return static_cast<std::uint64_t>(
        std::ranges::count_if(topic.partitions, [](const auto& each) { return each->compacted != nullptr; }));
}

Status topic_exists(std::string_view name) {
    return {ErrorCode::topic_exists, "there is a topic '" + std::string(name) + "' already"};
}

Status check_shape(const CreateTopicRequest& request, std::size_t data_nodes) {
    if (Status status = check_topic_name(request.topic); !status.ok()) return status;
    if (request.partitions < 1 || request.partitions > limits::kMaxPartitionsPerTopic)
        return {ErrorCode::invalid_config,
                formatted("partitions={}: wanted 1 to {}", request.partitions, limits::kMaxPartitionsPerTopic),
                ErrorReason::partition_count};
    const std::size_t max_replicas = std::min<std::size_t>(data_nodes, limits::kMaxReplicas);
    if (request.replicas < 1 || request.replicas > max_replicas)
        return {ErrorCode::invalid_config,
                formatted("replicas={}: this mesh has {}{} data, so {} is the most", request.replicas, data_nodes,
                          data_nodes == 1 ? " node alive that holds" : " nodes alive that hold", max_replicas),
                ErrorReason::replica_count};
    return {};
}

Status apply_config(const CreateTopicRequest& request, std::uint64_t default_retention_ms, TopicDescription& topic) {
    for (const auto& [key, value] : request.config) {
        if (key == "partitions" || key == "replicas") {
            return {ErrorCode::invalid_config, "'" + std::string(key) + "' is not a setting of a new topic; give it " +
                                                   "on its own (sedge topic create --" + std::string(key) + " N)"};
        }
    }
    TopicConfig& config = topic.config;
    config.retention_ms = default_retention_ms;
    const std::vector<std::pair<std::string, std::string>> settings(request.config.begin(), request.config.end());
    if (Status status = apply_settings(settings, default_retention_ms, config); !status.ok()) return status;
    // The response waits until the replicas are in sync.
    if (config.is_automatic(&AutomaticSettings::min_insync))
        config.min_insync = topic.replicas >= kAutomaticReplicas ? kAutomaticMinInsync : 1;
    return check_min_insync(config, topic.replicas);
}

// An MQTT record and its retained copy share their packets and their sync if one node leads both.
void lead_beside_partner(const Catalogue& catalogue, TopicDescription& topic) {
    if (topic.name != mqtt::kDefaultTopic && topic.name != kMqttRetainedTopic) return;
    const Topic* partner = catalogue.find(topic.name == kMqttRetainedTopic ? mqtt::kDefaultTopic : kMqttRetainedTopic);
    if (partner == nullptr || topic.partitions != 1 || partner->partitions.size() != 1) return;
    const std::vector<std::string> theirs = replicas_of(partner->description, PartitionIndex{});
    if (theirs.empty()) return;
    const auto end = topic.nodes.begin() + static_cast<std::ptrdiff_t>(topic.replicas);
    if (const auto leader = std::find(topic.nodes.begin(), end, theirs.front()); leader != end)
        std::iter_swap(topic.nodes.begin(), leader);
}

// The key may have any of its spellings.
bool sets_only_min_insync(const AlterTopicRequest& request) {
    return !request.config.empty() && std::ranges::all_of(request.config, [](const auto& setting) {
        const auto native = native_topic_setting(setting.first, setting.second);
        return native.ok() && native->key == "min_insync";
    });
}

// Any other setting could make the coordinator's log lose records.
Status check_internal_change(const AlterTopicRequest& request) {
    if (sets_only_min_insync(request)) return {};
    Status status = internal_topic_error();
    status.message += "; only its min_insync can be changed";
    return status;
}

// An older node could not read the topic's description.
Status check_batch_limit(const Cluster& cluster, const TopicConfig& config) {
    return config.max_batch_bytes > limits::kMaxBatchBytes
               ? cluster.check_level(kFeatureLevel5, "take a max_batch_bytes above 4MB")
               : Status{};
}

// Such a choice would later be taken for an automatic setting, unless the description can tell them apart.
bool chooses_default(const CreateTopicRequest& request, const TopicDescription& topic, const BrokerOptions& options) {
    TopicDescription listed = topic;
    listed.config.automatic = {true, false, true, true};
    return apply_config(request, options.default_retention_ms, listed).ok() &&
           listed.config.automatic != automatic_of(topic, options);
}

}  // namespace

TopicManager::TopicManager(const CoreContext& context, Responder& responder, WriteQueue& writes, const Cluster& cluster,
                           const PartitionDirectory& directory, const TopicDescriber& describer,
                           TopicProposer& proposer, const MqttRules& mqtt_rules, const Authorizer& authorizer,
                           LimitListener& limits)
    : options_(context.options),
      catalogue_(context.catalogue),
      random_(context.random),
      responder_(responder),
      writes_(writes),
      cluster_(cluster),
      directory_(directory),
      describer_(describer),
      proposer_(proposer),
      mqtt_rules_(mqtt_rules),
      authorizer_(authorizer),
      limits_(limits) {}

// --- Create ---

void TopicManager::on_create(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             CreateTopicRequest request) {
    const bool is_nodes_own = request.topic.starts_with("__");
    const bool is_automatic = request.replicas == kDefaultReplicas
                                  ? is_nodes_own || follows_mesh(request.topic)
                                  : is_nodes_own && request.replicas <= kAutomaticReplicas;
    // Below feature level 5, only one replica counts as automatic later.
    const bool gains_copies_later = is_automatic && !is_nodes_own && !mqtt_rules_.stores_in(request.topic) &&
                                    cluster_.feature_level() < kFeatureLevel5;
    if (request.replicas == kDefaultReplicas)
        request.replicas = gains_copies_later ? 1 : default_replicas(is_automatic);
    const bool is_internal = is_internal_topic(request.topic);
    if (is_internal && !from.is_internal()) return responder_.reject(from, correlation_id, internal_topic_error());
    if (catalogue_.find(request.topic) != nullptr)
        return responder_.reject(from, correlation_id, topic_exists(request.topic));
    TopicRegister wanted;
    TopicDescription& topic = wanted.topic;
    topic.name = request.topic;
    topic.partitions = request.partitions;
    topic.replicas = request.replicas;
    if (cluster_.feature_level() >= kFeatureLevel5) topic.config.automatic = {true, is_automatic, true, true};
    topic.nodes = choose_ring(staying_members(cluster_.membership()), request.replicas, loads_of(catalogue_));

    Status status =
        check_limits(from, request, std::set<std::string_view>(topic.nodes.begin(), topic.nodes.end()).size());
    if (status.ok()) status = apply_config(request, options_.default_retention_ms, topic);
    if (status.ok()) status = check_batch_limit(cluster_, topic.config);
    if (status.ok() && !is_nodes_own && cluster_.has_majority(now) &&
        (is_automatic || chooses_default(request, topic, options_)))
        status = check_choices_are_kept();
    if (status.ok() && !is_internal)
        status = check_checkpoint_share(from, topic.partitions, topic.config.compacts ? topic.partitions : 0);
    if (status.ok()) status = check_register_capacity(from);
    const RoomFor purpose = is_internal || holds_->takes_dead_letters(topic.name) ? RoomFor::sharing : RoomFor::records;
    const std::size_t bytes = kMaxDescriptionBytes + (topic.config.ancestors.empty() ? 0 : kMaxAncestorBytes);
    if (status.ok()) status = writes_.ensure_capacity(now, SegmentBudget::entry_bytes(bytes), purpose);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    lead_beside_partner(catalogue_, topic);
    propose_creation(now, from, correlation_id, std::move(wanted));
}

void TopicManager::create_groups_topic(Now now) {
    if (now.monotonic_ms < next_groups_creation_ms_) return;
    next_groups_creation_ms_ = now.monotonic_ms + kGroupsTopicRetryMs;
    on_create(now, ConnectionId::internal(), 0, {kGroupsTopic, 1, kDefaultReplicas, {{"retention", "-1"}}});
}

std::uint32_t possible_internal_replicas(const Cluster& cluster, const Catalogue& catalogue) {
    const auto ring = choose_ring(staying_members(cluster.membership()), kAutomaticReplicas, loads_of(catalogue));
    const std::set<std::string_view> nodes(ring.begin(), ring.end());
    return std::clamp<std::uint32_t>(static_cast<std::uint32_t>(nodes.size()), 1, kAutomaticReplicas);
}

void TopicManager::propose_creation(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                                    TopicRegister wanted) {
    TopicDescription& topic = wanted.topic;
    topic.id = draw_topic_id();
    auto change = [wanted, first_seen = std::make_shared<std::optional<TopicProposer::Value>>()](
                      const TopicProposer::Value& current) {
        if (!*first_seen) *first_seen = current;
        return make_topic(current, **first_seen, wanted);
    };
    auto then = [this, from, correlation_id, topic](Now later, const TopicProposer::Value& chosen) {
        on_creation_decided(later, from, correlation_id, topic, chosen);
    };
    proposer_.propose(now, from, correlation_id, {topic.name, std::move(change), std::move(then), topic.partitions});
}

TopicManager::Held TopicManager::held_by(const ConnectionId& from) const {
    Held held{proposer_.being_created().topics, proposer_.being_created().partitions};
    for (const auto& [name, topic] : catalogue_.topics()) {
        if (!authorizer_.allows(from, {Operation::manage, ResourceKind::topic, name})) continue;
        ++held.topics;
        held.partitions += topic->partitions.size();
        held.compacted += count_compacted_partitions(*topic);
    }
    return held;
}

bool TopicManager::admits(const ConnectionId& from, const Demand& demand,
                          const std::function<std::uint64_t(const Held&)>& amount) {
    return responder_.accounts().shares().admits(demand, authorizer_.user_of(from),
                                                 [&] { return amount(held_by(from)); });
}

Status TopicManager::check_limits(const ConnectionId& from, const CreateTopicRequest& request, std::size_t data_nodes) {
    Status status = check_shape(request, data_nodes);
    if (is_internal_topic(request.topic)) return status;  // users' topics must not crowd out the nodes' own
    if (!admits(from, {"topics", limits::kMaxTopics, proposer_.being_created().topics + catalogue_.size()},
                &Held::topics)) {
        if (status.ok()) status = {ErrorCode::invalid_config, "a mesh has at most 10000 topics; delete one first"};
        limits_.on_rejection(LimitId::topics, status.message);
    }
    return status.ok() ? check_partition_limit(from, request.partitions) : status;
}

Status TopicManager::check_partition_limit(const ConnectionId& from, std::uint32_t more) {
    const std::size_t existing = proposer_.being_created().partitions + catalogue_.partitions();
    const std::size_t most = max_partitions(cluster_.smallest_segment_bytes());
    if (admits(from, {"partitions", most, existing, more}, &Held::partitions)) return {};
    Status status{ErrorCode::invalid_config,
                  formatted("the nodes take at most {} partitions; {} are there", most, existing)};
    limits_.on_rejection(LimitId::partitions, status.message);
    return status;
}

// Topics that are being created count as compacted if the new partitions are.
Status TopicManager::check_checkpoint_share(const ConnectionId& from, std::uint64_t more,
                                            std::uint64_t more_compacted) {
    using namespace checkpoint_budget;
    const std::uint64_t pending = proposer_.being_created().partitions;
    std::uint64_t compacted = more_compacted == 0 ? 0 : more_compacted + pending;
    for (const auto& [name, topic] : catalogue_.topics()) compacted += count_compacted_partitions(*topic);
    const std::uint64_t bytes =
        (catalogue_.partitions() + pending + more) * kPartitionBytes + compacted * kCompactedBytes;
    const std::uint64_t most_bytes = partition_bytes(cluster_.smallest_segment_bytes());
    const auto bytes_of = [](const Held& held) {
        return held.partitions * kPartitionBytes + held.compacted * kCompactedBytes;
    };
    const std::uint64_t more_bytes = bytes_of({0, more, more_compacted});
    if (admits(from, {"partitions", most_bytes, bytes - more_bytes, more_bytes}, bytes_of)) return {};
    Status status{
        ErrorCode::invalid_config,
        formatted("the nodes take at most {} partitions, or {} compacted ones; there would be {}, of which {} are "
                  "compacted. Delete topics, or start the nodes with larger segments (--segment-bytes)",
                  most_bytes / kPartitionBytes, most_bytes / (kPartitionBytes + kCompactedBytes),
                  catalogue_.partitions() + pending + more, compacted)};
    limits_.on_rejection(LimitId::partitions, status.message);
    return status;
}

LimitUse TopicManager::partition_use() const {
    using namespace checkpoint_budget;
    std::uint64_t compacted = 0;
    for (const auto& [name, topic] : catalogue_.topics()) compacted += count_compacted_partitions(*topic);
    const std::uint64_t further = (compacted * kCompactedBytes + kPartitionBytes - 1) / kPartitionBytes;
    const LimitUse by_number{LimitId::partitions, catalogue_.partitions(), limits::kMaxPartitionsPerNode};
    const LimitUse by_bytes{LimitId::partitions, catalogue_.partitions() + further,
                            partition_bytes(cluster_.smallest_segment_bytes()) / kPartitionBytes};
    return by_number.ratio() > by_bytes.ratio() ? by_number : by_bytes;
}

bool TopicManager::follows_mesh(std::string_view topic) const {
    return !options_.default_replicas ||
           (*options_.default_replicas < kAutomaticReplicas && mqtt_rules_.stores_in(topic));
}

// A mesh that has fewer nodes gets by with fewer replicas. For a number that stays, the nodes that are only down count,
// so that an outage cannot leave a topic with fewer copies than the operator expects. So do those that have yet to join
// after a bootstrap.
std::uint32_t TopicManager::default_replicas(bool is_automatic) const {
    if (is_automatic) {
        const auto eligible = static_cast<std::uint32_t>(eligible_members(cluster_.membership()).size());
        return std::clamp<std::uint32_t>(eligible, 1, kAutomaticReplicas);
    }
    std::set<std::string> nodes;
    for (const Member& each : staying_members(cluster_.membership()))
        if (stores_records(each)) nodes.insert(each.facts.name);
    const std::size_t count = nodes.size() + missing_nodes(cluster_.membership(), options_.expected_nodes);
    return std::clamp<std::uint32_t>(static_cast<std::uint32_t>(count), 1, options_.default_replicas.value_or(1));
}

// Below feature level 5 a description cannot say which settings were chosen, so a mesh that is about to reach it waits.
Status TopicManager::check_choices_are_kept() const {
    const Status status = cluster_.check_level(kFeatureLevel5, {});
    return status.code == ErrorCode::busy ? status : Status{};
}

Status TopicManager::check_register_capacity(const ConnectionId& from) {
    if (!cluster_.registers().is_full(max_register_bytes())) return {};
    // The number of registers has no reserve. Most of their bytes are those of partitions.
    const std::uint64_t used = cluster_.registers().used_bytes(max_register_bytes());
    const auto share_of = [&](const Held& held) { return used * held.partitions / (catalogue_.partitions() + 1); };
    if (!cluster_.registers().is_full(UINT64_MAX) && admits(from, {"registers", max_register_bytes(), used}, share_of))
        return {};
    Status status{ErrorCode::invalid_config,
                  "the space for the metadata of topics and partitions is full: delete topics (the space returns "
                  "within seconds), "
                  "or start the nodes with larger segments (--segment-bytes)"};
    limits_.on_rejection(LimitId::registers, status.message);
    return status;
}

std::uint64_t TopicManager::max_register_bytes() const { return cluster_.smallest_segment_bytes() / kCheckpointShare; }

TopicId TopicManager::draw_topic_id() {
    TopicId id;
    do {
        const std::uint64_t halves[2] = {random_.next(), random_.next()};
        std::memcpy(id.bytes.data(), halves, sizeof halves);
        mark_as_level_4(id);
    } while (catalogue_.find(id) != nullptr);
    return id;
}

void TopicManager::on_creation_decided(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                                       const TopicDescription& wanted, const TopicProposer::Value& chosen) {
    const auto reject = [&](Status status) { responder_.reject(from, correlation_id, std::move(status)); };
    // A round of forgetting has passed the first attempt, so its topic id may be that of a deleted topic by now.
    if (!chosen) return propose_creation(now, from, correlation_id, {false, wanted});
    if (chosen->topic.id != wanted.id) {
        if (!chosen->deleted) return reject(topic_exists(wanted.name));
        return reject({ErrorCode::unconfirmed, "others made and deleted a topic of this name meanwhile; try again"});
    }
    if (chosen->deleted) return reject(topic_deleted());
    if (catalogue_.find(wanted.id) == nullptr)
        return reject(
            {ErrorCode::disk_full, "the topic was made, but the disk of " + node_name(options_) + " is full"});
    new_topics_.push_back({from, correlation_id, wanted.id, now.monotonic_ms + mesh_limits::kLeadersPatienceMs});
    release_responses(now);
}

// A partition is ready once it has a leader and every replica that can be in the ISR is. Otherwise the first
// acknowledged records would be on one disk only.
bool TopicManager::is_ready(const Topic& topic, const Partition& partition) const {
    if (!directory_.leader_of(topic, partition.id.partition)) return false;
    if (!has_register(topic.description, partition.id.partition)) return true;
    const auto chosen = directory_.chosen_register(partition.id);
    const auto available =
        std::ranges::count_if(replicas_of(topic.description, partition.id.partition), [this](const std::string& name) {
            const Member* member = cluster_.member(name);
            return member != nullptr && member->state == MemberState::alive && cluster_.can_store(member->id);
        });
    return chosen && std::ssize(chosen->isr) >= available;
}

void TopicManager::release_responses(Now now) {
    std::erase_if(new_topics_, [&](NewTopic& each) {
        const Topic* topic = catalogue_.find(each.id);
        if (topic == nullptr) {
            responder_.reject(each.from, each.correlation_id, topic_deleted());
            return true;
        }
        while (each.ready < topic->partitions.size() && is_ready(*topic, *topic->partitions[each.ready])) ++each.ready;
        if (each.ready < topic->partitions.size() && now.monotonic_ms < each.deadline_ms) return false;
        writes_.respond_when_durable(each.from, each.correlation_id, TopicResponse{describer_.details(*topic)});
        return true;
    });
}

std::uint64_t TopicManager::next_tick_ms() const {
    std::uint64_t next_ms = UINT64_MAX;
    for (const NewTopic& each : new_topics_) next_ms = std::min(next_ms, each.deadline_ms);
    return next_ms;
}

// --- Alter and delete ---

void TopicManager::on_alter(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                            const AlterTopicRequest& request) {
    const Topic* topic = catalogue_.find(request.topic);
    if (is_internal_topic(request.topic)) {
        Status status = check_internal_change(request);
        // An operator sets min_insync before the first group commits anything.
        if (status.ok() && topic == nullptr) {
            create_groups_topic(now);
            status = groups_topic_is_being_made();
        }
        if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    }
    const bool is_mqtts = request.topic == kMqttSessionsTopic || request.topic == kMqttRetainedTopic;
    if (topic == nullptr && is_mqtts && sets_only_min_insync(request)) {
        CreateTopicRequest create{request.topic, 1, kDefaultReplicas, request.config};
        create.config.insert(create.config.end(), kMqttTopicSettings.begin(), kMqttTopicSettings.end());
        return on_create(now, from, correlation_id, std::move(create));
    }
    if (topic == nullptr) return responder_.reject(from, correlation_id, no_topic(request.topic));
    auto change = parse_topic_change(request);
    if (!change.ok()) return responder_.reject(from, correlation_id, change.status());
    change->default_retention_ms = options_.default_retention_ms;
    if (change->frees_replicas && topic->description.replicas > kAutomaticReplicas)
        change->replicas = kAutomaticReplicas;
    const auto mesh = change->reshapes() ? std::optional(snapshot_for(*topic)) : std::nullopt;
    TopicDescription trial = topic->description;
    Status status = apply_change(*change, mesh, trial);
    if (status.ok()) status = check_batch_limit(cluster_, trial.config);
    if (status.ok() && !trial.config.automatic && cluster_.has_majority(now)) status = check_choices_are_kept();
    if (status.ok()) status = check_capacity_for(from, now, topic->description, trial);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));

    // The register may be ahead of this node's catalogue, so the change can still fail there.
    const auto outcome = std::make_shared<Status>();
    auto edit = [this, change = *change, mesh, outcome](const TopicProposer::Value& current) -> TopicProposer::Value {
        *outcome = {};
        if (!current || current->deleted) return std::nullopt;
        TopicRegister altered = *current;
        *outcome = apply_change(change, mesh, altered.topic);
        return outcome->ok() && altered != *current ? std::optional(std::move(altered)) : std::nullopt;
    };
    const std::uint32_t before = topic->description.partitions;
    auto then = [this, from, correlation_id, outcome, before, name = std::string(request.topic)](
                    Now later, const TopicProposer::Value& chosen) {
        if (!outcome->ok()) return responder_.reject(from, correlation_id, *outcome);
        const Topic* altered = catalogue_.find(name);
        if (altered == nullptr || !chosen) return responder_.reject(from, correlation_id, no_topic(name));
        if (altered->description.placement.version < chosen->topic.placement.version) {
            return responder_.reject(
                from, correlation_id,
                {ErrorCode::disk_full, "the topic was altered, but the disk of " + node_name(options_) + " is full"});
        }
        new_topics_.push_back({from, correlation_id, altered->description.id,
                               later.monotonic_ms + mesh_limits::kLeadersPatienceMs, before});
        release_responses(later);
    };
    proposer_.propose(now, from, correlation_id,
                      {request.topic, std::move(edit), std::move(then), trial.partitions - before});
}

Status TopicManager::apply_change(const TopicChange& change, const std::optional<MeshSnapshot>& mesh,
                                  TopicDescription& topic) const {
    if (cluster_.feature_level() >= kFeatureLevel5) topic.config.automatic = automatic_of(topic, options_);
    return apply_topic_change(change, mesh, topic);
}

MeshSnapshot TopicManager::snapshot_for(const Topic& topic) const {
    MeshSnapshot mesh{NodeChooser(cluster_.membership(), catalogue_), {}, {}};
    for (const Member& each : eligible_members(cluster_.membership())) mesh.eligible.push_back(each.facts.name);
    std::ranges::sort(mesh.eligible);
    for (PartitionInfo& each : describer_.placement(topic).partitions) mesh.in_sync.push_back(std::move(each.isr));
    return mesh;
}

Status TopicManager::check_capacity_for(const ConnectionId& from, Now now, const TopicDescription& before,
                                        const TopicDescription& after) {
    Status status;
    const bool grows = after.partitions > before.partitions;
    if (grows) status = check_partition_limit(from, after.partitions - before.partitions);
    if (status.ok() && (grows || (after.config.compacts && !before.config.compacts))) {
        const std::uint64_t compacted = count_compacted_partitions(*catalogue_.find(before.id));
        status = check_checkpoint_share(from, after.partitions - before.partitions,
                                        after.config.compacts ? after.partitions - compacted : 0);
    }
    const bool gains_ancestors = !after.config.ancestors.empty() && after.config.ancestors != before.config.ancestors;
    if (status.ok() && (grows || after.replicas > before.replicas || gains_ancestors))
        status = check_register_capacity(from);
    if (!status.ok()) return status;
    Buffer description;
    encode_topic(after, description);
    return writes_.ensure_capacity(now, SegmentBudget::entry_bytes(std::max(description.size(), kMaxDescriptionBytes)),
                                   grows ? RoomFor::records : RoomFor::deletion);
}

void TopicManager::on_delete(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const DeleteTopicRequest& request) {
    const Topic* topic = catalogue_.find(request.topic);
    if (topic == nullptr) return responder_.reject(from, correlation_id, no_topic(request.topic));
    if (Status status = writes_.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion); !status.ok())
        return responder_.reject(from, correlation_id, std::move(status));

    const TopicId id = topic->description.id;
    auto change = [id](const TopicProposer::Value& current) -> TopicProposer::Value {
        if (!current || current->deleted || current->topic.id != id) return std::nullopt;
        TopicRegister deleted = *current;
        deleted.deleted = true;
        return deleted;
    };
    auto then = [this, from, correlation_id, id](Now, const TopicProposer::Value& chosen) {
        if (catalogue_.find(id) == nullptr)
            return writes_.respond_when_durable(from, correlation_id, DeleteTopicResponse{});
        if (!chosen)
            return responder_.reject(from, correlation_id,
                                     {ErrorCode::busy, node_name(options_) + " is still removing the topic"});
        responder_.reject(from, correlation_id,
                          {ErrorCode::disk_full, "the topic is deleted, but the disk of " + node_name(options_) +
                                                     " has no room to say so yet"});
    };
    proposer_.propose(now, from, correlation_id, {request.topic, std::move(change), std::move(then)});
}

void TopicManager::add_problems(Now /*now*/, std::vector<HealthProblem>& all) const {
    for (const std::string& name : mqtt_rules_.topics()) {
        const Topic* topic = catalogue_.find(name);
        if (topic == nullptr || topic->description.replicas > 1 || has_automatic_replicas(topic->description)) continue;
        const std::uint32_t possible = possible_internal_replicas(cluster_, catalogue_);
        if (possible == 1) break;
        all.push_back({HealthKind("mqtt_on_one_node"), name,
                       "only one node keeps these MQTT messages, and their publishers wait while it is down; for more "
                       "copies: sedge topic alter " +
                           name +
                           " replicas=" + (topic->description.config.automatic ? "auto" : std::to_string(possible))});
    }
    if (!cluster_.registers().is_full(max_register_bytes() / 4 * 3)) return;
    all.push_back({HealthKind("topics_nearly_full"), "mesh",
                   "there are so many topics and partitions that soon no more can be made: delete topics, or start the "
                   "nodes with larger segments (--segment-bytes)"});
}

}  // namespace sedge::node
