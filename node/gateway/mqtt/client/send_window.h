// Sends messages to one client, and tracks those of QoS 1 and 2 until they are complete. Pure.
//
// It keeps only where a message lies. In a persistent session, a PUBLISH of QoS 2 leaves when its packet id is stored,
// and a PUBREL when the PUBREC is. A later holder thus never sends a message under a second id, nor again after the
// client has released its id.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "node/gateway/mqtt/client/delivery_terms.h"
#include "node/gateway/mqtt/client/session_core.h"
#include "node/gateway/mqtt/client/window_size.h"

namespace sedge::gateway::mqtt {

class SendWindow {
  public:
    // The stored messages are due to be sent again.
    SendWindow(SessionCore& core, std::vector<InFlightMessage> stored, PacketId last_id);
    ~SendWindow() { leave_line(); }
    SendWindow(const SendWindow&) = delete;
    SendWindow& operator=(const SendWindow&) = delete;

    void set_size(WindowSize size) { size_ = size; }
    // Whether a message of that QoS may be sent now. If not, the task is woken when that may have changed.
    bool has_capacity(QoS qos, const MqttMessage* message = nullptr);
    bool has_capacity_for_retained(QoS qos, const MqttMessage& message);

    // Requires has_capacity(). Returns whether an acknowledgement is due. A message that is too large for the client
    // counts as delivered. `receipt.place` is empty for a retained message. Copies beyond the window become
    // repeats.
    bool send(const MqttMessage& message, const DeliveryTerms& terms, const ShareReceipt& receipt);

    // The oldest message that must be sent again; nullptr if there is none.
    const InFlightMessage* next_repeat() const;
    // Sends that one. Without a message, because it is released, gone or forbidden, only its exchange is finished.
    void repeat(const MqttMessage* message, const std::optional<DeliveryTerms>& terms);

    // False if the stored session stays as it is.
    bool on_puback(PacketId id);
    void on_pubrec(const Pubrec& pubrec);
    void on_pubcomp(PacketId id);
    // The connection has ended. Shared messages go back to their slots.
    void return_shared();

    void store_into(DeliveryState& state) const;

  private:
    struct Sent {
        InFlightMessage message;
        ShareReceipt receipt{};
        std::uint32_t bytes = 0;  // of its payload, if this connection has got it
        bool is_first_try = false;
    };

    std::vector<Sent>::iterator find(PacketId id);
    void erase(std::vector<Sent>::iterator sent);
    void complete(std::vector<Sent>::iterator sent);
    bool has_room() const;
    void leave_line() { core_.context().memory.downloads.leave(core_.task.number()); }
    Publish publish_of(const MqttMessage& message, const CopyTerms& terms) const;
    bool send_copy(const MqttMessage& message, const CopyTerms& terms, const ShareReceipt& receipt);
    void transmit(Sent& sent, const Publish& publish);
    void release(Sent& sent);

    SessionCore& core_;
    std::vector<Sent> sent_;
    std::uint16_t repeats_ = 0;  // the last of sent_, which this connection has not got yet
    std::size_t bytes_ = 0;
    WindowSize size_;
    PacketId last_id_;
};

}  // namespace sedge::gateway::mqtt
