#include "node/gateway/mqtt/client/client_session.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "node/gateway/mqtt/client/will_admission.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {
namespace {

// A bridge must not get its own messages back, and has to know which ones to retain at its broker.
Subscribe with_bridge_options(Subscribe subscribe) {
    for (SubscribeEntry& entry : subscribe.entries) {
        entry.no_local = !entry.filter.starts_with(kSharePrefix);
        entry.retain_as_published = true;
    }
    return subscribe;
}

}  // namespace

ClientSession::ClientSession(SessionServices& services, SessionOwner& owner, ConnectionNumber connection)
    : LeaseHolder(services.context.tasks),
      owner_(owner),
      core_{services, *this, ClientWire(services.context, connection, core_.lease)},
      intake_(core_),
      deadline_ms_(services.context.now_ms() + kConnectTimeoutMs),
      phase_(Phase::connecting) {}

ClientSession::ClientSession(SessionServices& services, SessionOwner& owner, std::string id)
    : ClientSession(services, owner, ConnectionNumber{0}) {
    opening_ = std::make_unique<Opening>();
    opening_->claim.emplace(core_, std::move(id), nullptr);
    phase_ = Phase::claiming;
    wake();
}

ClientSession::~ClientSession() {
    core_.services.writer.release(core_.lease);
    core_.context().memory.will_bytes -= will_bytes_;
    core_.context().memory.will_bytes_by_user.remove(will_user_, will_bytes_);
}

// --- Events ---

void ClientSession::on_bytes(ByteView bytes) {
    core_.wire.on_bytes(bytes, *this);
    wake();
}

void ClientSession::on_login(const MqttLogin& login) {
    if (phase_ != Phase::logging_in || !opening_->request) return;
    if (is_failure(login.reason)) return close(login.reason);
    ConnectRequest& request = *opening_->request;
    if (!admit_will(core_, will_bytes_, FairShares::user_named(login.user))) return wake();
    will_user_ = FairShares::user_named(login.user);
    core_.context().memory.will_bytes_by_user.add(will_user_, will_bytes_);
    request.terms.user = login.user;
    request.terms.user_id = login.user_id;
    request.address = login.address;
    core_.rights = core_.services.rights.find(login.user);
    opening_->claim.emplace(core_, std::string(kClientIdPrefix) + request.client_id, &request);
    phase_ = Phase::claiming;
    wake();
}

void ClientSession::on_sent(std::size_t bytes) {
    const bool may_have_waited = core_.wire.unsent_bytes() >= kLittleUnsentBytes;
    core_.wire.on_sent(bytes);
    if (may_have_waited) wake();
}

void ClientSession::on_peer_gone() {
    core_.wire.on_peer_gone();
    wake();
}

void ClientSession::close(Reason reason) {
    // The will of a revoked login may be a thief's.
    if (reason == Reason::not_authorized) core_.terms.will = Buffer();
    core_.wire.close(reason);
    wake();
}

void ClientSession::evict(std::string_view cause) {
    core_.wire.fail(Reason::quota_exceeded, MqttProblem::limit, cause);
    core_.wire.drop_input();
    wake();
}

// The newer of two connections wins. One without a socket first handles the packets that are left, such as DISCONNECT.
bool ClientSession::on_contender(TaskNumber contender, std::uint64_t arrived_ms) {
    if (core_.wire.is_open() && contender < number()) return false;
    if (is_contended()) return true;
    contended_ms_ = arrived_ms;
    deadline_ms_ = core_.context().now_ms() + kOldWillPatienceMs;
    if (!core_.wire.has_socket()) return true;
    ++core_.context().counters.takeovers;
    close(Reason::session_taken_over);
    return true;
}

// The contender then gets the session with its will, and the client repeats its unacknowledged publishes.
bool ClientSession::must_yield() const { return is_contended() && core_.context().now_ms() >= deadline_ms_; }

void ClientSession::on_tick() {
    ClientWire& wire = core_.wire;
    if (must_yield()) return close(Reason::session_taken_over);
    if (!wire.is_open()) return;
    if (!wire.is_reading()) wire.account_input();
    const bool is_overdue = phase_ < Phase::online && core_.context().now_ms() >= deadline_ms_;
    // A client is not silent while the node does not read, unless that is because the client does not read either.
    const bool can_be_heard = wire.is_reading() || wire.unsent_bytes() >= kMaxUnsentBytes;
    if (is_overdue && phase_ == Phase::connecting) {
        wire.fail(Reason::success, MqttProblem::timeout, "the client has sent no CONNECT");
    } else if (is_overdue) {
        wire.fail(Reason::server_unavailable, MqttProblem::unavailable, "the client's session could not be stored");
    } else if (!wire.has_socket() && wire.silent_ms() >= kLastPacketsMs) {
        wire.fail(Reason::success, MqttProblem::unavailable, "the last packets of a closed connection are dropped");
    } else if (phase_ == Phase::online && core_.terms.keep_alive_s != 0 && wire.has_socket() && can_be_heard &&
               wire.silent_ms() >= std::uint64_t{core_.terms.keep_alive_s} * 1500) {
        wire.fail(Reason::keep_alive_timeout, MqttProblem::timeout,
                  "the client was silent for 1.5 times its keep-alive");
    }
    if (!wire.is_open() || phase_ == Phase::claiming) return wake();
    intake_.on_tick();
    if (phase_ == Phase::online) wire.pass_pings(*this);
    if (phase_ == Phase::online && delivery_) delivery_->on_tick();
}

std::uint64_t ClientSession::next_tick_ms() const {
    const ClientWire& wire = core_.wire;
    if (phase_ != Phase::online || is_contended() || !wire.has_socket() || wire.has_backlog() ||
        intake_.may_have_full_window() || (delivery_ && delivery_->owes_checkpoint()))
        return 0;
    const std::uint64_t limit_ms = std::uint64_t{core_.terms.keep_alive_s} * 1500;
    return limit_ms == 0 ? kNeverMs : core_.context().now_ms() + limit_ms - std::min(limit_ms, wire.silent_ms());
}

// --- Packets ---

// A client that sends requests without reading the responses is paused.
bool ClientSession::takes_packets() {
    if (phase_ == Phase::connecting) return true;
    if (phase_ != Phase::online || core_.lease->is_fenced()) return false;
    const bool is_unread = core_.wire.unsent_bytes() >= 2 * kMaxUnsentBytes + core_.context().options.max_packet_bytes;
    const bool is_hoarding = core_.wire.unsent_bytes() >= kMaxBacklogBytes &&
                             core_.context().memory.unsent_bytes >= 2 * kMaxTotalUnsentBytes;
    if (is_hoarding) wait();
    return !is_unread && !is_hoarding;
}

Handling ClientSession::on_packet(const Packet& packet) {
    if (const auto* publish = std::get_if<Publish>(&packet)) {
        if (core_.context().is_stopping) return Handling::later;
        return intake_.on_publish(*publish, delivery_ && delivery_->subscriptions().has_no_local());
    }
    if (const auto* subscribe = std::get_if<Subscribe>(&packet)) {
        // Behind the client's own publishes: it expects those that are retained as such, and the others not at all.
        if (!intake_.is_idle()) core_.context().linger.hurry();
        if (!intake_.is_idle() && !core_.services.queues.is_any_down()) return core_.wait();
        SubscriptionSet& set = delivery().subscriptions();
        const Handling handling =
            is_bridge_ ? set.on_subscribe(with_bridge_options(*subscribe)) : set.on_subscribe(*subscribe);
        delivery_->on_subscribed();
        delivery_->advance();  // the retained messages, before an UNSUBSCRIBE that may follow
        return handling;
    }
    if (const auto* connect = std::get_if<Connect>(&packet)) {
        on_connect(*connect);
    } else if (const auto* unsubscribe = std::get_if<Unsubscribe>(&packet)) {
        delivery().subscriptions().on_unsubscribe(*unsubscribe);
    } else if (const auto* pubrel = std::get_if<Pubrel>(&packet)) {
        intake_.on_pubrel(*pubrel);
    } else if (const auto* disconnect = std::get_if<Disconnect>(&packet)) {
        on_disconnect(*disconnect);
    } else if (std::holds_alternative<Pingreq>(packet)) {
        core_.wire.send(Pingresp{});
    } else {
        on_acknowledgement(packet);
    }
    return Handling::done;
}

void ClientSession::on_acknowledgement(const Packet& packet) {
    SendWindow& window = delivery().window();
    if (const auto* puback = std::get_if<Puback>(&packet)) {
        if (!window.on_puback(puback->id)) return;
    } else if (const auto* pubrec = std::get_if<Pubrec>(&packet)) {
        window.on_pubrec(*pubrec);
    } else if (const auto* pubcomp = std::get_if<Pubcomp>(&packet)) {
        window.on_pubcomp(pubcomp->id);
    } else {
        core_.wire.fail(Reason::protocol_error, MqttProblem::malformed, "AUTH came without an authentication method");
    }
    delivery_->on_progress();
}

void ClientSession::on_connect(const Connect& connect) {
    if (core_.context().is_stopping) return close(Reason::server_unavailable);
    opening_ = std::make_unique<Opening>();
    opening_->request = ConnectRequest::from(connect, core_);
    if (!opening_->request) return;
    is_bridge_ = connect.is_bridge;
    will_bytes_ = static_cast<std::uint32_t>(opening_->request->terms.will.size());
    core_.context().memory.will_bytes += will_bytes_;
    // The login tells whose share the will counts against.
    if (!admit_will(core_, will_bytes_, core_.context().options.is_secured ? FairShares::kExempt : FairShares::kNoUser))
        return;
    phase_ = Phase::logging_in;
    deadline_ms_ = core_.context().now_ms() + kAcceptTimeoutMs;
    core_.context().environment.authenticate(core_.wire.connection(), connect.user_name, connect.password);
}

void ClientSession::on_disconnect(const Disconnect& disconnect) {
    if (const auto expiry_s = disconnect.properties.session_expiry_s) {
        if (*expiry_s != 0 && !core_.is_persistent()) {
            return core_.wire.fail(Reason::protocol_error, MqttProblem::malformed,
                                   "DISCONNECT cannot keep a session whose CONNECT had the expiry 0");
        }
        core_.terms.expiry_s = std::min(*expiry_s, core_.context().options.max_session_expiry_s);
    }
    if (disconnect.reason == Reason::success) core_.terms.will = Buffer();
    core_.wire.close_as_asked();
}

// For a session that is online. Without subscriptions, resume() is done at once.
SessionDelivery& ClientSession::delivery() {
    if (!delivery_) {
        delivery_ = std::make_unique<SessionDelivery>(core_, DeliveryState());
        delivery_->window().set_size(window_);
        delivery_->subscriptions().resume();
    }
    return *delivery_;
}

// --- The lease ---

SessionTerms ClientSession::stored_terms() const {
    SessionTerms terms = core_.terms;
    if (terms.is_connected && terms.revocation == 0) terms.revocation = core_.services.rights.revocation_of(terms.user);
    terms.is_connected = terms.is_connected || leaves_unstored_;
    return terms;
}

StoredSession ClientSession::snapshot() {
    return {stored_terms(), core_.is_persistent() ? intake_.received() : std::vector<PacketId>(),
            delivery_ ? delivery_->snapshot() : DeliveryState()};
}

std::optional<SessionDelta> ClientSession::delta() {
    if (phase_ != Phase::online || !core_.is_persistent() || !delivery_) return std::nullopt;
    SessionDelta change{{stored_terms(), intake_.received()}};
    if (!delivery_->store_changes_into(change)) return std::nullopt;
    return change;
}

void ClientSession::on_staged_done(PacketId id, Reason reason) {
    if (id != 0) return intake_.on_staged_done(id, reason);
    if (reason == Reason::success || !must_yield()) core_.terms.will = Buffer();
    is_will_staged_ = false;
    if (reason == Reason::success) ++core_.context().counters.wills;
    if (reason == Reason::quota_exceeded)
        core_.context().report_loss({}, "will_too_large", "a will is dropped, because it is too large for its topic",
                                    1);
}

void ClientSession::redirect(StagedMessage& message, MappedTopic& topic) {
    if (!core_.rights->is_known) return;
    RecordView record = unpack_record(message.record).value_or(RecordView());
    if (!core_.rights->allows(Operation::write, topic.name(), record.key)) {
        core_.wire.report(MqttProblem::not_authorized, "a new rule has moved a message that user '" + core_.terms.user +
                                                           "' may not write to the topic '" + topic.name() + "'");
        message.topic = nullptr;
        return;
    }
    if (topic.stamps_writer()) stamp_writer(record, core_.terms.user);
    message.record = pack_record(record);
    message.topic = &topic;
}

// A will whose topic is down must not keep a device out for good. It is outdated anyway, as the device is back.
bool ClientSession::gives_up_staged() {
    if (is_contended()) return must_yield() && phase_ == Phase::closing;
    const std::uint64_t waited_ms = core_.context().now_ms() + kAcceptTimeoutMs - deadline_ms_;
    if (phase_ != Phase::burying || !core_.wire.is_open() || waited_ms < kOldWillPatienceMs) return false;
    ++core_.context().counters.gaps;
    core_.wire.report(MqttProblem::unavailable, "the will of the client's last connection cannot be stored");
    return true;
}

// --- The phases ---

void ClientSession::advance() {
    ClientWire& wire = core_.wire;
    for (std::optional<Phase> before; before != phase_ && phase_ != Phase::retired;) {
        before = phase_;
        if (phase_ > Phase::claiming && core_.lease->is_fenced()) {
            if (wire.is_open()) ++core_.context().counters.takeovers;
            wire.close(wire.is_accepted() ? Reason::session_taken_over : Reason::server_busy);
            return retire();
        }
        if (phase_ < Phase::online && core_.context().is_stopping) wire.close(Reason::server_unavailable);
        if (!wire.has_socket() && !wire.has_backlog()) wire.close();
        step();
    }
    wire.flush();
}

void ClientSession::step() {
    if (!core_.wire.is_open() && phase_ < Phase::claiming) return retire();
    if (!core_.wire.is_open() && phase_ > Phase::claiming && phase_ < Phase::closing) return begin_closing();
    switch (phase_) {
        case Phase::claiming: return claim();
        case Phase::burying: return bury();
        case Phase::resuming: return resume();
        case Phase::online: return serve();
        case Phase::closing: return finish_closing();
        case Phase::storing:
            if (core_.lease->is_settled()) retire();
            return;
        default: return;
    }
}

// Nobody else knows an assigned id, so a session that leaves nothing behind need not be stored at all.
void ClientSession::claim() {
    const std::optional<ConnectRequest>& request = opening_->request;
    SessionWriter& writer = core_.services.writer;
    if (!core_.services.placement.has_rules() && (!request || core_.wire.is_open())) return wait();
    if (!core_.lease && request && !check_will(core_, request->terms.will)) return;
    if (request && request->is_id_assigned && core_.wire.is_open() && request->terms.expiry_s == 0 &&
        request->terms.will.empty()) {
        core_.lease =
            writer.acquire(*this, std::string(kClientIdPrefix) + request->client_id, request->terms.user, false);
        phase_ = Phase::burying;
        return;
    }
    if (!opening_->claim) return;
    const SessionClaim::Outcome outcome = opening_->claim->advance();
    if (outcome == SessionClaim::Outcome::failed) retire();
    if (outcome == SessionClaim::Outcome::provisional) {
        opening_->is_provisional = true;
        phase_ = Phase::burying;
    }
    if (outcome != SessionClaim::Outcome::held) return;
    note_ousted_nodes();
    inherit(std::move(opening_->claim->inherited()).value_or(StoredSession()));
    phase_ = Phase::burying;
}

void ClientSession::note_ousted_nodes() {
    for (const SessionRow& row : core_.services.table.rows(core_.lease->id())) {
        const SessionHeader holder = row.header();
        has_ousted_other_node_ |=
            holder.incarnation != core_.context().incarnation() && holder.kind != SessionHeader::Kind::offline;
    }
}

void ClientSession::confirm_claim() {
    if (!opening_->claim || opening_->claim->advance() != SessionClaim::Outcome::held) return;
    end_provisional(opening_->claim->inherited());
    core_.lease->write(SessionLease::Content::state);
}

// The will of an earlier connection is dropped, as it would follow this connection's messages.
void ClientSession::end_provisional(const std::optional<StoredSession>& former) {
    if (former && !former->terms.will.empty()) {
        ++core_.context().counters.gaps;
        core_.wire.report(
            MqttProblem::unavailable,
            "the will of the client's last connection is dropped, because it has connected again during an outage");
    }
    note_ousted_nodes();
    opening_.reset();
}

// The claim has ended the earlier connection, if there was one.
void ClientSession::inherit(StoredSession state) {
    core_.terms = std::move(state.terms);
    note_closed(core_.services.table.offline_ms(core_.lease->id()));
    if (core_.services.owners.is_orphan(core_.lease->id())) {
        core_.terms.expiry_s = 0;
        core_.terms.will = Buffer();
    }
    core_.rights = core_.services.rights.find(core_.terms.user);
    intake_.set_received(std::move(state.received));
    if (!state.delivery.subscriptions.empty() || !state.delivery.in_flight.empty()) {
        delivery_ = std::make_unique<SessionDelivery>(core_, std::move(state.delivery));
    }
}

// From here on the session ages by this node's running time too. A confirmed date stays as it is.
void ClientSession::note_closed(std::uint64_t ago_ms) {
    SessionTerms& terms = core_.terms;
    const std::uint64_t date_ms = terms.is_connected ? 0 : terms.closed.wall_ms;
    if (terms.is_connected) terms.closed_wall_ms = core_.context().wall_ms();
    terms.is_connected = false;
    terms.closed = core_.context().moment(ago_ms);
    if (terms.closed.wall_ms == 0) terms.closed.wall_ms = date_ms;
}

// The time for which a CONNECT waits for the mesh is no absence.
std::uint64_t ClientSession::absence_ms(std::uint64_t returned_ms) const {
    const std::uint64_t now_ms = core_.context().now_ms(), closed_ms = core_.context().age_ms(core_.terms.closed);
    return closed_ms - std::min(closed_ms, now_ms - std::min(now_ms, returned_ms));
}

void ClientSession::bury() {
    if (!opening_->request) return;
    const ConnectRequest& request = *opening_->request;
    const std::uint64_t absent_ms = absence_ms(request.arrived_ms);
    const bool goes_on = !request.clean_start && absent_ms < core_.terms.end_after_ms();
    const bool is_will_due = !goes_on || absent_ms >= core_.terms.will_after_ms();
    if ((is_will_due || is_will_staged_) && !publish_will()) {
        const bool is_behind_outage = !is_will_staged_ && core_.has_unstored() && core_.services.queues.is_any_down();
        if (!is_behind_outage || !gives_up_staged()) return;
    }
    if (!goes_on) {
        delivery_.reset();
        intake_.set_received({});
    }
    core_.terms = request.terms;
    core_.rights = core_.services.rights.find(core_.terms.user);
    core_.lease->note_visit(false, core_.terms.user, request.address);
    opening_->is_session_present = goes_on;
    window_ = request.window;
    if (delivery_) delivery_->window().set_size(window_);
    if (core_.lease->was_written() && !opening_->is_provisional) core_.lease->write(SessionLease::Content::state);
    phase_ = Phase::resuming;
}

// Finding the topics' ends overlaps with storing the state.
void ClientSession::resume() {
    if ((delivery_ && !delivery_->subscriptions().resume()) || !opening_->request) return;
    if (!core_.lease->is_settled() && !opening_->is_provisional) return;
    const ConnectRequest& request = *opening_->request;
    core_.wire.accept(request.connack(opening_->is_session_present, core_.context().options), request.max_packet_bytes);
    ++core_.context().counters.connects;
    if (!opening_->is_provisional) opening_.reset();
    phase_ = Phase::online;
}

void ClientSession::serve() {
    ClientWire& wire = core_.wire;
    if (opening_) confirm_claim();
    wire.release(*core_.lease);
    intake_.advance();
    if (wire.has_backlog()) {
        wire.resume(*this);
        intake_.advance();
    }
    if (delivery_ && wire.is_open()) delivery_->advance();
    // A client with a clean session would repeat the publishes that it has not released.
    const bool awaits_release = !core_.is_persistent() && !intake_.received().empty() && !wire.has_backlog();
    if (core_.context().is_stopping && intake_.is_idle() && !awaits_release) wire.close(Reason::server_shutting_down);
    if (!wire.has_socket() && !wire.has_backlog()) wire.close();
    if (!wire.is_open()) begin_closing();
}

// A client that never got its CONNACK has left no will.
void ClientSession::begin_closing() {
    core_.wire.drop_input();
    if (delivery_) delivery_->suspend();
    if (core_.terms.is_connected) {
        if (!core_.wire.is_accepted()) core_.terms.will = Buffer();
        core_.terms.revocation = stored_terms().revocation;
        core_.lease->note_visit(true, core_.terms.user, core_.wire.ending());
        note_closed(0);
    }
    phase_ = Phase::closing;
}

// The will reaches this node's subscribers at once. A retained one must also replace what the client has retained,
// queued publishes are fenced best by a stored session, and a former session must end with its will. For these the
// session waits for its claim, which loses if the client has connected elsewhere. True once the claim is stored.
bool ClientSession::close_provisional() {
    SessionClaim::Outcome outcome = SessionClaim::Outcome::failed;
    if (opening_->claim && !is_contended()) {
        SessionClaim& claim = *opening_->claim;
        if (const auto will = unpack_record(core_.terms.will); will && !claim.outlives_connection()) {
            intake_.relay_will(*will);
            if (!MqttMessage(*will).retain) core_.terms.will = Buffer();
        }
        claim.outlive_connection();
        const bool ends_former = core_.services.table.state_row(core_.lease->id()) != nullptr;
        const bool leaves_something = ends_former || !core_.terms.will.empty() || core_.has_unstored();
        if (leaves_something && !core_.context().is_stopping) outcome = claim.advance();
        if (outcome == SessionClaim::Outcome::held) {
            end_provisional(claim.inherited());
            leaves_unstored_ = core_.has_unstored();
            if (leaves_unstored_) core_.lease->write(SessionLease::Content::state);
            return true;
        }
    }
    if (outcome == SessionClaim::Outcome::failed) retire();
    return core_.not_yet();
}

// A will follows the client's last publishes, and so does the end of its connection. If those cannot be stored, the
// session stays connected in the table, and is finished later. An ended session stays in the table for a while if
// another node may still write its older state, which would otherwise come back to life.
void ClientSession::finish_closing() {
    const SessionTerms& terms = core_.terms;
    intake_.advance();
    if (opening_ && opening_->is_provisional && !close_provisional()) return;
    if (!core_.lease->was_written()) return retire();
    leaves_unstored_ = core_.has_unstored();
    if (leaves_unstored_ && !must_yield() && !core_.services.queues.is_any_down()) return wait();
    const std::uint64_t absent_ms = absence_ms(contended_ms_);
    const bool is_will_due = !leaves_unstored_ && absent_ms >= terms.will_after_ms();
    if (!terms.will.empty() && is_will_due && !must_yield() && !publish_will()) return;
    if (!core_.lease->is_settled()) return;
    const bool has_ended = absent_ms >= terms.end_after_ms();
    if (has_ended) {
        if (core_.is_persistent()) ++core_.context().counters.expired_sessions;
        core_.terms.expiry_s = 0;
        core_.terms.closed_wall_ms = core_.context().wall_ms();
        core_.terms.closed = core_.context().moment();
        delivery_.reset();
    }
    const bool is_gone = has_ended && terms.will.empty() && !has_ousted_other_node_ && !leaves_unstored_;
    core_.lease->write(is_gone ? SessionLease::Content::end : SessionLease::Content::state);
    phase_ = Phase::storing;
}

// Returns true once the session has no will. The user must still have the permission.
bool ClientSession::publish_will() {
    std::optional<RecordView> will = unpack_record(core_.terms.will);
    if (!will || is_will_staged_) return !will;
    SessionServices& services = core_.services;
    if (!services.layout.is_ready() || core_.has_unstored()) return core_.not_yet();
    const auto drop = [this](const std::string& cause) {
        core_.wire.report(MqttProblem::not_authorized, "a will is dropped: user '" + core_.terms.user + "' " + cause);
        core_.terms.will = Buffer();
        return true;
    };
    if (core_.terms.revocation != 0) {
        const std::uint64_t revocation = services.rights.revocation_of(core_.terms.user);
        if (revocation == 0) return core_.not_yet();
        if (revocation > core_.terms.revocation) return drop("is revoked");
    }
    // This node has known the user at the login or at the claim, so another one of that name is the later one.
    const SessionOwners::Match match = services.owners.match(core_.terms);
    if (match == SessionOwners::Match::pending) return core_.not_yet();
    if (match == SessionOwners::Match::namesake) return drop("was removed, and added again");
    const MqttMessage message(*will);
    MappedTopic& topic = services.mesh.topic_of(message.topic);
    if (!core_.rights->is_known) return core_.not_yet();
    if (!core_.rights->allows(Operation::write, topic.name(), will->key))
        return drop("may no longer write " + core_.forbidden_write(topic.name(), message.topic));
    const bool has_topic = topic.need();
    if ((message.retain && !services.retained.need()) || !has_topic) return core_.not_yet();
    will->timestamp_ms = core_.context().wall_ms();
    const std::string version = message.retain ? services.retained.version_for(*will) : std::string();
    core_.complete(*will, topic, version);
    core_.lease->stage({&topic, pack_record(*will), message.retain, 0, !message.retain || core_.may_retain(*will)});
    is_will_staged_ = true;
    return false;
}

void ClientSession::retire() {
    core_.wire.close();
    if (delivery_) delivery_->suspend();
    core_.services.writer.release(core_.lease);
    phase_ = Phase::retired;
    owner_.on_retired(number());
}

}  // namespace sedge::gateway::mqtt
