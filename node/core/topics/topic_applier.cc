#include "node/core/topics/topic_applier.h"

#include <cassert>
#include <utility>

#include "node/core/base/mesh_limits.h"
#include "node/core/log/topic/placement.h"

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

void TopicApplier::on_start(const Startup& startup) {
    const bool decides_alone = cluster_.decides_alone();
    for (const auto& [name, topic] : catalogue_.topics()) {
        replicas_.add_topic(*topic);
        // A topic has no register if it is older than the mesh, or if damage has taken the acceptor's state.
        if (!decides_alone || has_stored_register(topic_key(name), *topic)) continue;
        cluster_.registers().change(
            startup.now.monotonic_ms, topic_key(name),
            [value = encode_topic_register({false, topic->description})](const RegisterValue&) {
                return std::optional(value);
            },
            [](const Registers::Outcome&) {});
    }
}

bool TopicApplier::on_topic_register(Now now, const RegisterKey& key, const RegisterValue& value) {
    const auto agreed = decode_topic_register(value);
    if (!agreed) return true;
    Topic* known = catalogue_.find(agreed->topic.name);
    if (known != nullptr && !ends_topic(*agreed, *known) && needs_confirmation(*known, agreed->topic)) {
        if (std::exchange(known->confirmation, Topic::Confirmation::requested) == Topic::Confirmation::none)
            confirm_update(now, key);
        return true;
    }
    if (known != nullptr && ends_topic(*agreed, *known) && !known->is_agreed && !has_stored_register(key, *known)) {
        const bool has_capacity = writes_.ensure_capacity(now, SegmentBudget::entry_bytes(0), RoomFor::deletion).ok();
        if (!has_capacity || cluster_.registers().is_changing(key)) return false;
        confirm_update(now, key);
        return true;
    }
    const bool is_new = !agreed->deleted && (known == nullptr || ends_topic(*agreed, *known));
    if (is_new && may_have_moved_away(key, agreed->topic)) {
        confirm_update(now, key);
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

std::vector<PartitionIndex> TopicApplier::dropped_here(const Topic& topic, const TopicDescription& next) const {
    std::vector<PartitionIndex> dropped;
    if (next.placement == topic.description.placement) return dropped;
    for (PartitionIndex index; index.value < topic.description.partitions; ++index.value) {
        if (keeps(topic.description, index, options_.node_name) && !keeps(next, index, options_.node_name))
            dropped.push_back(index);
    }
    return dropped;
}

// An earlier incarnation may have known a newer placement, in which this node keeps the partition again. One read is
// enough, because what an incarnation knows of a register only moves forward.
bool TopicApplier::needs_confirmation(const Topic& topic, const TopicDescription& next) const {
    if (topic.confirmation == Topic::Confirmation::done) return false;
    return next.placement.version < topic.description.placement.version || !dropped_here(topic, next).empty();
}

// A partition without a register is led without an election. A peer that has missed its first move would make a new
// disk under the old node's name a second leader. A value that this incarnation has read from the voters is safe.
bool TopicApplier::may_have_moved_away(const RegisterKey& key, const TopicDescription& topic) const {
    if (!fencing_.may_inherit_partitions()) return false;
    if (cluster_.registers().known(key)->ballot.nonce == options_.start_nonce) return false;
    for (PartitionIndex index; index.value < topic.partitions; ++index.value) {
        if (!has_register(topic, index) && keeps(topic, index, options_.node_name)) return true;
    }
    return false;
}

// One entry for each log that this node begins, converts or drops.
std::uint64_t TopicApplier::log_entry_bytes(const TopicDescription* before, const TopicDescription& next) const {
    std::uint64_t bytes = 0;
    for (PartitionIndex index; index.value < next.partitions; ++index.value) {
        const auto state_in = [&](const TopicDescription* topic) {
            const bool is_kept =
                topic != nullptr && index.value < topic->partitions && keeps(*topic, index, options_.node_name);
            return std::pair(is_kept, is_kept && has_register(*topic, index));
        };
        const auto was = state_in(before), will_be = state_in(&next);
        if (was != will_be && (was.first || will_be.second)) bytes += kNumberEntryBytes;
    }
    return bytes;
}

// The update may be stale, and would delete records or begin a second log. So a majority of the voters must confirm it.
void TopicApplier::confirm_update(Now now, const RegisterKey& key) {
    cluster_.read_register(now, key, [this, key](Now later, const RegisterValue&) {
        const ChosenValue* known = cluster_.registers().known(key);
        const auto agreed =
            known == nullptr || known->value.empty() ? std::nullopt : decode_topic_register(known->value);
        if (!agreed) return;
        Topic* topic = catalogue_.find(agreed->topic.id);
        if (topic != nullptr) topic->confirmation = Topic::Confirmation::done;
        // StaleTopics must see a change of placement before it is applied.
        if ((topic == nullptr || agreed->deleted) && apply(later, *agreed))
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
    const std::uint64_t log_bytes = log_entry_bytes(nullptr, description);
    if (!writes_.ensure_capacity(now, SegmentBudget::entry_bytes(payload.size()) + log_bytes, RoomFor::upkeep).ok())
        return false;
    writes_.append({EntryType::topic_created, {description.id, {}}, {}, std::move(payload)});
    Topic& topic = catalogue_.add(description);
    topic.is_agreed = true;
    for (TopicListener* listener : listeners_) listener->on_topic_created(now, topic);
    replicas_.add_topic(topic);
    replicas_.review_soon(now);
    return true;
}

bool TopicApplier::alter(Now now, Topic& topic, const TopicDescription& description) {
    assert(topic.description.id == description.id);
    topic.is_agreed = true;
    if (topic.description == description) return true;
    if (description.partitions < topic.description.partitions) return true;  // a stale update
    for (TopicListener* listener : listeners_) listener->before_topic_altered(now);
    SharedBytes payload = topic_entry_payload(description);
    const std::uint64_t log_bytes = log_entry_bytes(&topic.description, description);
    if (!writes_.ensure_capacity(now, SegmentBudget::entry_bytes(payload.size()) + log_bytes, RoomFor::deletion).ok())
        return false;
    // Buffered records were accepted under the old configuration, so they precede the change in the journal.
    appender_.flush(now);
    writes_.append({EntryType::topic_altered, {description.id, {}}, {}, std::move(payload)});
    const std::vector<PartitionIndex> dropped = dropped_here(topic, description);
    for (TopicListener* listener : listeners_) listener->on_topic_altered(now, topic, description);
    topic.is_moving_until_ms = now.monotonic_ms + mesh_limits::kSilenceMs;
    topic.is_ending = false;  // see StaleTopics
    catalogue_.alter(topic, description);
    replicas_.on_topic_altered(now, topic, dropped);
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
