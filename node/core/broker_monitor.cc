#include "node/core/broker_monitor.h"

#include <algorithm>

#include "node/core/base/feature_level.h"
#include "node/core/health/topic_metrics.h"
#include "node/core/log/placement.h"

namespace sedge::node {
namespace {

// These parts draw their own random numbers, so that they do not change those of the broker.
constexpr std::uint64_t kScrubSeed = 0x73637275, kRepairSeed = 0x72657061, kLogEndsSeed = 0x656e6473;
// A new topic has this long to elect its leaders and fill its ISRs before health reports it.
constexpr std::uint64_t kNewTopicMs = 5'000, kNewTopicMsPerPartition = 5;

}  // namespace

Broker::State::Monitor::Monitor(State& state)
    : state_(state),
      events_(state.effects.remarks),
      scrubber_(state.catalogue, *this,
                {state.options.scrub_bytes_per_second, state.options.scrub_min_pause_ms,
                 state.options.random_seed ^ kScrubSeed}),
      repair_(state.catalogue, *this, Random(state.options.random_seed ^ kRepairSeed).next()),
      repair_source_(state.catalogue, *this),
      storage_(state.catalogue, *this, scrubber_),
      log_ends_(state.catalogue, *this, Random(state.options.random_seed ^ kLogEndsSeed).next()) {}

void Broker::State::Monitor::start(Now now) {
    scrubber_.start(now.monotonic_ms);
    next_slow_tick_ms_ = now.monotonic_ms + LogEnds::kIntervalMs;
    has_groups_topic_ = state_.catalogue.find(kGroupsTopic) != nullptr;
    if (state_.replay.gaps() == 0) return;
    storage_.on_missing_entries({"quarantine", state_.options.node_name,
                                 std::to_string(state_.replay.gaps()) +
                                     " entries of the journal were missing at the start; see the log of the start"});
}

// --- Time ---

std::uint64_t Broker::State::Monitor::next_tick_ms() const {
    if (survey_.is_complete()) return 0;
    if (state_.lifecycle.is_shutting_down()) return events_.next_tick_ms();
    const bool ticks_slowly = has_groups_topic_ || storage_.has_file_problems();
    return std::min({events_.next_tick_ms(), scrubber_.next_tick_ms(), repair_.next_tick_ms(),
                     ticks_slowly ? next_slow_tick_ms_ : UINT64_MAX});
}

void Broker::State::Monitor::on_tick(Now now) {
    if (survey_.is_complete()) finish_survey(now);
    if (!state_.lifecycle.is_shutting_down()) {
        if (now.monotonic_ms >= scrubber_.next_tick_ms()) scrubber_.on_tick(now);
        if (now.monotonic_ms >= repair_.next_tick_ms()) repair_.on_tick(now.monotonic_ms);
        if (now.monotonic_ms >= next_slow_tick_ms_) tick_slowly(now);
    }
    events_.on_tick(now.monotonic_ms);
}

void Broker::State::Monitor::tick_slowly(Now now) {
    next_slow_tick_ms_ = now.monotonic_ms + LogEnds::kIntervalMs;
    storage_.check_files();
    const bool is_at_producer_limit = state_.appender.is_at_producer_limit();
    if (!std::exchange(was_at_producer_limit_, is_at_producer_limit) && is_at_producer_limit)
        events_.on_limit("producers", "the node remembers " + std::to_string(state_.appender.known_producers()) +
                                          " idempotent producers and now forgets those that were idle longest");

    Topic* topic = state_.catalogue.find(kGroupsTopic);
    if (topic == nullptr || !state_.lifecycle.may_replicate()) return;
    if (state_.directory.leads_here(*topic, PartitionIndex{0})) {
        // Lag matters most when no consumer is left to send the request that would load the groups.
        if (!state_.groups.coordinator) (void)state_.prepare_coordinator(now, *topic->partitions.front());
        return;
    }
    const Member* coordinator =
        state_.cluster.member(state_.directory.leader_of(*topic, PartitionIndex{0}).value_or(NodeId{}));
    if (coordinator != nullptr && coordinator->is_living() && coordinator->id != state_.options.node_id &&
        peers_are_upgraded())
        log_ends_.report(now.monotonic_ms, *coordinator);
}

// --- Reads and messages ---

bool Broker::State::Monitor::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    if (scrubber_.on_read(now, read_id, result) || repair_source_.on_read(now, read_id, result)) return true;
    if (!repair_.on_read(now.monotonic_ms, read_id, result)) return false;
    for (const LogRepair::Repaired& each : repair_.take_repaired()) {
        repaired_records_ += each.to - each.from;
        events_.on_repaired(name_of(each.partition), each.from, each.to, state_.cluster.name_of(each.source));
    }
    return true;
}

bool Broker::State::Monitor::on_peer(Now now, const PeerEnvelope& envelope, InboundMessage& message) {
    const bool is_heeded = state_.lifecycle.may_replicate() && !state_.incarnations.is_superseded(envelope);
    if (envelope.kind == PeerKind::repair_request) {
        const auto request = decode_repair_request(envelope.payload);
        if (request && is_heeded) repair_source_.on_request(envelope.from, *request);
        return request.has_value();
    }
    if (envelope.kind == PeerKind::repair_reply) {
        const auto reply = decode_repair_reply(envelope.payload);
        if (reply && is_heeded)
            repair_.on_reply(now.monotonic_ms, envelope.from, *reply,
                             message.frames() > 1 ? message.share(1) : SharedBytes());
        return reply.has_value();
    }
    const auto ends = decode_log_ends(envelope.payload);
    if (ends && is_heeded) log_ends_.on_message(now.monotonic_ms, envelope.from, *ends);
    return ends.has_value();
}

// --- Events ---

void Broker::State::Monitor::on_member(const Membership::Change& change) {
    // The members that a startup reads from the journal did not just join, and may be down.
    const auto is_it = [&](const Member& each) { return each.id == change.now.id; };
    const bool is_remembered = !change.before && std::ranges::any_of(state_.member_store.stored(), is_it);
    if (change.now.id != state_.options.node_id && !is_remembered) events_.on_member(change);
}

void Broker::State::Monitor::on_topic_created(Now now, Topic& topic) {
    events_.on_topic_created(topic.description);
    has_groups_topic_ = has_groups_topic_ || topic.description.name == kGroupsTopic;
    // A node that is still learning the mesh's topics cannot tell a new topic from an old one.
    if (state_.lifecycle.knows_all_topics())
        topic.is_new_until_ms = now.monotonic_ms + kNewTopicMs + kNewTopicMsPerPartition * topic.partitions.size();
}

void Broker::State::Monitor::on_topic_deleted(const Topic& topic) {
    events_.on_topic_deleted(topic.description);
    has_groups_topic_ = has_groups_topic_ && topic.description.name != kGroupsTopic;
    storage_.forget(topic.description.id);
    log_ends_.forget(topic.description.id);
}

void Broker::State::Monitor::on_register(Now now, const Partition& partition, const PartitionRegister& chosen) {
    const auto& before = partition.role->chosen;
    if (!before || before->leader == chosen.leader) return;
    events_.on_leader_changed(now.monotonic_ms, name_of(partition.id), state_.cluster.name_of(before->leader),
                              state_.cluster.name_of(chosen.leader), chosen.epoch);
}

// --- Health and metrics ---

void Broker::State::Monitor::on_cluster_health(Now now, const ConnectionId& from, std::uint64_t correlation_id) {
    if (!is_forwarded(from) && (!survey_.clients().empty() || begin_survey(now))) {
        if (survey_.clients().size() < HealthSurvey::kMaxClients) return survey_.add_client({from, correlation_id});
        return state_.responder.reject(from, correlation_id,
                                       {ErrorCode::busy, "too many health requests wait for other nodes; try again"});
    }
    std::vector<HealthProblem> own = state_.problems(now);
    if (is_forwarded(from))
        std::erase_if(own,
                      [this](const HealthProblem& each) { return !is_node_local(each, state_.options.node_name); });
    const bool is_healthy = std::ranges::none_of(own, needs_action);
    state_.responder.respond(from, correlation_id, ClusterHealthResponse{is_healthy, std::move(own)});
}

// False if there is no peer to ask.
bool Broker::State::Monitor::begin_survey(Now now) {
    if (!state_.cluster.has_started() || !state_.lifecycle.may_gossip()) return false;
    std::map<NodeId, std::string> living;
    for (const Member& each : state_.cluster.members())
        if (each.is_living() && each.id != state_.options.node_id) living.emplace(each.id, each.facts.name);
    if (living.empty()) return false;
    const std::uint64_t ticket = state_.tickets.next();
    Buffer request;
    encode_request(0, ClusterHealthRequest{}, request);
    const SharedBytes frame = SharedBytes::take(std::move(request));
    for (const auto& [id, name] : living)
        state_.forward({nobody(), 0, id, now.monotonic_ms + mesh_limits::kDescribePatienceMs, ticket}, {frame});
    survey_.begin(ticket, std::move(living));
    return true;
}

void Broker::State::Monitor::finish_survey(Now now) {
    const HealthSurvey done = std::exchange(survey_, {});
    const ResponseBody response = done.merged(state_.options.node_name, state_.problems(now));
    for (const HealthSurvey::Client& client : done.clients()) {
        if (state_.responder.accounts().may_ask(client.from))
            state_.responder.respond(client.from, client.correlation_id, response);
        else
            state_.responder.reject(client.from, client.correlation_id, unread_answers());
    }
}

// A dead node stays in the ISR until a majority agrees to remove it, and a damaged log until it is repaired.
std::size_t Broker::State::Monitor::under_replicated_partitions() const {
    std::size_t count = 0;
    for (const auto& [name, topic] : state_.catalogue.topics()) {
        if (topic->description.replicas < 2) continue;
        for (const auto& partition : topic->partitions) {
            const auto chosen = state_.directory.chosen_register(partition->id);
            const ReplicaLog* log = partition->log.get();
            std::uint32_t intact = 0;
            for (const Replica& each : chosen ? chosen->isr : std::vector<Replica>()) {
                const bool is_damaged = each.node == state_.options.node_id && log != nullptr && !log->damage.empty();
                if (state_.cluster.is_alive(each.node) && !is_damaged) ++intact;
            }
            if (intact < topic->description.replicas) ++count;
        }
    }
    return count;
}

void Broker::State::Monitor::add_metrics(std::vector<Metric>& out) const {
    const auto add = [&](const char* name, const char* help, bool is_counter, std::uint64_t value) {
        out.push_back({name, help, is_counter, {}, static_cast<double>(value)});
    };
    add("sedge_under_replicated_partitions", "Partitions of the mesh with fewer living in-sync replicas than replicas",
        false, !state_.cluster.has_started() ? 0 : under_replicated_partitions());
    add("sedge_scrub_bytes_total", "Bytes of records that the scrub has read and verified", true,
        scrubber_.counts().bytes);
    add("sedge_scrub_passes_total", "Passes of the scrub over all logs of this node", true, scrubber_.counts().passes);
    add("sedge_repaired_records_total", "Damaged records that were repaired from a replica", true, repaired_records_);
    add_topic_bytes(state_.catalogue, out);
    if (state_.groups.is_ready) add_group_lag(state_.catalogue, state_.groups.coordinator->groups(), log_ends_, out);
}

std::string Broker::State::Monitor::name_of(const PartitionId& partition) const {
    return state_.catalogue.find(partition.topic)->description.name + "/" + std::to_string(partition.partition.value);
}

// --- NodeContext ---

void Broker::State::Monitor::on_damage(Now now, Partition& partition, Offset from, Offset to) {
    storage_.on_damage(partition, to);
    if (partition.role == nullptr) return;
    state_.replicas.note_damage(now, partition, from, to);
    repair_.on_damage(partition.id);
}

void Broker::State::Monitor::suspect_damage(const Partition& partition, Offset offset) {
    const auto holds_it = [offset](const ReplicaLog::Damage& each) { return each.from <= offset && offset < each.to; };
    if (partition.log == nullptr || std::ranges::none_of(partition.log->damage, holds_it))
        scrubber_.search(partition, offset);
}

bool Broker::State::Monitor::peers_are_upgraded() const { return state_.cluster.feature_level() >= kFeatureLevel2; }

std::uint64_t Broker::State::Monitor::start_read(ReadRecords read) {
    return state_.disk.start(std::move(read), state_);
}

void Broker::State::Monitor::send(NodeId to, PeerKind kind, ByteView payload, std::vector<SharedBytes> body) {
    state_.peers.send(to, kind, payload, std::move(body));
}

std::vector<NodeId> Broker::State::Monitor::living_replicas(const PartitionId& partition) const {
    std::vector<NodeId> living;
    if (!state_.lifecycle.may_replicate()) return living;
    for (const std::string& name :
         replicas_of(state_.catalogue.find(partition.topic)->description, partition.partition)) {
        const Member* member = state_.cluster.member(name);
        if (member != nullptr && member->is_living() && member->id != state_.options.node_id)
            living.push_back(member->id);
    }
    return living;
}

bool Broker::State::Monitor::keeps(const Topic& topic, PartitionIndex partition) const {
    return state_.directory.keeps_here(topic, partition);
}

bool Broker::State::Monitor::leads(const Topic& topic, PartitionIndex partition) const {
    return state_.directory.leads_here(topic, partition);
}

}  // namespace sedge::node
