#include "node/core/replication/replica_manager.h"

#include <algorithm>
#include <cassert>
#include <memory>
#include <utility>

#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_register.h"
#include "node/core/replication/own_replica.h"

namespace sedge::node {

ReplicaManager::ReplicaManager(const CoreContext& context, Cluster& cluster, PeerSender& peers, Responder& responder,
                               DiskReads& reads, WriteQueue& writes, LogAppender& appender, DiskHistory& disks,
                               UncleanRecovery& recovery, StreamPublisher& publisher)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      catalogue_(context.catalogue),
      cluster_(cluster),
      writes_(writes),
      appender_(appender),
      disks_(disks),
      recovery_(recovery),
      publisher_(publisher),
      outbox_(peers),
      proposer_(context.options, context.catalogue, cluster, *this),
      transfer_(context.options, context.lifecycle, context.catalogue, cluster, writes, proposer_, counters_),
      damage_(context.options, context.catalogue, cluster, transfer_, listeners_),
      stream_(context, cluster, reads, catch_up_, throttle_, outbox_, publisher, damage_, listeners_, counters_),
      heartbeats_(context.options, context.catalogue, cluster, peers, stream_),
      lease_(context.options, timer_, stream_),
      delayed_(context.options, context.catalogue, cluster, responder, proposer_, lease_, listeners_, counters_),
      isr_(context.options, context.catalogue, cluster, proposer_, counters_),
      leader_(context.options, cluster, appender, transfer_, stream_, delayed_, isr_, listeners_),
      follower_(context.options, context.catalogue, cluster, reads, writes, appender, catch_up_, outbox_, listeners_,
                counters_),
      comparer_(context.options, context.catalogue, cluster, peers, proposer_, counters_),
      roles_(context.options, writes, appender, delayed_),
      election_(context.options, context.lifecycle, cluster, timer_, proposer_, transfer_, leader_, comparer_, roles_,
                counters_),
      moves_(context.options, context.catalogue, cluster, proposer_, transfer_, throttle_, listeners_, counters_) {}

// --- Topics ---

void ReplicaManager::add_topic(Topic& topic) {
    topic.is_local = true;
    topic.has_roles = false;
    for (const auto& partition : topic.partitions) {
        const PartitionIndex index = partition->id.partition;
        const bool is_kept = keeps(topic.description, index, options_.node_name);
        const bool is_elected = has_register(topic.description, index);
        const std::uint32_t version = placement_version(topic.description, index);
        partition->is_elsewhere = !is_kept;
        topic.is_local = topic.is_local && is_kept && !is_elected;
        if (is_kept && is_elected && partition->role == nullptr) add_role(*partition, version > 0);
        if (partition->role == nullptr) continue;
        partition->role->on_placement(version, is_moving(topic.description, index));
        topic.has_roles = true;
    }
    if (topic.has_roles) timer_.run_no_later_than(lifecycle_.started_ms());
}

void ReplicaManager::add_role(Partition& partition, bool has_moved) {
    assert(partition.role == nullptr);
    partition.role = std::make_unique<ReplicaRole>();
    ReplicaRole& role = *partition.role;
    ++partitions_;
    // The partition's register may have arrived before the topic's.
    if (const ChosenValue* known = cluster_.registers().known(partition_key(partition.id))) {
        if (auto chosen = partition_register_in(known->value)) role.on_chosen(std::move(*chosen));
    }
    if (partition.log != nullptr) return role.on_epoch_durable();
    // The replica is new, or the entry of its log was lost in a crash. No peer hears of the log before it is durable.
    role.comparison.trust();
    if (has_moved && partition.end > Offset{}) return appender_.adopt_log(partition);
    appender_.begin_log(partition, Offset{});
    // An earlier log of the partition may have been dropped here, which released all offsets.
    if (has_moved && writes_.segment().is_open()) writes_.release_when_durable({partition.id, Offset{}});
}

void ReplicaManager::on_topic_altered(Now now, Topic& topic, const std::vector<PartitionIndex>& dropped) {
    for (const PartitionIndex index : dropped) drop_replica(now, *topic.partition(index));
    add_topic(topic);
    for (const auto& partition : topic.partitions) {
        if (partition->role == nullptr || !partition->role->has_leader_role()) continue;
        LeaderRole& leader = partition->role->leader();
        leader.replicas.set_min_insync(topic.description.config.min_insync);
        if (partition->role->placement() == 0) continue;
        for (auto at = leader.followers.begin(); at != leader.followers.end();) {
            const auto& [node, progress] = *at++;
            if (keeps(topic.description, partition->id.partition, cluster_.name_of(node))) continue;
            leader.replicas.forget({node, progress.log()});
            stream_.drop_follower(now, node, *partition);
        }
    }
}

void ReplicaManager::drop_replica(Now now, Partition& partition) {
    remove_partition(partition);
    partition.role.reset();
    partition.is_elsewhere = true;
    appender_.drop_log(partition);
    ++counters_.logs_dropped;
    listeners_.high_watermark->on_high_watermark(now, partition);  // sends the waiting fetches to the leader
}

void ReplicaManager::remove_partition(Partition& partition) {
    if (partition.role == nullptr) return;
    if (partition.role->has_leader_role()) delayed_.reject_all(partition);
    assert(partitions_ > 0);
    --partitions_;
}

// --- Registers ---

void ReplicaManager::on_partition_register(Now now, const PartitionId& id, ByteView value) {
    Partition* partition = catalogue_.find(id);
    if (partition == nullptr) return;
    if (Topic& topic = *catalogue_.find(id.topic); is_moving(topic.description, id.partition))
        topic.is_moving_until_ms = now.monotonic_ms + mesh_limits::kSilenceMs;
    if (partition->role == nullptr) return;
    auto chosen = decode_partition_register(value);
    if (!chosen) return;
    ReplicaRole& role = *partition->role;
    const Replica self = own_replica(options_, *partition);
    const bool has_left_isr = role.chosen() && role.chosen()->in_sync(self) && !chosen->in_sync(self);
    listeners_.registers->on_register(now, *partition, *chosen);
    if (!chosen->resigned) proposer_.pacer().on_changed_by(now.monotonic_ms, chosen->leader);
    if (chosen->epoch > role.epoch()) proposer_.pacer().end_handover(id);
    role.on_chosen(std::move(*chosen));
    review_role(now, *partition);
    // The leader took this node for dead or too slow, and may have forgotten its progress.
    if (has_left_isr && role.has_follower_role() && role.follower().is_storing())
        follower_.request_records(now, *partition);
}

void ReplicaManager::on_proposal_finished(Now now, Partition& partition, const RegisterValue& value) {
    const auto outcome = partition_register_in(value);
    if (outcome && lease_.on_register_read(*partition.role, *outcome)) delayed_.release_confirmed(now, partition);
    // Another node may have changed the register again meanwhile.
    const ChosenValue* known = cluster_.registers().known(partition_key(partition.id));
    on_partition_register(now, partition.id, known == nullptr ? value : known->value);
    if (!partition.role->chosen()) review_role(now, partition);
}

void ReplicaManager::resume_elections(Now now) {
    while (const auto id = proposer_.pacer().next()) {
        Partition* partition = catalogue_.find(*id);
        if (partition == nullptr || partition->role == nullptr) continue;
        review_role(now, *partition);
        if (partition->role->leads()) transfer_.on_turn(now, *partition);
    }
}

void ReplicaManager::review_role(Now now, Partition& partition) {
    election_.review(now, *catalogue_.find(partition.id.topic), partition);
}

// --- Requests ---

void ReplicaManager::acknowledge(Now now, Partition& partition, const ConnectionId& to, std::uint64_t correlation_id,
                                 Acks acks, Offset end, const ProduceResponse& response, bool may_merge) {
    delayed_.acknowledge(now, partition, to, correlation_id, acks, end, response, may_merge);
}

void ReplicaManager::reject_as_leader(Partition& partition, const ConnectionId& to, std::uint64_t correlation_id,
                                      Status status, std::optional<Offset> next_offset) {
    delayed_.reject(partition, to, correlation_id, std::move(status), next_offset);
}

std::uint64_t ReplicaManager::confirmed_round(Now now, const Partition& partition) const {
    return lease_.confirmed_round(now, partition.role->leader());
}

// --- Peer messages ---

bool ReplicaManager::on_follows(Now now, const PeerEnvelope& envelope) {
    const auto follows = decode_follows(envelope.payload);
    if (!follows) return false;
    // An unknown node keeps no partition that this node knows of.
    if (cluster_.member(envelope.from) == nullptr) return true;
    outbox_.on_request_from(envelope.from, envelope.from_nonce);
    for (const Follow& each : *follows) on_follow(now, envelope.from, each);
    return true;
}

void ReplicaManager::on_follow(Now now, NodeId from, const Follow& follow) {
    Partition* partition = catalogue_.find(follow.partition);
    if (partition == nullptr || partition->role == nullptr) return;
    const Topic& topic = *catalogue_.find(follow.partition.topic);
    ReplicaRole& role = *partition->role;
    const bool is_for_this_leader = role.has_leader_role() && follow.epoch == role.epoch();
    if (is_for_this_leader && role.is_epoch_durable()) {
        if (!keeps(topic.description, follow.partition.partition, cluster_.name_of(from))) return;
        leader_.on_follow(now, *partition, from, outbox_.requesting_incarnation(from), follow);
        publisher_.on_follower(now.monotonic_ms, from);
    } else if (is_for_this_leader || follow.epoch > role.epoch()) {
        // The follower may learn of an epoch before its leader has stored it. The request is kept, because all
        // producers would wait for its repetition. The sender need not be a replica in this node's description of the
        // topic: an older disk has an older description, and must still compare its log with the whole ISR.
        role.keep_early_follow(from, follow);
        if (is_comparing_logs(options_, *partition)) election_.review(now, topic, *partition);
    }
}

bool ReplicaManager::on_progress(Now now, const PeerEnvelope& envelope) {
    const auto reports = decode_progress(envelope.payload);
    if (!reports) return false;
    for (const Progress& each : *reports) {
        Partition* partition = catalogue_.find(each.partition);
        if (is_led_here(partition)) leader_.on_progress(now, *partition, envelope.from, each);
    }
    return true;
}

bool ReplicaManager::on_chunks(Now now, const PeerEnvelope& envelope, InboundMessage& message) {
    const auto chunks = decode_chunks(envelope.payload);
    if (!chunks) return false;
    // On a slow link, a response to an earlier incarnation may still arrive. It begins where the log ended then, and
    // would make the present log seem too long.
    const bool is_for_other_incarnation = envelope.asked_by != 0 && envelope.asked_by != options_.start_nonce;
    std::size_t next_frame = 1;
    std::vector<SharedBytes> frames;
    for (const Chunk& chunk : *chunks) {
        if (chunk.frames > message.frames() - next_frame) return false;
        frames.clear();
        for (std::uint32_t i = 0; i < chunk.frames; ++i) frames.push_back(message.share(next_frame++));
        if (chunk.lineage && is_for_other_incarnation) continue;
        follower_.on_chunk(now, envelope.from, envelope.from_nonce, chunk, frames);
    }
    return true;
}

bool ReplicaManager::on_log_state(Now now, const PeerEnvelope& envelope) {
    const auto state = decode_log_state(envelope.payload);
    if (!state) return false;
    Partition* partition = catalogue_.find(state->partition);
    const bool has_role = partition != nullptr && partition->role != nullptr;
    if (has_role && state->log != LogId{} && comparer_.on_log_state(now, *partition, envelope.from, *state))
        review_role(now, *partition);
    recovery_.on_log_state(now, envelope.from, *state);
    return true;
}

// --- The journal ---

void ReplicaManager::on_replicated_append(Partition& partition) {
    if (!partition.role->has_leader_role() || partition.role->leader().followers.empty()) return;
    if (partition.role->is_moving()) stream_.on_produced(partition);
    stream_.queue(partition);
}

void ReplicaManager::on_log_durable(Now now, Partition& partition, const WrittenEnd& written) {
    ReplicaRole& role = *partition.role;
    assert(written.epoch <= role.epoch());
    // The present role counts only from its own first write.
    if (written.epoch != role.epoch()) return;
    role.on_epoch_durable();
    if (role.has_leader_role()) {
        role.leader().replicas.on_own_durable(written.end);
        stream_.queue(partition);  // a follower may wait for records that can be read from the disk only now
        for (const auto& [from, follow] : role.take_early_follows()) on_follow(now, from, follow);
        leader_.on_own_progress(now, partition);
    } else if (role.has_follower_role()) {
        follower_.on_log_durable(now, partition, written.end);
    } else {
        review_role(now, partition);  // the log is new
    }
}

// The transfer of leadership must begin before the rest of the capacity is used up.
void ReplicaManager::on_nearly_full(Now now) {
    if (cluster_.can_store(options_.node_id)) review_soon(now);
}

// --- Time ---

void ReplicaManager::review_soon(Now now) {
    if (partitions_ > 0) timer_.run_at(now.monotonic_ms);
}

void ReplicaManager::on_tick(Now now) {
    if (now.monotonic_ms >= timer_.next_ms()) review_all(now);
    if (lifecycle_.is_shutting_down()) continue_shutdown(now);
}

std::uint64_t ReplicaManager::next_tick_ms() const { return std::min(timer_.next_ms(), catch_up_.next_ms()); }

void ReplicaManager::review_all(Now now) {
    transfer_.check_disk(now);
    const bool was_paused = timer_.was_paused(now);
    // A node that has advertised a disk problem must withdraw it, even if it keeps no replicated partition any more.
    timer_.on_review(now, partitions_ > 0 || !cluster_.can_store(options_.node_id));
    leader_.begin_review(now);
    std::string damage_label;
    for (const auto& [name, topic] : catalogue_.topics()) {
        if (!topic->has_roles) continue;
        for (const auto& partition : topic->partitions) {
            if (partition->role == nullptr) continue;
            if (was_paused && partition->role->has_leader_role()) partition->role->leader().rounds.on_pause();
            review(now, *topic, *partition, damage_label);
        }
    }
    moves_.end_review(now);
    heartbeats_.tick(now);
    cluster_.set_own_label(kDamageLabel, std::move(damage_label));
}

// Only the election changes the role. The other parts at most propose a change.
void ReplicaManager::review(Now now, const Topic& topic, Partition& partition, std::string& damage_label) {
    election_.review(now, topic, partition);
    if (partition.role->leads()) {
        leader_.review(now, partition);
        damage_.review(now, topic, partition, damage_label);
        transfer_.review(now, partition);
        moves_.review(now, topic, partition);
        transfer_.restore_preferred(now, topic, partition);
    } else if (partition.role->has_follower_role()) {
        follower_.review(now, partition);
        recovery_.consider(now, topic, partition);
    }
}

// --- Health ---

void ReplicaManager::add_problems(Now now, std::vector<HealthProblem>& all) const {
    transfer_.add_disk_problems(all);
    damage_.add_problems(all);
    moves_.add_problems(now, all);
}

// --- Shutdown ---

void ReplicaManager::begin_shutdown(Now now) {
    transfer_.begin_shutdown(now);
    continue_shutdown(now);
}

void ReplicaManager::continue_shutdown(Now now) {
    if (has_left_ || !transfer_.resign_all(now)) return;
    has_left_ = true;
    if (partitions_ > 0) disks_.store_clean_shutdown(now);
    cluster_.membership().leave();
}

}  // namespace sedge::node
