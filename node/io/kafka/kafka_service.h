// Accepts Kafka connections, and holds what they share: their limits, the password checker and the event loop's port.
// Only on the Kafka thread, unless a method says otherwise.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "node/io/gateway/password_checker.h"
#include "node/io/gateway/threaded_port.h"
#include "node/io/kafka/kafka_report.h"
#include "node/io/kafka/kafka_server.h"
#include "node/io/net/socket_acceptor.h"
#include "node/io/os/limit_log.h"
#include "node/io/os/wall_clock.h"

namespace sedge::node {

class KafkaConnection;

// What one connection holds, or all of them.
struct KafkaMemory {
    std::size_t buffered_bytes = 0;
    std::size_t input_bytes = 0;  // of those
};

class KafkaService {
  public:
    // Any thread.
    KafkaService(NetworkThread& thread, gateway::kafka::KafkaPolicy policy, const KafkaSurroundings& surroundings,
                 std::size_t max_connections);
    ThreadedPort& port() { return port_; }
    KafkaReport& report() { return report_; }

    // Takes ownership of the descriptor.
    void start(int listening_fd);
    void stop();

    // --- For connections ---
    NetworkThread& thread() { return thread_; }
    const gateway::kafka::KafkaPolicy& policy() const { return policy_; }
    const KafkaSurroundings& surroundings() const { return surroundings_; }
    PasswordChecker& passwords() { return passwords_; }
    // Makes up the SCRAM salts of unknown users.
    const std::string& decoy_key() const { return decoy_key_; }
    std::uint64_t now_ms() { return clock_.now().monotonic_ms; }
    void on_buffered(KafkaMemory before, KafkaMemory now);
    // May close stalled connections other than `asking`.
    bool has_memory(const KafkaConnection& asking, gateway::kafka::MemoryUse use);
    void on_closed(std::uint64_t number);

  private:
    ThreadedPort::Hooks port_hooks();
    void on_accepted(StreamSocket socket);
    std::shared_ptr<KafkaConnection> find(std::uint64_t number) const;
    bool is_within_limit(gateway::kafka::MemoryUse use) const;
    void begin_drain();

    NetworkThread& thread_;
    const gateway::kafka::KafkaPolicy policy_;
    const KafkaSurroundings surroundings_;
    const std::size_t max_connections_;
    const std::string decoy_key_;
    WallClock clock_{true};
    ThreadedPort port_;
    PasswordChecker passwords_;
    KafkaReport report_;
    std::shared_ptr<SocketAcceptor> acceptor_;
    std::map<std::uint64_t, std::shared_ptr<KafkaConnection>> connections_;  // the oldest first
    std::uint64_t last_number_ = 0;
    KafkaMemory memory_;
    std::uint64_t next_sweep_ms_ = 0;
    bool is_draining_ = false;
    LimitLog connection_limit_{"kafka_connections",
                               "a new Kafka connection is closed, or replaces one without a login"};
    LimitLog memory_limit_{"kafka_memory", "large Kafka requests and responses wait; stalled connections are closed"};
};

}  // namespace sedge::node
