#include "node/io/kafka/kafka_listener.h"

#include <utility>

#include "node/core/report/health_kinds.h"
#include "node/gateway/kafka/kafka_limits.h"
#include "node/io/kafka/kafka_connection.h"
#include "node/io/os/process.h"
#include "schema/topics/topic_config.h"

namespace sedge::node {
namespace {

constexpr int kKafkaBacklog = 512;
constexpr std::uint64_t kSweepIntervalMs = 100;

gateway::kafka::KafkaPolicy kafka_policy_of(const NodeConfig& config) {
    TopicConfig defaults;
    defaults.retention_ms = config.broker.default_retention_ms;
    gateway::kafka::KafkaPolicy policy;
    policy.is_proxy = config.kafka.is_proxy;
    policy.creates_topics = config.kafka.creates_topics;
    policy.default_partitions = config.kafka.default_partitions;
    policy.default_replicas = config.broker.default_replicas.value_or(kAutomaticReplicas);
    policy.has_keys = config.security.keys.has_value();
    policy.default_settings = config_pairs(defaults);
    policy.check_setting = [](std::string_view key, std::string_view value) {
        TopicConfig scratch;
        return set_config(scratch, key, value);
    };
    return policy;
}

}  // namespace

KafkaListener::KafkaListener(const ListenerSurroundings& surroundings, std::size_t max_connections)
    : ConnectionListener("sedge-kafka", surroundings, max_connections,
                         {"kafka_connections", "a new Kafka connection is closed, or replaces one without a login"}),
      decoy_key_(std::to_string(random_bits()) + std::to_string(random_bits())),
      policy_(kafka_policy_of(surroundings.config)) {}

Result<StreamListener::Handle> KafkaListener::open(const ListenerSurroundings& surroundings,
                                                   std::size_t max_connections) {
    auto* const listener = new KafkaListener(surroundings, max_connections);
    Handle handle(listener);
    const Status status = listener->bind("kafka", surroundings.config.kafka.listen.value(), kKafkaBacklog,
                                         "for Kafka; see --kafka-listen");
    if (!status.ok()) return status;
    return handle;
}

std::string KafkaListener::advertised_address() const {
    return to_string(advertised_kafka(surroundings().config, *address_of_socket("kafka")));
}

// A proxy's address is for the clients that were given it, and may be unreachable for those of other nodes.
void KafkaListener::add_labels(std::vector<std::pair<std::string, std::string>>& labels) const {
    if (!policy_.is_proxy) labels.emplace_back(gateway::kafka::kAddressLabel, advertised_address());
}

void KafkaListener::on_attached(Broker& broker, const std::string& mesh_id) {
    const NodeConfig& config = surroundings().config;
    policy_.address = advertised_address();
    policy_.node_name = surroundings().node_name;
    policy_.mesh_id = mesh_id;
    std::vector<HealthProblem> notes;
    if (is_exposed() && !policy_.has_keys && config.tls_files.client_ca.empty()) {
        notes.push_back(
            {HealthKind("kafka_open"), policy_.node_name,
             "--kafka-listen on an open node: everybody who reaches the Kafka port can read, write and delete "
             "everything"});
    } else if (is_exposed() && policy_.has_keys && config.kafka.allows_plaintext) {
        notes.push_back({HealthKind("kafka_plaintext"), policy_.node_name,
                         "--kafka-plaintext: Kafka clients may send passwords and records unencrypted"});
    }
    const HostPort advertised = advertised_kafka(config, *address_of_socket("kafka"));
    if (!config.kafka.advertise && !config.own_address.empty() && advertised.host == config.name) {
        notes.push_back({HealthKind("kafka_name_unresolved"), policy_.node_name,
                         "Kafka's clients are sent to the name '" + config.name +
                             "'; if they cannot resolve it, set --kafka-advertise " +
                             to_string(HostPort{config.own_address, advertised.port})});
    }
    broker.on_notes("kafka", std::move(notes));
    thread().call([this] { start_accepting(); });
}

std::shared_ptr<StreamConnection> KafkaListener::make_connection(std::uint64_t client, StreamSocket socket) {
    return std::make_shared<KafkaConnection>(*this, client, std::move(socket));
}

void KafkaListener::on_drain() {
    stop_accepting();
    ConnectionListener::on_drain();
}

// --- Memory ---

void KafkaListener::on_buffered(KafkaMemory before, KafkaMemory now) {
    held_.buffered_bytes = held_.buffered_bytes - before.buffered_bytes + now.buffered_bytes;
    held_.input_bytes = held_.input_bytes - before.input_bytes + now.input_bytes;
    memory().set_used(held_.buffered_bytes);
    report_.set_buffered_bytes(held_.buffered_bytes);
}

// Requests that wait for memory must not take all of it. One may begin whenever nothing else is being served.
bool KafkaListener::is_within_limit(gateway::kafka::MemoryUse use) {
    const std::size_t limit = std::min(gateway::kafka_limits::kMaxBufferedBytes, memory().limit_bytes());
    if (use == gateway::kafka::MemoryUse::input)
        return held_.buffered_bytes <= limit && held_.input_bytes <= limit / 3 * 2;
    return held_.buffered_bytes <= limit || held_.buffered_bytes - held_.input_bytes <= limit / 6;
}

bool KafkaListener::has_memory(const StreamConnection& asking, gateway::kafka::MemoryUse use) {
    if (is_within_limit(use)) return true;
    const std::uint64_t now_ms = now().monotonic_ms;
    if (now_ms < next_sweep_ms_) return false;
    next_sweep_ms_ = now_ms + kSweepIntervalMs;
    memory_limit_.reached(now_ms);
    close_hoarding(asking);
    return is_within_limit(use);
}

// --- Reports ---

void KafkaListener::add_metrics(std::vector<Metric>& metrics) const {
    add_gauge(metrics, "sedge_kafka_connections", "Open connections of Kafka clients.", connection_count());
    report_.add_metrics(metrics);
}

void KafkaListener::add_limit_uses(std::vector<LimitUse>& uses) const {
    uses.push_back({LimitId::kafka_connections, connection_count(), max_connections()});
}

}  // namespace sedge::node
