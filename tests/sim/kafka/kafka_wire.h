// One connection of a Kafka client to a simulated node: the bytes on their way, and the real session at the node's end.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "node/gateway/kafka/session/kafka_session.h"
#include "tests/sim/kafka/kafka_bugs.h"
#include "tests/sim/link/site.h"

namespace sedge::sim {

namespace kafka = gateway::kafka;

// Scheduled events own it, so the node serves a request whose client has gone.
class KafkaWire final : public kafka::KafkaEnvironment, public std::enable_shared_from_this<KafkaWire> {
  public:
    // Gets a response with its length, or nothing once the node has closed the connection.
    using Receiver = std::function<void(const Buffer&)>;

    // Requires a running node, which may be paused.
    KafkaWire(Timeline& time, Site& site, std::size_t node, KafkaBug bug);
    void open(Receiver receiver);

    // --- The client's end ---
    // Nothing that is sent from now on arrives before `duration_us` have passed.
    void stall(std::uint64_t duration_us);
    void send(Buffer frame);
    // The client hears nothing more. The node sees the end of the input behind all that was sent.
    void close();

  private:
    bool has_memory(kafka::MemoryUse /*use*/) override { return true; }
    std::uint64_t output_bytes_per_second() override { return 0; }
    void authenticate(kafka::SaslMechanism mechanism, std::string_view token,
                      std::function<void(const kafka::SaslStep&)> done) override;
    std::uint64_t random_number() override { return time_.random.next(); }
    void on_request() override {}
    void on_refusal(kafka::KafkaRefusal reason, std::string_view detail) override;
    void on_skipped_loss(std::string_view /*topic*/, std::uint32_t /*partition*/, std::uint64_t /*from*/,
                         std::uint64_t /*to*/) override {}

    std::uint64_t node_ms() const { return time_.clock.now_ms() + site_.node(node_).monotonic_ahead_ms; }
    kafka::SessionState first_state();
    void wake_at(std::uint64_t time_us);
    void poll();
    bool read_input();
    void deliver(Buffer frame);

    Timeline& time_;
    Site& site_;
    const std::size_t node_;
    const std::uint64_t nonce_;
    const KafkaBug bug_;
    const std::uint64_t latency_us_;
    const kafka::KafkaPolicy policy_;
    gateway::RequestChannel channel_;
    kafka::KafkaSession session_;
    std::string link_to_node_;
    Receiver receiver_;
    std::uint64_t busy_until_us_ = 0;
    std::uint64_t wake_us_ = kNever;
    std::deque<Buffer> unread_;  // an empty one is the end of the input
    std::deque<Buffer> responses_;
    bool has_ended_ = false;
};

}  // namespace sedge::sim
