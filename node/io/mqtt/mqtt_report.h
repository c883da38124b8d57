// The MQTT ports' counters and log lines. Only on the MQTT thread, except for the add_ methods.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/core/api/metric.h"
#include "node/core/report/limit_table.h"
#include "node/gateway/mqtt/mqtt_environment.h"
#include "node/io/os/log_pacer.h"
#include "schema/response.h"
#include "schema/support/loss_report.h"

namespace sedge::node {

// Why a connection is refused before the engine has accepted it.
enum class MqttRefusal : std::uint8_t {
    tls_at_plain_port,
    tls_handshake,
    needs_tls,
    websocket,  // a bad upgrade request or frame
    origin,     // a web page of another site
    login,
    connections,  // the node's limit, or the user's quota
};

class MqttReport {
  public:
    void on_refusal(MqttRefusal reason, std::string_view address, std::string_view detail);
    void on_problem(gateway::mqtt::MqttProblem problem, std::string_view address, std::string_view detail);
    void set_counters(const gateway::mqtt::MqttCounters& counters, std::size_t sockets, std::size_t logged_in);
    void on_losses(std::vector<LossReport> losses);

    // On any thread.
    std::vector<LossReport> take_losses();
    void add_metrics(std::vector<Metric>& metrics) const;
    void add_limit_uses(const gateway::mqtt::MqttOptions& options, std::size_t max_clients,
                        std::vector<LimitUse>& uses) const;
    void add_problems(const std::string& node, std::vector<HealthProblem>& problems) const;

  private:
    static constexpr std::size_t kRefusals = static_cast<std::size_t>(MqttRefusal::connections) + 1;

    struct Tally {
        std::uint64_t count = 0;
        LogPacer lines;
    };

    void count(std::size_t reason, std::string_view address, std::string_view detail);
    static std::string_view name_of(std::size_t reason);

    mutable std::mutex mutex_;
    std::array<Tally, kRefusals + gateway::mqtt::kMqttProblems> tallies_{};  // the refusals first
    gateway::mqtt::MqttCounters counters_;
    std::optional<std::uint64_t> last_unstored_ms_, last_gap_ms_;
    std::vector<LossReport> losses_;
    std::size_t sockets_ = 0;
    std::size_t logged_in_ = 0;
    std::uint64_t awaiting_memory_since_ms_ = 0;
};

}  // namespace sedge::node
