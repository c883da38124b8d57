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
    std::set<RegisterKey> without_room;
    for (const RegisterKey& key : cluster.take_updates()) {
        const ChosenValue* known = cluster.registers().known(key);
        const RegisterValue value = known == nullptr ? RegisterValue() : known->value;
        if (value.empty()) continue;
        if (is_topic_key(key)) {
            // What gives room back must not wait for what needs it.
            if (!without_room.contains(key) && !apply_topic_news(now, key, value)) without_room.insert(key);
        } else if (const auto partition = partition_of_register(key)) {
            replicas.on_partition_register(now, *partition, value);
        } else if (const auto node = node_of_life(key)) {
            fencing.on_node_register(now, *node, value);
        } else if (key == kFeatureLevelKey) {
            cluster.on_feature_level(value);
        } else if (key == kVotersKey) {
            fencing.review(now);
        }
    }
    for (const RegisterKey& key : without_room) cluster.retry_update(key);
}

// False: again in a later turn.
bool Broker::State::apply_topic_news(Now now, const RegisterKey& key, const RegisterValue& value) {
    const auto topic = decode_topic_register(value);
    if (!topic) return true;
    const Topic* known = catalogue.find(topic->topic.name);
    const bool ends_it = known != nullptr && (topic->deleted || known->description.id != topic->topic.id);
    if (ends_it && !known->is_agreed && !is_backed_by_memory(key, *known)) {
        const bool has_room = writes.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok();
        if (!has_room || cluster.registers().is_changing(key)) return false;
        ask_before_deletion(now, key);
        return true;
    }
    if (!apply_topic(now, *topic)) return false;
    cluster.registers().remember(key);
    return true;
}

// Each topic is stored together with what was agreed about its name, so that no older rumour deletes it after a restart. Damage may have taken that.
bool Broker::State::is_backed_by_memory(const RegisterKey& key, const Topic& topic) const {
    const RegisterValue* remembered = cluster.registers().remembered(key);
    const auto value = remembered == nullptr ? std::nullopt : decode_topic_register(*remembered);
    return value && value->topic.id == topic.description.id;
}

// Records go with their topic, so a majority has to say that it is over.
void Broker::State::ask_before_deletion(Now now, const RegisterKey& key) {
    cluster.read_register(now, key, [this, key](Now later, const RegisterValue&) {
        const ChosenValue* known = cluster.registers().known(key);
        const auto agreed = known == nullptr || known->value.empty() ? std::nullopt : decode_topic_register(known->value);
        if (!agreed) return;
        if (apply_topic(later, *agreed))
            cluster.registers().remember(key);
        else
            cluster.retry_update(key);
    });
}

bool Broker::State::apply_topic(Now now, const TopicRegister& value) {
    Topic* known = catalogue.find(value.topic.name);
    const bool is_other = known != nullptr && known->description.id != value.topic.id;
    if (known != nullptr && (value.deleted || is_other)) {
        if (!writes.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok()) return false;
        appender.flush(now);
        monitor->on_topic_deleted(*known);
        forget_topic(*known);
        known = nullptr;
    }
    if (value.deleted) return true;
    if (known == nullptr) return add_topic(now, value.topic);
    known->is_agreed = true;
    if (known->description == value.topic) return true;
    SharedBytes payload = encoded(value.topic);
    if (!writes.ensure_capacity(now, SegmentBudget::entry_bytes(payload.size()), RoomFor::deletion).ok()) return false;
    // Records of this turn were accepted under the old configuration: they stand before the change.
    appender.flush(now);
    writes.append({EntryType::topic_altered, {value.topic.id, {}}, {}, std::move(payload)});
    known->description = value.topic;
    replicas.on_topic_altered(*known);
    return true;
}

bool Broker::State::add_topic(Now now, const TopicDescription& description) {
    SharedBytes payload = encoded(description);
    const std::uint64_t logs = description.replicas > 1 ? description.partitions * SegmentBudget::entry_bytes(8) : 0;
    if (!writes.ensure_capacity(now, SegmentBudget::entry_bytes(payload.size()) + logs, RoomFor::upkeep).ok()) return false;
    writes.append({EntryType::topic_created, {description.id, {}}, {}, std::move(payload)});
    Topic& added = catalogue.add(description);
    added.is_agreed = true;
    monitor->on_topic_created(now, added);
    fencing.on_topic_learned(now);
    replicas.add_topic(added);
    replicas.review_soon(now);
    return true;
}

}  // namespace sedge::node
