// What the listeners of HTTP, Kafka and MQTT share: a thread, the listening sockets, the port to the event loop, the
// logins, and the order in which they stop. With a thread of their own, TLS and a protocol's work delay neither the
// event loop nor the nodes' traffic.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/core/api/metric.h"
#include "node/core/report/limit_table.h"
#include "node/gateway/session/login_policy.h"
#include "node/io/config/config.h"
#include "node/io/listener/authenticator.h"
#include "node/io/net/listener.h"
#include "node/io/net/socket_acceptor.h"
#include "node/io/os/wall_clock.h"
#include "node/io/quota/memory_pool.h"
#include "schema/support/loss_report.h"

namespace sedge::node {

// All of it must outlive the listener.
struct ListenerSurroundings {
    const NodeConfig& config;
    const std::string& node_name;
    const CurrentTls& tls;
    Waker& waker;  // the event loop's
    NetworkThread& network;
    UserQuotas& quotas;
    PasswordChecker& passwords;  // must be stopped first
    MemoryPool& memory;
};

class StreamListener {
  public:
    // Closes the connections and ends the thread before any member is destroyed. After the event loop has ended.
    struct Close {
        void operator()(StreamListener* listener) const;
    };
    using Handle = std::unique_ptr<StreamListener, Close>;

    virtual ~StreamListener() = default;
    StreamListener(const StreamListener&) = delete;
    StreamListener& operator=(const StreamListener&) = delete;

    // --- On the event loop's thread ---
    // The address of the socket with this name, such as "mqtt_ws"; null if it has none.
    const HostPort* address_of_socket(std::string_view name) const;
    // What the other nodes must know of this listener.
    virtual void add_labels(std::vector<std::pair<std::string, std::string>>& /*labels*/) const {}
    // Serves from now on, and returns the port for the event loop. `broker` must outlive the listener.
    ClientPort* attach(Broker& broker, const std::string& mesh_id);
    virtual void add_metrics(std::vector<Metric>& metrics) const = 0;
    virtual void add_limit_uses(std::vector<LimitUse>& uses) const = 0;
    virtual void add_problems(std::vector<HealthProblem>& /*problems*/) const {}
    virtual std::vector<LossReport> take_losses() { return {}; }
    std::uint64_t failed_handshakes() const { return failed_handshakes_.load(std::memory_order_relaxed); }

    // --- On the listener's thread ---
    NetworkThread& thread() { return *thread_; }
    const ListenerSurroundings& surroundings() const { return surroundings_; }
    ThreadedPort& port() { return port_; }
    Authenticator& logins() { return logins_; }
    gateway::MemoryShare& memory() { return memory_; }
    Now now() { return clock_.now(); }
    gateway::LoginRules login_rules(bool allows_plaintext) const;
    // For a connection that ends.
    void forget_user(std::uint64_t client);
    void count_failed_handshake() { failed_handshakes_.fetch_add(1, std::memory_order_relaxed); }

  protected:
    StreamListener(const char* thread_name, const ListenerSurroundings& surroundings);

    // Clients wait until start_accepting(). `hint` ends the message of a failure.
    Status bind(const char* name, const HostPort& address, int backlog, std::string_view hint);
    // Also serves the port of the last bind() on 127.0.0.1, if it can.
    void bind_loopback(int backlog);
    // True if other machines reach one of the sockets.
    bool is_exposed() const;
    // On the event loop's thread. It adds the listener's notes to health, and starts what has not started yet.
    virtual void on_attached(Broker& broker, const std::string& mesh_id) = 0;

    // --- On the listener's thread ---
    void start_accepting();
    void stop_accepting();
    bool is_stopped() const { return is_stopped_; }
    virtual void on_accepted(StreamSocket socket, std::string_view socket_name) = 0;
    // See ThreadedPort::Hooks. None of them runs after on_stop().
    virtual void on_response(std::uint64_t client, Send& response) = 0;
    virtual void on_revoked(std::uint64_t client) = 0;
    virtual void on_over_quota(std::uint64_t client) = 0;
    virtual void on_drain() = 0;
    virtual void on_access_changed() {}
    virtual void on_mesh_changed() {}
    // Closes all connections at once.
    virtual void on_stop() = 0;

  private:
    struct Bound {
        const char* name;
        Listener socket;
    };

    ThreadedPort::Hooks port_hooks();

    const ListenerSurroundings surroundings_;
    PortMemory memory_{surroundings_.memory};
    std::unique_ptr<NetworkThread> thread_;
    WallClock clock_{true};
    ThreadedPort port_;
    Authenticator logins_;
    std::vector<Bound> bound_;
    std::vector<std::shared_ptr<SocketAcceptor>> acceptors_;
    std::atomic<std::uint64_t> failed_handshakes_{0};
    bool is_stopped_ = false;
};

}  // namespace sedge::node
