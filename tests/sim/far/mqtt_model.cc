#include "tests/sim/far/mqtt_model.h"

#include <algorithm>

#include "node/gateway/mqtt/codec/packet_encoder.h"
#include "schema/mqtt/topic_names.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

namespace wire = gateway::mqtt;

void MqttModel::accept(const std::shared_ptr<FarPeer>& peer) {
    peer->on_bytes = [this, client = std::make_shared<Client>(Client{peer})](ByteView bytes) {
        while (!client->peer->is_closed) {
            const wire::Decoded decoded = client->decoder.next(bytes);
            if (std::holds_alternative<wire::NeedMore>(decoded)) return;
            if (const auto* error = std::get_if<wire::DecodeError>(&decoded))
                violated("a link sends a malformed packet: " + std::string(error->cause));
            on_packet(client, std::get<wire::Packet>(decoded));
        }
    };
}

void MqttModel::send(const Client& client, const wire::Packet& packet) {
    Buffer bytes;
    wire::encode_packet(bytes, client.version, packet);
    client.peer->send(std::move(bytes));
}

void MqttModel::on_packet(const std::shared_ptr<Client>& client, const wire::Packet& packet) {
    if (const auto* connect = std::get_if<wire::Connect>(&packet)) return on_connect(client, *connect);
    if (const auto* publish = std::get_if<wire::Publish>(&packet)) return on_publish(*client, *publish);
    if (std::holds_alternative<wire::Pingreq>(packet)) return send(*client, wire::Pingresp{});
    if (const auto* puback = std::get_if<wire::Puback>(&packet)) {
        std::erase_if(queue_, [&](const Queued& each) { return each.id == puback->id; });
        return deliver();
    }
    if (const auto* pubrec = std::get_if<wire::Pubrec>(&packet)) {
        send(*client, wire::Pubrel{pubrec->id});
        return on_packet(client, wire::Puback{pubrec->id});
    }
    // A garbled PUBACK can read as a PUBREC.
    if (const auto* pubrel = std::get_if<wire::Pubrel>(&packet)) return send(*client, wire::Pubcomp{pubrel->id});
    if (std::holds_alternative<wire::Pubcomp>(packet)) return time_.mark("messages of QoS 2");
    if (const auto* unsubscribe = std::get_if<wire::Unsubscribe>(&packet)) {
        for (const std::string_view each : unsubscribe->filters) filters_.erase(std::string(each));
        return send(*client,
                    wire::Unsuback{unsubscribe->id, std::vector(unsubscribe->filters.size(), wire::Reason::success)});
    }
    const auto& subscribe = std::get<wire::Subscribe>(packet);
    for (const wire::SubscribeEntry& each : subscribe.entries) filters_[std::string(each.filter)] = each.no_local;
    send(*client, wire::Suback{subscribe.id, std::vector(subscribe.entries.size(), wire::Reason::granted_qos_1)});
}

void MqttModel::on_connect(const std::shared_ptr<Client>& client, const wire::Connect& connect) {
    client->version = terms_.has_version_5 ? connect.version : wire::Version::v311;
    if (client->version != connect.version) {
        time_.mark("refusals of MQTT 5");
        send(*client, wire::Connack{false, wire::Reason::unsupported_protocol_version});
        return client->peer->close();
    }
    if (current_ && !current_->peer->is_closed) current_->peer->close();
    current_ = client;
    client->is_forbidden = is_forbidden_;
    if (connect.clean_start) {
        filters_.clear();
        queue_.clear();
    }
    send(*client, wire::Connack{std::exchange(has_session_, true) && !connect.clean_start,
                                wire::Reason::success,
                                {.receive_maximum = terms_.receive_maximum}});
    for (Queued& each : queue_) each.is_sent = false;
    deliver();
}

void MqttModel::on_publish(const Client& client, const wire::Publish& publish) {
    require(publish.qos == wire::QoS::at_least_once, "a link publishes with QoS 1");
    if (client.is_forbidden) {
        time_.mark("forbidden messages");
        return send(client, wire::Puback{publish.id, wire::Reason::not_authorized});
    }
    if (publish.payload.size() > terms_.max_payload_bytes) {
        if (terms_.names_refusals && client.version == wire::Version::v5)
            return send(client, wire::Puback{publish.id, wire::Reason::packet_too_large});
        time_.mark("hang-ups");
        return bug_ == FarBug::ignore_hang_up ? send(client, wire::Puback{publish.id}) : client.peer->close();
    }
    Message& message =
        received_.emplace_back(Message{std::string(publish.topic), std::string(as_text(publish.payload))});
    for (const auto& [name, value] : publish.properties.user_properties) message.properties.emplace_back(name, value);
    send(client, wire::Puback{publish.id});
    const auto returns = [&](const auto& each) {
        return (!each.second || terms_.ignores_no_local) && mqtt::matches(each.first, message.topic);
    };
    if (std::ranges::any_of(filters_, returns)) this->publish(message);
}

bool MqttModel::publish(const Message& message) {
    if (std::ranges::none_of(filters_, [&](const auto& each) { return mqtt::matches(each.first, message.topic); }))
        return false;
    queue_.push_back({message, ++last_id_});
    deliver();
    return true;
}

void MqttModel::forget_filters() {
    time_.mark("sessions without their filters");
    filters_.clear();
    if (current_ && !current_->peer->is_closed) current_->peer->close();
}

void MqttModel::deliver() {
    for (std::size_t i = 0; current_ && i < std::min<std::size_t>(queue_.size(), terms_.receive_maximum); ++i) {
        Queued& next = queue_[i];
        if (std::exchange(next.is_sent, true)) continue;
        wire::Publish publish{next.message.topic,
                              as_bytes(next.message.payload),
                              terms_.has_qos_2 ? wire::QoS::exactly_once : wire::QoS::at_least_once,
                              false,
                              false,
                              next.id};
        if (next.message.is_odd) publish.properties = {.payload_format = 2, .response_topic = "replies/#"};
        for (const auto& [name, value] : next.message.properties)
            publish.properties.user_properties.push_back({name, value});
        send(*current_, publish);
    }
    if (bug_ == FarBug::acknowledge_early) std::erase_if(queue_, [](const Queued& each) { return each.is_sent; });
}

}  // namespace sedge::sim
