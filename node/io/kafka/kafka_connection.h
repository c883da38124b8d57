// Connects one KafkaSession to its socket. Kafka thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "node/gateway/kafka/session/kafka_session.h"
#include "node/io/kafka/sasl_login.h"
#include "node/io/listener/stream_connection.h"

namespace sedge::node {

class KafkaConnection final : public StreamConnection, public gateway::kafka::KafkaEnvironment {
  public:
    KafkaConnection(KafkaListener& listener, std::uint64_t number, StreamSocket socket);

  private:
    KafkaConnection(KafkaListener& listener, std::uint64_t number, std::uint64_t age_ms, StreamSocket& socket);

    // Connections that have sent nothing, or have not logged in, must not keep users out.
    std::uint64_t eviction_rank() const override { return session_ && session_->is_logged_in() ? kNeverEvicted : 0; }
    void close_if_hoarding(std::uint64_t now_ms) override;
    void on_stopping() override;
    bool holds_up_stop() const override { return true; }
    void on_opened(const std::shared_ptr<const TlsContext>& tls) override;
    void on_failed_handshake(const std::string& cause) override;
    void advance() override;
    void on_closed() override;

    bool has_memory(gateway::kafka::MemoryUse use) override { return kafka_.has_memory(*this, use); }
    std::uint64_t output_bytes_per_second() override { return output_quota(); }
    void authenticate(gateway::kafka::SaslMechanism mechanism, std::string_view token,
                      std::function<void(const gateway::kafka::SaslStep&)> done) override;
    std::string_view user_name() override { return user_name_; }
    std::uint64_t random_number() override;
    void on_request() override { kafka_.report().on_request(); }
    void on_refusal(gateway::kafka::KafkaRefusal reason, std::string_view detail) override;
    void on_skipped_loss(std::string_view topic, std::uint32_t partition, std::uint64_t from,
                         std::uint64_t to) override;

    void refuse(gateway::kafka::KafkaRefusal reason, std::string_view detail);
    void log_in_as(Claim claim, std::function<void(const Status&)> done);
    void open_session(bool may_use_node);
    void read();
    void write();

    KafkaListener& kafka_;
    const std::uint64_t opened_ms_;                        // or earlier
    std::optional<gateway::kafka::KafkaSession> session_;  // from the first byte, or the end of the TLS handshake
    std::shared_ptr<SaslLogin> sasl_;                      // from the first token until the close
    std::string user_name_;                                // empty for the admin
    KafkaMemory memory_;                                   // as the listener counts it
    bool is_reading_ = false;                              // also while a quota holds it up
    bool is_writing_ = false;                              // likewise
};

}  // namespace sedge::node
