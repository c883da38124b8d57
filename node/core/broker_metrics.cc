// The names and the order of the core's metrics. Each part keeps its own counts.
#include "node/core/broker_parts.h"
#include "node/core/health/topic_metrics.h"

namespace sedge::node {

std::vector<Metric> Broker::metrics() const {
    const Parts& p = *parts_;
    std::vector<Metric> out;
    add_counter(out, "sedge_produce_requests_total", "Produce requests received", p.produce.counters().requests);
    add_counter(out, "sedge_produce_records_total", "Records accepted", p.appender.counters().records);
    add_counter(out, "sedge_produce_bytes_total", "Bytes of record batches accepted", p.appender.counters().bytes);
    add_counter(out, "sedge_produce_duplicates_total", "Batches recognised as retries and not stored again",
                p.produce.counters().duplicates);
    add_counter(out, "sedge_fetch_requests_total", "Fetch requests received", p.fetch.counters().requests);
    add_counter(out, "sedge_fetch_bytes_total", "Bytes of records sent", p.fetch.counters().bytes);
    add_counter(out, "sedge_cold_reads_total", "Reads that went to the disk", p.fetch.counters().disk_reads);
    add_counter(out, "sedge_undecodable_messages_total", "Messages dropped since no answer was possible",
                p.requests.counters().undecodable + p.peer_messages.counters().undecodable);
    for (const auto& [code, count] : p.responder.errors())
        out.push_back({"sedge_errors_total",
                       "Requests refused, by error",
                       true,
                       {{"error", std::string(to_string(code))}},
                       static_cast<double>(count)});
    add_counter(out, "sedge_produce_batches_total", "Record batches stored, gathered ones included",
                p.appender.counters().batches);
    add_counter(out, "sedge_answers_merged_total", "Produce requests answered together with the one before",
                p.writes.counters().merged_responses + p.replicas.counters().merged_responses);
    add_counter(out, "sedge_other_requests_total", "Requests that are neither produce nor fetch",
                p.requests.counters().other_requests);
    add_counter(out, "sedge_segment_rolls_total", "Journal segments begun", p.writes.counters().rolls);
    add_counter(out, "sedge_records_expired_total", "Records that retention removed", p.retention.expired_records() + p.reclaimer.expired_records());
    add_gauge(out, "sedge_topics", "Topics", p.catalogue.size());
    add_gauge(out, "sedge_partitions", "Partitions", p.catalogue.partitions());
    add_gauge(out, "sedge_unsynced_bytes", "Bytes accepted that are not yet stored as asked",
              p.writes.unsynced_bytes());
    add_gauge(out, "sedge_recent_bytes", "Bytes of recent batches kept in memory", p.appender.recent_bytes());
    add_gauge(out, "sedge_producers", "Idempotent producers remembered, over all partitions",
              p.appender.known_producers());
    add_gauge(out, "sedge_segment_used_bytes", "Bytes used of the open journal segment, at most",
              p.writes.segment().used_bytes());
    add_gauge(out, "sedge_queued_reads", "Reads that wait for their turn at the disk", p.fetch.queued_reads());
    add_gauge(out, "sedge_waiting_fetches", "Fetches that wait for records",
              p.fetch.waiting_fetches() + p.fetch_many.waiting_fetches());
    add_gauge(out, "sedge_reply_bytes", "Bytes of answers that clients have not taken yet",
              p.responder.accounts().outstanding_bytes());
    add_gauge(out, "sedge_disk_full", "1 while the next log segment cannot be made",
              p.writes.segment().disk_full() ? 1 : 0);
    if (const GroupCoordinator* coordinator = p.group_log.loaded_coordinator()) {
        add_gauge(out, "sedge_groups", "Consumer groups, on the node that coordinates them",
                  coordinator->groups().size());
        add_gauge(out, "sedge_group_members", "Members of consumer groups, on the node that coordinates them",
                  coordinator->members());
    }
    add_gauge(out, "sedge_under_replicated_partitions",
              "Partitions of the mesh with fewer living in-sync replicas than replicas",
              p.partition_health.under_replicated());
    p.transactions.add_metrics(out);
    p.integrity.add_metrics(out);
    p.access_log.add_metrics(out);
    p.reclaimer.add_metrics(out);
    p.purges.add_metrics(out);
    p.compactor.add_metrics(out);
    p.key_indexes.add_metrics(out);
    p.key_settler.add_metrics(out);
    add_topic_bytes(p.catalogue, out);
    p.monitor.add_lag_metrics(out);
    p.links.add_metrics(out);
    p.sites.add_metrics(out);
    p.losses.add_metrics(out);
    p.limits.add_metrics(out);
    p.add_mesh_metrics(out);
    return out;
}

void Broker::Parts::add_mesh_metrics(std::vector<Metric>& out) const {
    const Parts& p = *this;
    if (!p.cluster.has_started()) return;
    const ReplicaCounters& c = p.replicas.counters();
    add_counter(out, "sedge_elections_total", "Times this node tried to take over a partition", c.elections);
    add_counter(out, "sedge_handovers_total", "Partitions that this node gave back to their preferred leaders",
                c.handovers);
    add_counter(out, "sedge_resignations_total",
                "Partitions that this node gave up because its disk was full or did not answer", c.resignations);
    add_counter(out, "sedge_recoveries_total", "Partitions that this node let go on without any log that was in sync",
                p.recovery.proposals());
    add_counter(out, "sedge_isr_shrinks_total", "Replicas that this node put out of an ISR", c.isr_shrinks);
    add_counter(out, "sedge_isr_grows_total", "Replicas that this node took into an ISR", c.isr_grows);
    add_counter(out, "sedge_truncations_total", "Times that a tail of a log was cut off here", c.truncations);
    add_counter(out, "sedge_logs_made_total", "Logs that this node began anew", c.logs_made);
    add_counter(out, "sedge_leadership_yields_total",
                "Times this node resigned after a restart to a more complete log of the ISR", c.yields);
    add_counter(out, "sedge_unclean_elections_total",
                "Times this node led after a restart without reaching another log of the ISR", c.unclean_elections);
    add_counter(out, "sedge_older_disks_total", "1 if this node started on an older copy of its disk",
                p.renewal.renewals());
    add_counter(out, "sedge_replica_gaps_total", "Times that a follower here missed something and asked again", c.gaps);
    add_counter(out, "sedge_peer_messages_refused_total", "Messages of another mesh, or for another node",
                p.peer_messages.counters().rejected);
    add_counter(out, "sedge_forwarded_total", "Requests sent on to another node", p.forwarder.sent());
    add_counter(out, "sedge_replica_reads_total", "Reads from the disk for followers", c.replica_reads);
    add_counter(out, "sedge_replicated_bytes_total", "Bytes of records sent to followers", c.replicated_bytes);
    for (const auto& [lane, bytes] : {std::pair{"stream", c.streamed_bytes}, {"peer", c.replicated_bytes - c.streamed_bytes}}) {
        out.push_back({"sedge_replicated_lane_bytes_total", "Bytes of records sent to followers, by lane", true, {{"lane", lane}}, static_cast<double>(bytes)});
    }
    p.stream.publisher().add_metrics(out);
    p.move_reporter.add_metrics(out);
    add_gauge(out, "sedge_register_changes", "Changes of registers under way", p.cluster.registers().changes());
    add_gauge(out, "sedge_registers", "Registers that this node stores, those of deleted topics included",
              std::max(p.cluster.registers().memory().size(), p.cluster.registers().known().size()));
    add_gauge(out, "sedge_forced_quorums", "Times that a quorum was forced in this mesh", p.cluster.generation().count);
    add_gauge(out, "sedge_elections_waiting", "Partitions that wait for their turn to change leader or ISR",
              p.replicas.waiting_elections());
    add_gauge(out, "sedge_voter_set", "Number of the configuration of voters", p.cluster.registers().voters().number);
    const std::vector<Member> known = p.cluster.members();
    for (const Member& each : known)
        out.push_back({"sedge_peer_alive",
                       "1 if this node thinks that the peer is alive",
                       false,
                       {{"node", each.facts.name}},
                       each.is_living() ? 1.0 : 0.0});
    for (const Member& each : known)
        if (const auto ahead_ms = p.notes.ahead_ms(each.id); ahead_ms && each.is_living())
            out.push_back({"sedge_peer_clock_ahead_seconds",
                           "How far the peer's clock is ahead of this node's",
                           false,
                           {{"node", each.facts.name}},
                           static_cast<double>(*ahead_ms) / 1e3});
    for (const Member& each : known)
        if (const auto round_trip_ms = p.cluster.links().measured_ms(each.id); round_trip_ms && each.is_living())
            out.push_back({"sedge_peer_round_trip_seconds",
                           "The measured round trip to the peer, from which time-outs are derived",
                           false,
                           {{"node", each.facts.name}},
                           static_cast<double>(*round_trip_ms) / 1e3});
    p.partition_health.add_replica_metrics(out);
}

}  // namespace sedge::node
