#include "node/io/mqtt/mqtt_stream.h"

#include <algorithm>
#include <utility>

#include "schema/support/quantity.h"

namespace sedge::node {
namespace {

using gateway::mqtt::Opcode;

// A client that pings and never reads must not make the output grow.
constexpr std::size_t kMaxUnsentBytesForPong = 256U << 10;

}  // namespace

MqttStream::MqttStream(int fd, const std::string& address, bool is_websocket)
    : socket_(fd),
      websocket_(is_websocket ? std::make_unique<WebSocket>() : nullptr),
      host_(address.substr(0, address.rfind(':'))),
      port_(static_cast<std::uint16_t>(parse_whole_number(address.substr(address.rfind(':') + 1)).value_or(0))) {}

MqttPeer MqttStream::peer() const {
    return {host_, socket_.is_tls() || host_.starts_with("127.") || host_ == "[::1]",
            websocket_ && websocket_->is_foreign_page, socket_.certificate()};
}

MqttStream::Input MqttStream::read(MutableBytes scratch, const WebSocketPolicy& policy, const CurrentTls& tls) {
    const PolledStream::Transfer transfer = socket_.read(scratch);
    if (transfer.has_ended && socket_.is_in_handshake()) {
        return {{}, true, MqttRefusal::tls_handshake, socket_.handshake_failure()};
    }
    const MutableBytes bytes = scratch.first(transfer.bytes);
    if (bytes.empty() || !websocket_) return {bytes, transfer.has_ended};
    return websocket_->is_open ? read_frames(bytes) : read_upgrade(bytes, policy, tls);
}

MqttStream::Input MqttStream::read_upgrade(ByteView bytes, const WebSocketPolicy& policy, const CurrentTls& tls) {
    if (!websocket_->upgrade) websocket_->upgrade = std::make_unique<WebSocketUpgrade>();
    gateway::HttpPeer client;
    if (socket_.is_tls()) {
        client.certificate_covers = [&tls](std::string_view host) { return tls.get()->covers_host(host); };
    }
    auto response = websocket_->upgrade->on_bytes(as_text(bytes), policy, client);
    if (!response) return {};
    websocket_->upgrade.reset();
    websocket_->is_open = !response->refusal;
    websocket_->is_foreign_page = response->is_foreign;
    const ByteView text = as_bytes(response->bytes);
    output_.assign(text.begin(), text.end());
    return {{}, !websocket_->is_open, response->refusal, std::move(response->detail)};
}

MqttStream::Input MqttStream::read_frames(MutableBytes bytes) {
    const auto frames = websocket_->reader.read(bytes);
    if (frames.ping && output_.size() < kMaxUnsentBytesForPong) append_frame(output_, Opcode::pong, *frames.ping);
    if (frames.close) websocket_->close_code = *frames.close;
    if (frames.problem.empty()) return {frames.data, frames.close.has_value()};
    return {frames.data, true, MqttRefusal::websocket, std::string(frames.problem)};
}

void MqttStream::send(Buffer packets, SharedBytes payload) {
    unreported_bytes_ += packets.size() + payload.size();
    if (websocket_) append_frame_header(output_, Opcode::binary, packets.size() + payload.size());
    if (output_.empty()) {
        output_ = std::move(packets);
    } else {
        output_.insert(output_.end(), packets.begin(), packets.end());
    }
    if (payload.empty()) return;
    const std::size_t own_bytes = output_.size() - written_bytes_;
    earlier_bytes_ += own_bytes + payload.size();
    earlier_.push_back(SharedBytes::take(std::exchange(output_, {})).part(std::exchange(written_bytes_, 0), own_bytes));
    earlier_.push_back(std::move(payload));
}

void MqttStream::send_close() {
    if (websocket_ && websocket_->is_open) append_close_frame(output_, websocket_->close_code);
}

std::size_t MqttStream::write_some(ByteView bytes) {
    std::size_t written = 0;
    while (written < bytes.size()) {
        const auto transfer = socket_.write(bytes.subspan(written));
        written = transfer.has_ended ? bytes.size() : written + transfer.bytes;
        if (transfer.bytes == 0) break;
    }
    return written;
}

std::size_t MqttStream::write(std::size_t max_bytes) {
    std::size_t total = 0;
    for (; !earlier_.empty(); earlier_.erase(earlier_.begin())) {
        SharedBytes& piece = earlier_.front();
        const std::size_t written = write_some(piece.view().first(std::min(max_bytes - total, piece.size())));
        piece = piece.part(written, piece.size() - written);
        earlier_bytes_ -= written;
        total += written;
        if (!piece.empty()) return total;
    }
    const std::size_t wanted = std::min(max_bytes - total, unsent_bytes());
    const std::size_t written = write_some(ByteView(output_).subspan(written_bytes_, wanted));
    written_bytes_ += written;
    if (written_bytes_ >= unsent_bytes()) {
        output_ = Buffer(output_.begin() + static_cast<std::ptrdiff_t>(written_bytes_), output_.end());
        written_bytes_ = 0;
    }
    return total + written;
}

// The unsent bytes include WebSocket's frame headers, so the count lags by those until all is written.
std::size_t MqttStream::take_sent_bytes() {
    const std::size_t sent = unreported_bytes_ - std::min(unreported_bytes_, unsent_bytes());
    unreported_bytes_ -= sent;
    return sent;
}

}  // namespace sedge::node
