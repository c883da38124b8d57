// The broker's parts, and the steps that serve requests. Only broker*.cc includes this.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "node/core/base/errors.h"
#include "node/core/base/frames.h"
#include "node/core/base/health_text.h"
#include "node/core/base/mesh_limits.h"
#include "node/core/base/random.h"
#include "node/core/broker.h"
#include "node/core/cluster/feature_upgrade.h"
#include "node/core/cluster/gossiper.h"
#include "node/core/groups/groups_state.h"
#include "node/core/log/plain_records.h"
#include "node/core/log/topic_register.h"
#include "node/core/mesh_state.h"
#include "node/core/replication/partition_directory.h"
#include "node/core/replication/write_completion.h"
#include "node/core/requests/fetch_waiters.h"
#include "node/core/startup/checkpointer.h"
#include "node/core/startup/join_service.h"
#include "node/core/startup/journal_replay.h"
#include "schema/request.h"
#include "schema/response.h"

namespace sedge::node {

// A question about a record's time that waits for the disk.
struct TimeLookup {
    ConnectionId from;
    std::uint64_t correlation_id = 0;
    PartitionId partition;
    std::uint64_t timestamp_ms = 0;
};
using PendingRead = std::variant<PendingFetch, TimeLookup>;

struct ReadUnderWay {
    PendingRead read;
    std::size_t reserved_bytes = 0;  // of the client's account
};

struct Counters {
    std::uint64_t produce_requests = 0;
    std::uint64_t duplicates = 0;
    std::uint64_t fetch_requests = 0, fetched_bytes = 0, cold_reads = 0, other_requests = 0;
    std::uint64_t undecodable = 0;  // messages that no answer was possible to
    std::uint64_t records_expired = 0;
};

struct Broker::State final : LimitListener, ReadOwner, HighWatermarkListener, PartitionRegisterListener, DamageListener, LeaseWaiter {
    explicit State(BrokerOptions broker_options);
    ~State() override;

    void on_client(Now now, const ConnectionId& from, InboundMessage& message);

    // --- What the parts report ---
    void on_limit(std::string_view limit, std::string_view message) override;
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;
    void on_high_watermark(Now now, Partition& partition) override { wake_waiters(now, partition); }
    void on_register(Now now, const Partition& partition, const PartitionRegister& chosen) override;
    void on_damage(Now now, Partition& partition, Offset from, Offset to) override;
    void suspect_damage(const Partition& partition, Offset offset) override;
    bool may_refill(const Partition& partition) override;
    std::optional<std::uint64_t> oldest_delayed_response_ms(const PartitionId& partition) const override;

    // --- broker_mesh.cc: the order in which the parts run ---
    void start_mesh(Now now);
    void tick_mesh(Now now);
    void pump_mesh(Now now);
    void pump_membership(Now now);
    std::uint64_t next_mesh_tick_ms() const;

    // --- broker_peers.cc: messages between nodes ---
    // False if the message does not decode.
    bool on_peer(Now now, const PeerEnvelope& envelope, InboundMessage& message);

    // --- broker_topics.cc: what is agreed about topics, applied here ---
    void apply_news(Now now);
    bool apply_topic_news(Now now, const RegisterKey& key, const RegisterValue& value);
    bool is_backed_by_memory(const RegisterKey& key, const Topic& topic) const;
    void ask_before_deletion(Now now, const RegisterKey& key);
    bool apply_topic(Now now, const TopicRegister& value);
    bool add_topic(Now now, const TopicDescription& description);

    // --- broker_forward.cc: requests that another node answers ---
    // True: the partition's leader is elsewhere, and the request was sent there or refused.
    bool route(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);
    void on_forward_request(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    void on_forward_reply(const PeerEnvelope& envelope, InboundMessage& message);
    void expire_forwarded(Now now);
    void end_forwarded_wait(const ConnectionId& client);
    void forward(ForwardedRequest request, std::vector<SharedBytes> frames, bool wants_answer = true);

    // --- broker_produce.cc ---
    void on_produce(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);
    Status produce(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);
    Status produce_plain(Now now, const ConnectionId& from, const Request& request, Topic& topic);
    Status produce_batch(Now now, const ConnectionId& from, const Request& request, Topic& topic, InboundMessage& message,
                         std::size_t frame, std::size_t at);
    Status admit(const ConnectionId& from) const;
    PartitionIndex choose_partition(const ConnectionId& from, const ProduceRequest& produce, const Topic& topic) const;
    // `end`: of the records that are answered.
    void answer_produce(Now now, const ConnectionId& to, const Request& request, const Topic& topic, Partition& partition, Offset end,
                        const ProduceResponse& response);

    // --- broker_groups.cc: consumer groups ---
    void on_group_request(Now now, const ConnectionId& from, const Request& request);
    void answer_without_groups(const ConnectionId& from, const Request& request);
    void make_groups_topic(Now now);
    std::uint32_t group_replicas() const;
    void add_groups_problem(std::vector<HealthProblem>& all) const;
    bool prepare_coordinator(Now now, Partition& log);
    bool still_coordinates();
    Offset stored_end(const Partition& log) const;  // what can be read from the disk
    std::size_t group_record_bytes() const;
    void hold_group_reply(Now now, const Partition& log, GroupCoordinator::Reply reply);
    void stop_coordinating();
    void read_groups(Now now, Partition& log);
    void on_groups_read(Now now, const ReadResult& result);
    GroupRoom room_for_groups(Now now, const Topic& topic, RoomFor purpose);
    void store_groups(Now now, Topic& topic, GroupCoordinator::Output out);
    Status store_group_record(Now now, Topic& topic, const GroupCoordinator::Record& record, RoomFor purpose);
    void release_group_replies(Now now);
    void tick_groups(Now now);
    std::uint64_t next_groups_tick_ms() const;
    void shorten_groups_log(Now now, Topic& topic);
    void continue_snapshot(Now now, Topic& topic);

    // --- broker_fetch.cc ---
    void on_fetch(Now now, const ConnectionId& from, const Request& request);
    // Answers, or starts a cold read, or (if `may_wait`) parks it.
    void serve(PendingFetch fetch, bool may_wait);
    // nullptr: it was refused.
    Partition* check_range(const PendingFetch& fetch);
    void serve_batches(const PendingFetch& fetch, const Partition& partition, std::vector<SharedBytes> batches);
    void serve_plain(const PendingFetch& fetch, const Partition& partition, const std::vector<SharedBytes>& batches);
    void wake_waiters(Now now, Partition& partition);
    void on_list_offsets(const ConnectionId& from, const Request& request);

    // --- broker_reads.cc: reads from the disk ---
    void start_read(PendingRead read);
    void start_queued_reads();
    bool start_fetch(PendingFetch& fetch);
    bool start_lookup(TimeLookup& lookup);
    void finish(Now now, const PendingFetch& fetch, ReadResult& result);
    void finish(const TimeLookup& lookup, const ReadResult& result);

    // --- broker_admin.cc ---
    void on_create_topic(Now now, const ConnectionId& from, const Request& request);
    void on_alter_topic(Now now, const ConnectionId& from, const Request& request);
    void on_delete_topic(Now now, const ConnectionId& from, const Request& request);
    void change_topic(Now now, const ConnectionId& from, const Request& request, std::string_view name,
                      std::function<std::optional<TopicRegister>(const std::optional<TopicRegister>&)> change,
                      std::function<void(Now, const std::optional<TopicRegister>&)> done, std::uint32_t new_partitions = 0);
    void expire_topic_changes(Now now);
    bool is_ready(const Topic& topic, const Partition& partition) const;
    void answer_made(Now now);
    void forget_topic(Topic& topic);
    void apply_retention(Now now);
    std::uint64_t most_register_bytes() const;  // that may be agreed on, deleted topics included
    TopicId new_topic_id();

    // --- broker_describe.cc: answers about topics and the node ---
    void on_describe_topic(Now now, const ConnectionId& from, const Request& request);
    // False: every log is led here, or nobody can be asked.
    bool ask_leaders(Now now, const ConnectionId& from, std::uint64_t correlation_id, const Topic& topic);
    // What a leader answered; empty: nothing.
    void on_leader_described(std::uint64_t description, NodeId leader, ByteView answer);
    void on_metadata(const ConnectionId& from, const Request& request);
    void on_hello(const ConnectionId& from, const Request& request);
    void on_cluster_info(const ConnectionId& from, const Request& request);
    TopicInfo describe(const Topic& topic, bool with_offsets) const;
    PartitionInfo describe(const Topic& topic, const Partition& partition) const;
    std::vector<NodeInfo> nodes() const;
    void add_replica_metrics(const Topic& topic, const Partition& partition, std::vector<Metric>& out) const;

    // --- broker_health.cc: what is wrong, for people ---
    std::vector<HealthProblem> problems(Now now) const;
    void add_node_problems(std::vector<HealthProblem>& all) const;
    void add_noticed_problems(Now now, std::vector<HealthProblem>& all) const;
    void add_partition_problems(Now now, std::vector<HealthProblem>& all) const;

    const BrokerOptions options;
    Effects effects;
    Random random{options.random_seed};
    Catalogue catalogue;
    Lifecycle lifecycle;
    Tickets tickets{options.random_seed};
    MeshState mesh;

    // Each part is constructed from those before it.
    Cluster cluster{options, lifecycle};
    PeerSender peers{options, cluster, effects.peer_sends};
    Responder responder{options, lifecycle, peers, effects.sends};
    DiskReads disk{effects.reads};
    WriteQueue writes{options, responder, effects.writes, effects.releases};
    AcceptorStore acceptor{options, cluster, peers, writes};
    MemberStore member_store{options, cluster, writes};
    Gossiper gossiper{lifecycle, cluster, peers};
    FeatureUpgrade feature_upgrade{options, lifecycle, cluster, effects.remarks};
    RecordClock clock{options, lifecycle, catalogue, cluster, writes, effects.remarks};
    LogAppender appender{options, catalogue, random, writes, clock};
    DiskHistory disks{options, cluster, writes};
    VoterManager voter_manager{options, lifecycle, cluster, disks};
    Checkpointer checkpointer{catalogue, writes, acceptor, member_store, clock, appender, disks};
    JournalReplay replay{options, catalogue, cluster, acceptor, member_store, clock, appender, disks};
    Incarnations incarnations{cluster, disks};
    DiskRenewal renewal{catalogue, random, writes, acceptor, appender, effects.remarks};
    StartupFencing fencing{options, lifecycle, catalogue, cluster, peers, writes, acceptor, disks, incarnations, renewal, effects.remarks};
    JoinService joins{options, lifecycle, cluster, peers, mesh.notes, disks, fencing};
    PartitionDirectory directory{options, catalogue, cluster};
    UncleanRecovery recovery{options, lifecycle, catalogue, tickets, cluster, voter_manager, peers, responder};
    ReplicaManager replicas{options, lifecycle, catalogue, cluster, peers, responder, disk, writes, appender, disks, recovery};
    WriteCompletion completion{catalogue, acceptor, disks, replicas, *this};

    FetchWaiters waiters;
    Counters counters;
    std::vector<RecordHeader> headers;  // of the record at hand
    PlainRecordReader plain_records;
    std::map<std::uint64_t, ReadUnderWay> reads;  // by read id
    std::deque<PendingRead> queued_reads;
    GroupsState groups;
    std::uint64_t make_groups_topic_ms = 0;  // not before
    class Monitor;  // broker_monitor.h
    std::unique_ptr<Monitor> monitor;
    std::uint64_t next_retention_ms = 0;
    std::string waits_for_clock;  // a topic whose records would have expired if the clock were trusted
};

// The connection of a request that another node sent on, and where its answer goes (broker_forward.cc).
bool is_forwarded(const ConnectionId& id);
// Asks for the node itself: what it is answered goes nowhere.
ConnectionId nobody();
bool is_about_groups(const RequestBody& body);
Status kept_by_nodes();  // a topic that clients may read, but not change

}  // namespace sedge::node
