// Topics: made, changed and deleted; and retention.
#include <algorithm>
#include <cstring>
#include <memory>
#include <set>

#include "node/core/broker_monitor.h"
#include "node/core/log/placement.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxDescriptionBytes = limits::kMaxTopicNameBytes + 512 + limits::kMaxNodes * (limits::kMaxNodeNameBytes + 2);

// Starts of logs moved in one retention check, so that a check stays short.
constexpr std::size_t kMaxStartMoves = 4096;

// What an idle partition takes of a checkpoint, which must stay small beside its segment.
constexpr std::uint64_t kPartitionCheckpointBytes = 640;

std::size_t max_partitions(std::uint64_t segment_bytes) {
    return std::min<std::size_t>(limits::kMaxPartitionsPerNode, static_cast<std::size_t>(segment_bytes / 4 / kPartitionCheckpointBytes));
}

Status topic_exists(std::string_view name) {
    return {ErrorCode::topic_exists, "there is a topic '" + std::string(name) + "' already"};
}

// What is agreed, deleted topics included, may take this part of a segment: each segment begins with all of it.
constexpr std::uint64_t kRegistersShare = 4;

Status check_shape(const CreateTopicRequest& create, std::size_t topics, std::size_t partitions, std::size_t most, std::size_t nodes) {
    if (Status status = check_topic_name(create.topic); !status.ok()) return status;
    if (create.partitions < 1 || create.partitions > limits::kMaxPartitionsPerTopic)
        return {ErrorCode::invalid_config, "partitions=" + std::to_string(create.partitions) + ": wanted 1 to " +
                                               std::to_string(limits::kMaxPartitionsPerTopic)};
    const std::size_t replicas_most = std::min<std::size_t>(nodes, limits::kMaxReplicas);
    if (create.replicas < 1 || create.replicas > replicas_most)
        return {ErrorCode::invalid_config, "replicas=" + std::to_string(create.replicas) + ": this mesh has " + std::to_string(nodes) +
                                               (nodes == 1 ? " node alive that holds" : " nodes alive that hold") + " data, so " +
                                               std::to_string(replicas_most) + " is the most"};
    if (topics >= limits::kMaxTopics) return {ErrorCode::invalid_config, "a mesh has at most 10000 topics; delete one first"};
    if (partitions + create.partitions > most)
        return {ErrorCode::invalid_config, "the nodes take at most " + std::to_string(most) + " partitions; " +
                                               std::to_string(partitions) + " are there"};
    return {};
}

template <class Pairs>
Status apply_config(const Pairs& pairs, std::uint32_t replicas, TopicConfig& config) {
    for (const auto& [key, value] : pairs)
        if (Status status = set_config(config, key, value); !status.ok()) return status;
    if (config.min_insync > replicas)
        return {ErrorCode::invalid_config, "min_insync=" + std::to_string(config.min_insync) + ": the topic has " + std::to_string(replicas) +
                                               (replicas == 1 ? " replica" : " replicas") + ", so " + std::to_string(replicas) +
                                               " is the most"};
    return {};
}

}  // namespace

TopicId Broker::State::new_topic_id() {
    TopicId id;
    do {
        const std::uint64_t halves[2] = {random.next(), random.next()};
        std::memcpy(id.bytes.data(), halves, sizeof halves);
    } while (catalogue.find(id) != nullptr);
    return id;
}

std::uint64_t Broker::State::most_register_bytes() const { return cluster.smallest_segment_bytes() / kRegistersShare; }

// --- Topics: agreed in the register of the name, then applied by every node (broker_topics.cc) ---

void Broker::State::change_topic(Now now, const ConnectionId& from, const Request& request, std::string_view name,
                                 std::function<std::optional<TopicRegister>(const std::optional<TopicRegister>&)> change,
                                 std::function<void(Now, const std::optional<TopicRegister>&)> done, std::uint32_t new_partitions) {
    if (!cluster.has_majority(now))
        return responder.reject(from, request.correlation_id, {ErrorCode::unconfirmed, "nothing was changed: " + voter_manager.advice_without_majority()});
    if (!responder.accounts().begin_wait(from))
        return responder.reject(from, request.correlation_id, {ErrorCode::busy, "too many requests wait; wait for their answers first"});
    const auto is_over = std::make_shared<bool>(false);
    mesh.topic_changes.push_back({from, request.correlation_id, now.monotonic_ms + mesh_limits::kConfirmWithinMs, is_over, new_partitions});
    cluster.change_register(
        now, topic_key(name),
        [change = std::move(change)](const RegisterValue& current) -> std::optional<RegisterValue> {
            const auto next = change(current.empty() ? std::nullopt : decode_topic_register(current));
            return next ? std::optional(encode_topic_register(*next)) : std::nullopt;
        },
        [this, from, is_over, done = std::move(done)](Now later, const RegisterValue& value) {
            if (std::exchange(*is_over, true)) return;
            responder.accounts().end_wait(from);
            done(later, value.empty() ? std::nullopt : decode_topic_register(value));
        },
        is_over);
}

// Without a majority of the voters nothing is agreed. What a client asked for must not happen hours later, when they are back.
void Broker::State::expire_topic_changes(Now now) {
    for (; !mesh.topic_changes.empty(); mesh.topic_changes.pop_front()) {
        const TopicChange& change = mesh.topic_changes.front();
        if (!*change.is_over && change.deadline_ms > now.monotonic_ms) return;
        if (std::exchange(*change.is_over, true)) continue;
        responder.accounts().end_wait(change.from);
        responder.reject(change.from, change.correlation_id,
               {ErrorCode::unconfirmed, "a majority of the voters does not answer (see: sedge cluster health); the topic may still be changed"});
    }
}

void Broker::State::on_create_topic(Now now, const ConnectionId& from, const Request& request) {
    const auto& create = std::get<CreateTopicRequest>(request.body);
    if (create.topic == kGroupsTopic && from != nobody()) return responder.reject(from, request.correlation_id, kept_by_nodes());
    if (catalogue.find(create.topic) != nullptr) return responder.reject(from, request.correlation_id, topic_exists(create.topic));
    TopicRegister wanted;
    TopicDescription& description = wanted.topic;
    description = {{}, std::string(create.topic), create.partitions, create.replicas, {},
                   choose_ring(cluster.members(), create.replicas, loads_of(catalogue))};
    const std::set<std::string_view> holders(description.nodes.begin(), description.nodes.end());
    description.config.retention_ms = options.default_retention_ms;
    std::size_t topics = catalogue.size(), partitions = catalogue.partitions();
    for (const TopicChange& each : mesh.topic_changes) {  // what is being made already
        if (*each.is_over || each.partitions == 0) continue;
        ++topics;
        partitions += each.partitions;
    }
    if (create.topic == kGroupsTopic) topics = partitions = 0;  // there is always room for this one
    const std::size_t most_partitions = max_partitions(cluster.smallest_segment_bytes());
    Status status = check_shape(create, topics, partitions, most_partitions, holders.size());
    if (topics >= limits::kMaxTopics)
        monitor->events().on_limit("topics", status.message);
    else if (partitions + create.partitions > most_partitions)
        monitor->events().on_limit("partitions", status.message);
    if (status.ok()) status = apply_config(create.config, create.replicas, description.config);
    if (status.ok() && cluster.registers().is_full(most_register_bytes())) {
        status = {ErrorCode::invalid_config, "so many topics and partitions were made and deleted that the memory of them is full: use topics that "
                                             "exist, or start the nodes with larger segments (--segment-bytes)"};
        monitor->events().on_limit("registers", status.message);
    }
    const RoomFor purpose = create.topic == kGroupsTopic ? RoomFor::sharing : RoomFor::records;
    if (status.ok()) status = writes.ensure_capacity(now, SegmentBudget::entry_bytes(kMaxDescriptionBytes), purpose);
    if (!status.ok()) return responder.reject(from, request.correlation_id, std::move(status));
    description.id = new_topic_id();
    change_topic(
        now, from, request, create.topic,
        [wanted, at_first = std::make_shared<std::optional<std::optional<TopicRegister>>>()](const std::optional<TopicRegister>& current) {
            if (!*at_first) *at_first = current;
            return make_topic(current, **at_first, wanted);
        },
        [this, from, id = request.correlation_id, wanted](Now later, const std::optional<TopicRegister>& chosen) {
            const bool is_other = !chosen || chosen->topic.id != wanted.topic.id;
            if (is_other && chosen && chosen->deleted)
                return responder.reject(from, id, {ErrorCode::unconfirmed, "others made and deleted a topic of this name meanwhile; try again"});
            if (is_other) return responder.reject(from, id, topic_exists(wanted.topic.name));
            if (chosen->deleted) return responder.reject(from, id, topic_deleted());
            const Topic* topic = catalogue.find(wanted.topic.id);
            if (topic == nullptr)
                return responder.reject(from, id, {ErrorCode::disk_full, "the topic was made, but the disk of " + node_name(options) + " is full"});
            mesh.made.push_back({from, id, topic->description.id, later.monotonic_ms + mesh_limits::kLeadersPatienceMs});
            answer_made(later);
        },
        create.partitions);
}

// Can the partition be relied on? Led, and by then in sync wherever it can be: what is acknowledged at once must not be on one disk alone.
bool Broker::State::is_ready(const Topic& topic, const Partition& partition) const {
    if (!directory.leader_of(topic, partition.id.partition)) return false;
    if (topic.description.replicas < 2) return true;
    const auto chosen = directory.chosen_register(partition.id);
    const auto names = replicas_of(topic.description, partition.id.partition);
    const auto living = std::count_if(names.begin(), names.end(), [this](const std::string& name) {
        const Member* there = cluster.member(name);
        return there != nullptr && there->state == MemberState::alive && cluster.can_store(there->id);
    });
    return chosen && static_cast<std::ptrdiff_t>(chosen->isr.size()) >= living;
}

// A topic is of use once its partitions are ready: its maker hears of it then.
void Broker::State::answer_made(Now now) {
    std::erase_if(mesh.made, [&](MadeTopic& made) {
        const Topic* topic = catalogue.find(made.topic);
        if (topic == nullptr) {
            responder.reject(made.from, made.correlation_id, topic_deleted());
            return true;
        }
        while (made.ready < topic->partitions.size() && is_ready(*topic, *topic->partitions[made.ready])) ++made.ready;
        if (made.ready < topic->partitions.size() && now.monotonic_ms < made.deadline_ms) return false;
        writes.respond_when_durable(made.from, made.correlation_id, TopicResponse{describe(*topic, true)});
        return true;
    });
}

void Broker::State::on_alter_topic(Now now, const ConnectionId& from, const Request& request) {
    const auto& alter = std::get<AlterTopicRequest>(request.body);
    if (alter.topic == kGroupsTopic) return responder.reject(from, request.correlation_id, kept_by_nodes());
    Topic* topic = catalogue.find(alter.topic);
    if (topic == nullptr) return responder.reject(from, request.correlation_id, no_topic(alter.topic));
    std::vector<std::pair<std::string, std::string>> pairs;
    for (const auto& [key, value] : alter.config) pairs.emplace_back(key, value);
    TopicConfig tried = topic->description.config;
    Status status = apply_config(pairs, topic->description.replicas, tried);
    if (status.ok()) status = writes.ensure_capacity(now, SegmentBudget::entry_bytes(kMaxDescriptionBytes), RoomFor::deletion);
    if (!status.ok()) return responder.reject(from, request.correlation_id, std::move(status));
    change_topic(
        now, from, request, alter.topic,
        [pairs](const std::optional<TopicRegister>& current) -> std::optional<TopicRegister> {
            if (!current || current->deleted) return std::nullopt;
            TopicRegister changed = *current;
            if (!apply_config(pairs, changed.topic.replicas, changed.topic.config).ok() || changed == *current) return std::nullopt;
            return changed;
        },
        [this, from, id = request.correlation_id, name = std::string(alter.topic)](Now, const std::optional<TopicRegister>&) {
            const Topic* changed = catalogue.find(name);
            if (changed == nullptr) return responder.reject(from, id, no_topic(name));
            writes.respond_when_durable(from, id, TopicResponse{describe(*changed, true)});
        });
}

void Broker::State::on_delete_topic(Now now, const ConnectionId& from, const Request& request) {
    const auto& remove = std::get<DeleteTopicRequest>(request.body);
    Topic* topic = catalogue.find(remove.topic);
    if (topic == nullptr) return responder.reject(from, request.correlation_id, no_topic(remove.topic));
    if (Status status = writes.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion); !status.ok())
        return responder.reject(from, request.correlation_id, std::move(status));
    change_topic(
        now, from, request, remove.topic,
        [id = topic->description.id](const std::optional<TopicRegister>& current) -> std::optional<TopicRegister> {
            if (!current || current->deleted || current->topic.id != id) return std::nullopt;
            TopicRegister changed = *current;
            changed.deleted = true;
            return changed;
        },
        [this, from, id = request.correlation_id, topic_id = topic->description.id](Now, const std::optional<TopicRegister>&) {
            if (catalogue.find(topic_id) != nullptr)
                return responder.reject(from, id, {ErrorCode::disk_full, "the topic is deleted, but the disk of " + node_name(options) + " has no room to say so yet"});
            writes.respond_when_durable(from, id, DeleteTopicResponse{});
        });
}

// Its records are released once the entry that says so is durable.
void Broker::State::forget_topic(Topic& topic) {
    std::vector<PendingFetch> orphans;
    for (const auto& partition : topic.partitions) {
        for (PendingFetch& fetch : waiters.take(*partition)) orphans.push_back(std::move(fetch));
        replicas.remove_partition(*partition);
    }
    appender.delete_topic(topic);
    for (const PendingFetch& fetch : orphans) {
        responder.accounts().end_wait(fetch.from);
        responder.reject(fetch.from, fetch.correlation_id, topic_deleted());
    }
}

void Broker::State::apply_retention(Now now) {
    // A clock that is wrong would expire everything or nothing.
    const auto time_ms = clock.is_wall_confirmed(now) ? std::optional(now.wall_ms) : std::nullopt;
    const std::uint64_t running_ms = clock.running_ms(now);
    std::size_t moves = 0;
    bool has_ageing_records = false;
    waits_for_clock.clear();
    for (const auto& [name, topic] : catalogue.topics()) {
        for (const auto& partition : topic->partitions) {
            has_ageing_records = has_ageing_records || (partition->retention.bytes() > 0 && topic->retention().max_age_ms);
            // Of a log with replicas its leader decides, and the others follow.
            if (partition->role != nullptr && !partition->role->leads()) continue;
            const auto keep_at = [&, policy = topic->retention()](std::optional<std::uint64_t> wall_ms) {
                return partition->retention.keep_from(partition->start, partition->high_watermark, partition->end, policy, wall_ms, running_ms);
            };
            const Offset keep = keep_at(time_ms);
            if (!now.wall_is_trusted && waits_for_clock.empty() && keep_at(now.wall_ms) > keep) waits_for_clock = name;
            if (keep <= partition->start) continue;
            if (++moves > kMaxStartMoves) {
                next_retention_ms = now.monotonic_ms + 1;  // a whole interval later the same partitions might come first again
                return;
            }
            if (!writes.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok()) return;
            counters.records_expired += keep - partition->start;
            appender.move_log_start(*partition, keep);
        }
    }
    clock.set_ages_by_running_time(now, !time_ms && has_ageing_records);
}

}  // namespace sedge::node
