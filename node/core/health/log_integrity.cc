#include "node/core/health/log_integrity.h"

#include <algorithm>

#include "node/core/base/random.h"
#include "node/core/log/replica_log.h"
#include "node/core/log/topic/placement.h"
#include "node/core/report/health_kinds.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"

namespace sedge::node {
namespace {

// These parts draw their own random numbers, so that they do not change those of the broker.
constexpr std::uint64_t kScrubSeed = 0x73637275, kRepairSeed = 0x72657061, kAuditSeed = 0x61756469;

}  // namespace

LogIntegrity::LogIntegrity(const CoreContext& context, PeerSender& peers, DiskReads& disk, const Cluster& cluster,
                           const PartitionDirectory& directory, ReplicaManager& replicas, EventLog& events)
    : options_(context.options),
      lifecycle_(context.lifecycle),
      catalogue_(context.catalogue),
      peers_(peers),
      disk_(disk),
      cluster_(cluster),
      directory_(directory),
      replicas_(replicas),
      events_(events),
      scrubber_(context.catalogue, *this,
                {context.options.scrub_bytes_per_second, context.options.scrub_min_pause_ms,
                 context.options.random_seed ^ kScrubSeed}),
      repair_(context.catalogue, *this, Random(context.options.random_seed ^ kRepairSeed).next()),
      source_(context.catalogue, *this),
      audit_(context.catalogue, *this, Random(context.options.random_seed ^ kAuditSeed).next()),
      storage_(context.catalogue, *this, scrubber_) {}

void LogIntegrity::on_start(const Startup& startup) {
    scrubber_.start(startup.now.monotonic_ms);
    if (startup.journal_gaps == 0) return;
    storage_.on_missing_entries(
        {HealthKind("quarantine"), options_.node_name,
         counted(startup.journal_gaps, "entry of the journal was", "entries of the journal were") +
             " missing at the start; see the log of the start"});
}

void LogIntegrity::on_tick(Now now) {
    if (lifecycle_.is_shutting_down()) return;
    if (now.monotonic_ms >= scrubber_.next_tick_ms()) scrubber_.on_tick(now);
    if (now.monotonic_ms >= repair_.next_tick_ms()) repair_.on_tick(now.monotonic_ms);
    audit_.on_tick(now.monotonic_ms);
}

std::uint64_t LogIntegrity::next_tick_ms() const {
    if (lifecycle_.is_shutting_down()) return UINT64_MAX;
    return std::min({scrubber_.next_tick_ms(), repair_.next_tick_ms(), audit_.next_tick_ms()});
}

void LogIntegrity::on_repair_reply(Now now, NodeId from, const RepairReply& reply, InboundMessage& message) {
    SharedBytes body = message.frames() > 1 ? message.share(1) : SharedBytes();
    audit_.on_reply(now.monotonic_ms, from, reply, body.view());
    repair_.on_reply(now.monotonic_ms, from, reply, std::move(body));
}

void LogIntegrity::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    if (scrubber_.on_read(now, read_id, result) || source_.on_read(now, read_id, result)) return;
    if (!repair_.on_read(now.monotonic_ms, read_id, result)) return;
    for (const LogRepair::Repaired& each : repair_.take_repaired()) {
        repaired_records_ += each.to - each.from;
        events_.on_repaired(partition_name(*catalogue_.find(each.partition.topic), each.partition.partition), each.from,
                            each.to, cluster_.name_of(each.source));
    }
}

void LogIntegrity::on_damage(Now now, Partition& partition, Offset from, Offset to) {
    storage_.on_damage(partition, to);
    if (!partition.is_replicated()) return;
    replicas_.note_damage(now, partition, from, to);
    repair_.on_damage(partition.id);
}

void LogIntegrity::suspect_damage(const Partition& partition, Offset offset) {
    const auto holds_it = [offset](const ReplicaLog::Damage& each) { return each.from <= offset && offset < each.to; };
    if (partition.log == nullptr || std::ranges::none_of(partition.log->damage, holds_it))
        scrubber_.search(partition, offset);
}

void LogIntegrity::add_problems(Now /*now*/, std::vector<HealthProblem>& all) const {
    storage_.add_problems(all);
    for (const ReplicaAudit::Difference& each : audit_.differences()) {
        all.push_back(
            {HealthKind("replicas_differ"),
             partition_name(*catalogue_.find(each.partition.topic), each.partition.partition),
             formatted(
                 "nodes {} and {} hold different records between offsets {} and {}. Read them while each node leads, "
                 "then move the partition off the node whose records are wrong, and back: sedge partition move",
                 options_.node_name, cluster_.name_of(each.node), each.from.value, each.to.value - 1)});
    }
}

void LogIntegrity::add_metrics(std::vector<Metric>& out) const {
    add_counter(out, "sedge_scrub_bytes_total", "Bytes of records that the scrub has read and verified",
                scrubber_.counts().bytes);
    add_counter(out, "sedge_scrub_passes_total", "Passes of the scrub over all logs of this node",
                scrubber_.counts().passes);
    add_counter(out, "sedge_repaired_records_total", "Damaged records that were repaired from a replica",
                repaired_records_);
}

// --- NodeContext ---

void LogIntegrity::send(NodeId to, PeerKind kind, ByteView payload, std::vector<SharedBytes> body) {
    peers_.send(to, kind, payload, std::move(body));
}

std::vector<NodeId> LogIntegrity::living_replicas(const PartitionId& partition) const {
    std::vector<NodeId> living;
    if (!lifecycle_.may_replicate()) return living;
    for (const std::string& name : replicas_of(catalogue_.find(partition.topic)->description, partition.partition)) {
        const Member* member = cluster_.member(name);
        if (member != nullptr && member->is_living() && member->id != options_.node_id) living.push_back(member->id);
    }
    return living;
}

bool LogIntegrity::is_replica(const PartitionId& partition, NodeId node) const {
    return node::keeps(catalogue_.find(partition.topic)->description, partition.partition, cluster_.name_of(node)) &&
           !cluster_.is_replaced_by_namesake(node);
}

void LogIntegrity::on_scrubbed(Now now, const Partition& partition, Offset from,
                               const std::vector<SharedBytes>& batches) {
    audit_.on_scrubbed(now.monotonic_ms, partition, from, batches);
}

bool LogIntegrity::keeps(const Topic& topic, PartitionIndex partition) const {
    return directory_.keeps_here(topic, partition);
}

}  // namespace sedge::node
