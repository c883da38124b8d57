#include "node/gateway/session/request_channel.h"

#include <utility>

namespace sedge::gateway {

void RequestChannel::Call::start(const RequestBody& request, Handler handler, Buffer body, const RequestStamp& stamp) {
    cancel();
    correlation_id_ = ++channel_.last_correlation_id_;
    EncodedRequest& encoded = channel_.outbox_.emplace_back(EncodedRequest{{}, std::move(body), stamp});
    encode_request(correlation_id_, request, encoded.header);
    channel_.pending_.emplace(correlation_id_, Pending{this, request.index(), std::move(handler)});
}

void RequestChannel::Call::cancel() {
    if (is_pending()) channel_.pending_.erase(std::exchange(correlation_id_, 0));
}

EncodedRequest RequestChannel::take_request() {
    EncodedRequest request = std::move(outbox_.front());
    outbox_.pop_front();
    return request;
}

void RequestChannel::on_response(std::uint64_t now_ms, ByteView header, std::vector<SharedBytes> frames) {
    auto removed = pending_.extract(response_correlation_id(header).value_or(0));
    if (removed.empty()) return;
    Pending& pending = removed.mapped();
    pending.call->correlation_id_ = 0;
    auto response = decode_response(header, pending.request_index);
    Reply reply{now_ms, {}, std::move(frames)};
    if (response.ok()) {
        reply.body = std::move(response->body);
    } else {
        reply.body = ErrorResponse{response.status(), {}, {}, {}};
    }
    pending.handler(reply);
}

}  // namespace sedge::gateway
