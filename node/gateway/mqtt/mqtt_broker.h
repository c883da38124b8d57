// A node's MQTT engine: the bytes of all its connections in; bytes, closes and native requests out. Pure, and for one
// thread. docs/design/mqtt.md explains how it works.
//
// Publishes of many users share a batch, and subscribers share a fetch. The requests on `channel` must therefore run as
// the admin, whether or not the node has an admin key. The engine checks each user's permissions itself, and reads them
// with list_users.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "node/gateway/mqtt/mqtt_environment.h"
#include "node/gateway/session/request_channel.h"
#include "schema/support/loss_report.h"

namespace sedge::gateway::mqtt {

struct MqttParts;

class MqttBroker {
  public:
    // `channel` and `environment` must outlive the broker.
    MqttBroker(RequestChannel& channel, MqttEnvironment& environment, MqttOptions options);
    ~MqttBroker();
    MqttBroker(const MqttBroker&) = delete;
    MqttBroker& operator=(const MqttBroker&) = delete;

    // Events of a connection. Those of one that the engine has closed are ignored. on_login() may follow on_closed();
    // the publishes of a client that did not wait for CONNACK are then stored all the same.
    void on_opened(ConnectionNumber connection);
    void on_bytes(ConnectionNumber connection, ByteView bytes);
    void on_login(ConnectionNumber connection, const MqttLogin& login);
    // The socket has taken so many further bytes.
    void on_sent(ConnectionNumber connection, std::size_t bytes);
    // The peer has closed the connection, or it has failed.
    void on_closed(ConnectionNumber connection);
    // Ends a connection, for example because its user was removed. Its will is published if its user still may.
    void disconnect(ConnectionNumber connection, Reason reason);

    // A user, a permission or an MQTT rule of the mesh has changed.
    void on_access_changed();
    // The node has other topics or partitions, its first peer, or another feature level.
    void on_mesh_changed();

    // Sends packets and starts requests. Call it after events and responses, best once after many of them, since the
    // publishes between two calls share a batch. Then take the channel's requests. Returns the monotonic time of the
    // next call at the latest.
    std::uint64_t poll();
    // Read in small pieces while this holds, since each connection keeps one read.
    bool is_input_short() const;

    // Stops reading, acknowledges what is under way, closes all connections, publishes their wills and stores their
    // sessions. Go on polling until is_stopped(), which may never become true while the mesh cannot store.
    void stop();
    bool is_stopped() const;
    // Of the publishes that wait for the mesh.
    std::uint64_t unstored_bytes() const;

    MqttCounters counters() const;
    // For the mesh's list of losses.
    std::vector<LossReport> take_losses();

  private:
    void restart();

    RequestChannel& channel_;
    MqttEnvironment& environment_;
    const MqttOptions options_;
    std::unique_ptr<MqttParts> parts_;
};

}  // namespace sedge::gateway::mqtt
