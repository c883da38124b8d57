#include "tests/sim/mesh/mesh_marks.h"

#include <array>

#include "tests/sim/mesh/mesh_state.h"

namespace sedge::sim {
namespace {

constexpr std::array kRare{
    MeshMark{"elections", "a dead leader is replaced only by a log that is in sync"},
    MeshMark{"leaders restored", "a healthy leader gives way without losing what it was asked"},
    MeshMark{"isr shrinks", "the watermark may pass a follower only once its removal is chosen"},
    MeshMark{"isr grows", "a log counts again only when it has all that is committed"},
    MeshMark{"truncations", "what a deposed leader stored alone must go, and nothing else"},
    MeshMark{"logs made anew", "a log that shares no history with its leader's is filled again under a new id"},
    MeshMark{"gaps repaired", "a lost chunk must not become a hole"},
    MeshMark{"reads for followers", "catching up from the disk is another path than the stream"},
    MeshMark{"records published", "live records take the stream"},
    MeshMark{"publications shared", "followers at the same offset get one message"},
    MeshMark{"publications lost for one subscriber", "the others go on, and that one is repaired"},
    MeshMark{"subscriptions lost", "a follower subscribes again"},
    MeshMark{"publications at a blocked port", "silence on the stream is noticed"},
    MeshMark{"fallbacks to the peer lane", "what was in flight on the stream is sent again"},
    MeshMark{"the stream overtook the peer lane", "two connections have no common order"},
    MeshMark{"the peer lane overtook the stream", "two connections have no common order"},
    MeshMark{"forwarded", "any node answers for all"},
    MeshMark{"segments begun", "a restart begins from a checkpoint taken in the midst of work"},
    MeshMark{"retries recognised", "an answer is lost, and the record is not stored again"},
    MeshMark{"lost with their leader", "acks=leader promises no more, and the logs agree all the same"},
    MeshMark{"read from a leader that had to catch up", "consumers are told 'not yet', and are never reset"},
    MeshMark{"records expired", "logs begin where retention left them, also after a restart that knows less of what is committed"},
    MeshMark{"consumers overtaken by retention", "they are told where records begin, and go on there"},
    MeshMark{"topics deleted", "deletion reaches every node, however late"},
    MeshMark{"topics deleted while split", "who was cut off has a topic that is gone, and lets go of it"},
    MeshMark{"producers met another topic", "a name is only a pointer: sequences begin anew"},
    MeshMark{"consumers met another topic", "a position in a topic that is gone means nothing in the next one"},
    MeshMark{"three-way splits", "no group has a majority of its own by right"},
    MeshMark{"voters changed", "the mesh grows from one voter to three and five"},
    MeshMark{"voters changed while links were cut", "two majorities must decide while some hear nothing of it"},
    MeshMark{"long absences", "the dead lose their votes, and come back"},
    MeshMark{"late joiners", "who joins in the midst of it learns what was decided before"},
    MeshMark{"ballots outbid", "two who want the same register must not both have it"},
    MeshMark{"proposers out of date", "who goes by old voters is stopped by their fence"},
    MeshMark{"promises lost with the power", "a promise that was not synced must not have been given"},
    MeshMark{"wiped disks", "an empty disk under a known name is another log"},
    MeshMark{"votes damaged", "a voter that has lost a promise must not be counted on for it"},
    MeshMark{"old disks put back", "a backup has forgotten what was acknowledged and promised since"},
    MeshMark{"disks that lied at a power cut of all", "no running node remembers what the disk has lost"},
    MeshMark{"restarted replicas that yielded", "the more complete log of the ISR leads"},
    MeshMark{"unclean elections", "a restarted replica does not wait for ever unless it is told to"},
    MeshMark{"quiet partitions woken by a mismatch", "a leader and a follower that disagree about their partitions must find out"},
    MeshMark{"nodes upgraded", "nodes of two feature levels work together"},
    MeshMark{"clocks a year apart", "one wrong clock expires nothing"},
    MeshMark{"batches fetched", "consumers get whole batches by another path than plain records"},
    MeshMark{"copies refused", "two processes on copies of one disk are never one node"},
    MeshMark{"power cuts of all", "nobody is left who remembers by heart"},
    MeshMark{"failed syncs", "the process ends, and nothing was acknowledged on it"},
    MeshMark{"full disks", "a node that cannot store goes on without promising"},
    MeshMark{"damage found", "flipped bits are never served"},
    MeshMark{"lone leaders lost power", "the last log in sync is waited for, whoever else is there"},
    MeshMark{"power lost while others paused", "what was on its way is found by those who slept"},
    MeshMark{"successors lost at once", "two failovers in a row leave one history"},
    MeshMark{"clocks hours apart", "what a wall clock says decides nothing but times and retention"},
    MeshMark{"pauses", "a leader that slept is not one any more"},
    MeshMark{"moves switched", "the ISR changes its nodes while anything may fail"},
    MeshMark{"moves cancelled", "a cancel and a switch may cross"},
    MeshMark{"replicas dropped", "a node deletes a log, and may get the partition back"},
    MeshMark{"lone logs replicated", "a log without replicas gets a register with all its records"},
    MeshMark{"producers copied", "a log that begins after retention knows the producers from before"},
    MeshMark{"nodes drained", "a drain goes on without the client and the node that began it"},
    MeshMark{"living nodes removed", "a node hands over its replicas and its vote, and stops"},
    MeshMark{"fresh nodes under removed names", "a name is free again, and the old id stays out"},
    MeshMark{"replicas rebuilt", "a node that was given up may return at any time"},
    MeshMark{"rebalances with moves", "a plan meets moves, drains and failures"},
    MeshMark{"compacted batches copied", "a follower that is behind gets other batches than were produced"},
    MeshMark{"deleted keys without a trace", "a tombstone goes, and no older value stays"},
    MeshMark{"clean stops", "leadership is handed over first"},
};

}  // namespace

std::span<const MeshMark> rare_marks() { return kRare; }

void MeshState::collect_marks(MeshNode& node) {
    if (const std::uint64_t found = std::exchange(node.damage_found, 0); found > 0) mark("damage found", found);
    struct Counted {
        std::string_view metric, mark;
    };
    static constexpr std::array kCounted{
        Counted{"sedge_elections_total", "elections"},         Counted{"sedge_handovers_total", "leaders restored"},
        Counted{"sedge_isr_shrinks_total", "isr shrinks"},     Counted{"sedge_isr_grows_total", "isr grows"},
        Counted{"sedge_truncations_total", "truncations"},     Counted{"sedge_logs_made_total", "logs made anew"},
        Counted{"sedge_replica_gaps_total", "gaps repaired"},  Counted{"sedge_forwarded_total", "forwarded"},
        Counted{"sedge_repaired_records_total", "records repaired"}, Counted{"sedge_stream_fallbacks_total", "fallbacks to the peer lane"},
        Counted{"sedge_leadership_yields_total", "restarted replicas that yielded"}, Counted{"sedge_unclean_elections_total", "unclean elections"},
        Counted{"sedge_replica_reads_total", "reads for followers"}, Counted{"sedge_segment_rolls_total", "segments begun"}};
    for (const auto& metric : node.broker().metrics())
        for (const Counted& each : kCounted)
            if (metric.name == each.metric && metric.value > 0) mark(each.mark, static_cast<std::uint64_t>(metric.value));
}

}  // namespace sedge::sim
