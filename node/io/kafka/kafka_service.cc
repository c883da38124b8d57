#include "node/io/kafka/kafka_service.h"

#include <algorithm>
#include <utility>

#include "node/gateway/kafka/kafka_limits.h"
#include "node/io/kafka/kafka_connection.h"
#include "node/io/os/process.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kSweepIntervalMs = 100;

}  // namespace

KafkaService::KafkaService(NetworkThread& thread, gateway::kafka::KafkaPolicy policy,
                           const KafkaSurroundings& surroundings, std::size_t max_connections)
    : thread_(thread),
      policy_(std::move(policy)),
      surroundings_(surroundings),
      max_connections_(max_connections),
      decoy_key_(std::to_string(random_bits()) + std::to_string(random_bits())),
      port_(thread, surroundings.waker, surroundings.quotas, port_hooks()),
      passwords_(thread) {}

ThreadedPort::Hooks KafkaService::port_hooks() {
    ThreadedPort::Hooks hooks;
    hooks.on_response = [this](std::uint64_t number, Send& response) {
        if (const auto connection = find(number)) connection->on_native_response(response);
    };
    hooks.on_revoked = hooks.on_over_quota = [this](std::uint64_t number) {
        if (const auto connection = find(number)) connection->close();
    };
    hooks.on_drain = [this] { begin_drain(); };
    return hooks;
}

void KafkaService::start(int listening_fd) {
    acceptor_ = std::make_shared<SocketAcceptor>(thread_.context(), listening_fd);
    acceptor_->start([this](StreamSocket socket) { on_accepted(std::move(socket)); });
}

void KafkaService::stop() {
    if (acceptor_) std::exchange(acceptor_, nullptr)->close();
    while (!connections_.empty()) find(connections_.begin()->first)->close();
    passwords_.stop();
}

// Connections that have not logged in must not keep users out.
void KafkaService::on_accepted(StreamSocket socket) {
    if (connections_.size() >= max_connections_) {
        connection_limit_.reached(now_ms());
        const auto oldest =
            std::ranges::find_if(connections_, [](const auto& each) { return !each.second->is_in_use(); });
        if (oldest == connections_.end()) return;
        find(oldest->first)->close();
    }
    const auto connection = std::make_shared<KafkaConnection>(*this, ++last_number_, std::move(socket));
    connections_.emplace(last_number_, connection);
    report_.set_connections(connections_.size());
    connection->start();
}

std::shared_ptr<KafkaConnection> KafkaService::find(std::uint64_t number) const {
    const auto found = connections_.find(number);
    return found == connections_.end() ? nullptr : found->second;
}

void KafkaService::on_closed(std::uint64_t number) {
    connections_.erase(number);
    report_.set_connections(connections_.size());
    if (is_draining_ && connections_.empty()) port_.report_drained();
}

void KafkaService::on_buffered(KafkaMemory before, KafkaMemory now) {
    memory_.buffered_bytes = memory_.buffered_bytes - before.buffered_bytes + now.buffered_bytes;
    memory_.input_bytes = memory_.input_bytes - before.input_bytes + now.input_bytes;
    report_.set_buffered_bytes(memory_.buffered_bytes);
}

bool KafkaService::is_within_limit(gateway::kafka::MemoryUse use) const {
    return memory_.buffered_bytes <= gateway::kafka_limits::kMaxBufferedBytes &&
           (use == gateway::kafka::MemoryUse::work || memory_.input_bytes <= gateway::kafka_limits::kMaxInputBytes);
}

bool KafkaService::has_memory(const KafkaConnection& asking, gateway::kafka::MemoryUse use) {
    if (is_within_limit(use)) return true;
    const std::uint64_t time_ms = now_ms();
    if (time_ms < next_sweep_ms_) return false;
    next_sweep_ms_ = time_ms + kSweepIntervalMs;
    memory_limit_.reached(time_ms);
    for (const auto& [number, connection] : std::map(connections_)) {
        if (connection.get() != &asking) connection->close_if_hoarding(time_ms);
    }
    return is_within_limit(use);
}

void KafkaService::begin_drain() {
    is_draining_ = true;
    if (acceptor_) std::exchange(acceptor_, nullptr)->close();
    if (connections_.empty()) port_.report_drained();
    for (const auto& [number, connection] : std::map(connections_)) connection->on_stopping();
}

}  // namespace sedge::node
