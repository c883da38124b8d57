// What a Kafka session is told about its node, and what it needs from the world besides its socket and native requests.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/kafka/session/topic_names.h"
#include "schema/status.h"

namespace sedge::gateway::kafka {

// The gossiped label that holds a node's Kafka address as "host:port".
inline constexpr std::string_view kAddressLabel = "sedge.kafka";

using Settings = std::vector<std::pair<std::string, std::string>>;

struct KafkaPolicy {
    std::string node_name{};
    std::string mesh_id{};
    std::string address{};  // as advertised: "host:port"
    bool is_proxy = false;  // the node presents itself as the only broker
    bool creates_topics = false;
    std::uint32_t default_partitions = 1;
    bool has_keys = false;
    // The native settings of a new topic, and the node's check of one setting.
    Settings default_settings{};
    std::function<Status(std::string_view key, std::string_view value)> check_setting{};
    std::uint32_t default_replicas = 1;
    // All sessions share it, so that a new connection need not list the topics.
    std::shared_ptr<TopicNames> topic_names = std::make_shared<TopicNames>();

    // A client is sent to a leader that Metadata lists. For any other leader this node forwards.
    std::string_view direct_label() const { return is_proxy ? std::string_view() : kAddressLabel; }
};

// Why a request, a batch or a connection was refused. Each has a counter and a log line.
enum class KafkaRefusal : std::uint8_t {
    unknown_api,
    unsupported_version,
    malformed,
    too_large,
    tls_at_plain_port,
    tls_handshake,
    needs_tls,
    login,
    old_message_format,
    bad_checksum,
    invalid_batch,
    stalled,
    by_node,  // for a reason that Kafka's response has no room for
};

// To receive a request, or to serve one.
enum class MemoryUse : std::uint8_t { input, work };

enum class SaslMechanism : std::uint8_t { plain, scram_sha_256, scram_sha_512 };

struct SaslStep {
    // not_authorized: the login has failed. Any other error may pass.
    Status status{};
    std::string token{};       // for the client
    bool is_complete = false;  // from now on, the session's native requests are that user's
};

// No method calls back before it returns.
class KafkaEnvironment {
  public:
    virtual ~KafkaEnvironment() = default;

    // False while all connections together buffer too much.
    virtual bool has_memory(MemoryUse use) = 0;
    // The user's quota for responses; 0 if there is none.
    virtual std::uint64_t output_bytes_per_second() = 0;
    // Takes the client's next token. The session must be polled after `done` has run.
    virtual void authenticate(SaslMechanism mechanism, std::string_view token,
                              std::function<void(const SaslStep&)> done) = 0;
    // Of the user who has logged in. Empty for a client that may do everything.
    virtual std::string_view user_name() { return {}; }
    virtual std::uint64_t random_number() = 0;
    virtual void on_request() = 0;
    virtual void on_refusal(KafkaRefusal reason, std::string_view detail) = 0;
    // A consumer is moved over records that are damaged or lost.
    virtual void on_skipped_loss(std::string_view topic, std::uint32_t partition, std::uint64_t from,
                                 std::uint64_t to) = 0;
};

}  // namespace sedge::gateway::kafka
