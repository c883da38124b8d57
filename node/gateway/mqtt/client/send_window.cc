#include "node/gateway/mqtt/client/send_window.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
SendWindow::SendWindow(SessionCore& core, std::vector<InFlightMessage> stored, PacketId last_id)
    : core_(core), last_id_(last_id) {
    stored.resize(std::min<std::size_t>(stored.size(), kMaxSendWindow + kMaxCopies));
    for (InFlightMessage& each : stored) sent_.push_back({std::move(each)});
    repeats_ = static_cast<std::uint16_t>(sent_.size());
}

// A node of feature level 4 that takes a session over forgets the rest of a wider window.
bool SendWindow::has_room() const {
    const std::size_t open = sent_.size() - repeats_;
    return size_.admits(open, bytes_) && (open < kStatedSendWindow || !core_.services.mesh.has_older_node());
}

bool SendWindow::has_capacity(QoS qos, const MqttMessage* message) {
    if (!core_.wire.has_socket() || core_.wire.unsent_bytes() >= kMaxUnsentBytes) return false;
    if (qos != QoS::at_most_once && !has_room()) {
        size_.on_full(core_.context().now_ms());
        return false;
    }
    // Half of the node's budget is kept for clients that have read what they were sent.
    MemoryAccounts& memory = core_.context().memory;
    if (core_.wire.unsent_bytes() >= kLittleUnsentBytes && memory.output_bytes() >= memory.max_output_bytes() / 2)
        return false;
    if (!memory.is_output_short() && memory.downloads.empty()) return true;
    // Without a message, a session that waits must not load one.
    const ByteView payload = message != nullptr ? message->record.value.value_or(ByteView()) : ByteView();
    const bool needs_turn = message == nullptr
                                ? memory.downloads.has(core_.task.number())
                                : memory.needs_download_turn(payload.size()) && memory.payloads.find(payload).empty();
    if (!needs_turn) return true;
    if (memory.downloads.is_turn_of(core_.task.number(), !memory.is_output_short(), core_.context().now_ms()))
        return true;
    core_.task.wait();
    return false;
}

bool SendWindow::has_capacity_for_retained(QoS qos, const MqttMessage& message) {
    std::size_t bytes = 0;
    for (const Sent& each : sent_) bytes += each.message.is_retained ? each.message.topic.size() : 0;
    return repeats_ == 0 && bytes <= kMaxRetainedNameBytesInFlight && has_capacity(qos, &message);
}

std::vector<SendWindow::Sent>::iterator SendWindow::find(PacketId id) {
    return std::ranges::find_if(sent_, [id](const Sent& each) { return each.message.id == id; });
}

void SendWindow::erase(std::vector<Sent>::iterator sent) {
    if (sent_.end() - sent <= repeats_) --repeats_;
    bytes_ -= sent->bytes;
    sent_.erase(sent);
    if (sent_.empty()) sent_ = std::vector<Sent>();
}

void SendWindow::complete(std::vector<Sent>::iterator sent) {
    erase(sent);
    size_.on_acknowledged(core_.context().now_ms());
}

Publish SendWindow::publish_of(const MqttMessage& message, const CopyTerms& terms) const {
    Publish publish = message.to_publish(core_.wire.version(), core_.context().ages.age_ms(message));
    publish.qos = terms.qos;
    publish.retain = terms.retain;
    publish.properties.subscription_ids = terms.identifiers;
    return publish;
}

bool SendWindow::send(const MqttMessage& message, const DeliveryTerms& terms, const ShareReceipt& receipt) {
    leave_line();
    bool is_open = send_copy(message, terms, receipt);
    for (const CopyTerms& each : terms.others) is_open = send_copy(message, each, receipt) || is_open;
    return is_open;
}

bool SendWindow::send_copy(const MqttMessage& message, const CopyTerms& terms, const ShareReceipt& receipt) {
    Publish publish = publish_of(message, terms);
    const std::uint32_t limit = core_.wire.max_packet_bytes();
    if (limit != UINT32_MAX && encoded_size(core_.wire.version(), publish) > limit) {
        core_.wire.report(MqttProblem::too_large, "a message exceeds the subscriber's Maximum Packet Size");
        return false;
    }
    core_.task.wake();
    if (terms.qos == QoS::at_most_once) {
        core_.wire.send_in_order(publish);
        ++core_.context().counters.sent_messages;
        return false;
    }
    do {
        ++last_id_;
    } while (last_id_ == 0 || find(last_id_) != sent_.end());
    publish.id = last_id_;
    const bool must_wait = repeats_ > 0 || !has_room();
    const RecordPlace& place = receipt.place;
    const bool is_retained = place.feed == nullptr;
    sent_.push_back(
        {{publish.id, terms.qos, false, is_retained, is_retained ? std::string(message.topic) : place.feed->name(),
          place.tag, place.partition, is_retained ? Offset{message.record.timestamp_ms} : place.offset, place.epoch,
          terms.identifier()},
         receipt,
         0,
         true});
    if (terms.qos == QoS::exactly_once && core_.is_persistent()) core_.store_before_sending();
    if (must_wait) {
        ++repeats_;
    } else {
        transmit(sent_.back(), publish);
    }
    return true;
}

// Before version 5 a client cannot state its window. Mosquitto drops what exceeds 20 open messages of QoS 2, and
// acknowledges it all the same.
void SendWindow::transmit(Sent& sent, const Publish& publish) {
    constexpr std::uint16_t kMosquittoWindow = 20;
    if (publish.qos == QoS::exactly_once && core_.wire.version() != Version::v5) size_.limit_to(kMosquittoWindow);
    bytes_ += sent.bytes = static_cast<std::uint32_t>(publish.payload.size());
    core_.wire.send_in_order(publish);
    ++core_.context().counters.sent_messages;
}

const InFlightMessage* SendWindow::next_repeat() const {
    return repeats_ == 0 ? nullptr : &sent_[sent_.size() - repeats_].message;
}

// A client may hold the id of a QoS 2 message that is gone. Only a PUBREL frees it.
void SendWindow::repeat(const MqttMessage* message, const std::optional<DeliveryTerms>& terms) {
    leave_line();
    const auto sent = sent_.end() - repeats_--;
    const InFlightMessage& stored = sent->message;
    if (message != nullptr) {
        Publish publish = publish_of(*message, terms ? terms->copy_with(stored.identifier) : CopyTerms());
        if (stored.identifier != 0) publish.properties.subscription_ids = {stored.identifier};
        publish.qos = stored.qos;
        publish.retain = publish.retain || stored.is_retained;
        publish.id = stored.id;
        publish.duplicate = !sent->is_first_try;
        if (encoded_size(core_.wire.version(), publish) <= core_.wire.max_packet_bytes())
            return transmit(*sent, publish);
    }
    stored.qos == QoS::exactly_once ? release(*sent) : erase(sent);
}

void SendWindow::release(Sent& sent) {
    if (!std::exchange(sent.message.is_released, true) && core_.is_persistent()) core_.store_before_sending();
    core_.wire.send_in_order(Pubrel{sent.message.id});
}

bool SendWindow::on_puback(PacketId id) {
    const auto sent = find(id);
    if (sent == sent_.end() || sent->message.qos != QoS::at_least_once) return false;
    const bool was_stored = sent->receipt.slot == 0;
    core_.services.shares.directory().settle(sent->receipt, true);
    complete(sent);
    return was_stored;
}

void SendWindow::on_pubrec(const Pubrec& pubrec) {
    const auto sent = find(pubrec.id);
    if (sent == sent_.end() || sent->message.qos != QoS::exactly_once) {
        if (!is_failure(pubrec.reason)) core_.wire.send_in_order(Pubrel{pubrec.id, Reason::packet_id_not_found});
        return;
    }
    is_failure(pubrec.reason) && !sent->message.is_released ? erase(sent) : release(*sent);
}

void SendWindow::on_pubcomp(PacketId id) {
    const auto sent = find(id);
    if (sent != sent_.end() && sent->message.is_released) complete(sent);
}

void SendWindow::return_shared() {
    leave_line();
    std::erase_if(sent_, [this](const Sent& each) {
        core_.services.shares.directory().settle(each.receipt, false);
        if (each.receipt.slot != 0) bytes_ -= each.bytes;
        return each.receipt.slot != 0;
    });
}

void SendWindow::store_into(DeliveryState& state) const {
    state.last_id = last_id_;
    for (const Sent& each : sent_) {
        if (each.receipt.slot == 0) state.in_flight.push_back(each.message);
    }
}

}  // namespace sedge::gateway::mqtt
