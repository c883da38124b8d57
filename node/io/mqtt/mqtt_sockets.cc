#include "node/io/mqtt/mqtt_sockets.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>

#include "node/gateway/session/retry.h"
#include "node/io/os/wall_clock.h"

namespace sedge::node {
namespace {

// A client that has not logged in, or that has a quota, is read in small pieces. So are all while memory is short.
constexpr std::size_t kMqttReadBytes = 64U << 10, kSmallMqttReadBytes = 4U << 10;
// Bounds the kernel's memory for a subscriber that does not read.
constexpr int kMaxUnsentKernelBytes = 128 << 10;
// MQTT has its own keep-alive, and probes cost a device power and data. These only find a dead client that has none.
constexpr TcpOptions kDeviceTcpOptions{.keepalive_idle_s = 3'600, .keepalive_interval_s = 60};
constexpr std::uint64_t kSocketTickMs = 100;

}  // namespace

MqttSockets::MqttSockets(Owner& owner, Surroundings surroundings)
    : owner_(owner),
      around_(std::move(surroundings)),
      ready_set_(std::make_shared<ReadySet>(around_.thread.context())),
      scratch_(kMqttReadBytes) {
    ready_set_->start([this](Number number, ReadySet::Interest ready) { on_ready(number, ready); });
}

void MqttSockets::stop() {
    std::exchange(ready_set_, nullptr)->close();
    connections_.clear();
}

MqttSockets::Connection* MqttSockets::find(Number number) {
    const auto found = connections_.find(number);
    return found == connections_.end() ? nullptr : &found->second;
}

const MqttStream* MqttSockets::find_stream(Number number) const {
    const auto found = connections_.find(number);
    return found == connections_.end() || found->second.stage > Stage::open ? nullptr : &found->second.stream;
}

// --- Opening ---

void MqttSockets::accept(StreamSocket socket, bool is_websocket) {
    const std::string address = remote_address(socket);
    around_.files.hold(connections_.size());
    if (connections_.size() >= around_.max_sockets || !around_.files.has_free(1)) {
        around_.report.on_refusal(MqttRefusal::connections, address,
                                  "too many connections; the oldest one without a login is closed");
        if (strangers_.empty()) return;
        drop(*strangers_.begin());
    }
    set_tcp_options(socket, kDeviceTcpOptions);
    const int fd = socket.release();
    ::setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kMaxUnsentKernelBytes, sizeof kMaxUnsentKernelBytes);
    const Number number = ++last_number_;
    strangers_.insert(strangers_.end(), number);
    mark_changed(number, connections_.try_emplace(number, fd, address, is_websocket).first->second);
    owner_.on_opened(number);
}

void MqttSockets::on_first_byte(Number number, Connection& connection) {
    using Opening = PolledStream::Opening;
    const Opening opening = connection.stream.socket().peek_opening();
    if (opening == Opening::silent) return;
    if (opening == Opening::ended) return drop(number);
    if (opening == Opening::tls && !around_.tls.get()) {
        around_.report.on_refusal(MqttRefusal::tls_at_plain_port, connection.stream.address(),
                                  "the client speaks TLS, but the node has no --tls-cert");
        return drop(number);
    }
    if (opening == Opening::plain && !connection.stream.is_websocket()) {
        connection.stage = Stage::open;
        return read(number, connection);
    }
    connection.stage = Stage::queued;
    queued_.insert(number);
}

void MqttSockets::start_handshakes(std::uint64_t now_ms) {
    while (!queued_.empty()) {
        if (handshakes_.size() >= kMaxHandshakes) {
            const auto oldest = std::ranges::min_element(handshakes_, {}, [](const auto& each) { return each.second; });
            if (now_ms < oldest->second + kStalledHandshakeMs) return;
            around_.report.on_refusal(MqttRefusal::connections, connections_.at(oldest->first).stream.address(),
                                      "the handshake has stalled, and other clients wait");
            drop(oldest->first);
        }
        const Number number = queued_.extract(queued_.begin()).value();
        Connection& connection = connections_.at(number);
        connection.stage = Stage::open;
        handshakes_.emplace(number, now_ms);
        mark_changed(number, connection);
        PolledStream& socket = connection.stream.socket();
        if (socket.peek_opening() != PolledStream::Opening::tls) continue;
        const auto tls = around_.tls.get();
        if (!tls || !socket.start_tls(*tls)) drop(number);
    }
}

void MqttSockets::on_logged_in(Number number, const UserThrottles& throttles) {
    Connection* const connection = find(number);
    if (connection == nullptr || connection->stage != Stage::open) return;
    strangers_.erase(number);
    connection->is_logged_in = true;
    if (throttles.in) connection->quota = std::make_unique<MqttQuota>(throttles);
}

// --- Reading ---

void MqttSockets::on_ready(Number number, ReadySet::Interest ready) {
    Connection* const connection = find(number);
    if (connection == nullptr) return;
    mark_changed(number, *connection);
    PolledStream& socket = connection->stream.socket();
    if (!(socket.is_read_waiting_for_output() ? ready.output : ready.input)) return;
    if (connection->stage == Stage::silent) return on_first_byte(number, *connection);
    if (connection->stage == Stage::open) return read(number, *connection);
    if (connection->stage == Stage::lingering && socket.read(scratch_).has_ended) drop(number);
}

void MqttSockets::read(Number number, Connection& connection) {
    if (!connection.takes_input() || connection.is_input_over) return;
    MqttQuota* const quota = connection.quota.get();
    const bool is_limited = quota != nullptr && quota->limits_input();
    const bool is_small = !connection.is_logged_in || is_limited || owner_.is_input_short();
    const std::size_t size = is_small ? kSmallMqttReadBytes : kMqttReadBytes;
    const auto input = connection.stream.read(MutableBytes(scratch_).first(size), around_.websocket, around_.tls);
    if (input.refusal) around_.report.on_refusal(*input.refusal, connection.stream.address(), input.detail);
    if (input.refusal == MqttRefusal::tls_handshake) owner_.on_failed_handshake();
    if (!connection.is_logged_in && !connection.stream.is_in_handshake()) handshakes_.erase(number);
    connection.is_input_over = input.has_ended;
    if (is_limited && !input.bytes.empty()) {
        return quota->hold_input(input.bytes,
                                 {around_.network, around_.thread, [this, number] { on_input_granted(number); }});
    }
    if (!input.bytes.empty()) owner_.on_bytes(number, input.bytes);
}

void MqttSockets::on_input_granted(Number number) {
    Connection* const connection = find(number);
    if (connection == nullptr || connection->stage != Stage::open) return;
    mark_changed(number, *connection);
    owner_.on_bytes(number, connection->quota->take_granted_input());
}

void MqttSockets::set_reading(Number number, bool is_reading) {
    Connection* const connection = find(number);
    if (connection == nullptr) return;
    connection->wants_input = is_reading;
    mark_changed(number, *connection);
}

// --- Writing ---

void MqttSockets::send(Number number, Buffer packets, SharedBytes payload) {
    Connection* const connection = find(number);
    if (connection == nullptr || connection->stage != Stage::open || connection->stream.is_in_handshake()) return;
    connection->stream.send(std::move(packets), std::move(payload));
    mark_changed(number, *connection);
}

void MqttSockets::mark_changed(Number number, Connection& connection) {
    if (std::exchange(connection.is_changed, true)) return;
    changed_.push_back(number);
    owner_.schedule_turn();
}

std::uint64_t MqttSockets::flush() {
    around_.files.hold(connections_.size());
    const std::uint64_t now_ms = coarse_monotonic_ms();
    for (; !deadlines_.empty() && deadlines_.front().first <= now_ms; deadlines_.pop_front()) {
        drop(deadlines_.front().second);
    }
    start_handshakes(now_ms);
    for (const Number number : std::exchange(changed_, {})) {
        if (Connection* const connection = find(number)) update(number, *connection);
    }
    return deadlines_.empty() && queued_.empty() ? gateway::kNeverMs : kSocketTickMs;
}

void MqttSockets::update(Number number, Connection& connection) {
    if (connection.stage == Stage::open && connection.is_input_over && connection.takes_input()) {
        owner_.on_closed(number);
        close(number);
    }
    connection.is_changed = false;
    MqttStream& stream = connection.stream;
    if (stream.unsent_bytes() != 0) write(number, connection);
    if (connection.stage == Stage::closing && stream.unsent_bytes() == 0) {
        stream.socket().end_output();
        connection.stage = Stage::lingering;
    }
    const ReadySet::Interest wanted = interest_of(connection);
    if (!ready_set_->change(stream.socket().fd(), number, std::exchange(connection.watched, wanted), wanted)) {
        return drop(number);
    }
    if (wanted.input && stream.socket().has_decrypted_input()) on_ready(number, wanted);
}

void MqttSockets::write(Number number, Connection& connection) {
    const auto on_granted = [this, number] {
        Connection* const waiting = find(number);
        if (waiting == nullptr) return;
        waiting->quota->on_output_granted();
        mark_changed(number, *waiting);
    };
    MqttStream& stream = connection.stream;
    MqttQuota* const quota = connection.quota.get();
    std::size_t allowed = stream.unsent_bytes();
    if (quota != nullptr) allowed = quota->output_allowance(allowed, {around_.network, around_.thread, on_granted});
    const std::size_t written = stream.write(allowed);
    if (quota != nullptr) quota->on_written(written);
    const std::size_t sent = stream.take_sent_bytes();
    if (sent != 0 && connection.stage == Stage::open) owner_.on_sent(number, sent);
}

ReadySet::Interest MqttSockets::interest_of(const Connection& connection) {
    const MqttQuota* const quota = connection.quota.get();
    const bool writes = connection.stream.unsent_bytes() != 0 && (quota == nullptr || !quota->is_holding_output());
    if (connection.stage != Stage::open) {
        return {connection.stage == Stage::silent || connection.stage == Stage::lingering, writes};
    }
    const bool reads = connection.takes_input() && !connection.is_input_over;
    if (reads && connection.stream.socket().is_read_waiting_for_output()) return {false, true};
    return {reads, writes};
}

// --- Closing ---

void MqttSockets::close(Number number) {
    Connection* const connection = find(number);
    if (connection == nullptr || connection->stage > Stage::open) return;
    connection->stage = Stage::closing;
    connection->stream.send_close();
    strangers_.insert(number);
    queued_.erase(number);
    handshakes_.erase(number);
    deadlines_.emplace_back(coarse_monotonic_ms() + kLingerMs, number);
    mark_changed(number, *connection);
}

// Closes the socket at once.
void MqttSockets::drop(Number number) {
    if (find_stream(number) != nullptr) owner_.on_closed(number);
    strangers_.erase(number);
    queued_.erase(number);
    handshakes_.erase(number);
    if (connections_.erase(number) != 0) owner_.schedule_turn();
}

}  // namespace sedge::node
