// A restarted replica that has won a leader epoch compares logs before it serves; see log_comparison.h.
//
// The reports are the followers' ordinary Follow messages, which wait in ReplicaRole::early. Nodes of every version
// send them.
#include <algorithm>

#include "node/core/broker_state.h"
#include "node/core/log/placement.h"

namespace sedge::node {

bool Broker::State::is_comparing(const Partition& partition) const {
    const ReplicaRole& role = *partition.role;
    return role.chosen && role.chosen->leader == options.node_id && role.chosen->leader_nonce == options.start_nonce &&
           !role.chosen->resigned && role.epoch < role.chosen->epoch && role.chosen->isr.size() > 1 &&
           !role.comparison.is_complete_through(Epoch{role.chosen->epoch.value - 1});
}

IsrWitness Broker::State::witness_of(Now now, const ReplicaRole& role, const Replica& replica) const {
    using Seen = IsrWitness::State;
    if (const auto report = role.early.find(replica.node); report != role.early.end()) {
        const Follow& follow = report->second;
        const Seen state = follow.log == replica.log ? Seen::reported : Seen::lost;
        if (follow.epoch == role.chosen->epoch) return {replica.node, state, {follow.lineage.last_epoch(), follow.end}};
    }
    if (is_replaced_by_namesake(replica.node)) return {replica.node, Seen::lost, {}};
    return {replica.node, is_gone(replica.node, 0, now) ? Seen::away : Seen::expected, {}};
}

void Broker::State::compare_logs(Now now, const Topic& topic, Partition& partition) {
    using Action = LogComparison::Decision::Action;
    ReplicaRole& role = *partition.role;
    if (role.is_asking) return;
    const LogPosition own{partition.log->lineage.last_epoch(), partition.end};
    std::vector<IsrWitness> others;
    for (const Replica& each : role.chosen->isr) {
        if (each.node == options.node_id) continue;
        others.push_back(witness_of(now, role, each));
        // A more complete log cannot take over once its node is gone.
        const bool is_better =
            others.back().state == IsrWitness::State::reported && is_more_complete(others.back().position, own);
        if (is_better && is_gone(each.node, 0, now)) {
            others.back().state =
                is_replaced_by_namesake(each.node) ? IsrWitness::State::lost : IsrWitness::State::away;
        }
        // This node may never have known a replaced node's name. It is replaced if living nodes hold all the names.
        if (others.back().state != IsrWitness::State::away || member(each.node) != nullptr) continue;
        const auto is_held = [&](const std::string& name) {
            return member(name) != nullptr && member(name)->is_living();
        };
        if (std::ranges::all_of(replicas_of(topic.description, partition.id.partition), is_held)) {
            others.back().state = IsrWitness::State::lost;
        }
    }
    const auto decision =
        role.comparison.decide(now.monotonic_ms, role.chosen->epoch, own, others, options.isr_wait_ms);
    if (decision.action == Action::wait) return;
    if (decision.action == Action::lead) return lead(now, topic, partition);
    if (decision.action == Action::lead_unclean) return lead_unclean(now, partition);
    // A damaged log would not take over, and a Follow message does not tell. on_better_log() gets the response.
    if (now.monotonic_ms < role.next_question_ms) return;
    role.next_question_ms = now.monotonic_ms + mesh_limits::kAskAgainMs;
    role.better_log = decision.better;
    Buffer question;
    encode_log_question(partition.id, question);
    send_peer(decision.better, PeerKind::log_question, question);
}

void Broker::State::on_better_log(Now now, NodeId from, const LogState& state) {
    Partition* partition = catalogue.find(state.partition);
    if (partition == nullptr || partition->role == nullptr || !is_comparing(*partition)) return;
    ReplicaRole& role = *partition->role;
    if (role.is_asking || role.better_log != from) return;
    role.better_log.reset();
    role.next_question_ms = 0;
    if (state.is_damaged || !role.chosen->in_sync({from, state.log})) {
        role.comparison.disregard(from);
        return review(now, *partition);
    }
    role.comparison.on_yielded(now.monotonic_ms);
    ++mesh.counters.yields;
    change_register(now, *partition, [epoch = role.chosen->epoch, nonce = options.start_nonce](const auto& current) {
        return current ? resign(*current, epoch, nonce) : std::nullopt;
    });
}

// The mark goes into a new epoch, so that every follower knows of it before it truncates.
void Broker::State::lead_unclean(Now now, Partition& partition) {
    const bool can_mark = feature_level() >= kFeatureLevel2;
    partition.role->was_unclean = true;
    ++mesh.counters.unclean_elections;
    change_register(now, partition, [waited = *partition.role->chosen, can_mark](const auto& current) {
        return current == waited ? std::optional(go_on_alone(waited, can_mark)) : std::nullopt;
    });
}

namespace {

std::string wait_text(std::uint64_t waited_ms, std::uint64_t isr_wait_ms) {
    if (isr_wait_ms == UINT64_MAX) return "It waits for ever (--isr-wait)";
    const std::uint64_t left_s = (isr_wait_ms - std::min(waited_ms, isr_wait_ms)) / 1000;
    // Whole minutes, so that the text does not change at every look.
    return "It leads alone within " + std::to_string(left_s / 60 + 1) + " min (--isr-wait)";
}

}  // namespace

void Broker::State::add_election_problems(Now now, std::vector<HealthProblem>& all) const {
    constexpr std::size_t kMostPartitions = 100;
    const std::size_t most = all.size() + kMostPartitions;
    for (const auto& [name, topic] : catalogue.topics()) {
        for (const auto& partition : topic->partitions) {
            if (all.size() >= most) return;
            if (partition->role == nullptr || !partition->role->chosen) continue;
            const ReplicaRole& role = *partition->role;
            const auto number = [&] { return std::to_string(partition->id.partition.value); };
            if (role.leads() && (role.chosen->is_unclean || role.was_unclean)) {
                all.push_back({"unclean_election", name + "/" + number(),
                               "a leader began without comparing its log with another in-sync replica, so "
                               "acknowledged records may be missing. Start the other replicas: each sets aside what "
                               "the leader lacks, and reports it"});
            }
            const auto since_ms = role.comparison.waits_since_ms();
            if (!since_ms || now.monotonic_ms < *since_ms + mesh_limits::kSilenceMs || !is_comparing(*partition))
                continue;
            std::vector<std::string> awaited;
            for (const Replica& each : role.chosen->isr) {
                if (each.node != options.node_id) awaited.push_back(name_of(each.node));
            }
            all.push_back({"waiting_for_isr", name + "/" + number(),
                           node_name() +
                               " has restarted and serves only after it has compared its log with another "
                               "in-sync replica: start " +
                               listed(awaited) + ". " + wait_text(now.monotonic_ms - *since_ms, options.isr_wait_ms) +
                               ". To go on now: sedge topic recover " + name + " -p " + number() + " --accept-loss"});
        }
    }
}

}  // namespace sedge::node
