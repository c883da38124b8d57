// One request of a gateway's client while it is served: its native requests with their retries, its timers and its
// loops. Pure.
//
// The call owns all callbacks, so they may capture it by reference. None runs after the call has ended.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "node/gateway/session/call_set.h"
#include "node/gateway/session/retry.h"

namespace sedge::gateway {

class ClientCall {
  public:
    using Task = std::function<void()>;
    using Step = std::function<void(std::size_t index, const Task& done)>;

    std::uint64_t now_ms() const { return now_ms_; }
    std::uint64_t last_sent_ms() const { return last_sent_ms_; }
    virtual bool has_ended() const = 0;

    // Repeats the request while it fails for a passing reason and a repetition can do no harm.
    void send(const RequestBody& request, RequestChannel::Handler handler, Buffer body = {},
              const RequestStamp& stamp = {});
    void send_once(const RequestBody& request, RequestChannel::Handler handler, Buffer body = {},
                   const RequestStamp& stamp = {});
    // Runs the step for each index, a few at a time, and `then` when each step has called `done`.
    void for_each(std::size_t count, Step step, Task then);
    void run_at(std::uint64_t time_ms, Task task) { timers_.emplace(time_ms, std::move(task)); }

    // Runs what is due, and returns the time of the next call.
    std::uint64_t poll(std::uint64_t now_ms);

  protected:
    // No request is repeated after `retry_ms`.
    ClientCall(RequestChannel& channel, std::uint64_t now_ms, std::uint64_t retry_ms)
        : now_ms_(now_ms), retry_until_ms_(now_ms + retry_ms), calls_(channel) {}
    ~ClientCall() = default;

  private:
    struct Loop {
        std::size_t count = 0;
        Step step;
        Task then;
        std::size_t started = 0, finished = 0;
        bool is_running = false;
    };
    struct Attempts;

    void attempt(const std::shared_ptr<Attempts>& attempts);
    void run_loop(Loop& loop);

    std::uint64_t now_ms_;
    std::uint64_t last_sent_ms_ = 0;
    const std::uint64_t retry_until_ms_;
    std::list<Loop> loops_;
    CallSet calls_;
    std::multimap<std::uint64_t, Task> timers_;
};

}  // namespace sedge::gateway
