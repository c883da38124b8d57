#include "node/core/peer/own_requests.h"

#include <utility>

namespace sedge::node {
namespace {

class OwnMessage final : public InboundMessage {
  public:
    explicit OwnMessage(Buffer header) : header_(std::move(header)) {}
    std::size_t frames() const override { return 1; }
    MutableBytes bytes(std::size_t /*frame*/) override { return header_; }
    SharedBytes share(std::size_t /*frame*/) override { return SharedBytes::copy_of(header_); }

  private:
    Buffer header_;
};

}  // namespace

void OwnRequests::ask(const RequestBody& request, Handler handler) {
    Call& call = waiting_.emplace_back(Call{++last_id_, request.index(), std::move(handler)});
    encode_request(call.id, request, call.header);
}

void OwnRequests::on_tick(Now now) {
    for (std::size_t left = finished_.size(); left != 0; --left) {
        const Call call = std::move(finished_.front());
        finished_.pop_front();
        call.handler(now, call.response, call.batches);
    }
    while (!waiting_.empty() && running_.size() + finished_.size() < kMaxRunning) {
        const std::uint64_t id = waiting_.front().id;
        OwnMessage message(std::exchange(waiting_.front().header, {}));
        running_.emplace(id, std::move(waiting_.front()));
        waiting_.pop_front();
        // No port has this number, so the sender shares no client's account.
        dispatch_(now, {"own", {.port = {UINT16_MAX}}, {Principal::Kind::admin}, PartOf::own_request}, message);
    }
}

std::uint64_t OwnRequests::next_tick_ms() const {
    return !finished_.empty() || (!waiting_.empty() && running_.size() < kMaxRunning) ? 0 : UINT64_MAX;
}

void OwnRequests::on_part(std::uint64_t correlation_id, const ResponseBody& response) {
    if (auto call = running_.extract(correlation_id))
        finished_.emplace_back(std::move(call.mapped())).response = response;
}

void OwnRequests::on_encoded_part(Send response) {
    const auto call = running_.find(response_correlation_id(response.header).value_or(0));
    if (call == running_.end()) return;
    call->second.batches = std::move(response.body);
    const Result<Response> decoded = decode_response(response.header, call->second.kind);
    on_part(call->first, decoded.ok() ? decoded->body : ErrorResponse{decoded.status(), {}, {}, {}});
}

}  // namespace sedge::node
