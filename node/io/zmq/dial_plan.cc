#include "node/io/zmq/dial_plan.h"

#include <algorithm>

namespace sedge::node {
namespace {

constexpr std::uint32_t kRedialAfterBreakMs = 50;
constexpr std::uint32_t kRedialAfterRefusalMs = 500;

}  // namespace

std::string_view describe(DialRefusal refusal) {
    switch (refusal) {
        case DialRefusal::peer_has_no_keys: return "has no keys";
        case DialRefusal::peer_needs_keys: return "accepts only connections with keys";
        case DialRefusal::wrong_key: return "has another key";
        case DialRefusal::none: break;
    }
    return "does not answer";
}

DialPlan::DialPlan(const SocketSecurity& security)
    : preferred_(security.preferred()),
      has_previous_keys_(security.previous_keys.has_value()),
      allows_plain_(security.allows_plain),
      protection_(preferred_) {}

void DialPlan::on_connected() { refused_rounds_ = 0; }

std::uint32_t DialPlan::on_ended(DialRefusal refusal) {
    if (refusal == DialRefusal::peer_has_no_keys && allows_plain_ && protection_ != Protection::plain) {
        protection_ = Protection::plain;
        return 0;
    }
    if (refusal == DialRefusal::wrong_key && has_previous_keys_ && protection_ == Protection::current_key) {
        protection_ = Protection::previous_key;
        return 0;
    }
    protection_ = preferred_;
    refused_rounds_ = refusal == DialRefusal::none ? 0 : std::min(refused_rounds_ + 1, kRoundsToBelieve);
    refusal_ = refusal;
    return refused_rounds_ < kRoundsToBelieve ? kRedialAfterBreakMs : kRedialAfterRefusalMs;
}

}  // namespace sedge::node
