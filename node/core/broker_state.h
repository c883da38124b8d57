// The broker's state and the steps that its parts share. Only broker*.cc includes this.
//
// A turn gathers changes into one journal write. Invariants: whatever waits for this node's own write stands in that write's PendingWrite, and
// leaves only in on_durable(); whatever waits for replicas, or for proof that this node leads, stands in LeaderRole::held, held_by_lease or
// refusals, or in GroupsState::held; and a checkpoint is taken before the first change of the write that carries it.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "node/core/broker.h"
#include "node/core/base/byte_pool.h"
#include "node/core/log/catalogue.h"
#include "node/core/base/client_accounts.h"
#include "node/core/base/clock_agreement.h"
#include "node/core/log/coalescer.h"
#include "node/core/requests/fetch_waiters.h"
#include "node/core/base/frames.h"
#include "node/core/groups/groups_state.h"
#include "node/core/base/health_text.h"
#include "node/core/membership/join_message.h"
#include "node/core/mesh_state.h"
#include "node/core/peer/peer_envelope.h"
#include "node/core/log/plain_records.h"
#include "node/core/base/random.h"
#include "node/core/log/recent_cache.h"
#include "node/core/log/replica_log.h"
#include "node/core/log/replica_role.h"
#include "node/core/log/running_clock.h"
#include "node/core/base/segment_budget.h"
#include "node/core/log/topic_register.h"
#include "node/core/consensus/voter_choice.h"
#include "schema/request.h"
#include "schema/response.h"

namespace sedge::node {

// An answer to one produce request, or to several (see ProduceResponse::count). Small: there is one a record in the worst case.
struct ProduceAnswer {
    std::uint32_t client = 0;  // which of PendingWrite::clients
    bool may_merge = false;
    const Topic* topic = nullptr;  // only to tell topics apart: it may be gone
    std::uint64_t correlation_id = 0;
    ProduceResponse response;
};

// The end that a write gives a log: its high watermark, or for a log with replicas what it is durable up to in that epoch.
struct WrittenEnd {
    PartitionId partition;
    Offset end;
    Epoch epoch;  // of the partition's role; 0 without replicas
};

struct PendingWrite {
    WriteToken token;
    std::uint64_t since_ms = 0;                        // when it was handed to the journal
    std::size_t bytes = 0;                             // counted in unsynced_bytes
    std::vector<ConnectionId> clients;                 // one for each run of answers to the same client
    std::vector<ProduceAnswer> answers;
    std::vector<WrittenEnd> ends;
    std::vector<Send> sends;                           // answers to admin requests
    std::vector<ReleaseRecords> releases;
    std::vector<Registers::Message> register_messages;  // what an acceptor says of what it has stored
    bool makes_acceptor = false;                       // this node's memory of votes begins with it
    bool ends_asking = false;                          // see DiskMarks

    void clear();
    bool has_answers() const { return !answers.empty() || !sends.empty() || !register_messages.empty(); }
    // `later`'s answers rest on this write too.
    void take_answers(PendingWrite& later);
};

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

// The append time of a batch when the wall clock is not confirmed. Running time, and the batches that follow, bound its age.
inline constexpr std::uint64_t kNoAppendTime = 0;

struct Counters {
    std::uint64_t produce_requests = 0, produced_records = 0, produced_batches = 0, produced_bytes = 0;
    std::uint64_t duplicates = 0, answers_merged = 0;
    std::uint64_t fetch_requests = 0, fetched_bytes = 0, cold_reads = 0, other_requests = 0;
    std::uint64_t undecodable = 0;  // messages that no answer was possible to
    std::uint64_t rolls = 0, records_expired = 0;
    std::map<ErrorCode, std::uint64_t> errors;
};

struct Broker::State {
    explicit State(BrokerOptions broker_options);
    ~State();

    void on_client(Now now, const ConnectionId& from, InboundMessage& message);

    // --- broker_turn.cc: turns, writes and answers ---
    // Makes sure that entries of `entry_bytes` more can be stored; may end the turn and roll. An error: nothing can be stored now.
    // `admin`: may use the reserve.
    Status make_room(Now now, std::uint64_t entry_bytes, RoomFor purpose);
    void roll(Now now);
    void add_entry(JournalEntry entry);
    void close_batches(Now now);
    void close_batch(Now now, Partition& partition);
    void append_gathered(Now now, Topic& topic, Partition& partition, Buffer batch);
    void append_batch(Topic& topic, Partition& partition, SharedBytes bytes, const BatchHeader& header);
    void close_turn(Now now);
    void on_replicated_append(Partition& partition);
    // Is the journal to be told how far the log is committed? Until then each batch keeps what is needed to cut it off.
    bool owes_watermark(const Partition& partition) const;
    void note_watermark(Partition& partition);
    void tick_watermark(Now now, Partition& partition);
    bool turn_has_work() const;
    void complete(Now now, PendingWrite& write);

    void answer(const ConnectionId& to, std::uint64_t correlation_id, const ResponseBody& body);
    void refuse(const ConnectionId& to, std::uint64_t correlation_id, Status status,
                std::optional<Offset> next_offset = std::nullopt);
    // The same, but once the turn's write is durable.
    void answer_when_durable(const ConnectionId& to, std::uint64_t correlation_id, const ResponseBody& body);
    void send_answers(Now now, PendingWrite& write);
    void deliver(Send send);

    // The turn's write gives this log its present end, and makes its role's epoch durable.
    WrittenEnd& touch(Partition& partition);
    Epoch append_epoch(const Partition& partition) const { return partition.role == nullptr ? options.epoch : partition.role->epoch; }

    // --- broker_mesh.cc: the node in its mesh ---
    std::unique_ptr<Registers> make_registers() const;
    void start_mesh(Now now);
    bool restore_members(ByteView payload);
    void tick_mesh(Now now);
    // Whatever the mesh wants stored, sent and done: into the turn.
    void pump_mesh(Now now);
    // False: there is no room for what is to be stored.
    bool pump_registers(Now now);
    void pump_membership(Now now);
    void store_members(Now now);
    void on_acceptor_stored();
    // Which of its memories the others may let vote; 0: none for now.
    void tell_memory(AcceptorId memory);
    const Member* member(NodeId id) const { return mesh.membership->find(id); }
    const Member* member(std::string_view name) const { return mesh.membership->find(name); }
    bool is_alive(NodeId id) const;
    std::string name_of(NodeId id) const;
    std::uint64_t next_mesh_tick_ms() const;

    // --- broker_features.cc ---
    // The formats of this level may be written and sent.
    std::uint32_t feature_level() const { return mesh.feature_level; }
    void restore_feature_level();
    void apply_feature_level(ByteView value);
    void raise_feature_level(Now now);
    void add_feature_level_problems(std::vector<HealthProblem>& all) const;

    // --- broker_peers.cc: messages between nodes ---
    void on_peer(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    void ask_to_join(Now now);
    void on_join(Now now, const PeerEnvelope& envelope);
    void send_peer(NodeId to, const std::string& address, PeerKind kind, ByteView payload, std::vector<SharedBytes> body = {});
    void send_peer(NodeId to, PeerKind kind, ByteView payload, std::vector<SharedBytes> body = {});
    void flush_outbox();

    // --- broker_voters.cc: who votes ---
    VoterFate fate_of_voter(Now now, AcceptorId id);
    void want_voters(Now now);
    bool has_majority(Now now) const;
    bool holds_many_votes() const;  // for want of room: no more are taken
    std::uint64_t smallest_segment_bytes() const;  // of all members
    std::uint64_t most_register_bytes() const;     // that may be agreed on, deleted topics included
    struct MissingVotes {
        std::vector<std::string> away;  // the nodes
        std::size_t unknown = 0;        // of nodes that this one has not heard of: they stopped before it came, or their disks were replaced
        std::size_t lost = 0;           // with their disks, which were replaced
        std::size_t all() const { return away.size() + unknown + lost; }
    };
    MissingVotes missing_votes() const;
    std::string advice_without_majority() const;
    void add_voter_problems(Now now, std::vector<HealthProblem>& all) const;

    // --- broker_life.cc: this start of the process in its node's life (docs/replication.md) ---
    DiskMark own_disk() const;
    void hear_disk_mark(const PeerEnvelope& envelope);
    void store_marks(Now now);
    void add_marks(SharedBytes encoded);
    void renew_lazy_logs();
    void store_clean_end(Now now);
    // `is_announced`: the others know this start already.
    void check_in(Now now, bool is_announced);
    void tick_life(Now now);
    void ask_everybody(Now now, bool only_new = false);
    void ask_newcomers(Now now);
    void ask_about_life(const std::string& address, NodeId whom);
    void answer_join(const PeerEnvelope& asked, const std::string& address, const JoinAnswer& answer);
    void answer_double(const PeerEnvelope& asked, const std::string& address);
    void on_join_answer(Now now, const PeerEnvelope& envelope);
    void announce(Now now);
    void review_life(Now now);
    bool is_memory_needed() const;
    bool has_copied_votes(Now now);
    void recall_registers(Now now);
    void leave_voter_change();
    void wait_for_voters(Now now);
    bool renew_disk(Now now);
    void claim_life(Now now);
    void on_life_chosen(Now now, const std::optional<NodeLife>& chosen);
    void finish_claim(Now now);
    void apply_life(Now now, NodeId node, ByteView value);
    bool is_outlived(const PeerEnvelope& envelope) const;
    void end_process(std::string reason);
    void add_life_problems(Now now, std::vector<HealthProblem>& all) const;

    // --- broker_topics.cc: what is agreed about topics, applied here ---
    void remove_restored(const Topic& topic);
    void restore_lost_topic(TopicId id);
    void apply_news(Now now);
    bool apply_topic_news(Now now, const RegisterKey& key, const RegisterValue& value);
    bool is_backed_by_memory(const RegisterKey& key, const Topic& topic) const;
    void ask_before_deletion(Now now, const RegisterKey& key);
    bool apply_topic(Now now, const TopicRegister& value);
    bool add_topic(Now now, const TopicDescription& description);
    void apply_partition(Now now, const PartitionId& id, ByteView value);
    // Gives the partitions that this node keeps their logs and roles.
    void make_roles(Topic& topic);
    bool keeps_here(const Topic& topic, PartitionIndex partition) const;

    // --- broker_roles.cc: who leads, who follows (docs/replication.md) ---
    void tick_roles(Now now);
    void review(Now now, Partition& partition);
    void change_register(Now now, Partition& partition,
                         std::function<std::optional<PartitionRegister>(const std::optional<PartitionRegister>&)> change);
    void read_register(Now now, Partition& partition);
    bool comes_first(const Topic& topic, const Partition& partition) const;
    void propose_first_leader(Now now, const Topic& topic, Partition& partition);
    void try_take_over(Now now, const Topic& topic, Partition& partition);
    void lead(Now now, const Topic& topic, Partition& partition);
    void follow(Now now, Partition& partition);
    void step_down(Now now, Partition& partition);
    void change_isr(Now now, Partition& partition);
    bool is_gone(NodeId node, std::uint64_t nonce, Now now) const;
    Replica replica_here(const Partition& partition) const { return {options.node_id, partition.log->id}; }
    void restore_preferred(Now now, const Topic& topic, Partition& partition);
    // For good in this epoch, to whoever of the ISR takes over.
    void resign_from(Now now, Partition& partition);
    void resign_when_drained(Now now, Partition& partition);
    bool resign_all(Now now);
    // A clean end: leadership goes to others, then the mesh is told.
    void hand_over(Now now);

    // --- broker_compare.cc: a restarted replica compares logs before it leads ---
    // Has this incarnation won the current epoch with a log that may be incomplete?
    bool is_comparing(const Partition& partition) const;
    IsrWitness witness_of(Now now, const ReplicaRole& role, const Replica& replica) const;
    void compare_logs(Now now, const Topic& topic, Partition& partition);
    void on_better_log(Now now, NodeId from, const LogState& state);
    void lead_unclean(Now now, Partition& partition);
    void add_election_problems(Now now, std::vector<HealthProblem>& all) const;

    // --- broker_give_way.cc: nodes that cannot store for the time being ---
    void look_at_disk(Now now);
    // A label of this node that others go by; an empty value takes it away.
    void set_own_label(std::string_view key, std::string value);
    void note_full_disks(const std::vector<Member>& members);
    bool can_store(NodeId node) const { return node == options.node_id ? mesh.can_store : !mesh.cannot_store.contains(node); }
    // Is there another living log of the ISR whose node can store?
    bool has_successor(Now now, const PartitionRegister& chosen) const;
    bool successors_have_all(Now now, const Partition& partition) const;
    void give_way(Now now, Partition& partition);
    bool takes_records(Now now, const LeaderRole& leader) const;
    void add_disk_problems(std::vector<HealthProblem>& all) const;

    // --- broker_damage.cc: records that do not verify on their own leader's disk ---
    void note_damage(Now now, Partition& partition, Offset from, Offset to);
    // Has a living follower these records? May a replica bring them that is not there yet?
    bool is_elsewhere(Now now, const LeaderRole& leader, const ReplicaLog::Damage& damage) const;
    bool is_awaited(Now now, const Partition& partition, const ReplicaLog::Damage& damage) const;
    void leave_damaged(Now now, Partition& partition);
    void refuse_damaged(Now now, const PendingFetch& fetch, Partition& partition);
    // Adds what is to be told of it to `told`.
    void look_at_damage(Now now, const Topic& topic, Partition& partition, std::string& told);
    std::string advice_on_damage(const Topic& topic, PartitionIndex partition, std::string_view offsets, std::string_view leader) const;
    void add_damage_problems(std::vector<HealthProblem>& all) const;
    // The leader declares a batch of records lost, and its followers do so after it.
    void give_up(Partition& partition, SharedBytes lost_batch);
    bool give_up_as_leader_did(Now now, Partition& partition, const BatchHeader& lost, ByteView bytes);

    // --- broker_recover.cc: partitions that lost every log which was in sync ---
    void on_recover_topic(Now now, const ConnectionId& from, const Request& request);
    void end_recovery_request(std::uint64_t ticket);
    void begin_recovery(Now now, const PartitionId& id, std::uint64_t ticket);
    void end_recovery(const PartitionId& id, Status failure, const std::vector<RecoveredPartition>& recovered = {});
    void ask_for_logs(Now now, const PartitionId& id, ByteView value);
    LogState state_of_log(const Partition& partition) const;
    bool on_log_question(const PeerEnvelope& envelope);
    bool on_log_state(Now now, const PeerEnvelope& envelope);
    void tick_recoveries(Now now);
    bool is_superseded(const Recovery& recovery, const Replica& replica) const;
    bool is_replaced_by_namesake(NodeId node) const;
    void decide_recovery(Now now, const PartitionId& id);
    void propose_recovery(Now now, const PartitionId& id, Replica log, Offset begins_at, std::vector<RecoveredPartition> recovered);
    void consider_recovery(Now now, const Topic& topic, Partition& partition);
    void append_lost(Partition& partition, Offset to);
    std::string advice_without_leader(const Topic& topic, const Partition& partition) const;
    void add_lost_records(const std::string& subject, const Partition& partition, std::vector<HealthProblem>& all) const;

    // --- broker_lead.cc: a leader and its followers ---
    void on_written(Now now, Partition& partition, const WrittenEnd& written);
    void on_follow(Now now, NodeId from, const Follow& follow);
    void on_progress(Now now, NodeId from, const Progress& progress);
    void queue_stream(Partition& partition);
    void stream(Now now);
    void stream_to(NodeId node, Partition& partition, FollowerCursor& cursor);
    bool has_room(NodeId node, FollowerCursor& cursor, const Partition& partition);
    void on_room_at(NodeId node, std::size_t bytes);
    void begin_replica_read(Now now, const CatchUp::Follower& follower);
    void send_chunk(NodeId node, Partition& partition, FollowerCursor& cursor, Offset end, std::vector<SharedBytes> frames,
                    bool with_lineage);
    // False: nothing was sent.
    bool finish_replica_read(Now now, const ReplicaRead& read, ReadResult& result);
    void tick_leader(Now now, Partition& partition);
    void advance(Now now, Partition& partition);
    void release_held(Partition& partition);
    void refuse_held(Partition& partition);
    // Into one of the leader's queues.
    void hold_answer(std::deque<HeldAnswer>& held, HeldAnswer answer);
    void refuse_answer(const HeldAnswer& answer, const Status& status);

    // --- broker_lease.cc: what only the true leader may say ---
    // The newest round that proves that this node led when it began. UINT64_MAX: it has a lease, which proves all.
    std::uint64_t confirmed_round(Now now, const LeaderRole& leader) const;
    bool was_paused(Now now) const;
    void renew_lease(Now now, Partition& partition);
    bool has_lease(Now now, const LeaderRole& leader) const;
    void release_refusals(LeaderRole& leader);
    void release_confirmed(Now now, Partition& partition);
    void refuse_as_leader(Partition& partition, const ConnectionId& to, std::uint64_t correlation_id, Status status,
                          std::optional<Offset> next_offset);
    void on_register_read(Now now, Partition& partition, const std::optional<PartitionRegister>& read);
    void tick_held(Now now, Partition& partition);
    // May this node take over now? False: it has promised a leader to wait.
    bool may_take_over(Now now, const ReplicaRole& role);

    // --- broker_follow.cc: a follower and its leader ---
    void ask_to_follow(Now now, Partition& partition);
    void on_chunks(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    void on_chunk(Now now, NodeId from, std::uint64_t nonce, const Chunk& chunk, std::vector<SharedBytes> frames);
    bool rejoin(Now now, Partition& partition, const Chunk& chunk);
    // Have the records from there on been copied, so that they may be cut off? If not, that begins.
    bool is_kept_aside(Partition& partition, Offset from);
    void on_kept_aside(Now now, const KeptAside& kept);
    bool begin_log(Now now, Partition& partition, Offset at);
    bool append_copy(Now now, Topic& topic, Partition& partition, SharedBytes frame);
    void report_progress(Now now, Partition& partition);
    void tick_follower(Now now, Partition& partition);
    void follow_watermark(Now now, Partition& partition);

    // --- broker_forward.cc: requests that another node answers ---
    // True: the partition's leader is elsewhere, and the request was sent there or refused.
    bool route(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);
    std::optional<PartitionRegister> chosen_register(const PartitionId& id) const;
    std::optional<NodeId> leader_of(const Topic& topic, PartitionIndex partition) const;
    bool leads_here(const Topic& topic, PartitionIndex partition) const;
    bool follows_closely(Now now, const Partition& partition) const;
    void on_forward_request(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    void on_forward_reply(const PeerEnvelope& envelope, InboundMessage& message);
    void expire_forwarded(Now now);
    void end_forwarded_wait(const ConnectionId& client);
    void forward(ForwardedRequest request, std::vector<SharedBytes> frames, bool wants_answer = true);

    // --- broker_produce.cc ---
    void on_produce(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);
    Status produce(Now now, const ConnectionId& from, const Request& request, InboundMessage& message);
    // The record gets the partition's next offset, in a batch with others of this turn. An error: nothing can be stored now.
    Status gather(Now now, Topic& topic, Partition& partition, const Coalescer::Record& record, RoomFor purpose = RoomFor::records);
    Status produce_plain(Now now, const ConnectionId& from, const Request& request, Topic& topic);
    Status produce_batch(Now now, const ConnectionId& from, const Request& request, Topic& topic, InboundMessage& message,
                         std::size_t frame, std::size_t at);
    Status admit(const ConnectionId& from) const;
    bool piles_up(Now now, const Partition& partition) const;
    Status admit_replicated(Now now, const Topic& topic, const Partition& partition, Acks acks) const;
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
    // The records below are gone once the turn is durable. Requires room for an entry.
    void move_log_start(Partition& partition, Offset to);
    TopicId new_topic_id();

    // --- broker_clocks.cc: the clocks by which records age ---
    std::uint64_t append_time_ms(Now now) const { return clocks.is_confirmed(now) ? now.wall_ms : kNoAppendTime; }
    void on_clock_report(Now now, NodeId from, std::uint64_t wall_ms);
    void restore_running_time(std::uint64_t running_ms);
    void start_running_clock(Now now);
    void date_all_records();
    void mark_running_time(Now now);
    void mark_running_time_for_append(Now now);
    void mark_running_time_while_idle(Now now);
    void set_ages_by_running_time(Now now, bool is_so);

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

    std::string node_name() const { return "node '" + options.node_name + "'"; }
    Status stopping() const { return {ErrorCode::shutting_down, node_name() + " is stopping; try again soon"}; }
    void on_append(const Topic& topic, Partition& partition, const BatchHeader& header) {
        ProducerLimits limits = producer_limits;
        limits.fair_share = limits.in_all / catalogue.partitions();
        partition.on_append(header, topic.retention(), limits, known_producers, running.mark_ms());
    }

    const BrokerOptions options;
    const ProducerLimits producer_limits;
    Random random;
    Catalogue catalogue;
    std::size_t known_producers = 0;  // over all partitions
    RecentCache recent;
    FetchWaiters waiters;
    ClientAccounts accounts;
    Counters counters;

    // The turn in the making.
    std::uint64_t turn_number = 1;
    bool turn_rolls = false;
    bool turn_syncs = false;
    std::uint64_t turn_entry_bytes = 0;  // what its entries take at most so far, the open batches included
    std::vector<JournalEntry> turn_entries;
    PendingWrite turn;
    Coalescer coalescer;
    BytePool pool;
    std::vector<RecordHeader> headers;  // of the record at hand
    PlainRecordReader plain_records;

    // Writes on their way to the disk, oldest first.
    std::deque<PendingWrite> pending;
    std::vector<PendingWrite> spare_pending;  // with their vectors' memory
    std::size_t unsynced_bytes = 0;           // of `pending`; the turn's own are in turn.bytes
    std::uint64_t last_token = 0;
    SegmentBudget segment;

    // Reads from the disk.
    std::map<std::uint64_t, ReadUnderWay> reads;  // by read id
    std::deque<PendingRead> queued_reads;
    std::uint64_t last_read_id = 0;

    Effects effects;
    MeshState mesh;
    GroupsState groups;
    std::uint64_t make_groups_topic_ms = 0;  // not before
    class Monitor;  // broker_monitor.h
    std::unique_ptr<Monitor> monitor;
    std::uint64_t restore_gaps = 0;  // entries that the journal lost, as seen while restoring
    std::uint64_t next_retention_ms = 0;
    ClockAgreement clocks;
    RunningClock running;
    bool ages_by_running_time = false;  // the wall clock is not confirmed, and some record has a retention time
    bool has_reported_running_time = false;
    std::string waits_for_clock;  // a topic whose records would have expired if the clock were trusted
    bool shutting_down = false;
};

// The connection of a request that another node sent on, and where its answer goes (broker_forward.cc).
bool is_forwarded(const ConnectionId& id);
std::pair<NodeId, std::uint64_t> forwarded_from(const ConnectionId& id);
// Asks for the node itself: what it is answered goes nowhere.
ConnectionId nobody();
bool is_about_groups(const RequestBody& body);
Status kept_by_nodes();  // a topic that clients may read, but not change
// Where a follower's log goes on from: the end of what it shares with the leader's, which reaches from `start` to `end`.
Offset rejoin_point(const Lineage& mine, Offset start, Offset end, const Lineage& theirs, Offset their_end);

// The batches that stand in every log for lost records: the same bytes, whoever makes them, so they have no time. There is one for each epoch.
std::vector<SharedBytes> lost_batches(const Partition& partition, Offset from, Offset to);

// A node's own label that names what is damaged on its disk and nowhere else; nodes of every version pass it on.
inline constexpr std::string_view kDamageLabel = "sedge.damaged";
inline constexpr std::string_view kSegmentLabel = "sedge.segment_bytes";  // of a node whose segments are smaller than the default

// What many refuse with.
Status no_topic(std::string_view name);
Status no_partition(const Topic& topic);
Status topic_deleted();  // while the request waited
Status unread_answers();

}  // namespace sedge::node
