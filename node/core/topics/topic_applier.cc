#include "node/core/topics/topic_applier.h"

#include <cassert>

namespace sedge::node {
namespace {

SharedBytes topic_entry_payload(const TopicDescription& topic) {
    Buffer bytes;
    encode_topic(topic, bytes);
    return SharedBytes::take(std::move(bytes));
}

// True if the register says that this topic is deleted, or that its name belongs to another topic now.
bool ends_topic(const TopicRegister& value, const Topic& topic) {
    return value.deleted || value.topic.id != topic.description.id;
}

}  // namespace

void TopicApplier::start(Now now) {
    const bool decides_alone = cluster_.decides_alone();
    for (const auto& [name, topic] : catalogue_.topics()) {
        replicas_.add_topic(*topic);
        // A topic has no register if it is older than the mesh, or if damage has taken the acceptor's state.
        if (!decides_alone || has_stored_register(topic_key(name), *topic)) continue;
        cluster_.registers().change(
            now.monotonic_ms, topic_key(name),
            [value = encode_topic_register({false, topic->description})](const RegisterValue&) {
                return std::optional(value);
            },
            [](const Registers::Outcome&) {});
    }
}

bool TopicApplier::on_topic_register(Now now, const RegisterKey& key, const RegisterValue& value) {
    const auto agreed = decode_topic_register(value);
    if (!agreed) return true;
    const Topic* known = catalogue_.find(agreed->topic.name);
    if (known != nullptr && ends_topic(*agreed, *known) && !known->is_agreed && !has_stored_register(key, *known)) {
        const bool has_capacity = writes_.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok();
        if (!has_capacity || cluster_.registers().is_changing(key)) return false;
        confirm_deletion(now, key);
        return true;
    }
    if (!apply(now, *agreed)) return false;
    cluster_.registers().remember(key);
    return true;
}

// A topic is stored together with its register, so that a stale update cannot delete it after a restart. Damage may
// have taken the register.
bool TopicApplier::has_stored_register(const RegisterKey& key, const Topic& topic) const {
    const RegisterValue* stored = cluster_.registers().remembered(key);
    const auto value = stored == nullptr ? std::nullopt : decode_topic_register(*stored);
    return value && value->topic.id == topic.description.id;
}

// The update may be stale, and deleting a topic deletes its records. So a majority of the voters must confirm it.
void TopicApplier::confirm_deletion(Now now, const RegisterKey& key) {
    cluster_.read_register(now, key, [this, key](Now later, const RegisterValue&) {
        const ChosenValue* known = cluster_.registers().known(key);
        const auto agreed =
            known == nullptr || known->value.empty() ? std::nullopt : decode_topic_register(known->value);
        if (!agreed) return;
        if (apply(later, *agreed))
            cluster_.registers().remember(key);
        else
            cluster_.retry_update(key);
    });
}

bool TopicApplier::apply(Now now, const TopicRegister& value) {
    Topic* known = catalogue_.find(value.topic.name);
    if (known != nullptr && !ends_topic(value, *known)) return alter(now, *known, value.topic);
    if (known != nullptr && !remove(now, *known)) return false;
    return value.deleted || create(now, value.topic);
}

bool TopicApplier::create(Now now, const TopicDescription& description) {
    assert(catalogue_.find(description.name) == nullptr);
    SharedBytes payload = topic_entry_payload(description);
    const std::uint64_t log_bytes =
        description.replicas > 1 ? description.partitions * SegmentBudget::entry_bytes(sizeof(LogId)) : 0;
    if (!writes_.ensure_capacity(now, SegmentBudget::entry_bytes(payload.size()) + log_bytes, RoomFor::upkeep).ok())
        return false;
    writes_.append({EntryType::topic_created, {description.id, {}}, {}, std::move(payload)});
    Topic& topic = catalogue_.add(description);
    topic.is_agreed = true;
    for (TopicListener* listener : listeners_) listener->on_topic_created(now, topic);
    fencing_.on_topic_learned(now);
    replicas_.add_topic(topic);
    replicas_.review_soon(now);
    return true;
}

bool TopicApplier::alter(Now now, Topic& topic, const TopicDescription& description) {
    assert(topic.description.id == description.id);
    topic.is_agreed = true;
    if (topic.description == description) return true;
    if (description.partitions < topic.description.partitions) return true;  // a stale update
    SharedBytes payload = topic_entry_payload(description);
    const std::uint64_t log_bytes = (description.partitions - topic.description.partitions) * kNumberEntryBytes;
    if (!writes_.ensure_capacity(now, SegmentBudget::entry_bytes(payload.size()) + log_bytes, RoomFor::deletion).ok())
        return false;
    // Buffered records were accepted under the old configuration, so they precede the change in the journal.
    appender_.flush(now);
    writes_.append({EntryType::topic_altered, {description.id, {}}, {}, std::move(payload)});
    catalogue_.alter(topic, description);
    replicas_.on_topic_altered(topic);
    replicas_.review_soon(now);
    return true;
}

bool TopicApplier::remove(Now now, Topic& topic) {
    if (!writes_.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok()) return false;
    appender_.flush(now);
    for (const auto& partition : topic.partitions) replicas_.remove_partition(*partition);
    for (TopicListener* listener : listeners_) listener->on_topic_deleted(topic);
    appender_.delete_topic(topic);
    return true;
}

}  // namespace sedge::node
