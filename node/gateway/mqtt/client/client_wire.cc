#include "node/gateway/mqtt/client/client_wire.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {

ClientWire::ClientWire(EngineContext& context, ConnectionNumber connection)
    : context_(context),
      connection_(connection),
      decoder_(context.options.max_packet_bytes),
      heard_ms_(context.now_ms()),
      is_open_(connection != 0),
      has_socket_(connection != 0) {}

ClientWire::~ClientWire() {
    context_.memory.input_bytes -= input_bytes_;
    context_.memory.unsent_bytes -= unsent_bytes_;
}

// --- Input ---

void ClientWire::on_bytes(ByteView bytes, PacketHandler& handler) {
    heard_ms_ = context_.now_ms();
    context_.counters.received_bytes += bytes.size();
    if (backlog_.empty()) {
        decode(bytes, handler);
    } else {
        backlog_.insert(backlog_.end(), bytes.begin(), bytes.end());
    }
    may_hold_pings_ = true;
    account_input();
}

void ClientWire::resume(PacketHandler& handler) {
    if (backlog_.empty() || !is_open_ || !handler.takes_packets()) return;
    const Buffer input = std::exchange(backlog_, {});
    decode(input, handler);
    account_input();
}

// The first packet stays, since the decoder may hold its start. A malformed one fails in its turn.
void ClientWire::pass_pings(PacketHandler& handler) {
    if (backlog_.empty() || !may_hold_pings_ || !handler.takes_packets()) return;
    may_hold_pings_ = false;
    PacketDecoder ahead = decoder_;
    Buffer kept;
    for (ByteView rest = backlog_; !rest.empty();) {
        const ByteView start = rest;
        const Decoded decoded = ahead.next(rest);
        const auto* packet = std::get_if<Packet>(&decoded);
        if (packet == nullptr) rest = {};
        if (packet != nullptr && !kept.empty() && std::holds_alternative<Pingreq>(*packet)) {
            handler.on_packet(*packet);
        } else {
            kept.insert(kept.end(), start.begin(), start.end() - std::ssize(rest));
        }
    }
    backlog_ = std::move(kept);
    account_input();
    flush();
}

// A packet that must wait is encoded again, because its bytes may have arrived in several reads.
void ClientWire::decode(ByteView input, PacketHandler& handler) {
    while (is_open_) {
        if (!input.empty() && !handler.takes_packets()) break;
        const Decoded decoded = decoder_.next(input);
        if (std::holds_alternative<NeedMore>(decoded)) return;
        if (const auto* error = std::get_if<DecodeError>(&decoded)) {
            const bool is_too_large = error->reason == Reason::packet_too_large;
            return fail(error->reason, is_too_large ? MqttProblem::too_large : MqttProblem::malformed, error->cause);
        }
        if (handler.on_packet(std::get<Packet>(decoded)) == Handling::done) continue;
        encode_packet(backlog_, version(), std::get<Packet>(decoded));
        break;
    }
    if (is_open_) backlog_.insert(backlog_.end(), input.begin(), input.end());
}

void ClientWire::account_input() {
    const std::size_t bytes = backlog_.size() + decoder_.buffered_bytes() + alias_bytes_;
    context_.memory.input_bytes += bytes - std::exchange(input_bytes_, bytes);
    const bool is_short_of_memory = context_.memory.input_bytes > kMaxTotalInputBytes / 2;
    const bool should_read = backlog_.size() <= (is_short_of_memory ? 0 : kMaxBacklogBytes);
    if (!has_socket_ || std::exchange(is_reading_, should_read) == should_read) return;
    heard_ms_ = context_.now_ms();
    context_.environment.set_reading(connection_, should_read);
}

void ClientWire::add_alias_bytes(std::size_t added, std::size_t removed) {
    alias_bytes_ += static_cast<std::uint32_t>(added - removed);
}

void ClientWire::drop_input() {
    backlog_ = Buffer();
    decoder_ = PacketDecoder::of_server(version());  // frees an incomplete packet, and keeps the version
    alias_bytes_ = 0;
    account_input();
}

void ClientWire::on_peer_gone() {
    heard_ms_ = context_.now_ms();
    drop_socket();
}

// --- Output ---

void ClientWire::accept(const Connack& connack, std::uint32_t max_packet_bytes) {
    send(connack);
    is_accepted_ = true;
    max_packet_bytes_ = max_packet_bytes;
    heard_ms_ = context_.now_ms();
}

void ClientWire::hold_until(std::uint32_t version) {
    if (has_socket_ && (gates_.empty() || gates_.back().first != version)) gates_.emplace_back(version, held_.size());
}

void ClientWire::release(const SessionLease& lease) {
    const auto shut = std::ranges::find_if(gates_, [&](const auto& gate) { return !lease.has_stored(gate.first); });
    if (shut == gates_.begin()) return;
    const std::size_t bytes = shut == gates_.end() ? held_.size() : shut->second;
    const auto end = held_.begin() + static_cast<std::ptrdiff_t>(bytes);
    output_.insert(output_.end(), held_.begin(), end);
    held_ = Buffer(end, held_.end());
    gates_ = decltype(gates_)(shut, gates_.end());
    for (auto& gate : gates_) gate.second -= bytes;
}

void ClientWire::flush() {
    if (output_.empty()) return;
    context_.counters.sent_bytes += output_.size();
    context_.environment.send(connection_, std::exchange(output_, {}));
}

void ClientWire::on_sent(std::size_t bytes) {
    bytes = std::min(bytes, unsent_bytes_ - output_.size() - held_.size());
    unsent_bytes_ -= bytes;
    context_.memory.unsent_bytes -= bytes;
}

// --- The end ---

void ClientWire::close(Reason reason, std::string_view cause) {
    if (is_open_ && has_socket_ && is_failure(reason)) ending_ = reason;
    is_open_ = false;
    if (!has_socket_) return;
    // CONNACK and DISCONNECT allow different codes.
    if (is_accepted_ && reason == Reason::server_unavailable) reason = Reason::server_busy;
    if (!is_accepted_ && reason == Reason::session_taken_over) reason = Reason::server_busy;
    if (!is_accepted_ && reason == Reason::server_shutting_down) reason = Reason::server_unavailable;
    Properties properties;
    if (!cause.empty() && is_accepted_ && max_packet_bytes_ == UINT32_MAX) properties.reason_string = cause;
    if (is_failure(reason) && decoder_.version() && !is_accepted_) send(Connack{false, reason, properties});
    if (is_failure(reason) && version() == Version::v5 && is_accepted_) send(Disconnect{reason, properties});
    flush();
    drop_socket();
    context_.environment.close(connection_);
}

void ClientWire::close_as_asked() {
    ending_ = Reason::success;
    close();
}

std::string_view ClientWire::ending() const {
    if (!ending_) return "connection lost";
    switch (*ending_) {
        case Reason::success: return "disconnected";
        case Reason::keep_alive_timeout: return "keep-alive expired";
        case Reason::session_taken_over: return "taken over";
        case Reason::server_shutting_down: return "node stopped";
        case Reason::not_authorized: return "not authorized";
        case Reason::quota_exceeded: return "limit reached";
        case Reason::packet_too_large: return "packet too large";
        case Reason::server_unavailable:
        case Reason::server_busy:
        case Reason::unspecified_error: return "mesh unavailable";
        default: return "protocol error";
    }
}

void ClientWire::drop_socket() {
    has_socket_ = false;
    context_.memory.unsent_bytes -= std::exchange(unsent_bytes_, 0);
    output_ = Buffer();
    held_ = Buffer();
    gates_.clear();
}

void ClientWire::fail(Reason reason, MqttProblem problem, std::string_view cause) {
    if (is_open_) report(problem, cause);
    close(reason, cause);
}

void ClientWire::report(MqttProblem problem, std::string_view cause) {
    context_.environment.on_problem(problem, has_socket_ ? connection_ : 0, cause);
}

}  // namespace sedge::gateway::mqtt
