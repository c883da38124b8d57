// Going on without any log that was in sync (docs/replication.md). When every disk that had all acknowledged records is lost, the partition has no
// leader, and waits: one of them may come back. A user who knows better accepts the loss, and then the log that has most goes on; topics with
// durability=os accept it by themselves, once every log of the ISR is known to have been replaced.
//
// The node that is asked reads the register, asks everybody who keeps the partition what is there, and proposes the best log as the new ISR.
// Whoever of the old ISR shows up meanwhile has changed the register, and the proposal fails. The next leader begins beyond every end that
// anybody remembers: what is missing stands in its log as lost, so that no offset ever names two records.
#include <algorithm>

#include "node/core/broker_state.h"
#include "node/core/log/placement.h"

namespace sedge::node {
namespace {

bool has_more(const LogState& a, const LogState& b) {
    return std::pair(a.last_epoch, a.end) > std::pair(b.last_epoch, b.end);
}

}  // namespace

// --- The request ---

void Broker::State::on_recover_topic(Now now, const ConnectionId& from, const Request& request) {
    const auto& recover = std::get<RecoverTopicRequest>(request.body);
    const Topic* topic = catalogue.find(recover.topic);
    if (topic == nullptr) return refuse(from, request.correlation_id, no_topic(recover.topic));
    if (recover.partition && recover.partition->value >= topic->partitions.size())
        return refuse(from, request.correlation_id, no_partition(*topic));
    if (!recover.accept_loss)
        return refuse(from, request.correlation_id, {ErrorCode::bad_request, "this gives up acknowledged records: 'accept_loss' must be true"});
    if (topic->description.replicas < 2)
        return refuse(from, request.correlation_id, {ErrorCode::invalid_config, "the topic has one replica: there is nothing to recover from"});
    if (!has_majority(now))
        return refuse(from, request.correlation_id, {ErrorCode::unconfirmed, "nothing was done: " + advice_without_majority()});
    if (!accounts.begin_wait(from))
        return refuse(from, request.correlation_id, {ErrorCode::busy, "too many requests wait; wait for their answers first"});
    const std::uint64_t ticket = ++mesh.last_ticket;
    RecoverRequest& asked = mesh.recover_requests[ticket];
    asked = {from, request.correlation_id, 1, {}, {}};  // one more than are under way, until all have begun
    for (const auto& partition : topic->partitions) {
        if (recover.partition && partition->id.partition != *recover.partition) continue;
        if (mesh.recoveries.contains(partition->id)) {
            asked.failure = {ErrorCode::busy, "a recovery of the partition is under way; try again"};
            continue;
        }
        ++asked.open;
        mesh.recoveries[partition->id].only_damaged = recover.damaged;
        begin_recovery(now, partition->id, ticket);
    }
    end_recovery_request(ticket);
}

void Broker::State::end_recovery_request(std::uint64_t ticket) {
    const auto found = mesh.recover_requests.find(ticket);
    if (found == mesh.recover_requests.end() || --found->second.open > 0) return;
    const RecoverRequest done = std::move(found->second);
    mesh.recover_requests.erase(found);
    accounts.end_wait(done.from);
    if (!done.failure.ok()) return refuse(done.from, done.correlation_id, done.failure);
    answer(done.from, done.correlation_id, done.recovered);
}

// --- One partition ---

void Broker::State::begin_recovery(Now now, const PartitionId& id, std::uint64_t ticket) {
    Recovery& recovery = mesh.recoveries[id];
    recovery.request = ticket;
    if (ticket != 0) recovery.give_up_ms = now.monotonic_ms + mesh_limits::kConfirmWithinMs;
    mesh.registers->change(
        now.monotonic_ms, partition_key(id), [](const RegisterValue&) { return std::nullopt; },
        [this, id, is_over = recovery.is_over](const Registers::Outcome& outcome) {
            mesh.finished.emplace_back([this, id, is_over, value = outcome.chosen.value](Now later) {
                if (!*is_over) ask_for_logs(later, id, value);
            });
        },
        recovery.is_over);
}

void Broker::State::end_recovery(const PartitionId& id, Status failure, const std::vector<RecoveredPartition>& recovered) {
    const std::uint64_t ticket = mesh.recoveries.at(id).request;
    *mesh.recoveries.at(id).is_over = true;
    mesh.recoveries.erase(id);
    if (ticket == 0) return;
    RecoverRequest& asked = mesh.recover_requests.at(ticket);
    if (!failure.ok()) asked.failure = std::move(failure);
    asked.recovered.partitions.insert(asked.recovered.partitions.end(), recovered.begin(), recovered.end());
    end_recovery_request(ticket);
}

void Broker::State::ask_for_logs(Now now, const PartitionId& id, ByteView value) {
    const Topic* topic = catalogue.find(id.topic);
    const auto chosen = value.empty() ? std::nullopt : decode_partition_register(value);
    if (topic == nullptr || !chosen) return end_recovery(id, {});  // nobody has led it yet: nothing is lost
    Recovery& recovery = mesh.recoveries.at(id);
    recovery.lost = *chosen;
    recovery.deadline_ms = now.monotonic_ms + mesh_limits::kAskForLogsMs;
    Buffer question;
    encode_log_question(id, question);
    for (const Member& each : mesh.membership->members()) {
        if (!each.is_living() || !keeps(topic->description, id.partition, each.facts.name)) continue;
        if (each.id == options.node_id) {
            recovery.logs[each.id] = state_of_log(*topic->partitions[id.partition.value]);
            continue;
        }
        recovery.asked.insert(each.id);
        send_peer(each.id, PeerKind::log_question, question);
    }
    if (recovery.asked.empty()) decide_recovery(now, id);
}

LogState Broker::State::state_of_log(const Partition& partition) const {
    Offset remembered = partition.end;
    if (partition.role->follower) remembered = std::max(remembered, partition.role->follower->leader_end);
    LogState state{partition.id, partition.log->id, partition.last_epoch, partition.end, remembered, partition.log->is_damaged};
    for (const ReplicaLog::Damage& each : partition.log->damage)
        if (partition.role->leads() ? !each.is_elsewhere : each.was_refused) state.damage.push_back({each.from, each.to});
    state.is_damaged = state.is_damaged || (partition.role->leads() && !state.damage.empty());
    // So that `sedge topic recover` ends the wait for another log of the ISR.
    state.is_damaged = state.is_damaged || (is_comparing(partition) && partition.role->comparison.waits_since_ms());
    return state;
}

bool Broker::State::on_log_question(const PeerEnvelope& envelope) {
    const auto id = decode_log_question(envelope.payload);
    if (!id) return false;
    const Partition* partition = catalogue.find(*id);
    if (partition == nullptr || partition->role == nullptr) return true;
    Buffer payload;
    encode_log_state(state_of_log(*partition), payload);
    send_peer(envelope.from, PeerKind::log_state, payload);
    return true;
}

bool Broker::State::on_log_state(Now now, const PeerEnvelope& envelope) {
    const auto state = decode_log_state(envelope.payload);
    if (!state) return false;
    on_better_log(now, envelope.from, *state);
    const auto found = mesh.recoveries.find(state->partition);
    if (found == mesh.recoveries.end() || found->second.asked.erase(envelope.from) == 0) return true;
    found->second.logs[envelope.from] = *state;
    if (found->second.asked.empty()) decide_recovery(now, state->partition);
    return true;
}

void Broker::State::tick_recoveries(Now now) {
    std::vector<PartitionId> due, overdue;
    for (const auto& [id, recovery] : mesh.recoveries) {
        if (now.monotonic_ms >= recovery.give_up_ms)
            overdue.push_back(id);
        else if (now.monotonic_ms >= recovery.deadline_ms)
            due.push_back(id);
    }
    for (const PartitionId& id : due) decide_recovery(now, id);
    // What was asked for must not happen hours later, when the voters are back, and perhaps the records with them.
    for (const PartitionId& id : overdue)
        end_recovery(id, {ErrorCode::unconfirmed, "a majority of the voters does not answer (see: sedge cluster health); the records may still be given up"});
}

// Has this log been replaced, for certain? Its node has another one, or another node has its name.
bool Broker::State::is_superseded(const Recovery& recovery, const Replica& replica) const {
    const auto answered = recovery.logs.find(replica.node);
    if (answered != recovery.logs.end()) return answered->second.log != replica.log;
    return is_replaced_by_namesake(replica.node);
}

bool Broker::State::is_replaced_by_namesake(NodeId node) const {
    const Member* before = member(node);
    const Member* there = before == nullptr ? nullptr : member(before->facts.name);
    return there != nullptr && there->id != node && there->is_living();
}

void Broker::State::decide_recovery(Now now, const PartitionId& id) {
    Recovery& recovery = mesh.recoveries.at(id);
    recovery.asked.clear();
    recovery.deadline_ms = UINT64_MAX;
    const PartitionRegister& lost = *recovery.lost;
    const auto& logs = recovery.logs;
    const bool is_one_in_sync = std::any_of(logs.begin(), logs.end(), [&](const auto& each) {
        // A follower that lacks the same records as its leader is of no help.
        const bool is_whole = !each.second.is_damaged && (each.second.damage.empty() || !logs.contains(lost.leader));
        return is_whole && lost.in_sync({each.first, each.second.log});
    });
    const bool all_superseded = std::all_of(lost.isr.begin(), lost.isr.end(), [&](const Replica& each) { return is_superseded(recovery, each); });
    if (is_one_in_sync || (recovery.request == 0 && !all_superseded)) return end_recovery(id, {});
    const bool is_one_silent = std::any_of(lost.isr.begin(), lost.isr.end(),
                                           [&](const Replica& each) { return !logs.contains(each.node) && is_alive(each.node); });
    if (is_one_silent)
        return end_recovery(id, {ErrorCode::busy, "an in-sync replica of partition " + std::to_string(id.partition.value) + " is alive but did not answer; try again"});
    // A leader who is there has all that is left, and acknowledges until it hears of this: then no other log will do.
    const auto leader = logs.find(lost.leader);
    const bool is_led = !lost.resigned && leader != logs.end() && lost.in_sync({leader->first, leader->second.log});
    if (recovery.only_damaged && !is_led)
        return end_recovery(id, {ErrorCode::not_leader, "the leader of partition " + std::to_string(id.partition.value) + " is gone, so nothing was given up; see the mesh's health"});
    if (recovery.only_damaged && leader->second.damage.empty()) return end_recovery(id, {});
    if (logs.empty()) return end_recovery(id, {ErrorCode::not_leader, "no node that keeps partition " + std::to_string(id.partition.value) + " is there"});
    const auto best = is_led ? leader : std::max_element(logs.begin(), logs.end(), [](const auto& a, const auto& b) { return has_more(b.second, a.second); });
    Offset begins_at = best->second.end;
    if (!is_led)
        for (const auto& [node, state] : logs) begins_at = std::max(begins_at, state.remembered);
    begins_at = std::min(begins_at, best->second.end + UINT32_MAX);  // what one batch can stand for
    std::vector<RecoveredPartition> recovered;
    for (const ReplicaLog::Lost& each : best->second.damage) recovered.push_back({id.partition, name_of(best->first), each.from, each.to});
    if (recovered.empty()) recovered.push_back({id.partition, name_of(best->first), best->second.end, begins_at});
    propose_recovery(now, id, {best->first, best->second.log}, begins_at, std::move(recovered));
}

void Broker::State::propose_recovery(Now now, const PartitionId& id, Replica log, Offset begins_at, std::vector<RecoveredPartition> recovered) {
    const Recovery& recovery = mesh.recoveries.at(id);
    const PartitionRegister& lost = *recovery.lost;
    ++mesh.counters.recoveries;
    const bool marks_unclean = !recovery.only_damaged && feature_level() >= kFeatureLevel2;
    mesh.registers->change(
        now.monotonic_ms, partition_key(id),
        [lost, log, begins_at, marks_unclean](const RegisterValue& current) -> std::optional<RegisterValue> {
            const auto value = decode_partition_register(current);
            const auto next = value ? recover(*value, lost, log, begins_at, marks_unclean) : std::nullopt;
            if (!next) return std::nullopt;
            RegisterValue bytes;
            encode_partition_register(*next, bytes);
            return bytes;
        },
        [this, id, is_over = recovery.is_over, wanted = recover(lost, lost, log, begins_at, marks_unclean),
         recovered](const Registers::Outcome& outcome) {
            mesh.finished.emplace_back([this, id, is_over, wanted, recovered, value = outcome.chosen.value](Now) {
                if (*is_over) return;
                const bool is_done = decode_partition_register(value) == wanted;
                end_recovery(id, {}, is_done ? recovered : std::vector<RecoveredPartition>());
            });
        },
        recovery.is_over);
}

// --- By itself ---

// Only where losing the newest records was accepted from the start. A leader that is merely silent has been replaced by nobody.
void Broker::State::consider_recovery(Now now, const Topic& topic, Partition& partition) {
    const ReplicaRole& role = *partition.role;
    if (topic.description.config.sync || shutting_down || !role.chosen || role.chosen->in_sync(replica_here(partition))) return;
    if (now.monotonic_ms < role.follower->heard_ms + mesh_limits::kSilenceMs || now.monotonic_ms < role.next_recovery_ms) return;
    if (mesh.recoveries.size() >= mesh_limits::kMaxRecoveries || mesh.recoveries.contains(partition.id)) return;
    partition.role->next_recovery_ms = now.monotonic_ms + mesh_limits::kRecoverAgainMs;
    begin_recovery(now, partition.id, 0);
}

// --- The next leader ---

// What a leader appends before all else when its log ends before `to`. There is room for it.
void Broker::State::append_lost(Partition& partition, Offset to) {
    if (partition.end >= to) return;
    Buffer batch = make_lost_batch(static_cast<std::uint32_t>(std::min<std::uint64_t>(to - partition.end, UINT32_MAX)));
    stamp_batch(batch, partition.end, kNoAppendTime, partition.role->epoch);
    const auto header = read_batch_header(batch);
    turn_entry_bytes += SegmentBudget::entry_bytes(batch.size());
    append_batch(*catalogue.find(partition.id.topic), partition, SharedBytes::take(std::move(batch)), *header);
}

// --- What a user is told ---

std::string Broker::State::advice_without_leader(const Topic& topic, const Partition& partition) const {
    const auto chosen = chosen_register(partition.id);
    if (topic.description.replicas < 2 || !chosen) return "no node that keeps it is alive, or too few voters are: start them";
    std::string names;
    for (const Replica& each : chosen->isr) names += (names.empty() ? "" : ", ") + name_of(each.node);
    const std::string command =
        "sedge topic recover " + topic.description.name + " -p " + std::to_string(partition.id.partition.value) + " --accept-loss";
    const bool has_living = std::any_of(chosen->isr.begin(), chosen->isr.end(), [this](const Replica& each) { return is_alive(each.node); });
    if (has_living && chosen->isr.size() > 1)  // which takes a second, unless those who live have lost records
        return "a new leader is being chosen among its in-sync replicas (" + names + "). If there is still none after a minute, start those that are away. "
               "If their disks are lost for good: " + command;
    return "it waits for one of its in-sync replicas (" + names + ") and a majority of voters: start them. If their disks are lost for good: " + command;
}

void Broker::State::add_lost_records(const std::string& subject, const Partition& partition, std::vector<HealthProblem>& all) const {
    if (partition.log == nullptr) return;
    for (const ReplicaLog::Lost& lost : partition.log->lost)
        all.push_back({std::string(kRecordsLost), subject,
                       "offsets " + std::to_string(lost.from.value) + " to " + std::to_string(lost.to.value - 1) +
                           " were lost with every replica that had them; this note goes when retention has passed them"});
}

}  // namespace sedge::node
