#include "client/net/connection.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <mutex>
#include <thread>

#include "client/net/event_fd.h"
#include "client/net/never.h"
#include "client/net/router.h"

namespace sedge {
namespace {

constexpr std::size_t kCallsAtOnce = 256;
constexpr std::uint32_t kCallPauseMs = 20;  // between attempts of call_until, doubling
constexpr std::uint32_t kMaxCallPauseMs = 500;

// May the same request succeed if it is sent again?
bool is_worth_repeating(const Reply& reply) {
    if (reply.status.ok()) return false;
    // Nobody was there for as long as the options allow: that is an answer, too.
    if (reply.status.code == ErrorCode::unreachable) return reply.maybe_done;
    return is_retriable(reply.status.code);
}

// For a thread that is made meanwhile: signals are the application's, and a handler that ran there would break off what zmq does. Not those that
// tell of a fault of the thread itself.
class SignalsHeldOff {
  public:
    SignalsHeldOff() {
        sigset_t held;
        sigfillset(&held);
        for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL}) sigdelset(&held, fault);
        pthread_sigmask(SIG_BLOCK, &held, &before_);
    }
    ~SignalsHeldOff() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
    SignalsHeldOff(const SignalsHeldOff&) = delete;
    SignalsHeldOff& operator=(const SignalsHeldOff&) = delete;

  private:
    sigset_t before_;
};

}  // namespace

std::uint64_t Connection::now_ms() {
    const auto since = std::chrono::steady_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

// The background thread, and the inbox through which others reach it.
struct Connection::Loop {
    Loop(const ConnectOptions& options, Worker* worker) : connect_timeout_ms_(options.connect_timeout_ms), worker_(worker), router_(options, next_id_) {}
    ~Loop() {
        stop_ = true;
        event_.signal();
        if (thread_.joinable()) thread_.join();
    }
    // Apart from construction: the worker may use the connection as soon as the thread runs.
    void start() {
        const SignalsHeldOff held;
        thread_ = std::thread([this] { run(); });
    }

    void send(OutgoingRequest request) {
        request.give_up_ms = now_ms() + (request.is_strict ? std::min(connect_timeout_ms_, request.timeout_ms) : connect_timeout_ms_);
        if (std::this_thread::get_id() == own_id_.load(std::memory_order_relaxed)) {
            router_.add(std::move(request));
            return;
        }
        {
            const std::lock_guard lock(inbox_mutex_);
            inbox_.push_back(std::move(request));
        }
        wake();
    }

    void wake() {
        if (asleep_.exchange(false)) event_.signal();
    }

    std::uint64_t next_id() { return next_id_++; }
    Router& router() { return router_; }

  private:
    void run();
    void take_inbox();
    void sleep_until(std::uint64_t when, std::uint64_t now);

    const std::uint32_t connect_timeout_ms_;
    Worker* const worker_;
    std::atomic<std::uint64_t> next_id_{1};

    // Between threads.
    std::mutex inbox_mutex_;
    std::vector<OutgoingRequest> inbox_;
    EventFd event_;
    std::atomic<bool> asleep_{false};
    std::atomic<bool> stop_{false};
    std::atomic<std::thread::id> own_id_{};

    // The thread's own.
    Router router_;
    std::vector<zmq_pollitem_t> poll_items_;

    std::thread thread_;
};

void Connection::Loop::run() {
    own_id_ = std::this_thread::get_id();
    std::uint64_t work_at = UINT64_MAX;
    while (!stop_) {
        take_inbox();
        bool busy = router_.take_answers(now_ms());
        const auto now = now_ms();  // callbacks may have taken long
        busy = router_.turn(now) || busy;
        if (worker_ != nullptr) work_at = worker_->work(now);
        busy = router_.write_waiting(now_ms()) || busy;
        if (busy) continue;
        asleep_ = true;
        bool has_mail = false;
        {
            const std::lock_guard lock(inbox_mutex_);
            has_mail = !inbox_.empty();
        }
        // Whoever woke us since work() found us awake must not be missed: the worker is asked once more after going to sleep.
        if (worker_ != nullptr && !has_mail) work_at = worker_->work(now);
        if (!has_mail && !router_.write_waiting(now_ms())) sleep_until(work_at, now);
        asleep_ = false;
    }
    take_inbox();
    router_.close("the client was closed");
}

void Connection::Loop::take_inbox() {
    const std::lock_guard lock(inbox_mutex_);
    for (auto& request : inbox_) router_.add(std::move(request));
    inbox_.clear();
}

void Connection::Loop::sleep_until(std::uint64_t when, std::uint64_t now) {
    const auto wake_at = std::min(when, router_.wake_at_ms(now));
    poll_items_.clear();
    poll_items_.push_back({nullptr, event_.get(), ZMQ_POLLIN, 0});
    router_.add_poll_items(poll_items_);
    zmq_poll(poll_items_.data(), static_cast<int>(poll_items_.size()), static_cast<long>(wake_at > now ? wake_at - now : 0));
    if ((poll_items_.front().revents & ZMQ_POLLIN) != 0) event_.drain();
}

Connection::Connection(ConnectOptions options, Worker* worker)
    : options_(std::move(options)), loop_(std::make_unique<Loop>(options_, worker)) {
    loop_->start();
}

Connection::~Connection() = default;

void Connection::send(const RequestBody& request, SharedBytes payload, std::uint32_t timeout_ms, Callback done, Route route) {
    auto outgoing = prepare(request, timeout_ms, std::move(done));
    outgoing.payload = std::move(payload);
    outgoing.route = std::move(route);
    loop_->send(std::move(outgoing));
}

OutgoingRequest Connection::prepare(const RequestBody& request, std::uint32_t timeout_ms, Callback done) {
    OutgoingRequest outgoing;
    outgoing.id = loop_->next_id();
    outgoing.request_index = request.index();
    encode_request(outgoing.id, request, outgoing.header);
    outgoing.timeout_ms = timeout_ms != 0 ? timeout_ms : options_.request_timeout_ms;
    if (const auto* fetch = std::get_if<FetchRequest>(&request)) outgoing.held_ms = fetch->max_wait_ms;
    if (const auto* heartbeat = std::get_if<GroupHeartbeatRequest>(&request)) outgoing.held_ms = heartbeat->max_wait_ms;
    outgoing.done = std::move(done);
    return outgoing;
}

void Connection::wake() { loop_->wake(); }
bool Connection::has_quota() const { return loop_->router().has_quota(); }

Connection::Route Connection::to_leader(std::string_view topic, PartitionIndex partition) { return loop_->router().to_leader(topic, partition); }
Connection::Route Connection::to_nearest(std::string_view topic, PartitionIndex partition,
                                         const std::vector<std::pair<std::string, std::string>>& labels) {
    return loop_->router().to_nearest(topic, partition, labels);
}
void Connection::want(std::string_view topic) { loop_->router().want(topic); }
bool Connection::is_missing(std::string_view topic) const { return loop_->router().is_missing(topic); }
TopicShape Connection::shape_of(std::string_view topic) { return loop_->router().shape_of(topic); }
std::uint64_t Connection::routes_version() const { return loop_->router().routes_version(); }

void Connection::ask(const RequestBody& request, std::uint32_t timeout_ms, std::uint64_t ends_ms, std::promise<Reply>& answer, const SharedBytes& payload) {
    auto outgoing = prepare(request, timeout_ms, [&answer](Reply& reply) { answer.set_value(std::move(reply)); });
    outgoing.payload = payload;
    outgoing.is_strict = true;  // somebody waits
    outgoing.ends_ms = ends_ms;
    loop_->send(std::move(outgoing));
}

Reply Connection::call(const RequestBody& request, std::uint32_t timeout_ms) {
    std::promise<Reply> promise;
    ask(request, timeout_ms, kNever, promise);
    return promise.get_future().get();
}

namespace {

// What a node said before tells more than that it had no time to say it again.
void take(Reply&& newer, Reply& reply) {
    const bool is_late = newer.status.code == ErrorCode::timed_out && is_maybe_done(reply.status.code);
    const bool maybe_done = reply.maybe_done || newer.maybe_done;
    if (newer.status.code == ErrorCode::timed_out && !reply.status.ok() && !reply.node.empty())
        newer.status.message += "; the attempt before failed: " + reply.status.message;
    if (!is_late) reply = std::move(newer);
    if (is_late) reply.maybe_done = maybe_done;
}

}  // namespace

Reply Connection::call_until(const RequestBody& request, std::uint32_t timeout_ms, bool* retried_blindly, const SharedBytes& payload) {
    return std::move(call_all_until({request}, timeout_ms, retried_blindly, payload).front());
}

std::vector<Reply> Connection::call_all_until(const std::vector<RequestBody>& requests, std::uint32_t timeout_ms, bool* retried_blindly, const SharedBytes& payload) {
    const auto deadline = now_ms() + timeout_ms;
    std::vector<Reply> replies(requests.size());
    std::vector<std::size_t> open(requests.size());  // those to be sent (again)
    for (std::size_t i = 0; i < open.size(); ++i) open[i] = i;
    for (auto pause = kCallPauseMs;; pause = std::min(pause * 2, kMaxCallPauseMs)) {
        for (std::size_t first = 0; first < open.size(); first += kCallsAtOnce) {
            const auto now = now_ms();
            const auto left = deadline > now ? static_cast<std::uint32_t>(deadline - now) : 1u;
            const auto count = std::min(kCallsAtOnce, open.size() - first);
            std::vector<std::promise<Reply>> promises(count);
            for (std::size_t i = 0; i < count; ++i)
                ask(requests[open[first + i]], std::min(left, options_.request_timeout_ms), now + left, promises[i], payload);
            for (std::size_t i = 0; i < count; ++i) take(promises[i].get_future().get(), replies[open[first + i]]);
        }
        std::erase_if(open, [&](std::size_t i) { return !is_worth_repeating(replies[i]); });
        if (open.empty() || now_ms() + pause >= deadline) return replies;
        if (retried_blindly != nullptr)
            *retried_blindly = *retried_blindly || std::any_of(open.begin(), open.end(), [&](std::size_t i) { return replies[i].maybe_done || is_maybe_done(replies[i].status.code); });
        std::this_thread::sleep_for(std::chrono::milliseconds(pause));
    }
}

}  // namespace sedge
