// Faults that only bite when several things go wrong in the right order.
#include "tests/sim/mesh/mesh_world.h"

namespace sedge::sim {

std::optional<MeshWorld::Led> MeshWorld::somebody_who_leads() {
    std::vector<Led> some;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (!nodes_[i]->running()) continue;
        for (const auto& view : nodes_[i]->broker().partitions())
            if (view.leads) some.push_back({i, view.id, view.epoch, view.isr.size()});
    }
    return some.empty() ? std::nullopt : std::optional(some[random_.below(some.size())]);
}

// The leader's followers get nothing until they are out of the ISR; then it loses power, and they are in reach of everybody again.
void MeshWorld::lone_leader() {
    const auto led = somebody_who_leads();
    if (!led) return;
    std::vector<Link> links;
    for (std::size_t other = 0; other < nodes_.size(); ++other)
        if (other != led->node) links.emplace_back(led->node, other);
    note(nodes_[led->node]->name() + " does not get through to its followers");
    for (const Link& link : links) stream_loss_per_mille_[link] = 1000;
    events_.schedule(clock_.now_us() + random_.between(1'200'000, 4'000'000), [this, led = *led, links] {
        for (const Link& link : links) stream_loss_per_mille_.erase(link);
        MeshNode& leader = *nodes_[led.node];
        if (in_peace() || !leader.running()) return;
        for (const auto& view : leader.broker().partitions())
            if (view.leads && view.isr.size() == 1 && view.high_watermark.value > 0) {
                mark("lone leaders lost power");
                break;
            }
        end(led.node, true);
        restart_later(led.node);
    });
}

void MeshWorld::power_beside_paused(std::size_t victim) {
    if (!nodes_[victim]->running()) return;
    std::size_t paused = 0;
    for (std::size_t other = 0; other < nodes_.size(); ++other) {
        if (other == victim || !nodes_[other]->running()) continue;
        nodes_[other]->pause(clock_.now_us() + random_.magnitude(50'000, 3'000'000));
        ++paused;
    }
    // What it had sent, or is still storing, finds the others asleep.
    events_.schedule(clock_.now_us() + random_.magnitude(100, 50'000), [this, victim, paused] {
        if (in_peace() || !nodes_[victim]->running()) return;
        if (paused > 0) mark("power lost while others paused");
        end(victim, true);
        restart_later(victim);
    });
}

void MeshWorld::forget_promise(std::size_t victim) { forgets_promise_ = victim; }

void MeshWorld::fail_twice() {
    const auto led = somebody_who_leads();
    if (!led || fails_with_successor_) return;
    fails_with_successor_ = led;
    end(led->node, random_.one_in(2));
    restart_later(led->node);
}

void MeshWorld::watch_stories(std::size_t index) {
    const MeshNode& node = *nodes_[index];
    if (forgets_promise_ == index && node.running() && node.disk().has_unsynced(node::EntryType::acceptor_record)) {
        forgets_promise_.reset();
        end(index, true);
        return restart_later(index);
    }
    if (!fails_with_successor_ || !node.running()) return;
    for (const auto& view : node.broker().partitions()) {
        if (view.id != fails_with_successor_->partition || !view.leads || view.epoch <= fails_with_successor_->epoch) continue;
        fails_with_successor_.reset();
        mark("successors lost at once");
        end(index, random_.one_in(2));
        return restart_later(index);
    }
}

}  // namespace sedge::sim
