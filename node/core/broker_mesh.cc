// The order in which the parts start, tick and hand over their output.
#include <algorithm>

#include "node/core/broker_monitor.h"

namespace sedge::node {

void Broker::State::start_mesh(Now now) {
    lifecycle.start(now.monotonic_ms);
    const std::vector<Member> remembered = member_store.remembered();
    cluster.start(now, remembered, acceptor.is_stored());
    clock.on_members_changed(now);
    fencing.start(now, remembered);
    const bool decides_alone = cluster.decides_alone();
    for (const auto& [name, topic] : catalogue.topics()) {
        replicas.add_topic(*topic);
        // Topics from before there was a mesh become agreed ones, and so do those that damage has taken out of this node's memory.
        if (!decides_alone || is_backed_by_memory(topic_key(name), *topic)) continue;
        cluster.registers().change(
            now.monotonic_ms, topic_key(name),
            [value = encode_topic_register({false, topic->description})](const RegisterValue&) { return std::optional(value); },
            [](const Registers::Outcome&) {});
    }
}

void Broker::State::tick_mesh(Now now) {
    gossiper.on_tick(now);
    if (now.monotonic_ms >= cluster.registers().next_tick_ms()) cluster.registers().on_tick(now.monotonic_ms);
    if (voter_manager.is_due(now)) {
        voter_manager.review(now);
        feature_upgrade.review(now);
    }
    replicas.on_tick(now);
    fencing.on_tick(now);
    if (!mesh.forwarded.empty()) expire_forwarded(now);
    if (!mesh.topic_changes.empty()) expire_topic_changes(now);
    recovery.on_tick(now);
}

std::uint64_t Broker::State::next_mesh_tick_ms() const {
    if (!cluster.has_started()) return UINT64_MAX;
    std::uint64_t next = std::min({cluster.registers().next_tick_ms(), gossiper.next_tick_ms(), voter_manager.next_tick_ms(),
                                   replicas.next_tick_ms(), fencing.next_tick_ms(), recovery.next_tick_ms()});
    for (const auto& [ticket, each] : mesh.forwarded) next = std::min(next, each.deadline_ms);
    if (!mesh.topic_changes.empty()) next = std::min(next, mesh.topic_changes.front().deadline_ms);
    for (const MadeTopic& each : mesh.made) next = std::min(next, each.deadline_ms);
    return next;
}

void Broker::State::pump_mesh(Now now) {
    pump_membership(now);
    // What is agreed may lead to new changes at once; each round ends with messages or entries, so this ends.
    for (int rounds = 0; rounds < 8; ++rounds) {
        apply_news(now);
        cluster.run_continuations(now);
        if (!mesh.made.empty()) answer_made(now);
        if (!acceptor.has_output() || !acceptor.flush(now)) break;
    }
    disks.store_marks(now);
    replicas.flush();
}

void Broker::State::pump_membership(Now now) {
    for (const Membership::Change& change : cluster.take_member_changes()) {
        monitor->on_member(change);
        gossiper.on_member_change(now, change);
        if (change.now.is_living()) continue;
        for (auto& [ticket, each] : mesh.forwarded)
            if (each.to == change.now.id) each.deadline_ms = now.monotonic_ms;
    }
    if (cluster.refresh_members()) {
        clock.on_members_changed(now);
        member_store.on_members_changed(now);
        replicas.review_soon(now);
        fencing.on_members_changed(now);
    }
    gossiper.flush(now);
}

}  // namespace sedge::node
