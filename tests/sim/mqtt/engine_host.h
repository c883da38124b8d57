// The real MQTT engine on one simulated node, and the TCP connections of its clients.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/codec/packet_decoder.h"
#include "node/gateway/mqtt/mqtt_broker.h"
#include "tests/sim/link/site.h"
#include "tests/sim/mqtt/mqtt_bugs.h"

namespace sedge::sim {

namespace mq = gateway::mqtt;

class EngineHost;

// The client's end of a connection. Each direction delivers in order.
class MqttSocket : public std::enable_shared_from_this<MqttSocket> {
  public:
    MqttSocket(Timeline& time, std::weak_ptr<EngineHost> host, mq::ConnectionNumber number, mq::Version version);

    // Every byte from the engine must decode.
    std::function<void(const mq::Packet&)> on_packet = [](const mq::Packet&) {};
    std::function<void()> on_closed = [] {};
    std::pair<std::string, std::uint64_t> label;  // the device, and the number of its attempt
    // The device has given this attempt up, and a later one is accepted. A slow node may still take this CONNECT, and
    // then inherits the will of that one.
    std::optional<std::uint64_t> overtaken_by;

    void send(const mq::Packet& packet);
    void send_bytes(Buffer bytes);
    // The node hears of it behind the bytes that are on their way.
    void close();
    // The line is dead from now on, and the node does not hear of it.
    void vanish() { is_open_ = false, is_dead_ = true; }
    void set_reading(bool is_reading);
    bool is_open() const { return is_open_; }

    // For the host.
    void deliver(Buffer bytes, SharedBytes payload);
    void deliver_close();

  private:
    void travel(std::uint64_t& busy_until_us, std::function<void()> arrive);
    void read();

    Timeline& time_;
    const std::weak_ptr<EngineHost> host_;
    const mq::ConnectionNumber number_;
    const mq::Version version_;
    const std::uint64_t latency_us_;
    mq::PacketDecoder decoder_;
    std::deque<std::pair<Buffer, SharedBytes>> unread_;  // the payload stays in use until it is read
    std::uint64_t up_busy_us_ = 0, down_busy_us_ = 0;
    bool is_open_ = true, is_dead_ = false, is_reading_ = true;
};

// What the hosts of a world share.
struct MqttSurroundings {
    Timeline& time;
    Site& site;
    mq::MqttOptions options{};
    MqttBug bug = MqttBug::none;
    // The hosts answer list_users and list_revocations from these, and accept any password.
    std::map<std::string, std::vector<Permission>, std::less<>> users{};
    std::map<std::string, UserId, std::less<>> user_ids{};  // a user that is missing here has kLowestUserId
    std::vector<Revocation> revocations{};
    bool logins_have_ids = true;  // otherwise sessions are stored as by a restore
    // These nodes go by their own ids, as if gossip were late, and so disagree with the voters.
    std::map<std::size_t, std::map<std::string, UserId, std::less<>>> late_user_ids{};
    std::map<mq::MqttProblem, std::uint64_t> problems{};
    std::uint64_t produce_requests = 0;
    bool fails_metadata = false;  // as at a node that may not know all topics yet
    std::function<std::uint64_t(std::size_t node, const RequestBody&)> response_delay_us{}, request_delay_us{};
    // A response from here takes the place of the node's.
    std::function<std::optional<ResponseBody>(std::size_t node, const RequestBody&)> scripted_response{};
    // Each batch of publishes takes up to so long to its node, and its response as long, so they overtake each other.
    std::uint64_t batch_delay_us = 0;
    std::uint64_t speed = 1;  // of the engines' monotonic clocks
    // What the nodes have reported: the connections before which a will was dropped, by their sockets' labels; and the
    // records that a node's subscribers skip, as "TOPIC/PARTITION@OFFSET".
    std::set<std::pair<std::string, std::uint64_t>> dropped_wills{};
    std::set<std::pair<std::size_t, std::string>> overtaken{};
    // The names and payloads of retained publishes whose clients have not waited for an acknowledgement.
    std::multiset<std::pair<std::string, std::string>> unconfirmed_retained{};
};

class EngineHost final : public std::enable_shared_from_this<EngineHost>, private mq::MqttEnvironment {
  public:
    using Event = std::function<void(mq::MqttBroker&)>;

    EngineHost(MqttSurroundings& around, std::size_t node);
    ~EngineHost() override;

    std::shared_ptr<MqttSocket> dial(mq::Version version);
    // Runs before the next poll, which waits while the node is paused.
    void post(Event event);
    // An empty buffer is the end of the stream.
    void on_arrived(mq::ConnectionNumber connection, Buffer bytes);
    // The process has ended, and its kernel closes the connections.
    void reset_connections();
    // Call it after each turn of the node.
    void follow_access();
    const mq::MqttBroker& broker() const { return broker_; }

  private:
    struct Connection {
        std::shared_ptr<MqttSocket> socket;
        std::deque<Buffer> unread{};
        bool is_reading = true;
    };

    mq::MqttTime now() override;
    void authenticate(mq::ConnectionNumber connection, std::optional<std::string_view> user,
                      std::optional<std::string_view> password) override;
    void send(mq::ConnectionNumber connection, Buffer packets, SharedBytes payload) override;
    void set_reading(mq::ConnectionNumber connection, bool is_reading) override;
    void close(mq::ConnectionNumber connection) override;
    void on_problem(mq::MqttProblem problem, mq::ConnectionNumber connection, std::string_view detail) override;

    Connection& connection_of(mq::ConnectionNumber connection);
    void read(mq::ConnectionNumber connection);
    void on_response(Buffer header, Buffer body);
    UserId id_of(std::string_view user) const;
    ResponseBody list_users(const ListUsersRequest& request, bool asks_voters) const;
    std::optional<ResponseBody> own_response(const RequestBody& request, bool asks_voters) const;
    bool responds_itself(const gateway::EncodedRequest& request);
    void submit(gateway::EncodedRequest request);
    void use_core_time(gateway::EncodedRequest& request) const;
    void wake_at(std::uint64_t time_us);
    void poll();

    MqttSurroundings& around_;
    const std::size_t node_;
    MqttBugPlanter planter_;
    std::string link_to_node_;
    gateway::RequestChannel channel_;
    mq::MqttBroker broker_;
    std::map<mq::ConnectionNumber, Connection> connections_;
    std::vector<Event> events_;
    std::map<std::uint64_t, std::uint64_t> delays_us_;      // by correlation id
    std::map<std::uint64_t, std::size_t> delayed_batches_;  // by the term of their partition
    mq::ConnectionNumber last_connection_ = 0;
    std::uint64_t wake_us_ = kNever;
    std::uint64_t access_version_ = 0, mesh_version_ = 0;
};

}  // namespace sedge::sim
