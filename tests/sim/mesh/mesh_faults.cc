// What goes wrong in a simulated mesh, one thing at a time.
#include <algorithm>

#include "tests/sim/mesh/mesh_rot.h"
#include "tests/sim/mesh/mesh_world.h"

namespace sedge::sim {

void MeshWorld::schedule_fault() {
    events_.schedule(clock_.now_us() + random_.magnitude(20'000, 1'500'000), [this] {
        if (calm_) return;
        std::uint64_t sum = 0;
        for (const FaultWeight& each : scenario_.faults) sum += each.weight;
        std::uint64_t drawn = random_.below(sum);
        for (const FaultWeight& each : scenario_.faults) {
            if (drawn < each.weight) {
                inject(each.fault);
                break;
            }
            drawn -= each.weight;
        }
        schedule_fault();
    });
}

void MeshWorld::inject(Fault fault) {
    // Whoever ends now may lose its place to a copy, whose logs count no more than those of any older disk.
    if (in_peace() || (double_ && !survives_loss_of(double_of_))) return;
    review_lie();
    const std::size_t victim = random_.below(nodes_.size());
    MeshNode& node = *nodes_[victim];
    switch (fault) {
        case Fault::crash: return crash(victim);
        case Fault::leave_for_long: return leave_for_long(victim);
        case Fault::pause: return pause(victim);
        case Fault::cut_links: return cut_links();
        case Fault::split_three_ways: return split_three_ways();
        case Fault::lose_messages:
            loss_per_mille_ = random_.one_in(2) ? 0 : random_.magnitude(5, 300);
            return note("loss " + std::to_string(loss_per_mille_) + " per mille");
        case Fault::lose_stream: return lose_stream();
        case Fault::break_stream_port: return stream_->break_something();
        case Fault::delay_lane: return stream_->delay_a_lane();
        case Fault::jump_clock:
            if (random_.one_in(3)) return set_clock_apart(node);
            delay_us_ = random_.magnitude(500, 30'000);
            return clock_.jump_wall(random_.one_in(2) ? static_cast<std::int64_t>(random_.below(100'000)) : -static_cast<std::int64_t>(random_.below(100'000)));
        case Fault::wrong_clock: return set_clock_years_apart(node);
        case Fault::stop_cleanly: return stop_cleanly(victim);
        case Fault::blackout: return cut_power_of_all();
        case Fault::wipe: return wipe_somebody();
        case Fault::slow_disk:
            node.is_slow = !node.is_slow;
            return mark("slow disks");
        case Fault::fail_sync:
            node.fails_next_sync = node.running();
            return note(node.name() + "'s next sync fails");
        case Fault::full_disk: return fill_disk(victim);
        case Fault::flip_bits: return flip_bits();
        case Fault::damage_last: return damage_last();
        case Fault::rot: return mark(rot(nodes_, topics_, random_, [this](const std::string& what) { note(what); }));
        case Fault::change_voters: return change_voters();
        case Fault::lone_leader: return lone_leader();
        case Fault::power_beside_paused: return power_beside_paused(victim);
        case Fault::forget_promise: return forget_promise(victim);
        case Fault::fail_twice: return fail_twice();
        case Fault::old_disk: return may_lose_sole_partition(victim) ? void() : take_backup(victim);
        case Fault::copied_disk: return may_lose_sole_partition(victim) ? void() : start_double(victim);
    }
}

// --- Processes ---

void MeshWorld::start(std::size_t index) {
    MeshNode& node = *nodes_[index];
    if (node.running()) return;
    std::vector<node::Member> known;
    for (const auto& other : nodes_)
        if (other->running()) known.push_back(other->member());
    const bool founds = index == 0 && node.id() == 1;
    if (known.empty() && !founds && node.starts() == 0) return restart_later(index);  // nobody is there to join
    if (known.size() > 1) known = {known[random_.below(known.size())]};
    // A node that joins an upgraded mesh has the new release.
    const bool is_any_upgraded = std::ranges::any_of(nodes_, [](const auto& each) { return each->feature_level == node::kNewestFeatureLevel; });
    if (node.feature_level < node::kNewestFeatureLevel && (node.starts() == 0 ? is_any_upgraded : random_.one_in(2))) {
        node.feature_level = node::kNewestFeatureLevel;
        mark("nodes upgraded");
    }
    note(node.name() + " starts as " + std::to_string(node.id()));
    mark("starts");
    if (users_ && node.loses_promise) users_->on_old_disk(index);
    node.start(clock_.now(), known, settings_);
    stream_->on_start(index);
}

void MeshWorld::restart_later(std::size_t index, std::uint64_t most_us) {
    events_.schedule(clock_.now_us() + (calm_ ? 1'000 : random_.magnitude(5'000, most_us)), [this, index] { start(index); });
}

void MeshWorld::end(std::size_t index, bool power_cut) {
    MeshNode& node = *nodes_[index];
    note(node.name() + (power_cut ? " loses power" : " is killed"));
    mark(power_cut ? "power cuts" : "kills");
    if (power_cut && node.disk().has_unsynced(node::EntryType::acceptor_record)) mark("promises lost with the power");
    collect_marks(node);
    node.end(power_cut);
    stream_->on_end(index);
    stopping_.erase(index);
    for (const auto& other : nodes_) {
        if (!other->running() || random_.one_in(10)) continue;
        MeshNode* told = other.get();
        events_.schedule(clock_.now_us() + random_.between(500, 10'000), [this, told, id = node.id()] {
            if (told->running() && !told->paused(clock_.now_us())) told->on_peer_lost(clock_.now(), id);
        });
    }
}

void MeshWorld::crash(std::size_t victim) {
    if (!nodes_[victim]->running()) return;
    end(victim, random_.one_in(2));
    // Some are away for so long that others take over their votes.
    const bool is_long = random_.one_in(5);
    if (is_long) mark("long absences");
    restart_later(victim, is_long ? 15'000'000 : 4'000'000);
}

void MeshWorld::pause(std::size_t victim) {
    MeshNode& node = *nodes_[victim];
    if (!node.running()) return;
    const std::uint64_t pause_us = random_.magnitude(10'000, 4'000'000);
    note(node.name() + " pauses for " + std::to_string(pause_us / 1000) + " ms");
    mark("pauses");
    node.pause(clock_.now_us() + pause_us);
}

void MeshWorld::stop_cleanly(std::size_t victim) {
    MeshNode& node = *nodes_[victim];
    if (!node.running() || node.paused(clock_.now_us()) || stopping_.contains(victim)) return;
    note(node.name() + " stops cleanly");
    node.begin_shutdown(clock_.now());
    stopping_.insert(victim);
}

void MeshWorld::cut_power_of_all() {
    mark("power cuts of all");
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (!nodes_[i]->running()) continue;
        end(i, true);
        restart_later(i);
    }
}

// Another number is configured, and nodes go by it once they restart.
void MeshWorld::change_voters() {
    settings_.voters = 1 + 2 * random_.below(3);
    note("restarting nodes want " + std::to_string(settings_.voters) + " voters");
    crash(random_.below(nodes_.size()));
}

// --- Links ---

void MeshWorld::cut(const std::set<Link>& links, std::uint64_t duration_us) {
    mark("cut links", links.size());
    for (const auto& [a, b] : links) note("n" + std::to_string(a + 1) + " does not reach n" + std::to_string(b + 1));
    cut_.insert(links.begin(), links.end());
    events_.schedule(clock_.now_us() + duration_us, [this, links] {
        for (const Link& link : links) cut_.erase(link);
    });
}

void MeshWorld::cut_links() {
    std::set<Link> links;
    if (random_.one_in(2)) {  // one node, or one side
        const std::uint64_t side = random_.between(1, (1u << nodes_.size()) - 1);
        const bool one_way = random_.one_in(3);
        for (std::size_t a = 0; a < nodes_.size(); ++a)
            for (std::size_t b = 0; b < nodes_.size(); ++b)
                if (((side >> a) & 1) != ((side >> b) & 1) && (!one_way || ((side >> a) & 1))) links.insert({a, b});
    } else {
        links.insert({random_.below(nodes_.size()), random_.below(nodes_.size())});
    }
    cut(links, random_.magnitude(50'000, 6'000'000));
}

void MeshWorld::split_three_ways() {
    if (nodes_.size() < 3 || clock_.now_us() < split_until_us_) return;
    std::vector<std::uint64_t> group;
    for (std::size_t i = 0; i < nodes_.size(); ++i) group.push_back(i < 3 ? i : random_.below(3));
    for (std::size_t i = group.size(); i > 1; --i) std::swap(group[i - 1], group[random_.below(i)]);
    std::set<Link> links;
    for (std::size_t a = 0; a < nodes_.size(); ++a)
        for (std::size_t b = 0; b < nodes_.size(); ++b)
            if (group[a] != group[b]) links.insert({a, b});
    // Long: beyond the time for which the dead are remembered, where a scenario makes that short.
    const std::uint64_t duration_us = random_.between(2'000'000, std::max<std::uint64_t>(8'000'000, scenario_.duration_ms * 500));
    split_until_us_ = clock_.now_us() + duration_us;
    mark("three-way splits");
    note("three groups for " + std::to_string(duration_us / 1000) + " ms");
    cut(links, duration_us);
}

// Between leaders and followers only: a queue that is full, a subscription that was lost.
void MeshWorld::lose_stream() {
    std::vector<Link> links;
    for (std::size_t a = 0; a < nodes_.size(); ++a)
        for (std::size_t b = 0; b < nodes_.size(); ++b)
            if (a != b && random_.one_in(2)) links.emplace_back(a, b);
    const std::uint64_t per_mille = random_.magnitude(10, 500);
    note("the stream loses " + std::to_string(per_mille) + " per mille on " + std::to_string(links.size()) + " links");
    for (const Link& link : links) stream_loss_per_mille_[link] = per_mille;
    events_.schedule(clock_.now_us() + random_.magnitude(200'000, 5'000'000), [this, links] {
        for (const Link& link : links) stream_loss_per_mille_.erase(link);
    });
}

void MeshWorld::set_clock_apart(MeshNode& node) {
    node.clock_ahead_ms = static_cast<std::int64_t>(random_.below(14'400'000)) - 7'200'000;
    mark("clocks hours apart");
    note("the clock of " + node.name() + " is off by " + std::to_string(node.clock_ahead_ms / 1000) + " s");
}

// The promise: one wrong clock expires nothing, once its node knows another one.
void MeshWorld::set_clock_years_apart(MeshNode& node) {
    constexpr std::int64_t kYearMs = 365ll * 24 * 3600 * 1000;
    const auto is_wrong = [](const auto& each) { return std::abs(each->clock_ahead_ms) >= kYearMs; };
    for (std::size_t i = 0; i < nodes_.size(); ++i)
        if (nodes_[i].get() == &node && ledger_.voters_on(i).voters.size() < 3) return;
    if (may_shrink_ || (std::ranges::any_of(nodes_, is_wrong) && !is_wrong(&node))) return;
    node.clock_ahead_ms = random_.one_in(2) ? kYearMs : -kYearMs;
    mark("clocks a year apart");
    note("the clock of " + node.name() + " is off by a year");
}

// --- Disks ---

void MeshWorld::fill_disk(std::size_t victim) {
    MeshNode& node = *nodes_[victim];
    if (node.is_full()) return;
    mark("full disks");
    note("the disk of " + node.name() + " is full");
    node.set_full(clock_.now(), true);
    events_.schedule(clock_.now_us() + random_.magnitude(100'000, 8'000'000), [this, victim] {
        note("the disk of " + nodes_[victim]->name() + " has room");
        nodes_[victim]->set_full(clock_.now(), false);
    });
}

// --- The end of it ---

void MeshWorld::end_faults() {
    cut_.clear();
    stream_loss_per_mille_.clear();
    forgets_promise_.reset();
    fails_with_successor_.reset();
    loss_per_mille_ = 0;
    delay_us_ = 2'000;
    for (const auto& node : nodes_) {
        node->is_slow = node->fails_next_sync = false;
        node->pause(0);
        if (node->is_full()) node->set_full(clock_.now(), false);
    }
}

void MeshWorld::heal() {
    note("--- faults end");
    calm_ = true;
    stream_->end_faults();
    end_faults();
    clock_.mend();
    // Repair is promised once all nodes are upgraded, so an operator who is told of damage finishes the upgrade.
    const bool is_damaged = std::ranges::any_of(nodes_, [](const auto& each) { return each->disk().is_damaged(); });
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        nodes_[i]->clock_ahead_ms = 0;
        if (is_damaged && std::exchange(nodes_[i]->feature_level, node::kNewestFeatureLevel) < node::kNewestFeatureLevel && nodes_[i]->running())
            end(i, false);
        if (!nodes_[i]->running()) restart_later(i);
    }
    for (const auto& client : clients_) client->winding_down = true;
}

}  // namespace sedge::sim
