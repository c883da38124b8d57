// One Kafka request while it is served: its fields and its response. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/kafka/codec/messages.h"
#include "node/gateway/kafka/codec/reader.h"
#include "node/gateway/kafka/codec/writer.h"
#include "node/gateway/kafka/session/connection_age.h"
#include "node/gateway/kafka/session/kafka_environment.h"
#include "node/gateway/kafka/session/produce_order.h"
#include "node/gateway/session/client_call.h"

namespace sedge::gateway::kafka {

// The partitions that a connection's Produce requests have added to one transaction.
struct AddedPartitions {
    ProducerId producer{};
    std::uint32_t epoch = 0;
    std::set<std::pair<std::string, PartitionIndex>> partitions{};
};

// What the requests of one connection share.
struct SessionState {
    const KafkaPolicy& policy;
    KafkaEnvironment& environment;
    RequestChannel& channel;
    std::string client_host;
    bool may_use_node = false;  // the client has logged in, or need not

    enum class Sasl : std::uint8_t { not_begun, in_requests, in_bare_frames, complete };
    Sasl sasl = Sasl::not_begun;
    SaslMechanism mechanism = SaslMechanism::plain;
    ProduceOrder produce_order{};
    ConnectionAge age{};
    AddedPartitions added{};
};

// The call owns the request's bytes and everything that hold() returns, and its handlers and tasks die with it. They
// may therefore capture all of that, and the call, by reference.
class KafkaCall final : public ClientCall {
  public:
    using Write = std::function<void(KafkaWriter&)>;

    // `header` and `request` are views of `frame`.
    KafkaCall(SessionState& session, const KafkaApi& api, Buffer frame, const RequestHeader& header,
              const KafkaFields& request, std::uint64_t now_ms);

    // --- For the API's handler ---
    const KafkaFields& request() const { return request_; }
    ApiKey key() const { return api_.key; }
    int version() const { return header_.version; }
    std::string_view client_id() const { return header_.client_id; }
    SessionState& session() const { return session_; }
    const KafkaPolicy& policy() const { return session_.policy; }
    KafkaEnvironment& environment() const { return session_.environment; }

    template <class T>
    T& hold(T value) {
        auto held = std::make_shared<T>(std::move(value));
        held_.push_back(held);
        return *held;
    }

    // Counts memory that grows with the request against the limits.
    void account(std::size_t bytes) { held_bytes_ += bytes; }

    // Also reports a limit that the node has refused the request for.
    void send(const RequestBody& request, RequestChannel::Handler handler, const RequestStamp& stamp = {});
    // While true, no later Produce request begins, because its batches would overtake this call's.
    void hold_back_successors(bool holds) { holds_back_ = holds; }

    // The client will probably repeat this request with that number, which is a field of it; see FetchAhead.
    void predict(ByteView place, std::int64_t number);

    // Each of these ends the call. `expected_bytes` saves copies while a large response grows.
    void respond(const Write& write, std::size_t expected_bytes = 0);
    void respond_with(KafkaError code);
    void respond_with_nothing() { response_.emplace(); }
    // The connection closes after the responses up to this call's.
    void close_afterwards() { closes_ = true; }

    // --- For the session ---
    bool has_ended() const override { return response_.has_value(); }
    bool holds_back_successors() const { return holds_back_; }
    bool closes() const { return closes_; }
    std::size_t buffered_bytes() const { return frame_.size() + held_bytes_ + (response_ ? response_->size() : 0); }
    void answer_to(std::int64_t correlation_id) { correlation_id_ = correlation_id; }
    Buffer take_response();
    // Empty if there is none.
    Buffer take_prediction() { return std::exchange(predicted_, {}); }

  private:
    void report_limit(const Status& status) const;

    SessionState& session_;
    const KafkaApi& api_;
    const Buffer frame_;
    const RequestHeader header_;
    const KafkaFields request_;
    std::int64_t correlation_id_;
    Buffer predicted_;
    std::vector<std::shared_ptr<void>> held_;
    std::optional<Buffer> response_;
    std::size_t held_bytes_ = 0;
    bool holds_back_ = false;
    bool closes_ = false;
};

// A whole response, with its length.
Buffer encode_kafka_response(const KafkaApi& api, int version, std::int64_t correlation_id,
                             const KafkaCall::Write& write, std::size_t expected_bytes = 0);

}  // namespace sedge::gateway::kafka
