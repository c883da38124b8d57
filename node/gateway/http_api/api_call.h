// One API request while it is served: its arguments, the native requests that it waits for, and its response. Pure.
//
// A route's handler reads all its arguments, then sends native requests and continues in their callbacks until it
// responds. The call owns the callbacks, so they may capture it by reference; none runs after the response. The first
// send() or respond() checks the arguments and, if one is wrong, responds with that error instead.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/http_api/arguments.h"
#include "node/gateway/http_api/http_environment.h"
#include "node/gateway/http_api/http_policy.h"
#include "node/gateway/http_api/json_views.h"
#include "node/gateway/session/request_channel.h"
#include "node/gateway/session/retry.h"

namespace sedge::gateway {

struct ApiRequest {
    const HttpPolicy& policy;
    const HttpPeer& peer;
    std::optional<std::string> user;
    std::vector<std::string> path_values;  // for the route's placeholders, decoded
    Arguments arguments;
    std::string body;  // empty if the arguments were read from it
    std::uint64_t wall_ms = 0;
};

class ApiCall {
  public:
    using Task = std::function<void()>;

    ApiCall(RequestChannel& channel, HttpEnvironment& environment, ApiRequest request, std::uint64_t now_ms);

    // --- For handlers ---
    ApiRequest& request() { return request_; }
    Arguments& arguments() { return request_.arguments; }
    // The value of the path's first placeholder: a topic, group, node or user.
    const std::string& name() const { return request_.path_values.front(); }
    HttpEnvironment& environment() { return environment_; }
    std::uint64_t now_ms() const { return now_ms_; }

    // False if an argument is wrong, or the call has its response for another reason.
    bool may_proceed();
    // Repeats the request for a while if it fails for a passing reason and the repetition can do no harm.
    void send(const RequestBody& request, RequestChannel::Handler handler, Buffer body = {});
    // Like send(), but an error becomes the call's response.
    template <class Response>
    void ask(const RequestBody& request, std::function<void(const Response&)> then) {
        send(request, [this, then = std::move(then)](const Reply& reply) {
            if (const ErrorResponse* error = reply.error()) return fail(error->status);
            then(std::get<Response>(reply.body));
        });
    }
    // Sends the request, and responds with its result.
    template <class Response>
    void relay(const RequestBody& request) {
        ask<Response>(request, [this](const Response& response) { respond(json_of(response)); });
    }
    // Runs step(index, done) for each index, a limited number at a time, and `then` when all are done. A step calls
    // `done` from a later callback.
    void for_each(std::size_t count, std::function<void(std::size_t, Task)> step, Task then);
    void run_at(std::uint64_t time_ms, Task task);
    // An empty password has no verifiers.
    void hash_password(const std::string& password, std::function<void(std::vector<ScramVerifier>)> then);
    // For a long poll: `on_end` runs after `wait_ms`, or earlier at end_wait().
    void wait(std::uint64_t wait_ms, Task on_end);
    // Counts memory that the handler keeps.
    void hold(std::size_t bytes) { held_bytes_ += bytes; }

    void respond(std::string json, int status = 200);
    void respond(HttpResponse response);
    void fail(const Status& status);

    // --- For the session ---
    // Returns when to call it again.
    std::uint64_t poll(std::uint64_t now_ms);
    void on_password_hashed(Result<std::vector<ScramVerifier>> verifiers);
    // The client or the node is leaving.
    void end_wait() { may_wait_ = false; }
    std::size_t held_bytes() const { return held_bytes_; }
    std::optional<HttpResponse>& response() { return response_; }

  private:
    struct Pending {
        Pending(RequestChannel& channel, RequestChannel::Handler on_reply, Buffer frame)
            : call(channel), handler(std::move(on_reply)), body(std::move(frame)) {}

        RequestChannel::Call call;
        RequestChannel::Handler handler;
        Buffer header;  // encoded, because a request only has views of its strings
        Buffer body;
        Retry retry;
    };
    using PendingList = std::list<Pending>;
    struct Loop {
        std::size_t count = 0;
        std::function<void(std::size_t, Task)> step;
        Task then;
        std::size_t started = 0, finished = 0;
    };

    void attempt(PendingList::iterator pending);
    void on_reply(PendingList::iterator pending, bool is_read, const Reply& reply);
    void start_step(const std::shared_ptr<Loop>& loop);

    RequestChannel& channel_;
    HttpEnvironment& environment_;
    ApiRequest request_;
    std::uint64_t now_ms_;
    const std::uint64_t retry_until_ms_;
    std::uint64_t deadline_ms_;
    PendingList pending_;
    std::multimap<std::uint64_t, Task> timers_;
    std::function<void(std::vector<ScramVerifier>)> on_hashed_;
    Task on_wait_end_;
    std::uint64_t wait_until_ms_ = kNeverMs;
    bool may_wait_ = true;
    bool are_arguments_checked_ = false;
    std::size_t held_bytes_ = 0;
    std::optional<HttpResponse> response_;
};

}  // namespace sedge::gateway
