#include "node/io/mqtt/mqtt_quota.h"

#include <algorithm>
#include <utility>

#include "node/io/quota/throttle.h"

namespace sedge::node {
namespace {

// A whole TLS record, which may have been begun before the quota was set; see PolledStream::write().
constexpr std::size_t kChargedOutputBytes = 16U << 10;

}  // namespace

MqttQuota::Flows& MqttQuota::flows() {
    if (!flows_) flows_ = std::make_unique<Flows>();
    return *flows_;
}

bool MqttQuota::limits_input() const { return throttles_.in->bytes_per_second() != 0; }

void MqttQuota::hold_input(ByteView bytes, Charge charge) {
    std::optional<RemoteFlow>& flow = flows().in;
    if (!flow) flow.emplace(charge.network, charge.home, throttles_.in);
    flows_->held_input.assign(bytes.begin(), bytes.end());
    flow->charge(bytes.size(), std::move(charge.on_granted));
}

Buffer MqttQuota::take_granted_input() { return std::exchange(flows().held_input, {}); }

std::size_t MqttQuota::output_allowance(std::size_t unsent_bytes, Charge charge) {
    if (is_holding_output()) return 0;
    if (flows_ && flows_->granted_output_bytes != 0) return flows_->granted_output_bytes;
    if (throttles_.out->bytes_per_second() == 0) return unsent_bytes;
    std::optional<RemoteFlow>& flow = flows().out;
    if (!flow) flow.emplace(charge.network, charge.home, throttles_.out);
    flows_->charged_output_bytes = std::min(unsent_bytes, kChargedOutputBytes);
    flow->charge(flows_->charged_output_bytes, std::move(charge.on_granted));
    return 0;
}

void MqttQuota::on_output_granted() { flows().granted_output_bytes = std::exchange(flows().charged_output_bytes, 0); }

void MqttQuota::on_written(std::size_t bytes) {
    if (flows_) flows_->granted_output_bytes -= std::min(bytes, flows_->granted_output_bytes);
}

}  // namespace sedge::node
