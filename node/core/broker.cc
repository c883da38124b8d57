// The front door: takes events and hands them to the parts.
#include "node/core/broker.h"

#include <algorithm>

#include "node/core/broker_monitor.h"

namespace sedge::node {

Broker::State::State(BrokerOptions broker_options) : options(std::move(broker_options)), monitor(std::make_unique<Monitor>(*this)) {
    peers.connect(fencing);
    responder.connect(*this);
    writes.connect(appender, checkpointer, completion);
    appender.connect(replicas);
    fencing.connect(replicas);
    joins.connect(*this);
    replicas.connect({this, this, this, this});
}

void Broker::State::on_limit(std::string_view limit, std::string_view message) { monitor->events().on_limit(limit, message); }
void Broker::State::on_register(Now now, const Partition& partition, const PartitionRegister& chosen) { monitor->on_register(now, partition, chosen); }
void Broker::State::on_damage(Now now, Partition& partition, Offset from, Offset to) { monitor->on_damage(now, partition, from, to); }
void Broker::State::suspect_damage(const Partition& partition, Offset offset) { monitor->suspect_damage(partition, offset); }
bool Broker::State::may_refill(const Partition& partition) { return monitor->repair().may_refill(partition); }

std::optional<std::uint64_t> Broker::State::oldest_delayed_response_ms(const PartitionId& partition) const {
    if (partition != groups.log || groups.held.empty()) return std::nullopt;
    return groups.held.front().since_ms;
}

Broker::State::~State() = default;

Broker::Broker(BrokerOptions options) : state_(std::make_unique<State>(std::move(options))) {}
Broker::~Broker() = default;

Status Broker::restore_checkpoint(ByteView checkpoint) { return state_->replay.restore_checkpoint(checkpoint); }
Status Broker::restore_entry(const JournalEntry& entry, ByteView payload) { return state_->replay.restore_entry(entry, payload); }
void Broker::restore_lost(const PartitionId& partition, Offset end) { state_->replay.restore_lost(partition, end); }
void Broker::restore_unknown_loss() { state_->replay.restore_unknown_loss(); }
void Broker::on_synced(std::uint64_t commit) { state_->disks.on_synced(commit); }
void Broker::on_durable(Now now, WriteToken token) { state_->writes.on_durable(now, token); }

void Broker::start(Now now, JournalRoom room) {
    State& s = *state_;
    s.next_retention_ms = now.monotonic_ms + s.options.retention_check_interval_ms;
    s.writes.on_room(room);
    s.clock.start(now, s.replay.gaps() != 0);
    // On a full disk there is nothing to write to yet: then on_room() begins the first segment.
    s.start_mesh(now);
    s.monitor->start(now);
    s.writes.open_first_segment(now);
}

namespace {

// A request that could not be understood; its sender is told if it can be.
ErrorResponse misunderstood(const RequestError& error) {
    ErrorResponse response{error.status, {}, {}, {}};
    if (error.status.code == ErrorCode::unsupported_version)
        response.min_version = response.max_version = limits::kProtocolVersion;
    return response;
}

}  // namespace

void Broker::on_message(Now now, const ConnectionId& from, InboundMessage& message) { state_->on_client(now, from, message); }

void Broker::State::on_client(Now now, const ConnectionId& from, InboundMessage& message) {
    if (message.frames() == 0) {
        ++counters.undecodable;
        return;
    }
    const auto decoded = decode_request(message.bytes(0));
    if (const auto* error = std::get_if<RequestError>(&decoded)) {
        if (!error->correlation_id) {
            ++counters.undecodable;
            return;
        }
        responder.count_error(error->status.code);
        return responder.respond(from, *error->correlation_id, misunderstood(*error));
    }
    const auto& request = std::get<Request>(decoded);
    const RequestBody& body = request.body;
    if (route(now, from, request, message)) return;
    if (std::holds_alternative<ProduceRequest>(body)) return on_produce(now, from, request, message);
    if (!responder.accounts().may_ask(from))
        return responder.reject(from, request.correlation_id, unread_answers());
    if (std::holds_alternative<FetchRequest>(body)) return on_fetch(now, from, request);
    ++counters.other_requests;
    if (std::holds_alternative<ListOffsetsRequest>(body)) return on_list_offsets(from, request);
    if (std::holds_alternative<MetadataRequest>(body)) return on_metadata(from, request);
    if (std::holds_alternative<HelloRequest>(body)) return on_hello(from, request);
    if (std::holds_alternative<DescribeTopicRequest>(body)) return on_describe_topic(now, from, request);
    if (std::holds_alternative<ClusterInfoRequest>(body)) return on_cluster_info(from, request);
    if (std::holds_alternative<ClusterHealthRequest>(body)) return monitor->on_cluster_health(now, from, request.correlation_id);
    if (is_about_groups(body)) return on_group_request(now, from, request);
    if (lifecycle.is_shutting_down())
        return responder.reject(from, request.correlation_id, stopping(options));
    if (std::holds_alternative<CreateTopicRequest>(body)) return on_create_topic(now, from, request);
    if (std::holds_alternative<AlterTopicRequest>(body)) return on_alter_topic(now, from, request);
    if (const auto* recover = std::get_if<RecoverTopicRequest>(&body)) return recovery.on_recover_topic(now, from, request.correlation_id, *recover);
    on_delete_topic(now, from, request);
}

void Broker::on_reply_taken(const ConnectionId& from, std::size_t reply_bytes) {
    state_->responder.accounts().on_taken(from, reply_bytes);
}

void Broker::on_room(Now now, JournalRoom room) {
    State& s = *state_;
    s.writes.on_room(room);
    s.writes.open_first_segment(now);
}

void Broker::on_storage_problems(std::vector<HealthProblem> problems) { state_->monitor->storage().on_journal_problems(std::move(problems)); }

void Broker::on_tick(Now now) {
    State& s = *state_;
    s.tick_mesh(now);
    s.tick_groups(now);
    s.monitor->on_tick(now);
    for (PendingFetch& fetch : s.waiters.take_expired(now.monotonic_ms, s.catalogue)) {
        s.responder.accounts().end_wait(fetch.from);
        s.serve(std::move(fetch), false);
    }
    if (now.monotonic_ms < s.next_retention_ms) return;
    s.next_retention_ms = now.monotonic_ms + s.options.retention_check_interval_ms;
    s.apply_retention(now);
    s.clock.mark_while_idle(now);
    s.writes.roll_if_old(now);
}

void Broker::begin_shutdown(Now now) {
    State& s = *state_;
    s.lifecycle.begin_shutdown();
    s.replicas.begin_shutdown(now);
    s.clock.mark_while_idle(now);
    for (PendingFetch& fetch : s.waiters.take_expired(UINT64_MAX, s.catalogue)) {
        s.responder.accounts().end_wait(fetch.from);
        s.serve(std::move(fetch), false);
    }
}

void Broker::take_effects(Now now, Effects& out) {
    State& s = *state_;
    s.pump_mesh(now);
    s.release_group_replies(now);
    s.writes.submit(now);
    s.replicas.stream(now);
    s.replicas.flush();
    s.plain_records.end_turn();
    out.clear();
    std::swap(out, s.effects);  // so that both keep their memory
}

bool Broker::wants_input() const { return state_->writes.wants_input(); }

bool Broker::is_idle() const {
    const State& s = *state_;
    if (s.lifecycle.is_shutting_down() && !s.replicas.has_left()) return false;
    return s.writes.is_idle() && s.reads.empty() && s.queued_reads.empty();
}

std::uint64_t Broker::next_tick_ms() const {
    return std::min({state_->next_retention_ms, state_->waiters.next_deadline_ms().value_or(UINT64_MAX), state_->next_mesh_tick_ms(),
                     state_->next_groups_tick_ms(), state_->monitor->next_tick_ms()});
}

std::vector<HealthProblem> Broker::health(Now now) const { return state_->problems(now); }

std::vector<Broker::PartitionView> Broker::partitions() const {
    std::vector<PartitionView> out;
    partitions(out);
    return out;
}

void Broker::partitions(std::vector<PartitionView>& out) const {
    out.resize(state_->catalogue.partitions());
    auto view = out.begin();
    for (const auto& [name, topic] : state_->catalogue.topics()) {
        for (const auto& partition : topic->partitions) {
            view->id = partition->id;
            view->topic = name;
            view->start = partition->start;
            view->end = partition->end;
            view->high_watermark = partition->high_watermark;
            view->is_kept = state_->directory.keeps_here(*topic, partition->id.partition);
            const ReplicaRole* role = partition->role.get();
            view->leads = role != nullptr && role->leads();
            view->epoch = role == nullptr ? Epoch{} : role->epoch;
            view->log = partition->log == nullptr ? 0 : partition->log->id.value;
            view->isr.clear();
            if (role != nullptr && role->chosen)
                for (const Replica& each : role->chosen->isr) view->isr.emplace_back(each.node.value, each.log.value);
            ++view;
        }
    }
}

}  // namespace sedge::node
