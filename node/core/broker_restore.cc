// Restoring the state from the journal: one checkpoint, then the entries behind it, applied as they were applied at first.
//
// What the journal lost to a damaged disk shows as gaps: they are counted and shown in the node's health, and never keep a node from
// starting with what is left.
#include <algorithm>

#include "node/core/broker_state.h"
#include "node/core/log/checkpoint.h"
#include "node/core/base/log_entries.h"
#include "node/core/log/replica_log.h"

namespace sedge::node {
namespace {

Status senseless(std::string what) { return {ErrorCode::storage_failed, "journal: " + std::move(what)}; }

}  // namespace

Status Broker::restore_checkpoint(ByteView checkpoint) {
    State& s = *state_;
    s.catalogue.clear();
    s.known_producers = 0;
    // The checkpoint's own write says what the voter remembers and who the members are.
    s.mesh.registers = s.make_registers();
    s.mesh.has_acceptor = false;
    s.mesh.stored_members.clear();
    s.mesh.life.marks = {};
    if (Status status = decode_checkpoint(checkpoint, s.catalogue); !status.ok()) return status;
    s.running = {};
    if (has_running_time(checkpoint)) s.running.begin_journaling();
    for (const auto& [name, topic] : s.catalogue.topics())
        for (const auto& partition : topic->partitions) s.known_producers += partition->producers.size();
    return {};
}

namespace {

Status restore_created(Catalogue& catalogue, ByteView payload) {
    auto topic = decode_topic(payload);
    if (!topic) return senseless("the description of a topic does not parse");
    if (catalogue.find(topic->id) != nullptr || catalogue.find(topic->name) != nullptr)
        return senseless("topic '" + topic->name + "' is made twice");
    catalogue.add(std::move(*topic));
    return {};
}

// Of a log that has replicas.
Status restore_log_entry(Partition& partition, std::size_t& known_producers, const JournalEntry& entry, ByteView payload) {
    const auto number = decode_number(payload);
    switch (entry.type) {
        case EntryType::log_made:
            if (!number) return senseless("the id of a log");
            partition.begin_log(LogId{*number}, entry.base_offset, known_producers);
            return {};
        case EntryType::truncated:
            if (!partition.cut_off(entry.base_offset, known_producers)) return senseless("committed records are cut off");
            return {};
        case EntryType::records_lost: {
            const auto lost = parse_batch_header(payload);
            if (!lost.ok() || !lost->is_lost || lost->end_offset() > partition.end) return senseless("lost records");
            if (lost->end_offset() > partition.start) partition.give_up(lost->base_offset, lost->end_offset());
            return {};
        }
        case EntryType::epoch_seen:
            if (!number || *number > UINT32_MAX) return senseless("the epoch of a log");
            partition.log->seen_epoch = std::max(partition.log->seen_epoch, Epoch{static_cast<std::uint32_t>(*number)});
            return {};
        default:
            partition.high_watermark = std::clamp(entry.base_offset, partition.high_watermark, partition.end);
            partition.on_watermark_stored(partition.high_watermark);
            return {};
    }
}

Status restore_machine_boot(LifeState& life, ByteView payload) {
    const auto boot = decode_number(payload);
    if (!boot) return senseless("the start of the machine");
    life.ended_cleanly = *boot == 0;
    if (*boot != 0) life.machine_boot = *boot;
    return {};
}

}  // namespace

Status Broker::restore_entry(const JournalEntry& entry, ByteView payload) {
    State& s = *state_;
    Partition* partition = s.catalogue.find(entry.partition);
    Topic* topic = s.catalogue.find(entry.partition.topic);
    switch (entry.type) {
        case EntryType::batch: {
            const auto header = parse_batch_header(payload);
            if (!header.ok()) return senseless("a batch: " + header.status().message);
            if (partition == nullptr) {
                ++s.restore_gaps;
                return {};
            }
            if (header->base_offset < partition->end) return senseless("a batch below the end of its partition");
            if (header->base_offset > partition->end) {
                ++s.restore_gaps;
                if (partition->log != nullptr) partition->log->is_damaged = true;
            }
            s.on_append(*topic, *partition, *header);
            if (partition->log == nullptr) partition->high_watermark = partition->end;
            s.mesh.life.ended_cleanly = false;
            return {};
        }
        case EntryType::topic_created: {
            // A name is free only once its last topic is deleted: the entry that said so is lost.
            const auto made = decode_topic(payload);
            const Topic* before = made ? s.catalogue.find(made->name) : nullptr;
            if (before != nullptr && before->description.id != made->id) {
                ++s.restore_gaps;
                s.remove_restored(*before);
            }
            return restore_created(s.catalogue, payload);
        }
        case EntryType::topic_altered: {
            auto changed = decode_topic(payload);
            if (!changed) return senseless("the description of a topic does not parse");
            if (topic == nullptr || changed->id != topic->description.id || changed->name != topic->description.name ||
                changed->partitions != topic->description.partitions) {
                ++s.restore_gaps;
                return {};
            }
            topic->description = std::move(*changed);
            return {};
        }
        case EntryType::topic_deleted:
            if (topic == nullptr) {
                ++s.restore_gaps;
                return {};
            }
            s.remove_restored(*topic);
            return {};
        case EntryType::log_start:
            if (partition == nullptr || entry.base_offset > partition->end)
                ++s.restore_gaps;
            else if (entry.base_offset > partition->start)
                partition->move_start(entry.base_offset);
            return {};
        case EntryType::checkpoint: return {};  // the state at this point is what we have
        case EntryType::log_made:
        case EntryType::truncated:
        case EntryType::epoch_seen:
        case EntryType::watermark:
        case EntryType::records_lost:
            if (partition == nullptr || (partition->log == nullptr && entry.type != EntryType::log_made)) {
                ++s.restore_gaps;
                return {};
            }
            return restore_log_entry(*partition, s.known_producers, entry, payload);
        case EntryType::acceptor_made:
        case EntryType::acceptor_record:
        case EntryType::acceptor_fence:
            s.mesh.has_acceptor = true;
            return s.mesh.registers->restore_entry(entry.type, payload) ? Status{} : senseless("the memory of a voter");
        case EntryType::members:
            if (!s.restore_members(payload)) ++s.restore_gaps;  // others tell it again
            return {};
        case EntryType::machine_boot: return restore_machine_boot(s.mesh.life, payload);
        case EntryType::running_time: {
            const auto running_ms = decode_number(payload);
            if (!running_ms) return senseless("the running time");
            s.restore_running_time(*running_ms);
            return {};
        }
        case EntryType::disk_marks: return s.mesh.life.marks.restore(payload) ? Status{} : senseless("what was heard of other disks");
    }
    return senseless("an entry of an unknown type");
}

void Broker::State::remove_restored(const Topic& topic) {
    for (const auto& each : topic.partitions) known_producers -= each->producers.size();
    catalogue.remove(TopicId(topic.description.id));
}

// A topic with one replica is nowhere else. Its own entry may be lost, but what this node remembers of its name tells what it was.
void Broker::State::restore_lost_topic(TopicId id) {
    for (const auto& [key, record] : mesh.registers->memory()) {
        const auto value = is_topic_key(key) ? decode_topic_register(record.value) : std::nullopt;
        if (!value || value->deleted || value->topic.id != id || value->topic.replicas > 1 || catalogue.find(value->topic.name) != nullptr) continue;
        catalogue.add(value->topic);
        return;
    }
}

void Broker::restore_lost(const PartitionId& id, Offset end) {
    if (state_->catalogue.find(id.topic) == nullptr) state_->restore_lost_topic(id.topic);
    Partition* partition = state_->catalogue.find(id);
    if (partition == nullptr || end <= partition->end) return;
    ++state_->restore_gaps;
    partition->end = partition->high_watermark = end;
    // Committed records may be among them: the log is not the one that is in sync any more (docs/replication.md).
    if (partition->log != nullptr) partition->log->is_damaged = true;
}

void Broker::restore_unknown_loss() {
    ++state_->restore_gaps;
    // Promises of this voter may be among it: nobody is to count on its memory any more.
    const auto& members = state_->mesh.stored_members;
    if (std::any_of(members.begin(), members.end(), [&](const Member& each) { return each.id != state_->options.node_id; }))
        state_->mesh.life.marks.note_lost_votes();
    for (const auto& [name, topic] : state_->catalogue.topics())
        for (const auto& partition : topic->partitions)
            if (partition->log != nullptr) partition->log->is_damaged = true;
}

}  // namespace sedge::node
