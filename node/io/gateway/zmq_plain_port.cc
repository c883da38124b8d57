#include "node/io/gateway/zmq_plain_port.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "node/core/base/health_kinds.h"
#include "node/io/os/log.h"
#include "node/io/os/process.h"

namespace sedge::node {
namespace {

// A ConnectionId names its entry by one byte.
static_assert(gateway::kMaxZmqEntries <= 128);

constexpr std::string_view kHealthSource = "zmq_plain";

}  // namespace

// --- Opening and closing ---

Result<std::unique_ptr<ZmqPlainPort>> ZmqPlainPort::open(NetworkThread& network, const ZmqPlainOptions& options) {
    try {
        auto port = std::make_unique<ZmqPlainPort>();
        for (const gateway::ZmqEntry& entry : options.entries) {
            const Status status = port->add(network, entry, options);
            if (!status.ok()) return Status{status.code, entry.origin + ": " + status.message};
        }
        return port;
    } catch (const std::exception& error) {
        return Status{ErrorCode::invalid_config, std::string("cannot open the plain zmq sockets: ") + error.what()};
    }
}

ZmqPlainPort::ZmqPlainPort() : zap_(context_) {
    context_.set(zmq::ctxopt::max_sockets, context_.get(zmq::ctxopt::socket_limit));
}

Status ZmqPlainPort::add(NetworkThread& network, gateway::ZmqEntry config, const ZmqPlainOptions& options) {
    const auto security = entry_security(config, options.security);
    if (!security.ok()) return security.status();
    const double allowed_peers = static_cast<double>(config.max_peers) * options.share_of_peers;
    config.max_peers = std::max<std::size_t>(1, static_cast<std::size_t>(allowed_peers));

    auto entry = std::make_unique<Entry>(PlainSocket::Shared{network, context_, poller_}, std::move(config), *security);
    Admission admission = admission_for(entry->config, options.security.keys.has_value());
    admission.quotas = options.quotas;
    Status status = entry->socket.open(*security, std::move(admission));
    if (!status.ok()) return status;
    entry->bridge = make_bridge(entry->config, options.node_name, random_bits(), entry->channel, entry->socket);
    if (zap_.fd() >= 0 && !zap_watch_) zap_watch_.emplace(poller_, zap_.fd(), [this] { zap_.serve(); });
    if (auto note = exposure_note(entry->config, *security, options.security); !note.empty()) {
        configuration_notes_.push_back({HealthKind("zmq_unprotected"), entry->report.subject(), std::move(note)});
    }
    log_info("zmq_socket", {{"socket", name_of(entry->config)},
                            {"topic", entry->config.topic},
                            {"curve", security->is_encrypted() ? "true" : "false"}});
    entries_.push_back(std::move(entry));
    return {};
}

// A node without keys has no users, so there CURVE only encrypts.
Admission ZmqPlainPort::admission_for(const gateway::ZmqEntry& config, bool node_has_keys) {
    Admission admission;
    admission.zap = &zap_;
    admission.authenticate = [this, &config, node_has_keys](const CurveKey& key) -> std::optional<Identity> {
        if (!node_has_keys) return Identity{};
        const auto principal = broker_->authenticate(key);
        const Operation operation = config.is_input() ? Operation::write : Operation::read;
        if (!principal || !broker_->allows(*principal, operation, ResourceKind::topic, config.topic)) {
            return std::nullopt;
        }
        return Identity{*principal, broker_->user_name(*principal)};
    };
    admission.knows_all_keys = [this] { return broker_->knows_users(now_); };
    return admission;
}

void ZmqPlainPort::on_access_changed() {
    for (const auto& entry : entries_) {
        entry->socket.reauthenticate();
        entry->bridge->on_access_changed();
        entry->next_poll_ms = 0;
    }
}

void ZmqPlainPort::begin_drain() {
    for (const auto& entry : entries_) {
        entry->bridge->stop();
        entry->next_poll_ms = 0;
    }
}

bool ZmqPlainPort::is_drained() const {
    return std::ranges::all_of(entries_, [](const auto& entry) { return entry->bridge->has_stopped(); });
}

// --- Running the bridges ---

void ZmqPlainPort::on_turn(Now now) {
    now_ = now;
    poller_.dispatch();
    for (const auto& entry : entries_) {
        if (!entry->socket.has_news() && now.monotonic_ms < entry->next_poll_ms) continue;
        const std::uint64_t socket_ms = entry->socket.poll(now.monotonic_ms);
        entry->next_poll_ms = std::min(socket_ms, entry->bridge->poll(now.monotonic_ms, now.wall_ms));
    }
}

std::uint64_t ZmqPlainPort::next_turn_ms() const {
    std::uint64_t next_ms = gateway::kNeverMs;
    for (const auto& entry : entries_) next_ms = std::min(next_ms, entry->socket.has_news() ? 0 : entry->next_poll_ms);
    return next_ms;
}

bool ZmqPlainPort::has_input() {
    return std::ranges::any_of(entries_, [](const auto& entry) { return entry->channel.has_request(); });
}

// The entries take turns.
bool ZmqPlainPort::receive(Request& request) {
    for (std::size_t tried = 0; tried < entries_.size(); ++tried) {
        const std::size_t index = std::exchange(next_entry_, (next_entry_ + 1) % entries_.size());
        gateway::RequestChannel& channel = entries_[index]->channel;
        if (!channel.has_request()) continue;
        message_.assign(channel.take_request());
        request.from.id.assign(1, static_cast<char>(index));
        request.from.principal = {Principal::Kind::node};
        request.message = &message_;
        request.bytes = message_.size_bytes();
        return true;
    }
    return false;
}

bool ZmqPlainPort::send(Send&& response, std::uint64_t now_ms) {
    Entry& entry = *entries_.at(static_cast<unsigned char>(response.to.id.front()));
    entry.channel.on_response(now_ms, response.header, std::move(response.body));
    entry.next_poll_ms = 0;
    return false;
}

// --- Reports ---

void ZmqPlainPort::report(std::uint64_t now_ms) {
    std::vector<HealthProblem> problems;
    std::vector<HealthProblem> notes = configuration_notes_;
    for (const auto& entry : entries_) {
        entry->next_poll_ms = 0;  // lets the socket log its refusals
        entry->report.update(now_ms, entry->bridge->status(), entry->socket.statistics());
        entry->report.add_health(problems, notes);
    }
    broker_->on_problems(kHealthSource, std::move(problems));
    broker_->on_notes(kHealthSource, std::move(notes));
}

void ZmqPlainPort::add_metrics(std::vector<Metric>& metrics) const {
    for (const auto& entry : entries_) entry->report.add_metrics(metrics);
}

void ZmqPlainPort::add_limit_uses(std::vector<LimitUse>& uses) const {
    std::optional<LimitUse> fullest;
    for (const auto& entry : entries_) {
        std::optional<LimitUse> use = entry->report.peer_use();
        if (use && (!fullest || use->ratio() > fullest->ratio())) fullest = std::move(use);
    }
    if (fullest) uses.push_back(std::move(*fullest));
}

void ZmqPlainPort::report_stop() {
    for (const auto& entry : entries_) {
        const gateway::BridgeStatus status = entry->bridge->status();
        const PlainSocket::Statistics socket = entry->socket.statistics();
        entry->report.lift_log_limits();
        entry->report.update(0, status, socket);
        if (!entry->config.is_input() || entry->bridge->has_stopped()) continue;
        const char* const reason = status.pending_records == 0
                                       ? "a peer has not closed its connection, which may hold unread messages"
                                       : "the stop took too long";
        log_error("zmq_not_stored", {{"socket", name_of(entry->config)},
                                     {"topic", entry->config.topic},
                                     {"unconfirmed_records", status.pending_records},
                                     {"open_connections", socket.peers},
                                     {"reason", status.stall ? status.stall->cause : reason}});
    }
}

}  // namespace sedge::node
