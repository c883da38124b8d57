// Faults that only bite when several things go wrong in the right order.
#include "tests/sim/mesh/mesh_faults.h"

namespace sedge::sim {

std::optional<MeshLed> MeshFaults::somebody_who_leads() {
    std::vector<MeshLed> some;
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) {
        if (!world_.nodes[i]->running()) continue;
        for (const auto& view : world_.nodes[i]->broker().partitions())
            if (view.leads) some.push_back({i, view.id, view.epoch, view.isr.size()});
    }
    return some.empty() ? std::nullopt : std::optional(some[world_.random.index(some.size())]);
}

// The leader's followers get nothing until they are out of the ISR; then it loses power, and they are in reach of everybody again.
void MeshFaults::lone_leader() {
    const auto led = somebody_who_leads();
    if (!led) return;
    std::vector<Link> links;
    for (std::size_t other = 0; other < world_.nodes.size(); ++other)
        if (other != led->node) links.emplace_back(led->node, other);
    world_.note(world_.nodes[led->node]->name() + " does not get through to its followers");
    for (const Link& link : links) world_.stream_loss_per_mille[link] = 1000;
    world_.events.schedule(world_.clock.now_us() + world_.random.between(1'200'000, 4'000'000), [this, led = *led, links] {
        for (const Link& link : links) world_.stream_loss_per_mille.erase(link);
        MeshNode& leader = *world_.nodes[led.node];
        if (world_.in_peace() || !leader.running()) return;
        for (const auto& view : leader.broker().partitions())
            if (view.leads && view.isr.size() == 1 && view.high_watermark.value > 0) {
                world_.mark("lone leaders lost power");
                break;
            }
        end(led.node, true);
        restart_later(led.node);
    });
}

void MeshFaults::power_beside_paused(std::size_t victim) {
    if (!world_.nodes[victim]->running()) return;
    std::size_t paused = 0;
    for (std::size_t other = 0; other < world_.nodes.size(); ++other) {
        if (other == victim || !world_.nodes[other]->running()) continue;
        world_.nodes[other]->pause(world_.clock.now_us() + world_.random.magnitude(50'000, 3'000'000));
        ++paused;
    }
    // What it had sent, or is still storing, finds the others asleep.
    world_.events.schedule(world_.clock.now_us() + world_.random.magnitude(100, 50'000), [this, victim, paused] {
        if (world_.in_peace() || !world_.nodes[victim]->running()) return;
        if (paused > 0) world_.mark("power lost while others paused");
        end(victim, true);
        restart_later(victim);
    });
}

void MeshFaults::forget_promise(std::size_t victim) { world_.forgets_promise = victim; }

void MeshFaults::fail_twice() {
    const auto led = somebody_who_leads();
    if (!led || world_.fails_with_successor) return;
    world_.fails_with_successor = led;
    end(led->node, world_.random.one_in(2));
    restart_later(led->node);
}

void MeshFaults::watch_stories(std::size_t index) {
    const MeshNode& node = *world_.nodes[index];
    if (world_.forgets_promise == index && node.running() && node.disk().has_unsynced(node::EntryType::acceptor_record)) {
        world_.forgets_promise.reset();
        end(index, true);
        return restart_later(index);
    }
    if (!world_.fails_with_successor || !node.running()) return;
    for (const auto& view : node.broker().partitions()) {
        if (view.id != world_.fails_with_successor->partition || !view.leads || view.epoch <= world_.fails_with_successor->epoch) continue;
        world_.fails_with_successor.reset();
        world_.mark("successors lost at once");
        end(index, world_.random.one_in(2));
        return restart_later(index);
    }
}

}  // namespace sedge::sim
