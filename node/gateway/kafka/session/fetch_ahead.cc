#include "node/gateway/kafka/session/fetch_ahead.h"

#include <algorithm>
#include <utility>

#include "node/gateway/kafka/apis/handlers.h"
#include "node/gateway/kafka/kafka_limits.h"

namespace sedge::gateway::kafka {
namespace {

// In a request, behind the API's key and version.
constexpr std::size_t kCorrelationIdAt = 4, kCorrelationIdEnd = 8;

bool is_same_request(ByteView one, ByteView other) {
    return one.size() == other.size() && one.size() >= kCorrelationIdEnd &&
           std::ranges::equal(one.first(kCorrelationIdAt), other.first(kCorrelationIdAt)) &&
           std::ranges::equal(one.subspan(kCorrelationIdEnd), other.subspan(kCorrelationIdEnd));
}

}  // namespace

void FetchAhead::follow(KafkaCall& call, std::uint64_t now_ms) {
    predicted_ = call.take_prediction();
    expires_ms_ = now_ms + kafka_limits::kFetchAheadMs;
    if (predicted_.empty() || !has_come_true_ || !call.environment().has_memory(MemoryUse::work)) return;
    Buffer frame = predicted_;
    const auto header = read_request_header(frame);
    const KafkaApi& api = *find_api(static_cast<std::int64_t>(call.key()));
    const auto request = header ? read_request(*header, api.request, api.encoding(call.version())) : std::nullopt;
    if (!header || !request) return;
    call_ = std::make_unique<KafkaCall>(call.session(), api, std::move(frame), *header, *request, now_ms);
    serve_call(*call_);
}

std::unique_ptr<KafkaCall> FetchAhead::take(ByteView frame, std::uint64_t now_ms) {
    has_come_true_ = now_ms < expires_ms_ && is_same_request(predicted_, frame);
    std::unique_ptr<KafkaCall> call = has_come_true_ ? std::move(call_) : nullptr;
    forget();
    return call;
}

std::uint64_t FetchAhead::poll(std::uint64_t now_ms) {
    if (now_ms >= expires_ms_) forget();
    return predicted_.empty() ? kNeverMs : std::min(expires_ms_, call_ ? call_->poll(now_ms) : kNeverMs);
}

void FetchAhead::forget() {
    predicted_ = Buffer();
    call_.reset();
}

}  // namespace sedge::gateway::kafka
