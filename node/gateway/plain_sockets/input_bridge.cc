#include "node/gateway/plain_sockets/input_bridge.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "schema/support/printable.h"

namespace sedge::gateway {
namespace {

// A stop waits so long for each sender's next request.
constexpr std::uint64_t kLastRequestsMs = 1'000;

// It stays in memory for as long as its job takes.
Status check_caller_envelope(const Envelope& envelope) {
    constexpr std::size_t kMaxEnvelopeBytes = 4'096;
    std::size_t bytes = 0;
    for (const Buffer& each : envelope) bytes += each.size();
    if (bytes <= kMaxEnvelopeBytes) return {};
    return {ErrorCode::bad_request, "the envelope, which ends at the first empty frame, has more than 4096 bytes"};
}

Status check_permitted_key(const ReceivedMessage& message, const RecordView& record) {
    if (message.permitted == nullptr || message.permitted->matches(record.key)) return {};
    return {ErrorCode::not_authorized, "user '" + std::string(message.user) + "' may not write " +
                                           (record.key ? "the key '" + printable(excerpt(as_text(*record.key))) + "'"
                                                       : "a message without a key")};
}

}  // namespace

InputBridge::InputBridge(RequestChannel& channel, PeerSocket& socket, const ZmqEntry& entry, ProducerId producer_id)
    : socket_(socket),
      reader_(entry.value_frame, entry.key_delimiter),
      producer_(channel, {.topic = entry.topic, .producer_id = producer_id, .memory = entry.input_memory},
                std::bind_front(&InputBridge::on_outcome, this)) {
    if (entry.socket == SocketKind::rep) replies_.emplace(socket, entry.reply, !entry.results.empty());
    if (replies_ && !entry.results.empty()) callers_.emplace(channel, *replies_, entry, producer_id.value);
}

void InputBridge::on_outcome(std::uint64_t request, const Status& outcome, ProducerSession::Place place) {
    callers_ ? callers_->on_outcome(request, outcome, producer_.topic_id(), place)
             : replies_->on_outcome(request, outcome);
}

std::uint64_t InputBridge::serve_callers(std::uint64_t now_ms) {
    if (!callers_) return kNeverMs;
    for (const std::uint64_t request : replies_->drop_gone_peers()) callers_->forget(request);
    if (has_last_requests_) callers_->dismiss();
    return callers_->poll(now_ms);
}

std::uint64_t InputBridge::poll(std::uint64_t now_ms, std::uint64_t wall_ms) {
    const std::uint64_t results_ms = serve_callers(now_ms);
    if (replies_ && !is_stopping_) send_replies();
    const Received received = has_last_requests_ ? Received::all : receive(wall_ms);
    if (!is_stopping_ && (!replies_ || replies_->has_capacity())) producer_.let_linger(now_ms, wall_ms);
    const std::uint64_t next_ms = std::min(results_ms, producer_.poll(now_ms));
    if (replies_) send_replies();
    const bool is_closing = replies_ && is_stopping_;
    if (is_closing) close_idle(now_ms);
    return received == Received::up_to_poll_limit ? now_ms
                                                  : std::min(next_ms, is_closing ? now_ms + kStopLookMs : kNeverMs);
}

InputBridge::Received InputBridge::receive(std::uint64_t wall_ms) {
    record_.timestamp_ms = wall_ms;
    for (std::size_t messages = 0, bytes = 0; messages < kMaxRecordsPerPoll && bytes < kMaxBytesPerPoll; ++messages) {
        if (!producer_.has_capacity() || (callers_ && !callers_->is_ready())) return Received::up_to_capacity;
        // Refusals free their place without a response of the node.
        if (replies_ && !replies_->has_capacity())
            return messages == 0 ? Received::up_to_capacity : Received::up_to_poll_limit;
        const auto message = socket_.receive();
        if (!message) return Received::all;
        for (const ByteView each : message->frames) bytes += each.size();
        store(*message);
    }
    return Received::up_to_poll_limit;
}

void InputBridge::store(const ReceivedMessage& message) {
    std::span<const ByteView> body = message.frames;
    std::uint64_t request = 0;
    if (replies_) {
        Envelope envelope = envelope_of(body);
        body = body.subspan(envelope.size());
        request = replies_->add(message.peer, std::move(envelope));
    }
    Status status = reader_.read(body, record_);
    if (status.ok()) status = check_permitted_key(message, record_);
    if (status.ok() && callers_) status = check_caller_envelope(replies_->envelope_of(request));
    if (status.ok() && callers_) callers_->add_request(request, record_);
    if (status.ok()) return producer_.add(record_, message.user, request);
    Incidents& refused = status.code == ErrorCode::not_authorized ? forbidden_ : malformed_;
    refused = {refused.count + 1, status.message};
    if (replies_) replies_->on_outcome(request, status);
}

void InputBridge::stop() {
    is_stopping_ = true;
    socket_.finish();
}

// A REQ socket waits for ever for a lost reply, but keeps a request that it makes without a connection. So each
// connection ends together with a reply, when no request of it can be on its way.
void InputBridge::send_replies() {
    for (const PeerId peer : replies_->send_replies()) {
        if (is_stopping_ && !replies_->waits_for(peer) && std::ranges::binary_search(socket_.peers(), peer))
            socket_.close(peer);
    }
}

void InputBridge::close_idle(std::uint64_t now_ms) {
    if (!last_requests_ms_) last_requests_ms_ = now_ms + kLastRequestsMs;
    has_last_requests_ = now_ms >= *last_requests_ms_;
    if (!has_last_requests_) return;
    for (const PeerId peer : std::vector(socket_.peers())) {
        if (!replies_->waits_for(peer)) socket_.close(peer);
    }
}

BridgeStatus InputBridge::status() const {
    const ProducerSession::Counters& counters = producer_.counters();
    BridgeStatus status;
    status.records = counters.stored_records;
    status.pending_records = counters.queued_records;
    status.malformed = malformed_;
    status.forbidden = forbidden_;
    if (counters.keyless_records != 0) {
        status.malformed = {malformed_.count + counters.keyless_records,
                            "the topic is compacted, so a message needs a key: a frame before the value, or the "
                            "entry's key_delimiter"};
    }
    status.oversized = {counters.oversized_records, counters.last_oversize_cause};
    status.stall = producer_.stall();
    if (callers_) {
        keep_oldest(status.stall, callers_->stall());
        status.discontinuities = {callers_->counters().discontinuities, callers_->counters().last_discontinuity};
    }
    return status;
}

}  // namespace sedge::gateway
