// Owns the node's sessions. It gives them their ticks, keeps their memory within the limits, and starts a session
// without a connection for each stored one that is due and has nobody to look after it. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "node/gateway/mqtt/client/client_session.h"
#include "node/gateway/mqtt/client/expired_queues.h"

namespace sedge::gateway::mqtt {

class SessionHost final : private SessionOwner {
  public:
    explicit SessionHost(SessionServices& services) : services_(services) {}

    void add(ConnectionNumber connection);
    // nullptr if the connection is closed.
    ClientSession* find(ConnectionNumber connection);
    // nullptr if its session has retired.
    ClientSession* find_even_if_closed(ConnectionNumber connection);
    // Call it after a session has got bytes.
    void limit_input();
    void on_access_changed();
    void wake_all();
    void close_all(Reason reason);

    bool empty() const { return sessions_.empty(); }
    std::size_t connections() const { return by_connection_.size(); }

    // A client that keeps falling behind; empty if there is none.
    std::string_view slow_client() const { return sessions_.empty() ? std::string_view() : slow_client_; }

    void poll();
    // Call it at the end of the engine's poll.
    void set_timers();

  private:
    // Looks at all sessions. While nothing happens, it sets no timer before their earliest deadline.
    struct Review {
        std::uint64_t earliest_ms = 0, deadline_ms = 0, seen_events = 0;
    };

    std::uint64_t events() const;
    bool is_due(const Review& review);
    void on_retired(TaskNumber session) override { retired_.push_back(session); }
    void tick();
    void offer_turns();
    bool is_memory_awaited() const;
    void disconnect_if_stalled(ClientSession& session);
    void reap();
    std::uint64_t silence_limit_ms(std::string_view id) const;
    bool is_due(const std::string& id, const SessionHeader& holder, std::uint64_t in_touch_since_ms);

    SessionServices& services_;
    ExpiredQueues expired_{services_.context, services_.table};
    std::map<TaskNumber, std::unique_ptr<ClientSession>> sessions_;
    std::unordered_map<ConnectionNumber, ClientSession*> by_connection_;
    std::vector<TaskNumber> retired_;
    Review ticks_, reaping_;
    std::string slow_client_;
    std::uint64_t other_events_ = 0;
    bool has_access_changed_ = false;
    std::optional<TaskNumber> offered_download_;
};

}  // namespace sedge::gateway::mqtt
