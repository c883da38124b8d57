#include "node/gateway/mqtt/client/client_wire.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "schema/support/format.h"

namespace sedge::gateway::mqtt {
namespace {

// A packet that grows by less than this has made no progress.
constexpr std::size_t kInputProgressBytes = 1024;

}  // namespace

ClientWire::ClientWire(EngineContext& context, ConnectionNumber connection, const std::shared_ptr<SessionLease>& lease)
    : context_(context),
      connection_(connection),
      lease_(lease),
      decoder_(context.options.max_packet_bytes),
      heard_ms_(context.now_ms()),
      is_open_(connection != 0),
      has_socket_(connection != 0) {}

ClientWire::~ClientWire() {
    context_.memory.input_bytes -= input_bytes_;
    context_.memory.unsent_bytes -= unsent_bytes_ - shared_bytes_;
    end_turn();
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
            report(is_too_large ? MqttProblem::too_large : MqttProblem::malformed,
                   error->topic.empty() ? std::string(error->cause)
                                        : formatted("{}: '{}'", error->cause, excerpt(error->topic)));
            return close(error->reason, error->cause);
        }
        if (handler.on_packet(std::get<Packet>(decoded)) == Handling::done) {
            if (turn_bytes_ != 0) end_turn();
            continue;
        }
        encode_packet(backlog_, version(), std::get<Packet>(decoded));
        ByteView nothing;
        decoder_.next(nothing);  // frees its copy
        break;
    }
    if (is_open_) backlog_.insert(backlog_.end(), input.begin(), input.end());
}

void ClientWire::account_input() {
    const std::size_t bytes = backlog_.size() + decoder_.buffered_bytes() + alias_bytes_;
    if (bytes / kInputProgressBytes != input_bytes_ / kInputProgressBytes) input_progress_ms_ = context_.now_ms();
    MemoryAccounts& memory = context_.memory;
    memory.input_bytes += bytes - std::exchange(input_bytes_, bytes);
    if (!has_socket_) return;
    bool should_read = backlog_.size() <= (memory.is_input_short() ? 0 : kMaxBacklogBytes);
    const std::size_t packet_bytes = should_read && memory.is_input_short() ? decoder_.announced_bytes() : 0;
    if (packet_bytes > kMaxBacklogBytes) {
        should_read = may_read_large_packet(packet_bytes);
    } else {
        memory.uploads.leave(connection_);
    }
    if (std::exchange(is_reading_, should_read) == should_read) return;
    heard_ms_ = input_progress_ms_ = context_.now_ms();
    context_.environment.set_reading(connection_, should_read);
}

// The turn lasts until the packet is handled.
bool ClientWire::may_read_large_packet(std::size_t bytes) {
    MemoryAccounts& memory = context_.memory;
    if (turn_bytes_ != 0) return true;
    has_passed_ = memory.lets_pass(bytes);
    if (!has_passed_ && !memory.uploads.is_turn_of(connection_, memory.has_free_turn(), context_.now_ms()))
        return false;
    memory.uploads.leave(connection_);
    turn_bytes_ = static_cast<std::uint32_t>(bytes);
    (has_passed_ ? memory.passing_bytes : memory.turn_bytes) += bytes;
    return true;
}

void ClientWire::end_turn() {
    (has_passed_ ? context_.memory.passing_bytes : context_.memory.turn_bytes) -= std::exchange(turn_bytes_, 0);
    context_.memory.uploads.leave(connection_);
}

bool ClientWire::has_stalled_input() const {
    return has_socket_ && is_reading_ && decoder_.announced_bytes() > kMaxBacklogBytes &&
           context_.now_ms() >= input_progress_ms_ + kStalledMs;
}

bool ClientWire::has_stalled_output() const {
    return unsent_bytes_ >= kLittleUnsentBytes && gates_.empty() &&
           context_.now_ms() >= output_progress_ms_ + kStalledMs;
}

void ClientWire::add_alias_bytes(std::size_t added, std::size_t removed) {
    alias_bytes_ += static_cast<std::uint32_t>(added - removed);
}

void ClientWire::drop_input() {
    backlog_ = Buffer();
    decoder_ = PacketDecoder::of_server(version());  // frees an incomplete packet, and keeps the version
    alias_bytes_ = 0;
    end_turn();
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

void ClientWire::send_in_order(const Publish& publish) {
    Buffer& out = gates_.empty() ? output_ : held_;
    if (publish.payload.size() < kLargePayloadBytes || !has_socket_) return append(out, publish);
    const std::size_t before = out.size();
    encode_up_to_payload(out, version(), publish);
    count_unsent(out.size() - before, publish.payload.size());
    SharedBytes payload = context_.memory.payloads.share(publish.payload);
    if (gates_.empty()) return flush(std::move(payload));
    gates_.push_back({gates_.back().version, held_.size(), std::move(payload)});
}

void ClientWire::hold_until(std::uint32_t version) {
    if (has_socket_ && (gates_.empty() || gates_.back().version != version)) gates_.push_back({version, held_.size()});
}

void ClientWire::release(const SessionLease& lease) {
    auto gate = gates_.begin();
    auto released = held_.begin();
    for (; gate != gates_.end() && lease.has_stored(gate->version); ++gate) {
        if (!gate->payload.empty()) flush(std::move(gate->payload));
        const auto end =
            gate + 1 == gates_.end() ? held_.end() : held_.begin() + static_cast<std::ptrdiff_t>(gate[1].begin);
        output_.insert(output_.end(), std::exchange(released, end), end);
    }
    if (gate == gates_.begin()) return;
    output_progress_ms_ = context_.now_ms();
    const auto bytes = static_cast<std::size_t>(released - held_.begin());
    held_ = Buffer(released, held_.end());
    gates_ = std::vector<Gate>(gate, gates_.end());
    for (Gate& each : gates_) each.begin -= bytes;
}

void ClientWire::flush(SharedBytes payload) {
    if (output_.empty()) return;
    context_.counters.sent_bytes += output_.size() + payload.size();
    context_.environment.send(connection_, std::exchange(output_, {}), std::move(payload));
}

void ClientWire::on_sent(std::size_t bytes) {
    bytes = std::min(bytes, unsent_bytes_ - output_.size() - held_.size());
    const std::size_t shared = std::min(bytes, shared_bytes_);
    unsent_bytes_ -= bytes;
    shared_bytes_ -= shared;
    context_.memory.unsent_bytes -= bytes - shared;
    output_progress_ms_ = context_.now_ms();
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
    context_.memory.uploads.leave(connection_);
    context_.memory.unsent_bytes -= std::exchange(unsent_bytes_, 0) - std::exchange(shared_bytes_, 0);
    output_ = Buffer();
    held_ = Buffer();
    gates_.clear();
}

void ClientWire::fail(Reason reason, MqttProblem problem, std::string_view cause) {
    if (is_open_) report(problem, cause);
    close(reason, cause);
}

void ClientWire::report(MqttProblem problem, std::string_view cause) {
    const std::string client =
        lease_ ? formatted("client '{}': ", excerpt(std::string_view(lease_->id()).substr(kClientIdPrefix.size())))
               : "";
    context_.environment.on_problem(problem, has_socket_ ? connection_ : 0, client + std::string(cause));
}

}  // namespace sedge::gateway::mqtt
