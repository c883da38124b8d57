// Takes a client's publishes, and acknowledges them in order once they are durable. Pure.
//
// QoS 2 in a persistent session is staged: the record and the packet id are stored in one transaction. All other
// publishes go into the shared batches. A publish of one kind waits for the earlier ones of the other kind, so the log
// has a client's messages in the order of their arrival.
//
// While its topic cannot be written, a publish of QoS 0 is relayed to this node's subscribers, and queued if there is
// room.
//
// With MqttOptions::delivers_early, the subscribers hear of each publish when it is queued. The first one that a
// connection queues for a partition is never early: a will, a staged publish or a seam may precede it in the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/client/session_core.h"

namespace sedge::gateway::mqtt {

class PublishIntake {
  public:
    explicit PublishIntake(SessionCore& core) : core_(core) {}

    // `marks_local`: the client has a subscription that does not want the client's own messages.
    Handling on_publish(const Publish& publish, bool marks_local);
    void on_pubrel(const Pubrel& pubrel);
    void on_staged_done(PacketId id, Reason reason);
    // For a session that the mesh could not store.
    void relay_will(RecordView will);
    // Sends the acknowledgements that are due.
    void advance();
    bool is_idle() const { return pending_.empty(); }
    // MQTT does not tell a client's window. One that falls silent at the usual size has filled it, and cannot fill a
    // round of `linger`.
    bool may_have_full_window() const { return pending_.size() == kUsualWindow; }
    void on_tick();

    // Sorted.
    const std::vector<PacketId>& received() const { return received_; }
    void set_received(std::vector<PacketId> ids);

  private:
    static constexpr std::size_t kUsualWindow = 20;  // of Paho and Mosquitto

    struct Pending {
        PublishTicket stored{};    // without a batch if it is staged or refused
        PublishTicket retained{};  // without one unless it is in the shared batches, and retained
        PacketId id = 0;
        QoS qos = QoS::at_most_once;
        Reason reason = Reason::success;
        bool is_staged = false;

        bool is_done() const {
            return !is_staged && (!stored.batch || stored.batch->is_done) &&
                   (!retained.batch || retained.batch->is_done);
        }
    };

    bool resolve_alias(Publish& publish);
    Handling take(const Publish& publish, bool marks_local);
    bool handle_repeat(PacketId id);
    Handling store(const Publish& publish, MappedTopic& topic, const RecordView& record);
    Handling enqueue(const Publish& publish, MappedTopic& topic, const RecordView& record, Pending& pending);
    // True if an earlier record of the client with the same MQTT topic may not be stored yet.
    bool queue_record(PartitionQueue& queue, const RecordView& record, Pending& pending);
    void queue_retained(PartitionQueue& queue, PartitionQueue& copies, const RecordView& record, Pending& pending);
    PublishTicket queue_numbered(PartitionQueue& queue, const MappedTopic& topic, RecordView record,
                                 const OutcomeRef& after);
    Handling relay_only(const RecordView& record);
    Handling refuse(const Publish& publish, Reason reason, MqttProblem problem, const std::string& cause);
    void add_pending(Pending pending);
    void add_received(PacketId id);
    void acknowledge(const Pending& pending, Reason reason);

    SessionCore& core_;
    std::vector<Pending> pending_;
    std::vector<PacketId> received_;
    std::vector<std::string> aliases_;
    std::vector<const PartitionQueue*> used_queues_;  // since the last staged publish, under these routes
    std::uint64_t routes_version_ = 0;
    std::uint32_t lookup_ticket_ = 0;  // while a publish waits for its topic's present limit
    bool has_usual_window_ = false;
    bool is_closing_ = false;  // the last of pending_ will close the connection
    bool is_staging_ = false;  // the kind of those in pending_
};

}  // namespace sedge::gateway::mqtt
