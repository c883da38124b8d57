// The two clocks by which records age: the wall clock while the mesh confirms it (clock_agreement.h), and the node's
// running time (running_clock.h).
#include "node/core/base/log_entries.h"
#include "node/core/broker_state.h"

namespace sedge::node {

void Broker::State::on_clock_report(Now now, NodeId from, std::uint64_t wall_ms) {
    mesh.notes.on_clock(from, wall_ms, now.wall_ms);
    clocks.on_report(now, from, wall_ms);
    clocks.review(now, options.node_id, mesh.membership->members());
}

void Broker::State::restore_running_time(std::uint64_t running_ms) {
    running.restore_mark(running_ms);
    // The journal does not say when the records before its first mark were appended.
    if (!running.is_journaled()) date_all_records();
    running.begin_journaling();
}

void Broker::State::start_running_clock(Now now) {
    for (const auto& [name, topic] : catalogue.topics()) {
        for (const auto& partition : topic->partitions) running.restore_mark(partition->retention.newest_running_ms());
    }
    // Damage may have taken a mark, and the records behind it would seem older than they are.
    if (restore_gaps != 0) date_all_records();
    running.start(now.monotonic_ms);
}

void Broker::State::date_all_records() {
    for (const auto& [name, topic] : catalogue.topics()) {
        for (const auto& partition : topic->partitions) partition->retention.date_all(running.mark_ms());
    }
}

// The caller has made sure that the entry fits.
void Broker::State::mark_running_time(Now now) {
    running.mark(now.monotonic_ms);
    if (feature_level() >= kFeatureLevel2) running.begin_journaling();
    if (running.is_journaled()) add_entry({EntryType::running_time, {}, {}, encode_number(running.mark_ms())});
}

void Broker::State::mark_running_time_for_append(Now now) {
    if (!running.is_due_for_append(now.monotonic_ms)) return;
    if (segment.fits(turn_entry_bytes + SegmentBudget::entry_bytes(sizeof(std::uint64_t)), RoomFor::upkeep)) {
        mark_running_time(now);
    } else {
        running.skip_to(now.monotonic_ms);
    }
}

// Without these marks, a node that loses power every day would never count a week.
void Broker::State::mark_running_time_while_idle(Now now) {
    const bool is_due =
        shutting_down ? running.is_due_for_append(now.monotonic_ms) : running.is_due_while_idle(now.monotonic_ms);
    if (!ages_by_running_time || !is_due) return;
    // On a full disk, votes and deletions need the remaining capacity.
    if (make_room(now, SegmentBudget::entry_bytes(sizeof(std::uint64_t)), RoomFor::records).ok())
        mark_running_time(now);
}

void Broker::State::set_ages_by_running_time(Now now, bool is_so) {
    if (std::exchange(ages_by_running_time, is_so) || !is_so || std::exchange(has_reported_running_time, true)) return;
    const std::string cause = now.wall_is_trusted ? "no majority of the mesh's nodes confirms this node's clock"
                                                  : "this machine's clock is not synchronised (see --trust-clock)";
    effects.remarks.push_back(
        {"retention_by_running_time",
         cause + ": records age only while the node runs, and time without power does not count"});
}

}  // namespace sedge::node
