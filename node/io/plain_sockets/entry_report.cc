#include "node/io/plain_sockets/entry_report.h"

#include <utility>

#include "node/core/report/health_kinds.h"
#include "node/io/os/log.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"

namespace sedge::node {
namespace {

// Longer than a change of leader takes.
constexpr std::uint64_t kEntryStuckAfterMs = 3'000;
constexpr std::uint64_t kEntryLogIntervalMs = 10'000;

void track_since(std::optional<std::uint64_t>& since_ms, bool holds, std::uint64_t now_ms) {
    since_ms = holds ? since_ms.value_or(now_ms) : std::optional<std::uint64_t>();
}

}  // namespace

EntryReport::EntryReport(const gateway::ZmqEntry& entry)
    : entry_(entry),
      name_(name_of(entry)),
      peer_limit_reason_(formatted("{} has {}; further peers wait", name_, counted(entry.max_peers, "connection"))),
      peer_limit_("max_peers", peer_limit_reason_) {}

void EntryReport::update(std::uint64_t now_ms, gateway::BridgeStatus bridge, PlainSocket::Statistics socket) {
    now_ms_ = now_ms;
    if (entry_.is_input() && socket.discarded != 0) {
        bridge.forbidden.count += socket.discarded;
        if (socket.discarded != socket_.discarded || bridge.forbidden.last_cause.empty())
            bridge.forbidden.last_cause =
                "its sender was disconnected before the node took it, as for a lost permission";
    }
    note_drops(bridge, socket.gate);
    if (bridge.records != bridge_.records) last_record_ms_ = now_ms;
    bridge_ = std::move(bridge);
    if (socket.peers != 0) excused_handshakes_ = socket.failed_handshakes;
    if (entry_.binds && socket.failed_handshakes > excused_handshakes_)
        socket.trouble.cause = std::string("a peer has failed its handshake; check that it is a ") +
                               counterpart_of(entry_.socket) + " socket, and its CURVE keys and permissions";
    socket_ = std::move(socket);
    track_since(without_peer_since_ms_, socket_.peers == 0, now_ms);
    track_since(refused_since_ms_, socket_.trouble.is_refusal, now_ms);
    log("zmq_malformed", bridge_.malformed, malformed_);
    log("zmq_forbidden", bridge_.forbidden, forbidden_);
    log("zmq_too_large", bridge_.oversized, oversized_);
    log("zmq_slow_subscriber", bridge_.overflowed, overflowed_);
    log("zmq_stalled_peer", bridge_.stalled_peers, stalled_peers_);
    log("zmq_dead_letters", {bridge_.dead_letters, "see their headers in the topic " + entry_.dead_letter},
        dead_letters_);
    log("zmq_records_skipped", bridge_.discontinuities, discontinuities_);
    const GateStatistics& gate = socket_.gate;
    if (gate.open >= entry_.max_peers && gate.is_holding) peer_limit_.reached(now_ms);
    log("zmq_hung_up", {gate.cut_off, gate.last_cut_off_address + ": " + std::string(gate.last_cut_off_reason)},
        cut_off_);
}

void EntryReport::note_drops(const gateway::BridgeStatus& fresh, const GateStatistics& gate) {
    using Status = gateway::BridgeStatus;
    if (now_ms_ >= dropping_until_ms_) recent_drops_ = 0;
    const auto note = [this](std::uint64_t before, const gateway::Incidents& now) {
        if (now.count <= before) return;
        recent_drops_ += now.count - before;
        drop_cause_ = now.last_cause;
        dropping_until_ms_ = now_ms_ + kDroppingForMs;
    };
    // A sender that waits for replies learns of a refusal, and can act on it.
    const bool loses_refused = entry_.is_input() && !entry_.has_requests();
    const auto refuse = [&](const char* reason, std::uint64_t before, const gateway::Incidents& now) {
        if (!loses_refused) return note(before, now);
        if (now.count > before) note_loss(reason, now.last_cause, now.count - before);
    };
    refuse("malformed", bridge_.malformed.count, fresh.malformed);
    refuse("forbidden", bridge_.forbidden.count, fresh.forbidden);
    refuse("too_large", bridge_.oversized.count, fresh.oversized);
    for (const auto kind : {&Status::overflowed, &Status::discontinuities}) note((bridge_.*kind).count, fresh.*kind);
    if (gate.reset_while_held != socket_.gate.reset_while_held && !entry_.has_requests()) {
        note_loss("sender_ended",
                  "a sender with heartbeats has closed its socket while it was held back, and its system has dropped "
                  "what it had not sent yet. Let it stay until its messages are stored, or use REQ",
                  0);
    }
    if (entry_.has_workers() || gate.cut_off == socket_.gate.cut_off) return;
    const bool is_too_large = gate.last_cut_off_reason.ends_with("too large");
    const bool may_subscribe = entry_.socket == gateway::SocketKind::pub && is_too_large;
    const gateway::Incidents cut_off{
        gate.cut_off, "it has disconnected " + gate.last_cut_off_address + ": " +
                          std::string(may_subscribe ? "a subscriber may make 4,096 subscriptions of 512 bytes"
                                                    : gate.last_cut_off_reason)};
    is_too_large ? refuse("too_large", socket_.gate.cut_off, cut_off) : note(socket_.gate.cut_off, cut_off);
}

void EntryReport::note_loss(std::string reason, std::string message, std::uint64_t records) {
    gather_loss(losses_, {HealthKind("zmq_dropping"),
                          subject(),
                          entry_.topic,
                          {},
                          std::move(reason),
                          std::move(message),
                          records,
                          records == 0});
}

void EntryReport::lift_log_limits() {
    for (LoggedCount* each : {&malformed_, &forbidden_, &oversized_, &overflowed_, &stalled_peers_, &discontinuities_,
                              &cut_off_, &dead_letters_}) {
        each->next_line_ms = 0;
    }
}

void EntryReport::log(std::string_view event, const gateway::Incidents& incidents, LoggedCount& logged) const {
    if (incidents.count == logged.count || now_ms_ < logged.next_line_ms) return;
    log_warning(event, {{"socket", name_},
                        {"topic", entry_.topic},
                        {"count", incidents.count - logged.count},
                        {"reason", incidents.last_cause}});
    logged = {incidents.count, now_ms_ + kEntryLogIntervalMs};
}

bool EntryReport::has_lasted(std::optional<std::uint64_t> since_ms) const {
    return since_ms && now_ms_ >= *since_ms + kEntryStuckAfterMs;
}

std::string EntryReport::subject() const {
    return (entry_.stored_name.empty() ? "" : entry_.stored_name + ": ") + name_ + " (topic " + entry_.topic + ")";
}

std::string EntryReport::stuck_cause() const {
    if (bridge_.stall && has_lasted(bridge_.stall->since_ms)) return bridge_.stall->cause;
    if (socket_.gate.silent != 0 && socket_.peers != 0)
        return "the peer's machine has not answered for 30 s; the node gives the connection up after five minutes";
    if (socket_.gate.is_holding && socket_.gate.open < entry_.max_peers)
        return formatted(
            "the limit of open files leaves the entry only {}, and further ones wait; raise that limit, and "
            "restart the node",
            counted(socket_.gate.open, "peer"));
    return has_lasted(refused_since_ms_) ? socket_.trouble.cause : "";
}

ZmqSocketStatus EntryReport::status() const {
    const std::string stuck = stuck_cause();
    return {.state = std::string(stuck.empty() ? socket_state::kRunning : socket_state::kStuck),
            .cause = stuck.empty() ? socket_.trouble.cause : stuck,
            .peers = socket_.peers,
            .records = bridge_.records,
            .pending = bridge_.pending_records,
            .dropped =
                bridge_.malformed.count + bridge_.forbidden.count + bridge_.oversized.count + bridge_.overflowed.count,
            .dead_letters = bridge_.dead_letters,
            .idle_ms = last_record_ms_ ? std::optional(now_ms_ - *last_record_ms_) : std::nullopt};
}

void EntryReport::add_health(std::vector<HealthProblem>& problems, std::vector<HealthProblem>& notes) const {
    if (!exposure_.empty()) notes.push_back({HealthKind("zmq_unprotected"), subject(), exposure_});
    if (std::string cause = stuck_cause(); !cause.empty())
        problems.push_back({HealthKind("zmq_stuck"), subject(), std::move(cause)});
    if (recent_drops_ > 0) {
        problems.push_back({HealthKind("zmq_skipping"), subject(),
                            formatted("the socket has dropped or skipped messages {} time(s), last because: {}",
                                      recent_drops_, drop_cause_)});
    }
    if (!has_lasted(without_peer_since_ms_) || refused_since_ms_) return;
    if (!entry_.binds && !socket_.trouble.cause.empty()) {
        notes.push_back({HealthKind("zmq_no_peer"), subject(), socket_.trouble.cause + "; the node keeps trying"});
    } else if (!socket_.trouble.cause.empty()) {
        notes.push_back({HealthKind("zmq_no_peer"), subject(), socket_.trouble.cause});
    } else if (entry_.has_group()) {
        notes.push_back({HealthKind("zmq_no_peer"), subject(),
                         std::string("no ") + counterpart_of(entry_.socket) +
                             (entry_.stored_name.empty() ? " socket is connected, so the records wait in the topic"
                                                         : " socket is connected to this node")});
    }
}

// An operator may allow just the peers that it has, so a full entry is no problem.
std::optional<LimitUse> EntryReport::peer_use() const {
    if (!entry_.binds) return std::nullopt;
    return LimitUse{LimitId::zmq_peers, socket_.gate.open, entry_.max_peers, subject(), true};
}

void EntryReport::add_metrics(std::vector<Metric>& metrics) const {
    const auto add = [&](const char* name, const char* help, std::uint64_t value, const char* reason = nullptr) {
        const bool is_counter = std::string_view(name).ends_with("_total");
        Metric metric{name, help, is_counter, {{"socket", name_}, {"topic", entry_.topic}}, static_cast<double>(value)};
        if (reason != nullptr) metric.labels.emplace_back("reason", reason);
        metrics.push_back(std::move(metric));
    };
    const auto add_dropped = [&](const gateway::Incidents& incidents, const char* reason) {
        add("sedge_zmq_dropped_total", "Messages that a plain socket has dropped", incidents.count, reason);
    };
    add("sedge_zmq_records_total", "Records that a plain socket has stored or sent", bridge_.records);
    add("sedge_zmq_pending_records", "Records received but not stored yet, or sent but not delivered yet",
        bridge_.pending_records);
    add("sedge_zmq_peers", "Connected peers of a plain socket", socket_.peers);
    add("sedge_zmq_handshakes_failed_total", "Failed handshakes of a plain socket", socket_.failed_handshakes);
    add("sedge_zmq_cut_off_total", "Peers of a plain socket that were disconnected at a limit", socket_.gate.cut_off);
    if (last_record_ms_)
        add("sedge_zmq_idle_seconds", "Time since a plain socket has last stored or sent a record",
            (now_ms_ - *last_record_ms_) / 1'000);
    if (entry_.is_input()) {
        add_dropped(bridge_.malformed, "malformed");
        add_dropped(bridge_.forbidden, "forbidden");
        add_dropped(bridge_.oversized, "too_large");
        return;
    }
    if (entry_.has_workers())
        add("sedge_zmq_dead_letters_total", "Jobs that a plain socket has stored as dead letters",
            bridge_.dead_letters);
    if (entry_.socket == gateway::SocketKind::pub) add_dropped(bridge_.overflowed, "slow_subscriber");
    add("sedge_zmq_skips_total", "Times that a plain socket continued at another offset, because records were gone",
        bridge_.discontinuities.count);
}

}  // namespace sedge::node
