// An MQTT message as a record, and back. Pure.
//
// The key is the MQTT topic, and the value is the payload. User properties are headers. The headers whose names begin
// with "mqtt." hold the QoS, the retain flag and the other properties; docs/design/mqtt.md lists them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "node/gateway/mqtt/codec/packets.h"
#include "schema/mqtt/packed_record.h"
#include "schema/mqtt/retained_record.h"
#include "schema/record_batch.h"

namespace sedge::gateway::mqtt {

// A subscriber's node must know the seams before it delivers this record.
inline constexpr std::string_view kSeamHeader = "mqtt.seam";
// Of release 0.3: the record was stored after its client had moved on, so subscribers do not get it.
inline constexpr std::string_view kLateHeader = "mqtt.late";
// The message has reached its node's subscribers during an outage, when the sessions' log had this length.
inline constexpr std::string_view kRelayedHeader = "mqtt.relayed";
// From a node that delivers early: the record's number among those that the node has queued for the partition.
inline constexpr std::string_view kNumberHeader = "mqtt.number";

// Of a retained message that a link has brought; see ChunkRecord::origin.
inline constexpr std::string_view kCopiedHeader = "mqtt.copied";

// Converts publishes one after the other, and reuses its memory.
class RecordMaker {
  public:
    // The result refers to the arguments, and is valid until the next call. `no_local_id` is the id of a publisher
    // that does not want its own messages, or empty.
    RecordView& make(const Publish& publish, std::uint64_t wall_ms, std::string_view no_local_id);

  private:
    void add(std::string_view name, std::optional<std::string_view> value);

    RecordView record_;
    std::list<std::string> texts_;
};

// A record with what delivery must know about it.
struct MqttMessage {
    MqttMessage() = default;
    explicit MqttMessage(RecordView stored);

    // No subscriber has a promise about it, so one may get it before it is stored.
    bool may_be_early() const { return qos == QoS::at_most_once && !retain; }
    // By its timestamp alone. A clock that was set for the first time meanwhile tells nothing.
    std::uint64_t age_ms_at(std::uint64_t wall_ms) const;
    bool is_expired(std::uint64_t age_ms) const;
    // Without QoS, flags, packet id and subscription ids. It leaves out headers that MQTT cannot express.
    Publish to_publish(Version protocol, std::uint64_t age_ms) const;

    RecordView record;
    std::string_view topic;  // at first the key
    std::string_view no_local_id;
    std::optional<std::uint32_t> expiry_s;
    QoS qos = QoS::exactly_once;  // so a record from another protocol gets the subscription's QoS
    std::optional<std::uint64_t> relayed_at;
    std::uint64_t read_ms = UINT64_MAX;  // of a retained message: since when this node has its copy
    std::uint64_t number = 0;            // see kNumberHeader
    std::uint64_t version = 0;           // of two retained messages in linked meshes, the higher one stays
    bool is_copied = false;
    bool retain = false;
    bool is_from_mqtt = false;
    bool follows_seam = false;
    bool is_late = false;
    bool is_repeated = false;  // see BatchExtension
};

// The same record for the topic of retained messages, where an empty payload is a tombstone.
RecordView as_retained(RecordView record);
// Removes the retained message of the record's MQTT topic.
inline RecordView as_cleared(const RecordView& record) { return {record.timestamp_ms, record.key, std::nullopt, {}}; }
// For a topic with stamp_writer. The record then refers to `user`, which is empty for a client without one.
void stamp_writer(RecordView& record, std::string_view user);
// An upper bound for the size of a batch that holds only this record.
std::size_t batch_bytes_of(const RecordView& record);

}  // namespace sedge::gateway::mqtt
