// Connects the broker to the parts that watch over it: scrub and repair, health, the event log and lag reports. The
// parts own their state; this class routes events to them and gives them their NodeContext.
#pragma once

#include "node/core/broker_state.h"
#include "node/core/health/event_log.h"
#include "node/core/health/health_survey.h"
#include "node/core/health/log_ends.h"
#include "node/core/health/storage_health.h"
#include "node/core/replication/log_repair.h"
#include "node/core/replication/repair_source.h"
#include "node/core/replication/scrubber.h"

namespace sedge::node {

class Broker::State::Monitor final : public NodeContext {
  public:
    explicit Monitor(State& state);

    void start(Now now);
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const;
    // False if the read belongs to another part of the broker.
    bool on_read(Now now, std::uint64_t read_id, ReadResult& result);
    // False if the message does not decode.
    bool on_peer(Now now, const PeerEnvelope& envelope, InboundMessage& message);

    void on_member(const Membership::Change& change);
    void on_topic_created(Now now, Topic& topic);
    void on_topic_deleted(const Topic& topic);
    // Call before the partition's role takes the new value.
    void on_register(Now now, const Partition& partition, const PartitionRegister& chosen);
    void on_cluster_health(Now now, const ConnectionId& from, std::uint64_t correlation_id);
    void add_metrics(std::vector<Metric>& out) const;

    void on_damage(Now now, Partition& partition, Offset from, Offset to) override;
    void suspect_damage(const Partition& partition, Offset offset) override;
    bool peers_are_upgraded() const override;

    EventLog& events() { return events_; }
    LogRepair& repair() { return repair_; }
    StorageHealth& storage() { return storage_; }
    HealthSurvey& survey() { return survey_; }

  private:
    std::uint64_t start_read(ReadRecords read) override;
    void send(NodeId to, PeerKind kind, ByteView payload, std::vector<SharedBytes> body) override;
    std::vector<NodeId> living_replicas(const PartitionId& partition) const override;
    bool keeps(const Topic& topic, PartitionIndex partition) const override;
    bool leads(const Topic& topic, PartitionIndex partition) const override;

    void tick_slowly(Now now);
    bool begin_survey(Now now);
    void finish_survey(Now now);
    std::size_t under_replicated_partitions() const;
    std::string name_of(const PartitionId& partition) const;

    State& state_;
    EventLog events_;
    Scrubber scrubber_;
    LogRepair repair_;
    RepairSource repair_source_;
    StorageHealth storage_;
    HealthSurvey survey_;
    LogEnds log_ends_;
    std::uint64_t next_slow_tick_ms_ = 0;
    bool has_groups_topic_ = false;
    bool was_at_producer_limit_ = false;
    std::uint64_t repaired_records_ = 0;
};

}  // namespace sedge::node
