// What is agreed about topics and partitions, applied to what this node keeps. Everything here may come twice and late.
#include <algorithm>
#include <set>

#include "node/core/broker_monitor.h"
#include "node/core/base/log_entries.h"
#include "node/core/log/placement.h"

namespace sedge::node {
namespace {

SharedBytes encoded(const TopicDescription& topic) {
    Buffer bytes;
    encode_topic(topic, bytes);
    return SharedBytes::take(std::move(bytes));
}

}  // namespace

void Broker::State::apply_news(Now now) {
    if (mesh.news.empty()) return;  // nearly always: a new list would cost more than all else here
    std::set<RegisterKey> without_room;
    for (const RegisterKey& key : std::exchange(mesh.news, {})) {
        const ChosenValue* known = mesh.registers->known(key);
        const RegisterValue value = known == nullptr ? RegisterValue() : known->value;
        if (value.empty()) continue;
        if (is_topic_key(key)) {
            // What gives room back must not wait for what needs it.
            if (!without_room.contains(key) && !apply_topic_news(now, key, value)) without_room.insert(key);
        } else if (const auto partition = partition_of_register(key)) {
            apply_partition(now, *partition, value);
        } else if (const auto node = node_of_life(key)) {
            apply_life(now, *node, value);
        } else if (key == kFeatureLevelKey) {
            apply_feature_level(value);
            mesh.registers->remember(key);
        } else if (key == kVotersKey) {
            review_life(now);
        }
    }
    std::copy(without_room.begin(), without_room.end(), std::back_inserter(mesh.news));
}

// False: again in a later turn.
bool Broker::State::apply_topic_news(Now now, const RegisterKey& key, const RegisterValue& value) {
    const auto topic = decode_topic_register(value);
    if (!topic) return true;
    const Topic* known = catalogue.find(topic->topic.name);
    const bool ends_it = known != nullptr && (topic->deleted || known->description.id != topic->topic.id);
    if (ends_it && !known->is_agreed && !is_backed_by_memory(key, *known)) {
        const bool has_room = make_room(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok();
        if (!has_room || mesh.registers->is_changing(key)) return false;
        ask_before_deletion(now, key);
        return true;
    }
    if (!apply_topic(now, *topic)) return false;
    mesh.registers->remember(key);
    return true;
}

// Each topic is stored together with what was agreed about its name, so that no older rumour deletes it after a restart. Damage may have taken that.
bool Broker::State::is_backed_by_memory(const RegisterKey& key, const Topic& topic) const {
    const RegisterValue* remembered = mesh.registers->remembered(key);
    const auto value = remembered == nullptr ? std::nullopt : decode_topic_register(*remembered);
    return value && value->topic.id == topic.description.id;
}

// Records go with their topic, so a majority has to say that it is over.
void Broker::State::ask_before_deletion(Now now, const RegisterKey& key) {
    mesh.registers->change(
        now.monotonic_ms, key, [](const RegisterValue&) { return std::nullopt; },
        [this, key](const Registers::Outcome&) {
            mesh.finished.emplace_back([this, key](Now later) {
                const ChosenValue* known = mesh.registers->known(key);
                const auto agreed = known == nullptr || known->value.empty() ? std::nullopt : decode_topic_register(known->value);
                if (!agreed) return;
                if (apply_topic(later, *agreed))
                    mesh.registers->remember(key);
                else
                    mesh.news.push_back(key);
            });
        });
}

bool Broker::State::apply_topic(Now now, const TopicRegister& value) {
    Topic* known = catalogue.find(value.topic.name);
    const bool is_other = known != nullptr && known->description.id != value.topic.id;
    if (known != nullptr && (value.deleted || is_other)) {
        if (!make_room(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok()) return false;
        close_batches(now);
        add_entry({EntryType::topic_deleted, {known->description.id, {}}, {}, {}});
        turn_syncs = true;
        monitor->on_topic_deleted(*known);
        forget_topic(*known);
        known = nullptr;
    }
    if (value.deleted) return true;
    if (known == nullptr) return add_topic(now, value.topic);
    known->is_agreed = true;
    if (known->description == value.topic) return true;
    SharedBytes payload = encoded(value.topic);
    if (!make_room(now, SegmentBudget::entry_bytes(payload.size()), RoomFor::deletion).ok()) return false;
    // Records of this turn were accepted under the old configuration: they stand before the change.
    close_batches(now);
    add_entry({EntryType::topic_altered, {value.topic.id, {}}, {}, std::move(payload)});
    turn_syncs = true;
    known->description = value.topic;
    for (const auto& partition : known->partitions)
        if (partition->role != nullptr && partition->role->leader)
            partition->role->leader->replicas.set_min_insync(value.topic.config.min_insync);
    return true;
}

bool Broker::State::add_topic(Now now, const TopicDescription& description) {
    SharedBytes payload = encoded(description);
    const std::uint64_t logs = description.replicas > 1 ? description.partitions * SegmentBudget::entry_bytes(8) : 0;
    if (!make_room(now, SegmentBudget::entry_bytes(payload.size()) + logs, RoomFor::upkeep).ok()) return false;
    add_entry({EntryType::topic_created, {description.id, {}}, {}, std::move(payload)});
    turn_syncs = true;
    Topic& added = catalogue.add(description);
    added.is_agreed = true;
    monitor->on_topic_created(now, added);
    // Topics arrive in pages. While they keep coming, more may follow.
    if (mesh.life.stage == LifeState::Stage::settled && !mesh.life.knows_topics)
        mesh.life.next_ms = std::max(mesh.life.next_ms, now.monotonic_ms + life_limits::kNewsMs);
    make_roles(added);
    if (mesh.replicated_partitions > 0) mesh.next_roles_ms = now.monotonic_ms;
    return true;
}

bool Broker::State::keeps_here(const Topic& topic, PartitionIndex partition) const {
    return keeps(topic.description, partition, options.node_name);
}

void Broker::State::make_roles(Topic& topic) {
    if (topic.description.replicas < 2) {
        topic.is_local = std::all_of(topic.partitions.begin(), topic.partitions.end(),
                                     [&](const auto& each) { return keeps_here(topic, each->id.partition); });
        return;
    }
    topic.is_local = false;
    for (const auto& partition : topic.partitions) {
        if (!keeps_here(topic, partition->id.partition)) continue;
        partition->role = std::make_unique<ReplicaRole>();
        ++mesh.replicated_partitions;
        // Its register may have come before the topic did.
        if (const ChosenValue* known = mesh.registers->known(partition_key(partition->id)); known != nullptr && !known->value.empty()) {
            partition->role->chosen = decode_partition_register(known->value);
            partition->role->was_read = partition->role->chosen.has_value();
        }
        if (partition->log != nullptr) {
            partition->role->epoch_durable = true;
            continue;
        }
        partition->role->comparison.trust();
        if (!segment.is_open()) {  // a start: the checkpoint that begins its first segment stores the log
            partition->begin_log(LogId{random.next()}, Offset{}, known_producers);
            continue;
        }
        // A new topic's log, or one whose entry was lost with the end of a process.
        const LogId id{random.next()};
        partition->begin_log(id, Offset{}, known_producers);
        add_entry({EntryType::log_made, partition->id, Offset{}, encode_number(id.value)});
        turn_syncs = true;
        touch(*partition);  // nobody hears of it before it is durable
    }
    if (mesh.replicated_partitions > 0) mesh.next_roles_ms = std::min(mesh.next_roles_ms, mesh.started_ms);
}

void Broker::State::apply_partition(Now now, const PartitionId& id, ByteView value) {
    Partition* partition = catalogue.find(id);
    if (partition == nullptr || partition->role == nullptr) return;
    auto chosen = decode_partition_register(value);
    if (!chosen) return;
    ReplicaRole& role = *partition->role;
    const Replica self = replica_here(*partition);
    const bool is_put_out = role.chosen && role.chosen->in_sync(self) && !chosen->in_sync(self);
    monitor->on_register(now, *partition, *chosen);
    role.chosen = std::move(*chosen);
    role.was_read = true;
    review(now, *partition);
    // The leader took this node for dead, or for too slow, and may have forgotten it.
    if (is_put_out && role.follower && role.follower->accepted) ask_to_follow(now, *partition);
}

}  // namespace sedge::node
