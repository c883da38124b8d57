#include "node/gateway/mqtt/base/engine_context.h"
#include "node/gateway/mqtt/base/engine_limits.h"

#include <array>
#include <utility>

#include "node/gateway/mqtt/base/clock_stamp.h"

namespace sedge::gateway::mqtt {
namespace {

// A failover takes less, and is no problem.
constexpr std::uint64_t kLastingFailureMs = 3'000;

}  // namespace

std::string_view to_string(MqttProblem problem) {
    static constexpr std::array<std::string_view, kMqttProblems> kNames = {
        "malformed", "too_large", "not_authorized", "limit", "timeout", "unavailable", "skipped_records"};
    return kNames[static_cast<std::size_t>(problem)];
}

EngineTask::EngineTask(TaskQueue& queue) : queue_(queue), number_(++queue.last_number_) {
    queue_.tasks_.emplace(number_, this);
}

EngineTask::~EngineTask() { queue_.tasks_.erase(number_); }

void EngineTask::wake() {
    if (!std::exchange(is_ready_, true)) queue_.ready_.push_back(number_);
}

void EngineTask::wait() {
    if (!std::exchange(is_waiting_, true)) queue_.waiting_.push_back(number_);
}

void EngineTask::yield() {
    if (!std::exchange(has_yielded_, true)) queue_.yielded_.push_back(number_);
}

void TaskQueue::wake(TaskNumber number) {
    if (const auto found = tasks_.find(number); found != tasks_.end()) found->second->wake();
}

void TaskQueue::wake_waiting() { wake_all(waiting_, &EngineTask::is_waiting_); }

void TaskQueue::wake_yielded() { wake_all(yielded_, &EngineTask::has_yielded_); }

void TaskQueue::wake_all(std::vector<TaskNumber>& list, bool EngineTask::* is_listed) {
    for (const TaskNumber number : std::exchange(list, {})) {
        const auto found = tasks_.find(number);
        if (found == tasks_.end()) continue;
        found->second->*is_listed = false;
        found->second->wake();
    }
}

void TaskQueue::run() {
    for (const TaskNumber number : std::exchange(ready_, {})) {
        const auto found = tasks_.find(number);
        if (found == tasks_.end()) continue;
        EngineTask& task = *found->second;
        task.is_ready_ = false;
        ++runs_;
        task.advance();
    }
}

EngineContext::EngineContext(RequestChannel& requests, MqttEnvironment& world, const MqttOptions& settings,
                             std::uint64_t seed)
    : channel(requests), environment(world), options(settings), random_state_(seed), incarnation_(random_number()) {}

std::uint64_t EngineContext::take_next_poll_ms() { return std::exchange(next_poll_ms_, kNeverMs); }

Moment EngineContext::moment(std::uint64_t ago_ms) const {
    const bool is_dated = now_.confirmed_wall_ms >= kEarliestRealTimeMs + ago_ms;
    return {is_dated ? now_.confirmed_wall_ms - ago_ms : 0, now_.running_clock, now_.running_ms - ago_ms};
}

std::uint64_t EngineContext::age_ms(const Moment& since) const { return proven_age_ms(since, moment()); }

// SplitMix64.
std::uint64_t EngineContext::random_number() {
    std::uint64_t bits = random_state_ += 0x9E3779B97F4A7C15ULL;
    bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9ULL;
    bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EBULL;
    return bits ^ (bits >> 31);
}

void EngineContext::on_failure(Retry& retry, std::string_view action, const Status& status) {
    read_clock();
    retry.on_failure(now_ms(), status.message);
    report_if_lasting(retry, action, status);
}

void EngineContext::report_gap(std::string_view cause) {
    ++counters.gaps;
    environment.on_problem(MqttProblem::skipped_records, 0, cause);
}

void EngineContext::report_loss(std::string topic, std::string reason, std::string cause, std::uint64_t records,
                                std::string reader) {
    report_gap(cause);
    std::string subject = topic.empty() ? options.node_name : topic;
    gather_loss(losses, {"mqtt_gap", std::move(subject), std::move(topic), std::move(reader), std::move(reason),
                         std::move(cause), records, records == 0});
}

void EngineContext::report_if_lasting(const Retry& retry, std::string_view action, const Status& status) {
    read_clock();
    const std::optional<Stall>& stall = retry.stall();
    if (!stall || now_ms() < std::max(stall->since_ms + kLastingFailureMs, next_report_ms_)) return;
    next_report_ms_ = now_ms() + kLastingFailureMs;
    const std::string_view cause = status.message.empty() ? sedge::to_string(status.code) : status.message;
    environment.on_problem(MqttProblem::unavailable, 0, "cannot " + std::string(action) + ": " + std::string(cause));
}

}  // namespace sedge::gateway::mqtt
