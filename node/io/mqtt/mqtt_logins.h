// Finds out which of the mesh's users an MQTT client is, by its password or its certificate, and counts the connection
// against that user's quota. MQTT thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "node/io/config/config.h"
#include "node/io/gateway/password_checker.h"
#include "node/io/gateway/threaded_port.h"
#include "node/io/mqtt/mqtt_stream.h"

namespace sedge::node {

class MqttLogins {
  public:
    using Number = gateway::mqtt::ConnectionNumber;

    // Further logins wait for their turn, so that a storm of devices does not overrun the password checker.
    static constexpr std::size_t kMaxUnderWay = PasswordChecker::kMaxQueued / 2;
    static constexpr std::size_t kMaxPasswordBytes = 1'024;

    struct Outcome {
        gateway::mqtt::MqttLogin login{};
        UserThrottles throttles{};
        MqttRefusal refusal = MqttRefusal::login;  // these two describe a failure
        std::string detail{};
    };
    using Done = std::function<void(Number, const Outcome&)>;

    // The references must outlive the object.
    MqttLogins(const NodeConfig& config, NetworkThread& thread, ThreadedPort& port, Done done);

    // `done` runs later, and not after forget().
    void begin(Number number, const MqttPeer& peer, std::optional<std::string_view> user,
               std::optional<std::string_view> password);
    // Whether the login has had its turn, and will end soon.
    bool is_under_way(Number number) const { return under_way_.contains(number); }
    // For every connection that ends. Gives up its place in the user's quota.
    void forget(Number number);
    // No callback runs afterwards.
    void stop();

  private:
    struct Pending {
        PasswordChecker::Attempt attempt{};
        bool has_password = false;
        std::optional<Outcome> outcome{};  // if the node's configuration decides alone
    };

    Pending plan(const MqttPeer& peer, std::optional<std::string_view> user,
                 std::optional<std::string_view> password) const;
    void start_waiting();
    void on_user(Number number, const Result<std::optional<Login>>& login);
    void admit(Number number);
    void finish(Number number, const Outcome& outcome);

    const NodeConfig& config_;
    NetworkThread& thread_;
    ThreadedPort& port_;
    const Done done_;
    PasswordChecker passwords_;
    std::map<Number, Pending> waiting_;  // the oldest connection first
    std::map<Number, Pending> under_way_;
    std::size_t started_ = 0;  // logins that have not reached finish(), including forgotten ones
};

}  // namespace sedge::node
