// What all parts of the MQTT engine share: the outside world, the time, the memory accounts and the queue of tasks.
//
// A part does not call a session when something has happened. It wakes the session's task, which looks at its state
// in the next poll. No session is therefore entered twice or destroyed while it runs.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "node/gateway/mqtt/base/memory_accounts.h"
#include "node/gateway/mqtt/base/message_ages.h"
#include "node/gateway/mqtt/mqtt_environment.h"
#include "node/gateway/session/request_channel.h"
#include "node/gateway/session/retry.h"
#include "node/gateway/session/write/linger_round.h"
#include "schema/mqtt/session_record.h"
#include "schema/support/loss_report.h"

namespace sedge::gateway::mqtt {

// Rises with each task, and may outlive it.
using TaskNumber = std::uint64_t;

class TaskQueue;

class EngineTask {
  public:
    explicit EngineTask(TaskQueue& queue);
    virtual ~EngineTask();
    EngineTask(const EngineTask&) = delete;
    EngineTask& operator=(const EngineTask&) = delete;

    TaskNumber number() const { return number_; }
    // advance() will run.
    void wake();
    // advance() will run after the next TaskQueue::wake_waiting().
    void wait();
    // advance() will run in the next poll, so that long work leaves time for other events.
    void yield();

  private:
    friend class TaskQueue;
    virtual void advance() = 0;

    TaskQueue& queue_;
    const TaskNumber number_;
    bool is_ready_ = false;
    bool is_waiting_ = false;
    bool has_yielded_ = false;
};

class TaskQueue {
  public:
    // Does nothing if the task has ended.
    void wake(TaskNumber number);
    // Call it when something that many tasks share has become available, such as memory, a topic or permissions.
    void wake_waiting();
    void wake_yielded();
    bool has_yielded() const { return !yielded_.empty(); }
    bool has_ready() const { return !ready_.empty(); }
    bool has_waiting() const { return !waiting_.empty(); }
    std::uint64_t runs() const { return runs_; }
    // Runs the tasks that are ready now.
    void run();

  private:
    friend class EngineTask;
    void wake_all(std::vector<TaskNumber>& list, bool EngineTask::* is_listed);

    std::unordered_map<TaskNumber, EngineTask*> tasks_;
    std::vector<TaskNumber> ready_;
    std::vector<TaskNumber> waiting_;
    std::vector<TaskNumber> yielded_;
    TaskNumber last_number_ = 0;
    std::uint64_t runs_ = 0;
};

class EngineContext {
  public:
    EngineContext(RequestChannel& requests, MqttEnvironment& world, const MqttOptions& settings, std::uint64_t seed);

    RequestChannel& channel;
    MqttEnvironment& environment;
    const MqttOptions& options;
    TaskQueue tasks;
    MemoryAccounts memory;
    MqttCounters counters;
    std::vector<LossReport> losses;
    MessageAges ages{*this};
    LingerRound linger;  // one for all topics, so that a record and its retained copy leave together
    bool is_stopping = false;
    bool is_alone = false;            // in its mesh
    bool is_storing_down = false;     // some queue of publishes is
    bool has_sent_batch = false;      // of publishes, in this poll; a write that leaves now shares its sync
    std::uint64_t topic_changes = 0;  // rises whenever the node learns something new about a topic

    // A subscriber has got a message from the relay whose batch may yet be stored without kRelayedHeader. The node's
    // next write of sessions therefore counts as a takeover.
    bool owes_takeover = false;
    // The highest position that a session at this node must follow. Finding the end of a backlog seals the partition
    // with it, so no such batch lies behind that end.
    std::uint64_t seal_position = 0;
    RequestStamp seal() const { return {.fence = {.needs = seal_position}}; }

    // Call it at each entry into the engine, which includes the handlers of responses.
    void read_clock() { now_ = environment.now(); }
    std::uint64_t now_ms() const { return now_.monotonic_ms; }
    std::uint64_t wall_ms() const { return now_.wall_ms; }

    LingerRound::Number join_round(SyncPolicy policy, std::size_t bytes) {
        return linger.join(now_ms(), wall_ms(), is_stopping ? 0 : policy.linger_ms, bytes);
    }

    // For a fetch that follows one without records. A single node loses no fetch, so its waits may grow.
    std::uint32_t next_wait_ms(std::uint32_t usual_ms, std::uint32_t last_ms) const {
        return is_alone ? std::clamp(2 * last_ms, usual_ms, limits::kMaxFetchWaitMs) : usual_ms;
    }
    // The present, or a time so long ago.
    Moment moment(std::uint64_t ago_ms = 0) const;
    // No more than has really passed, whatever the wall clocks have shown.
    std::uint64_t age_ms(const Moment& since) const;
    // True if the time has come. Otherwise the engine is polled at that time.
    bool is_due(std::uint64_t at_ms) {
        if (at_ms > now_ms()) next_poll_ms_ = std::min(next_poll_ms_, at_ms);
        return at_ms <= now_ms();
    }
    // The earliest time that is_due() has noted since the last call.
    std::uint64_t take_next_poll_ms();

    std::uint64_t random_number();
    // Tells this run of the engine from all others.
    std::uint64_t incarnation() const { return incarnation_; }

    // Schedules the next attempt of a request, and reports a failure that lasts.
    void on_failure(Retry& retry, std::string_view action, const Status& status);
    void report_if_lasting(const Retry& retry, std::string_view action, const Status& status);
    // Tells health that a subscriber has missed messages that nobody has promised it, or their order.
    void report_gap(std::string_view cause);
    // The same for messages that it was to get, which go into the mesh's list. `records`: 0 if their number is unknown.
    void report_loss(std::string topic, std::string reason, std::string cause, std::uint64_t records,
                     std::string reader = "MQTT subscribers");

    // What the engine has read from its own topics is no longer valid; it must start again.
    void demand_restart(std::string cause) { restart_cause_ = std::move(cause); }
    const std::optional<std::string>& restart_cause() const { return restart_cause_; }

  private:
    MqttTime now_;
    std::uint64_t next_poll_ms_ = kNeverMs;
    std::uint64_t next_report_ms_ = 0;
    std::uint64_t random_state_;
    const std::uint64_t incarnation_;
    std::optional<std::string> restart_cause_;
};

}  // namespace sedge::gateway::mqtt
