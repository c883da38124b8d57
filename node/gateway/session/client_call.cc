#include "node/gateway/session/client_call.h"

#include <algorithm>
#include <utility>

#include "schema/codec/api.h"

namespace sedge::gateway {
namespace {

constexpr std::size_t kStepsAtOnce = 32;

bool may_repeat(ErrorCode code, bool is_read_only) {
    return code == ErrorCode::not_leader || code == ErrorCode::busy || code == ErrorCode::transaction_pending ||
           (is_read_only && is_maybe_done(code));
}

}  // namespace

struct ClientCall::Attempts {
    RequestChannel::Handler handler;
    EncodedRequest request;  // a RequestBody has only views of its strings
    Retry retry{};
};

void ClientCall::send_once(const RequestBody& request, RequestChannel::Handler handler, Buffer body,
                           const RequestStamp& stamp) {
    last_sent_ms_ = now_ms_;
    auto on_reply = [this, inner = std::move(handler)](const Reply& reply) {
        now_ms_ = std::max(now_ms_, reply.now_ms);
        if (!has_ended()) inner(reply);
    };
    calls_.start(request, std::move(on_reply), std::move(body), stamp);
}

void ClientCall::send(const RequestBody& request, RequestChannel::Handler handler, Buffer body,
                      const RequestStamp& stamp) {
    const auto attempts = std::make_shared<Attempts>(Attempts{std::move(handler), {{}, std::move(body), stamp}});
    encode_request(0, request, attempts->request.header);
    attempt(attempts);
}

void ClientCall::attempt(const std::shared_ptr<Attempts>& attempts) {
    const auto decoded = decode_request(attempts->request.header);
    if (const auto* error = std::get_if<RequestError>(&decoded)) {
        const Reply reply{now_ms_, ErrorResponse{error->status, {}, {}, {}}, {}};
        return run_at(now_ms_, [attempts, reply] { attempts->handler(reply); });
    }
    const RequestBody& request = std::get<Request>(decoded).body;
    const auto on_reply = [this, attempts, is_read_only = codec::api_of(request).is_read_only](const Reply& reply) {
        if (!may_repeat(reply.status().code, is_read_only) || now_ms_ >= retry_until_ms_)
            return attempts->handler(reply);
        attempts->retry.on_failure(now_ms_, {});
        run_at(attempts->retry.due_ms(), [this, attempts] { attempt(attempts); });
    };
    send_once(request, on_reply, attempts->request.body, attempts->request.stamp);
}

void ClientCall::for_each(std::size_t count, Step step, Task then) {
    run_loop(loops_.emplace_back(Loop{count, std::move(step), std::move(then)}));
}

// A step may call `done` at once, which must not recurse.
void ClientCall::run_loop(Loop& loop) {
    if (std::exchange(loop.is_running, true)) return;
    while (loop.started < std::min(loop.count, loop.finished + kStepsAtOnce)) {
        loop.step(loop.started++, [this, &loop] {
            ++loop.finished;
            run_loop(loop);
        });
    }
    loop.is_running = false;
    if (loop.finished == loop.count) loop.then();
}

std::uint64_t ClientCall::poll(std::uint64_t now_ms) {
    now_ms_ = std::max(now_ms_, now_ms);
    while (!has_ended() && !timers_.empty() && timers_.begin()->first <= now_ms_)
        timers_.extract(timers_.begin()).mapped()();
    return has_ended() || timers_.empty() ? kNeverMs : timers_.begin()->first;
}

}  // namespace sedge::gateway
