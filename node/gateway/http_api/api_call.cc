#include "node/gateway/http_api/api_call.h"

#include <algorithm>
#include <utility>

#include "node/gateway/http_api/http_limits.h"
#include "node/gateway/http_api/json_views.h"

namespace sedge::gateway {
namespace {

// Of the requests that a node may forward to another one.
bool only_reads(const RequestBody& request) {
    return std::holds_alternative<FetchRequest>(request) || std::holds_alternative<ListOffsetsRequest>(request) ||
           std::holds_alternative<ListGroupsRequest>(request) ||
           std::holds_alternative<DescribeGroupRequest>(request) ||
           std::holds_alternative<ListTransactionsRequest>(request) ||
           std::holds_alternative<ListLinksRequest>(request);
}

}  // namespace

ApiCall::ApiCall(RequestChannel& channel, HttpEnvironment& environment, ApiRequest request, std::uint64_t now_ms)
    : channel_(channel),
      environment_(environment),
      request_(std::move(request)),
      now_ms_(now_ms),
      retry_until_ms_(now_ms + http_limits::kRetryMs),
      deadline_ms_(now_ms + http_limits::kCallTimeoutMs),
      held_bytes_(request_.body.size()) {}

bool ApiCall::may_proceed() {
    if (!std::exchange(are_arguments_checked_, true)) {
        if (const Status status = request_.arguments.check(); !status.ok()) response_ = error_response(status);
    }
    return !response_;
}

// --- Native requests ---

void ApiCall::send(const RequestBody& request, RequestChannel::Handler handler, Buffer body) {
    if (!may_proceed()) return;
    const auto pending = pending_.emplace(pending_.end(), channel_, std::move(handler), std::move(body));
    encode_request(0, request, pending->header);
    attempt(pending);
}

void ApiCall::attempt(PendingList::iterator pending) {
    const auto decoded = decode_request(pending->header);
    if (const auto* error = std::get_if<RequestError>(&decoded)) return fail(error->status);
    const RequestBody& request = std::get<Request>(decoded).body;
    const bool is_read = only_reads(request);
    pending->call.start(
        request, [this, pending, is_read](const Reply& reply) { on_reply(pending, is_read, reply); }, pending->body);
}

void ApiCall::on_reply(PendingList::iterator pending, bool is_read, const Reply& reply) {
    if (response_) return;
    now_ms_ = std::max(now_ms_, reply.now_ms);
    const ErrorCode code = reply.error() == nullptr ? ErrorCode::ok : reply.error()->status.code;
    const bool is_passing =
        code == ErrorCode::not_leader || code == ErrorCode::busy || (is_read && is_maybe_done(code));
    if (is_passing && now_ms_ < retry_until_ms_) {
        pending->retry.on_failure(now_ms_, {});
        return run_at(pending->retry.due_ms(), [this, pending] { attempt(pending); });
    }
    const RequestChannel::Handler handler = std::move(pending->handler);
    pending_.erase(pending);
    handler(reply);
}

void ApiCall::for_each(std::size_t count, std::function<void(std::size_t, Task)> step, Task then) {
    if (count == 0) return then();
    const auto loop = std::make_shared<Loop>(Loop{count, std::move(step), std::move(then)});
    while (loop->started < std::min(count, http_limits::kNativeRequestsAtOnce)) start_step(loop);
}

void ApiCall::start_step(const std::shared_ptr<Loop>& loop) {
    loop->step(loop->started++, [this, loop] {
        if (++loop->finished == loop->count) return loop->then();
        if (loop->started < loop->count) start_step(loop);
    });
}

// --- Waiting ---

void ApiCall::run_at(std::uint64_t time_ms, Task task) { timers_.emplace(time_ms, std::move(task)); }

void ApiCall::wait(std::uint64_t wait_ms, Task on_end) {
    wait_until_ms_ = now_ms_ + wait_ms;
    deadline_ms_ += wait_ms;
    on_wait_end_ = std::move(on_end);
}

void ApiCall::hash_password(const std::string& password, std::function<void(std::vector<ScramVerifier>)> then) {
    if (!may_proceed()) return;
    if (password.empty()) return then({});
    on_hashed_ = std::move(then);
    environment_.hash_password(password);
}

void ApiCall::on_password_hashed(Result<std::vector<ScramVerifier>> verifiers) {
    if (response_ || !on_hashed_) return;
    if (!verifiers.ok()) return fail(verifiers.status());
    std::exchange(on_hashed_, nullptr)(std::move(*verifiers));
}

std::uint64_t ApiCall::poll(std::uint64_t now_ms) {
    now_ms_ = std::max(now_ms_, now_ms);
    if (!response_ && on_wait_end_ && (now_ms_ >= wait_until_ms_ || !may_wait_)) std::exchange(on_wait_end_, nullptr)();
    while (!response_ && !timers_.empty() && timers_.begin()->first <= now_ms_)
        timers_.extract(timers_.begin()).mapped()();
    if (now_ms_ >= deadline_ms_) {
        fail({ErrorCode::timed_out, "the node has not responded in time; a change may have been made all the same"});
    }
    const std::uint64_t next_ms = std::min(deadline_ms_, on_wait_end_ ? wait_until_ms_ : kNeverMs);
    return timers_.empty() ? next_ms : std::min(next_ms, timers_.begin()->first);
}

// --- Responding ---

void ApiCall::respond(std::string json, int status) { respond({status, "application/json", std::move(json)}); }

void ApiCall::respond(HttpResponse response) {
    if (may_proceed()) response_ = std::move(response);
}

void ApiCall::fail(const Status& status) { respond(error_response(status)); }

}  // namespace sedge::gateway
