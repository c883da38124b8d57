// What goes wrong in a simulated mesh, one thing at a time.
#include <algorithm>

#include "tests/sim/mesh/mesh_rot.h"
#include "tests/sim/mesh/mesh_faults.h"
#include "tests/sim/mesh/mesh_losses.h"
#include "tests/sim/mesh/mesh_scaling.h"

namespace sedge::sim {

void MeshFaults::schedule_fault() {
    world_.events.schedule(world_.clock.now_us() + world_.random.magnitude(20'000, 1'500'000), [this] {
        if (world_.calm) return;
        std::uint64_t sum = 0;
        for (const FaultWeight& each : world_.scenario.faults) sum += each.weight;
        std::uint64_t drawn = world_.random.below(sum);
        for (const FaultWeight& each : world_.scenario.faults) {
            if (drawn < each.weight) {
                inject(each.fault);
                break;
            }
            drawn -= each.weight;
        }
        schedule_fault();
    });
}

void MeshFaults::inject(Fault fault) {
    // Whoever ends now may lose its place to a copy, whose logs count no more than those of any older disk.
    if (world_.in_peace() || (world_.twin && !losses_.survives_loss_of(world_.twin_of))) return;
    losses_.review_lie();
    const std::size_t victim = world_.random.index(world_.nodes.size());
    MeshNode& node = *world_.nodes[victim];
    switch (fault) {
        case Fault::crash: return crash(victim);
        case Fault::leave_for_long: return scaling_.leave_for_long(victim);
        case Fault::pause: return pause(victim);
        case Fault::cut_links: return cut_links();
        case Fault::split_three_ways: return split_three_ways();
        case Fault::lose_messages:
            world_.loss_per_mille = world_.random.one_in(2) ? 0 : world_.random.magnitude(5, 300);
            return world_.note("loss " + std::to_string(world_.loss_per_mille) + " per mille");
        case Fault::lose_stream: return lose_stream();
        case Fault::break_stream_port: return world_.stream->break_something();
        case Fault::delay_lane: return world_.stream->delay_a_lane();
        case Fault::jump_clock:
            if (world_.random.one_in(3)) return set_clock_apart(node);
            world_.delay_us = world_.random.magnitude(500, 30'000);
            return world_.clock.jump_wall(world_.random.one_in(2) ? static_cast<std::int64_t>(world_.random.below(100'000)) : -static_cast<std::int64_t>(world_.random.below(100'000)));
        case Fault::wrong_clock: return set_clock_years_apart(node);
        case Fault::stop_cleanly: return stop_cleanly(victim);
        case Fault::blackout: return cut_power_of_all();
        case Fault::wipe: return losses_.wipe_somebody();
        case Fault::slow_disk:
            node.is_slow = !node.is_slow;
            return world_.mark("slow disks");
        case Fault::fail_sync:
            node.fails_next_sync = node.running();
            return world_.note(node.name() + "'s next sync fails");
        case Fault::full_disk: return fill_disk(victim);
        case Fault::flip_bits: return losses_.flip_bits();
        case Fault::damage_last: return losses_.damage_last();
        case Fault::rot: return world_.mark(rot(world_.nodes, world_.topics, world_.random, [this](const std::string& what) { world_.note(what); }));
        case Fault::change_voters: return change_voters();
        case Fault::lone_leader: return lone_leader();
        case Fault::power_beside_paused: return power_beside_paused(victim);
        case Fault::forget_promise: return forget_promise(victim);
        case Fault::fail_twice: return fail_twice();
        case Fault::old_disk: return scaling_.may_lose_sole_partition(victim) ? void() : losses_.take_backup(victim);
        case Fault::copied_disk: return scaling_.may_lose_sole_partition(victim) ? void() : start_double(victim);
    }
}

// --- Processes ---

void MeshFaults::start(std::size_t index) {
    MeshNode& node = *world_.nodes[index];
    if (node.running()) return;
    std::vector<node::Member> known;
    for (const auto& other : world_.nodes)
        if (other->running()) known.push_back(other->member());
    const bool founds = index == 0 && node.id() == 1;
    if (known.empty() && !founds && node.starts() == 0) return restart_later(index);  // nobody is there to join
    if (known.size() > 1) known = {known[world_.random.index(known.size())]};
    // A node that joins an upgraded mesh has the new release.
    const bool is_any_upgraded = std::ranges::any_of(world_.nodes, [](const auto& each) { return each->feature_level == node::kNewestFeatureLevel; });
    if (node.feature_level < node::kNewestFeatureLevel && (node.starts() == 0 ? is_any_upgraded : world_.random.one_in(2))) {
        node.feature_level = node::kNewestFeatureLevel;
        world_.mark("nodes upgraded");
    }
    world_.note(node.name() + " starts as " + std::to_string(node.id()));
    world_.mark("starts");
    if (world_.users && node.loses_promise) world_.users->on_old_disk(index);
    node.start(world_.clock.now(), known, world_.settings);
    world_.stream->on_start(index);
}

void MeshFaults::restart_later(std::size_t index, std::uint64_t most_us) {
    world_.events.schedule(world_.clock.now_us() + (world_.calm ? 1'000 : world_.random.magnitude(5'000, most_us)), [this, index] { start(index); });
}

void MeshFaults::end(std::size_t index, bool power_cut) {
    MeshNode& node = *world_.nodes[index];
    world_.note(node.name() + (power_cut ? " loses power" : " is killed"));
    world_.mark(power_cut ? "power cuts" : "kills");
    if (power_cut && node.disk().has_unsynced(node::EntryType::acceptor_record)) world_.mark("promises lost with the power");
    world_.collect_marks(node);
    node.end(power_cut);
    world_.stream->on_end(index);
    world_.stopping.erase(index);
    for (const auto& other : world_.nodes) {
        if (!other->running() || world_.random.one_in(10)) continue;
        MeshNode* told = other.get();
        world_.events.schedule(world_.clock.now_us() + world_.random.between(500, 10'000), [this, told, id = node.id()] {
            if (told->running() && !told->paused(world_.clock.now_us())) told->on_peer_lost(world_.clock.now(), id);
        });
    }
}

void MeshFaults::crash(std::size_t victim) {
    if (!world_.nodes[victim]->running()) return;
    end(victim, world_.random.one_in(2));
    // Some are away for so long that others take over their votes.
    const bool is_long = world_.random.one_in(5);
    if (is_long) world_.mark("long absences");
    restart_later(victim, is_long ? 15'000'000 : 4'000'000);
}

void MeshFaults::pause(std::size_t victim) {
    MeshNode& node = *world_.nodes[victim];
    if (!node.running()) return;
    const std::uint64_t pause_us = world_.random.magnitude(10'000, 4'000'000);
    world_.note(node.name() + " pauses for " + std::to_string(pause_us / 1000) + " ms");
    world_.mark("pauses");
    node.pause(world_.clock.now_us() + pause_us);
}

void MeshFaults::stop_cleanly(std::size_t victim) {
    MeshNode& node = *world_.nodes[victim];
    if (!node.running() || node.paused(world_.clock.now_us()) || world_.stopping.contains(victim)) return;
    world_.note(node.name() + " stops cleanly");
    node.begin_shutdown(world_.clock.now());
    world_.stopping.insert(victim);
}

void MeshFaults::cut_power_of_all() {
    world_.mark("power cuts of all");
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) {
        if (!world_.nodes[i]->running()) continue;
        end(i, true);
        restart_later(i);
    }
}

// Another number is configured, and nodes go by it once they restart.
void MeshFaults::change_voters() {
    world_.settings.voters = 1 + 2 * world_.random.index(3);
    world_.note("restarting nodes want " + std::to_string(world_.settings.voters) + " voters");
    crash(world_.random.index(world_.nodes.size()));
}

// --- Links ---

void MeshFaults::cut(const std::set<Link>& links, std::uint64_t duration_us) {
    world_.mark("cut links", links.size());
    for (const auto& [a, b] : links) world_.note("n" + std::to_string(a + 1) + " does not reach n" + std::to_string(b + 1));
    world_.cut.insert(links.begin(), links.end());
    world_.events.schedule(world_.clock.now_us() + duration_us, [this, links] {
        for (const Link& link : links) world_.cut.erase(link);
    });
}

void MeshFaults::cut_links() {
    std::set<Link> links;
    if (world_.random.one_in(2)) {  // one node, or one side
        const std::uint64_t side = world_.random.between(1, (1u << world_.nodes.size()) - 1);
        const bool one_way = world_.random.one_in(3);
        for (std::size_t a = 0; a < world_.nodes.size(); ++a)
            for (std::size_t b = 0; b < world_.nodes.size(); ++b)
                if (((side >> a) & 1) != ((side >> b) & 1) && (!one_way || ((side >> a) & 1))) links.insert({a, b});
    } else {
        links.insert({world_.random.below(world_.nodes.size()), world_.random.below(world_.nodes.size())});
    }
    cut(links, world_.random.magnitude(50'000, 6'000'000));
}

void MeshFaults::split_three_ways() {
    if (world_.nodes.size() < 3 || world_.clock.now_us() < world_.split_until_us) return;
    std::vector<std::uint64_t> group;
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) group.push_back(i < 3 ? i : world_.random.below(3));
    for (std::size_t i = group.size(); i > 1; --i) std::swap(group[i - 1], group[world_.random.index(i)]);
    std::set<Link> links;
    for (std::size_t a = 0; a < world_.nodes.size(); ++a)
        for (std::size_t b = 0; b < world_.nodes.size(); ++b)
            if (group[a] != group[b]) links.insert({a, b});
    // Long: beyond the time for which the dead are remembered, where a scenario makes that short.
    const std::uint64_t duration_us = world_.random.between(2'000'000, std::max<std::uint64_t>(8'000'000, world_.scenario.duration_ms * 500));
    world_.split_until_us = world_.clock.now_us() + duration_us;
    world_.mark("three-way splits");
    world_.note("three groups for " + std::to_string(duration_us / 1000) + " ms");
    cut(links, duration_us);
}

// Between leaders and followers only: a queue that is full, a subscription that was lost.
void MeshFaults::lose_stream() {
    std::vector<Link> links;
    for (std::size_t a = 0; a < world_.nodes.size(); ++a)
        for (std::size_t b = 0; b < world_.nodes.size(); ++b)
            if (a != b && world_.random.one_in(2)) links.emplace_back(a, b);
    const std::uint64_t per_mille = world_.random.magnitude(10, 500);
    world_.note("the stream loses " + std::to_string(per_mille) + " per mille on " + std::to_string(links.size()) + " links");
    for (const Link& link : links) world_.stream_loss_per_mille[link] = per_mille;
    world_.events.schedule(world_.clock.now_us() + world_.random.magnitude(200'000, 5'000'000), [this, links] {
        for (const Link& link : links) world_.stream_loss_per_mille.erase(link);
    });
}

void MeshFaults::set_clock_apart(MeshNode& node) {
    node.clock_ahead_ms = static_cast<std::int64_t>(world_.random.below(14'400'000)) - 7'200'000;
    world_.mark("clocks hours apart");
    world_.note("the clock of " + node.name() + " is off by " + std::to_string(node.clock_ahead_ms / 1000) + " s");
}

// The promise: one wrong clock expires nothing, once its node knows another one.
void MeshFaults::set_clock_years_apart(MeshNode& node) {
    constexpr std::int64_t kYearMs = 365ll * 24 * 3600 * 1000;
    const auto is_wrong = [](const auto& each) { return std::abs(each->clock_ahead_ms) >= kYearMs; };
    for (std::size_t i = 0; i < world_.nodes.size(); ++i)
        if (world_.nodes[i].get() == &node && world_.ledger.voters_on(i).voters.size() < 3) return;
    if (world_.may_shrink || (std::ranges::any_of(world_.nodes, is_wrong) && !is_wrong(&node))) return;
    node.clock_ahead_ms = world_.random.one_in(2) ? kYearMs : -kYearMs;
    world_.mark("clocks a year apart");
    world_.note("the clock of " + node.name() + " is off by a year");
}

// --- Disks ---

void MeshFaults::fill_disk(std::size_t victim) {
    MeshNode& node = *world_.nodes[victim];
    if (node.is_full()) return;
    world_.mark("full disks");
    world_.note("the disk of " + node.name() + " is full");
    node.set_full(world_.clock.now(), true);
    world_.events.schedule(world_.clock.now_us() + world_.random.magnitude(100'000, 8'000'000), [this, victim] {
        world_.note("the disk of " + world_.nodes[victim]->name() + " has room");
        world_.nodes[victim]->set_full(world_.clock.now(), false);
    });
}

// --- The end of it ---

void MeshFaults::end_faults() {
    world_.cut.clear();
    world_.stream_loss_per_mille.clear();
    world_.forgets_promise.reset();
    world_.fails_with_successor.reset();
    world_.loss_per_mille = 0;
    world_.delay_us = 2'000;
    for (const auto& node : world_.nodes) {
        node->is_slow = node->fails_next_sync = false;
        node->pause(0);
        if (node->is_full()) node->set_full(world_.clock.now(), false);
    }
}

void MeshFaults::heal() {
    world_.note("--- faults end");
    world_.calm = true;
    world_.stream->end_faults();
    end_faults();
    world_.clock.mend();
    // Repair is promised once all nodes are upgraded, so an operator who is told of damage finishes the upgrade.
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) {
        world_.nodes[i]->clock_ahead_ms = 0;
        if (!world_.nodes[i]->running()) restart_later(i);
    }
    for (const auto& client : world_.clients) client->winding_down = true;
}

}  // namespace sedge::sim
