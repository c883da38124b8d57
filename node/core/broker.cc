// Hands each event to its part, and fixes the order in which the parts run at the end of a loop iteration.
#include "node/core/broker.h"

#include <algorithm>

#include "node/core/broker_parts.h"

namespace sedge::node {
namespace {

// A decision of the registers may cause new proposals at once. What is left after these rounds waits for the next
// loop iteration.
constexpr int kMaxRegisterRounds = 8;

}  // namespace

Broker::Broker(BrokerOptions options) : parts_(std::make_unique<Parts>(std::move(options))) {}
Broker::~Broker() = default;

// --- Startup and shutdown ---

Status Broker::restore_checkpoint(ByteView checkpoint) { return parts_->replay.restore_checkpoint(checkpoint); }

Status Broker::restore_entry(const JournalEntry& entry, ByteView payload) {
    return parts_->replay.restore_entry(entry, payload);
}

void Broker::restore_lost(const PartitionId& partition, Offset end) { parts_->replay.restore_lost(partition, end); }

void Broker::restore_unknown_loss() { parts_->replay.restore_unknown_loss(); }

void Broker::start(Now now, JournalRoom room) {
    Parts& p = *parts_;
    p.lifecycle.start(now.monotonic_ms);
    p.writes.on_room(std::move(room));
    p.clock.start(now, p.replay.gaps() != 0);
    const std::vector<Member> remembered = p.members.remembered();
    p.cluster.start(now, remembered, p.acceptor.is_stored());
    p.balancer.retirements().start(now);
    p.clock.on_members_changed(now);
    p.epochs.start();
    p.fencing.start(now, remembered);
    for (Part* each : p.in_order) each->on_start({now, p.replay.gaps()});
    p.writes.open_first_segment(now);  // on a full disk, on_room() does it later
}

void Broker::begin_shutdown(Now now) {
    Parts& p = *parts_;
    p.store_lingering(now);
    p.sites.begin_shutdown(now);
    p.losses.begin_shutdown(now);
    p.lifecycle.begin_shutdown();
    p.replicas.begin_shutdown(now);
    p.clock.mark_while_idle(now);
    p.fetch.begin_shutdown();
    p.fetch_many.begin_shutdown();
}

// --- Events ---

bool Broker::wants_diagnostics() const { return parts_->diagnostics.has_waiting(); }

void Broker::on_diagnostics(std::vector<std::pair<std::string, std::string>> files) {
    parts_->diagnostics.on_texts(std::move(files));
}

void Broker::on_message(Now now, const ConnectionId& from, InboundMessage& message) {
    parts_->requests.on_request(now, from, message);
}

void Broker::on_peer_message(Now now, InboundMessage& message) { parts_->peer_messages.on_message(now, message); }

void Broker::on_peer_lost(Now now, NodeId peer, LostConnections lost) {
    if (!parts_->cluster.has_started()) return;
    if (lost != LostConnections::bulk) parts_->cluster.membership().on_connection_lost(now.monotonic_ms, peer);
    if (lost != LostConnections::control) parts_->forwarder.on_connection_lost(now, peer);
}

void Broker::on_stream_message(Now now, InboundMessage& message) { parts_->peer_messages.on_publication(now, message); }

void Broker::on_stream_port(Now now, std::string error) {
    parts_->stream.publisher().on_port(now.monotonic_ms, std::move(error));
}

bool Broker::on_stream_subscription(Now now, ByteView topic, bool is_subscribed) {
    return parts_->stream.publisher().on_subscription(now.monotonic_ms, topic, is_subscribed);
}

void Broker::on_durable(Now now, WriteToken token) { parts_->writes.on_durable(now, token); }

void Broker::on_synced(std::uint64_t commit) { parts_->disks.on_synced(commit); }

void Broker::on_read(Now now, std::uint64_t read_id, ReadResult result) { parts_->reads.on_read(now, read_id, result); }

void Broker::on_reply_taken(const ConnectionId& from, std::size_t reply_bytes) {
    parts_->responder.accounts().on_taken(from, reply_bytes);
}

void Broker::on_peer_backlogs(std::map<NodeId, std::size_t> bytes) {
    parts_->responder.accounts().on_peer_backlogs(std::move(bytes));
}

void Broker::on_room(Now now, JournalRoom room) {
    parts_->writes.on_room(std::move(room));
    parts_->writes.open_first_segment(now);
}

void Broker::on_free_space(std::uint64_t free_bytes, std::uint64_t used_bytes) {
    parts_->balancer.survey().on_file_system({free_bytes, used_bytes});
    parts_->reclaimer.on_file_system({free_bytes, used_bytes});
}

void Broker::on_storage_problems(std::vector<HealthProblem> problems) {
    parts_->integrity.on_journal_problems(std::move(problems));
}

void Broker::on_problems(std::string_view source, std::vector<HealthProblem> problems) {
    parts_->shell_problems.replace(source, std::move(problems));
}

void Broker::on_losses(Now now, std::vector<LossReport> losses) {
    for (LossReport& each : losses) parts_->losses.report(now, std::move(each));
}

void Broker::on_notes(std::string_view source, std::vector<HealthProblem> notes) {
    parts_->health_notes.replace(source, std::move(notes));
}

void Broker::on_limit_uses(Now now, std::vector<LimitUse> uses) { parts_->limits.on_shell_uses(now, std::move(uses)); }

// --- Ticks ---

void Broker::on_tick(Now now) {
    for (Part* each : parts_->in_order) each->on_tick(now);
}

std::uint64_t Broker::next_tick_ms() const {
    if (!parts_->cluster.has_started()) return 0;
    std::uint64_t due_ms = UINT64_MAX;
    for (const Part* each : parts_->in_order) due_ms = std::min(due_ms, each->next_tick_ms());
    return due_ms;
}

// --- The end of a loop iteration ---

void Broker::take_effects(Now now, Effects& out) {
    Parts& p = *parts_;
    p.settle_membership(now);
    p.settle_registers(now);
    if (p.produce.take_round_end(now)) p.store_lingering(now);
    p.fetch_many.resume(now);
    p.key_conditions.resume(now);
    p.key_lookups.resume(now);
    p.key_settler.resume(now);
    p.disks.store_marks(now);
    p.replicas.flush();
    p.transactions.end_iteration(now);
    p.writes.submit(now);
    p.replicas.stream(now);  // the followers write in parallel with this node
    p.replicas.flush();
    p.stream.publisher().flush(now.monotonic_ms);
    p.fetch.end_iteration();
    p.key_indexes.end_iteration();
    out.clear();
    std::swap(out, p.effects);  // both keep their memory
    out.age_clock = p.clock.age_clock(now);
}

void Broker::take_probes(Now now, std::vector<SendPeer>& out) {
    parts_->gossiper.flush(now);
    out.clear();
    std::vector<SendPeer>& sends = parts_->effects.peer_sends;
    for (SendPeer& each : sends) {
        if (each.is_probe) out.push_back(std::move(each));
    }
    std::erase_if(sends, [](const SendPeer& each) { return each.is_probe; });
}

void Broker::Parts::settle_membership(Now now) {
    Parts& p = *this;
    for (const Membership::Change& change : p.cluster.take_member_changes()) {
        p.monitor.on_member_change(change);
        p.gossiper.on_member_change(now, change);
        p.forwarder.on_member_change(now, change.now);
    }
    if (p.cluster.refresh_members()) {
        p.clock.on_members_changed(now);
        p.members.on_members_changed(now);
        p.replicas.review_soon(now);
        p.fencing.on_members_changed(now);
    }
    p.gossiper.flush(now);
}

void Broker::Parts::store_lingering(Now now) {
    produce.store_lingering(now);
    group_log.store_lingering(now);
}

void Broker::Parts::settle_registers(Now now) {
    Parts& p = *this;
    for (int round = 0; round < kMaxRegisterRounds; ++round) {
        p.register_updates.apply_updates(now);
        if (const std::set<Principal> revoked = p.users.take_revoked(); !revoked.empty()) {
            p.fetch.on_revoked(revoked);
            p.fetch_many.on_revoked(revoked);
            p.group_log.on_revoked();
            p.forwarder.on_revoked(revoked);
        }
        p.cluster.run_continuations(now);
        p.epochs.review(now);
        p.replicas.resume_elections(now);
        p.topics.release_responses(now);
        if (!p.acceptor.has_output() || !p.acceptor.flush(now)) return;
    }
}

// --- State ---

bool Broker::wants_input() const { return parts_->writes.wants_input(); }

bool Broker::is_idle() const {
    const Parts& p = *parts_;
    if (p.lifecycle.is_shutting_down() && !p.replicas.has_left()) return false;
    return p.writes.is_idle() && p.fetch.is_idle() && p.key_lookups.is_idle();
}

std::uint32_t agreed_feature_level(const Broker& broker) { return broker.parts_->cluster.feature_level(); }

std::string Broker::member_at_stream_address() const { return parts_->stream.member_at_stream_address(); }

std::vector<HealthProblem> Broker::health(Now now) const { return parts_->reporter.problems(now); }

std::string_view Broker::obstacle(Now now) const { return parts_->readiness.obstacle(now); }

std::vector<HealthProblem> Broker::notes() const { return parts_->health_notes.all(); }

LinkBoard& Broker::links() { return parts_->links.board(); }

ZmqBoard& Broker::plain_sockets() { return parts_->plain_sockets; }

AddressBoard& Broker::addresses() { return parts_->joins; }

// --- Users ---

std::optional<Principal> Broker::authenticate(const PublicKey& key) const { return parts_->users.authenticate(key); }

bool Broker::knows_users(Now now) const { return parts_->user_service.knows_users(now); }

bool Broker::allows(const Principal& principal, Operation operation, ResourceKind resource, std::string_view name) const {
    const UserDirectory& users = parts_->users;
    return users.allows(principal, operation, resource, name) &&
           (resource != ResourceKind::topic || users.permitted_keys(principal, operation, name).empty());
}

const UserDirectory& Broker::users() const { return parts_->users; }

Broker::Versions Broker::versions() const {
    const Parts& p = *parts_;
    return {p.users.version() + p.mqtt_rules.version() + p.client_facts.version(),
            !p.cluster.has_started() ? 0 : 2 * (p.catalogue.changes() + p.cluster.feature_level()) + (p.cluster.is_alone() ? 0 : 1)};
}

// --- For tests ---

const Catalogue& Broker::catalogue() const { return parts_->catalogue; }

std::vector<Broker::PartitionView> Broker::partitions() const {
    std::vector<PartitionView> out;
    partitions(out);
    return out;
}

void Broker::partitions(std::vector<PartitionView>& out) const {
    out.resize(parts_->catalogue.partitions());
    auto view = out.begin();
    for (const auto& [name, topic] : parts_->catalogue.topics()) {
        for (const auto& partition : topic->partitions) {
            view->id = partition->id;
            view->topic = name;
            view->start = partition->start;
            view->end = partition->end;
            view->high_watermark = partition->high_watermark;
            view->is_kept = parts_->directory.keeps_here(*topic, partition->id.partition);
            view->placement = placement_version(topic->description, partition->id.partition);
            const ReplicaRole* role = partition->role.get();
            view->leads = partition->is_leader();
            view->epoch = role == nullptr ? Epoch{} : role->epoch();
            view->log = partition->log == nullptr ? 0 : partition->log->id.value;
            view->isr.clear();
            if (role != nullptr && role->chosen())
                for (const Replica& each : role->chosen()->isr) view->isr.emplace_back(each.node.value, each.log.value);
            ++view;
        }
    }
}

}  // namespace sedge::node
