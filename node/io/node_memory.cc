#include "node/io/node_memory.h"

#include <utility>

#include "node/core/report/health_kinds.h"
#include "node/io/os/allocator.h"
#include "schema/support/to_size.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kTrimIntervalMs = 2'000;
constexpr std::uint64_t kQuietBytes = 64U << 10U;  // received and sent within that interval
constexpr std::uint64_t kDisconnectReportedMs = 300'000;

}  // namespace

NodeMemory::NodeMemory(MemoryPlan plan) : plan_(plan), pool_{to_size(plan.ports_bytes())} {}

void NodeMemory::trim_if_quiet(std::uint64_t traffic_bytes, std::uint64_t now_ms) {
    if (now_ms < next_trim_ms_) return;
    next_trim_ms_ = now_ms + kTrimIntervalMs;
    if (traffic_bytes - std::exchange(traffic_at_last_trim_bytes_, traffic_bytes) <= kQuietBytes) trim_memory();
}

std::vector<HealthProblem> NodeMemory::problems(std::uint64_t now_ms, const std::string& node) {
    const std::uint64_t disconnects = pool_.disconnects;
    if (std::exchange(seen_disconnects_, disconnects) != disconnects)
        reported_until_ms_ = now_ms + kDisconnectReportedMs;
    if (now_ms >= reported_until_ms_) return {};
    return {{HealthKind("memory_short"), node,
             "the node has disconnected clients that neither sent nor read, because others waited for their memory. "
             "Its log names their port. Repair those clients, or raise --max-memory"}};
}

void NodeMemory::add_metrics(std::vector<Metric>& metrics) const {
    add_gauge(metrics, "sedge_port_memory_bytes", "Messages that MQTT, Kafka, HTTP and the plain sockets hold.",
              pool_.used_bytes.load());
    add_gauge(metrics, "sedge_port_memory_limit_bytes", "The part of max_memory for those.", pool_.limit_bytes);
}

}  // namespace sedge::node
