#include "node/io/plain_sockets/zmq_plain_port.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "node/core/access/user_directory.h"
#include "node/core/report/health_kinds.h"
#include "node/io/config/security_options.h"
#include "node/io/config/zmq_definitions.h"
#include "node/io/config/zmq_entries.h"
#include "schema/support/format.h"
#include "schema/support/to_size.h"

namespace sedge::node {
namespace {

constexpr std::string_view kHealthSource = "zmq_plain";

Status cannot_open_socket(const std::exception& error) {
    return {ErrorCode::invalid_config, std::string("cannot open a plain zmq socket: ") + error.what()};
}

}  // namespace

// --- Opening and closing ---

Result<std::unique_ptr<ZmqPlainPort>> ZmqPlainPort::open(NetworkThread& network, const ZmqPlainOptions& options) {
    std::unique_ptr<ZmqPlainPort> port;
    try {
        port = std::make_unique<ZmqPlainPort>(network, options);
    } catch (const std::exception& error) {
        return cannot_open_socket(error);
    }
    for (const gateway::ZmqEntry& entry : options.config.zmq_entries) {
        // No stored entry has a colon in its name.
        const std::string name = formatted("{}:{}", options.node_name, port->entries_.size() + 1);
        const Status status = port->add(entry, definition_of(entry, name, {options.node_name}), 0);
        if (!status.ok()) return Status{status.code, entry.origin + ": " + status.message};
    }
    return port;
}

ZmqPlainPort::ZmqPlainPort(NetworkThread& network, ZmqPlainOptions options)
    : network_(network), options_(std::move(options)), zap_(context_) {
    context_.set(zmq::ctxopt::max_sockets, context_.get(zmq::ctxopt::socket_limit));
}

void ZmqPlainPort::attach(Broker& broker) {
    broker_ = &broker;
    board_ = &broker.plain_sockets();
    board_->use_check(
        [&config = options_.config, node = options_.node_name](const ZmqDefinition& entry, const auto& others) {
            return check_definition(entry, others, config, node);
        });
}

Status ZmqPlainPort::add(gateway::ZmqEntry config, ZmqDefinition definition, std::uint64_t term) {
    const auto security = entry_security(config, options_.config.security);
    if (!security.ok()) return security.status();
    config.max_message_bytes = to_size(options_.max_message_bytes);
    config.input_memory = options_.input_memory;
    config.output_memory = options_.output_memory;
    try {
        auto entry = std::make_unique<OpenEntry>(PlainSocket::Shared{network_, context_, poller_, options_.files},
                                                 std::move(config), *security, std::move(definition), term);
        if (Status status = entry->open(*security, admission_for(entry->config()), options_.node_name); !status.ok())
            return status;
        entry->report().set_exposure(exposure_note(entry->config(), *security, options_.config.security));
        if (term != 0) entry->extend_lease(board_->lease_end_ms(term));
        watch_zap();
        entries_.emplace(std::to_string(++opened_), std::move(entry));
    } catch (const std::exception& error) {
        return cannot_open_socket(error);
    }
    return {};
}

void ZmqPlainPort::watch_zap() {
    if (zap_.fd() >= 0 && !zap_watch_) zap_watch_.emplace(poller_, zap_.fd(), [this] { zap_.serve(); });
}

Status ZmqPlainPort::add_stored(const AssignedEntry& assigned) {
    auto config = entry_of(assigned.definition);
    if (!config.ok()) return config.status();
    if (Status status = check_at_node(*config, options_.config, options_.config.zmq_entries); !status.ok())
        return status;
    if (Status status = check_unasked_entry(*config, options_.config); !status.ok()) return status;
    config.value().has_moved = !assigned.former_runner.empty();
    return add(std::move(config).value(), assigned.definition, assigned.term);
}

// A socket opens only when its predecessor has closed, so that no message overtakes those which that one has read.
void ZmqPlainPort::follow_board() {
    board_version_ = board_->version();
    const std::vector<AssignedEntry>& assigned = board_->assigned();
    for (const auto& [id, entry] : entries_) {
        if (entry->term() != 0 && std::ranges::none_of(assigned, std::bind_front(&OpenEntry::runs, entry.get())))
            entry->stop(now_.monotonic_ms);
    }
    failed_.clear();
    for (const AssignedEntry& each : assigned) {
        const auto precedes = [&wanted = each.definition, term = each.term](const auto& open) {
            const gateway::ZmqEntry& config = open.second->config();
            if (!open.second->is_stopping()) return open.second->term() == term;
            return (config.stored_name == wanted.name || to_string(config.endpoint) == wanted.address) &&
                   (config.topic == wanted.topic || !config.is_input());
        };
        if (is_draining_ || std::ranges::any_of(entries_, precedes)) continue;
        if (const Status status = add_stored(each); !status.ok())
            failed_.push_back({each.definition,
                               false,
                               {},
                               {{options_.node_name, std::string(socket_state::kFailed), status.message}}});
    }
    publish();
}

// While the node stops, its own time limit counts.
bool ZmqPlainPort::close_stopped() {
    const auto closed = std::erase_if(entries_, [this](const auto& each) {
        OpenEntry& entry = *each.second;
        if (!entry.is_stopping() || (is_draining_ && !entry.config().has_runner()) ||
            !entry.may_close(now_.monotonic_ms))
            return false;
        if (const std::string reason = entry.report_close(); !reason.empty())
            entry.report().note_loss("closed", "the socket has closed with messages that may not be stored: " + reason,
                                     0);
        broker_->on_losses(now_, entry.report().take_losses());
        zap_watch_.reset();
        return true;
    });
    watch_zap();
    return closed != 0;
}

// A node without keys has no users, so there CURVE only encrypts.
Admission ZmqPlainPort::admission_for(const gateway::ZmqEntry& config) {
    Admission admission;
    admission.zap = &zap_;
    admission.authenticate = [this, &config](const CurveKey& key) -> std::optional<Identity> {
        if (!options_.config.security.keys) return Identity{};
        const auto principal = broker_->authenticate(key);
        if (!principal) return std::nullopt;
        Identity identity{*principal, std::string(broker_->users().name_of(*principal))};
        if (config.is_input())
            identity.keys = broker_->users().permitted_keys(*principal, Operation::write, config.topic);
        const Operation operation = config.is_input() ? Operation::write : Operation::read;
        identity.is_authorized =
            !identity.keys.empty() || broker_->allows(*principal, operation, ResourceKind::topic, config.topic);
        return identity;
    };
    admission.knows_all_keys = [this] { return broker_->knows_users(now_); };
    admission.quotas = options_.quotas;
    return admission;
}

void ZmqPlainPort::on_access_changed() {
    for (const auto& [id, entry] : entries_) entry->on_access_changed();
}

void ZmqPlainPort::begin_drain() {
    is_draining_ = true;
    for (const auto& [id, entry] : entries_) entry->stop(now_.monotonic_ms);
    board_->begin_drain(now_);
}

bool ZmqPlainPort::is_drained() const {
    return board_->is_drained() &&
           std::ranges::all_of(entries_, [](const auto& each) { return each.second->has_stopped(); });
}

// --- Running the bridges ---

void ZmqPlainPort::on_turn(Now now) {
    now_ = now;
    if (board_version_ != board_->version()) follow_board();
    if (entries_.empty()) return;
    poller_.dispatch();
    for (const auto& [id, entry] : entries_) {
        if (entry->config().has_runner()) entry->extend_lease(board_->lease_end_ms(entry->term()));
        entry->poll(now);
    }
    if (close_stopped()) follow_board();
}

std::uint64_t ZmqPlainPort::next_turn_ms() const {
    std::uint64_t next_ms = board_version_ == board_->version() ? gateway::kNeverMs : 0;
    for (const auto& [id, entry] : entries_) {
        if (entry->awaits_lease() && board_->lease_end_ms(entry->term()) > now_.monotonic_ms) return 0;
        next_ms = std::min(next_ms, entry->next_poll_ms());
    }
    return next_ms;
}

bool ZmqPlainPort::has_input() {
    return std::ranges::any_of(entries_, [](const auto& each) { return each.second->channel().has_request(); });
}

// The entries take turns.
bool ZmqPlainPort::receive(Request& request) {
    auto next = entries_.upper_bound(last_served_);
    for (std::size_t tried = 0; tried < entries_.size(); ++tried, ++next) {
        if (next == entries_.end()) next = entries_.begin();
        gateway::RequestChannel& channel = next->second->channel();
        if (!channel.has_request()) continue;
        message_.assign(channel.take_request());
        request.from.id = last_served_ = next->first;
        request.from.principal = {Principal::Kind::node};
        request.message = &message_;
        request.bytes = message_.size_bytes();
        return true;
    }
    return false;
}

bool ZmqPlainPort::send(Send&& response, std::uint64_t now_ms) {
    const auto found = entries_.find(response.to.id);
    if (found == entries_.end()) return false;
    found->second->channel().on_response(now_ms, response.header, std::move(response.body));
    found->second->wake();
    return false;
}

// --- Reports ---

void ZmqPlainPort::report(Now now) {
    now_ = now;
    for (const auto& [id, entry] : entries_) entry->wake();  // lets the socket log its refusals
    if (zap_watch_) zap_.serve();
    follow_board();  // tries the failed entries again
}

void ZmqPlainPort::note_skip(const std::string& name, std::string message) {
    if (skips_.size() < limits::kMaxStoredZmqEntries || skips_.contains(name))
        skips_[name] = {std::move(message), now_.monotonic_ms + EntryReport::kDroppingForMs};
}

// PUB and SUB drop what is published while they are apart, and PUSH keeps sending to a connection that has died.
void ZmqPlainPort::note_takeover(const OpenEntry& entry) {
    const gateway::ZmqEntry& config = entry.config();
    if (config.has_group() || config.has_requests() || (config.binds && config.socket == gateway::SocketKind::pull))
        return;
    const auto assigned = std::ranges::find(board_->assigned(), entry.term(), &AssignedEntry::term);
    if (assigned == board_->assigned().end() || assigned->former_runner.empty()) return;
    const std::string moved = "the entry has moved here from node '" + assigned->former_runner + "'";
    if (config.socket != gateway::SocketKind::pull) {
        note_skip(config.stored_name, moved + ", and misses what was published in between");
    } else if (assigned->follows_failure) {
        note_skip(config.stored_name, moved +
                                          ", which has failed. Without ZMQ_HEARTBEAT_IVL, the PUSH socket may send "
                                          "every second message to that node for some minutes");
    }
}

void ZmqPlainPort::publish() {
    std::vector<HealthProblem> problems, notes;
    std::vector<ZmqEntryInfo> sockets;
    for (const auto& [id, entry] : entries_) {
        if (sockets.emplace_back(entry->describe(now_.monotonic_ms, options_.node_name)).sockets.front().peers > 0)
            note_takeover(*entry);
        entry->report().add_health(problems, notes);
        broker_->on_losses(now_, entry->report().take_losses());
    }
    for (const ZmqEntryInfo& each : failed_) {
        sockets.push_back(each);
        problems.push_back(
            {HealthKind("zmq_not_running"), each.entry.name,
             each.sockets.front().cause +
                 ". The node keeps trying; `sedge zmq add --replace` changes the entry's address or nodes"});
    }
    std::erase_if(skips_, [this](const auto& each) { return now_.monotonic_ms >= each.second.shown_until_ms; });
    for (const auto& [name, skip] : skips_) problems.push_back({HealthKind("zmq_skipping"), name, skip.message});
    broker_->on_problems(kHealthSource, std::move(problems));
    broker_->on_notes(kHealthSource, std::move(notes));
    board_->report(now_, std::move(sockets));
}

void ZmqPlainPort::add_metrics(std::vector<Metric>& metrics) const {
    for (const auto& [id, entry] : entries_) entry->report().add_metrics(metrics);
}

ConnectionTable::Statistics ZmqPlainPort::handshakes() const {
    ConnectionTable::Statistics all;
    for (const auto& [id, entry] : entries_) {
        if (entry->config().curve == false) continue;
        const ConnectionTable::Statistics own = entry->handshakes();
        std::ranges::transform(all.refused, own.refused, all.refused.begin(), std::plus());
        std::ranges::transform(all.established, own.established, all.established.begin(), std::plus());
    }
    return all;
}

void ZmqPlainPort::add_limit_uses(std::vector<LimitUse>& uses) const {
    std::optional<LimitUse> fullest;
    for (const auto& [id, entry] : entries_) {
        std::optional<LimitUse> use = entry->report().peer_use();
        if (use && (!fullest || use->ratio() > fullest->ratio())) fullest = std::move(use);
    }
    if (fullest) uses.push_back(std::move(*fullest));
}

void ZmqPlainPort::report_stop() {
    for (const auto& [id, entry] : entries_) entry->report_close();
}

}  // namespace sedge::node
