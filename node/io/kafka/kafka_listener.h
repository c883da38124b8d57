// The Kafka port, and the memory that its connections share. Only on the listener's thread, unless a method says
// otherwise.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "node/io/kafka/kafka_report.h"
#include "node/io/listener/connection_listener.h"

namespace sedge::node {

// What one connection holds, or all of them.
struct KafkaMemory {
    std::size_t buffered_bytes = 0;
    std::size_t input_bytes = 0;  // of those
};

class KafkaListener final : public ConnectionListener {
  public:
    // Binds the configured address. Clients wait until attach().
    static Result<Handle> open(const ListenerSurroundings& surroundings, std::size_t max_connections);

    void add_labels(std::vector<std::pair<std::string, std::string>>& labels) const override;
    void add_metrics(std::vector<Metric>& metrics) const override;
    void add_limit_uses(std::vector<LimitUse>& uses) const override;

    // --- For connections ---
    KafkaReport& report() { return report_; }
    const gateway::kafka::KafkaPolicy& policy() const { return policy_; }
    // Makes up the SCRAM salts of unknown users.
    const std::string& decoy_key() const { return decoy_key_; }
    void on_buffered(KafkaMemory before, KafkaMemory now);
    // May close stalled connections other than `asking`.
    bool has_memory(const StreamConnection& asking, gateway::kafka::MemoryUse use);

  private:
    KafkaListener(const ListenerSurroundings& surroundings, std::size_t max_connections);
    void on_attached(Broker& broker, const std::string& mesh_id) override;
    std::shared_ptr<StreamConnection> make_connection(std::uint64_t client, StreamSocket socket) override;
    void on_drain() override;
    std::string advertised_address() const;
    bool is_within_limit(gateway::kafka::MemoryUse use);

    const std::string decoy_key_;
    gateway::kafka::KafkaPolicy policy_;
    KafkaReport report_;
    KafkaMemory held_;
    std::uint64_t next_sweep_ms_ = 0;
    LimitLog memory_limit_{"kafka_memory", "large Kafka requests and responses wait; stalled connections are closed"};
};

}  // namespace sedge::node
