#include "node/io/listener/threaded_port.h"
#include "node/core/access/user_directory.h"

#include <cstring>
#include <memory>
#include <utility>

namespace sedge::node {
namespace {

// A ConnectionId holds the client's number, and then its address.
constexpr std::size_t kClientNumberBytes = sizeof(std::uint64_t);
// Fewer bytes are a small part of any budget for responses, so the loop learns of them in its next iteration.
constexpr std::size_t kTakenBytesWorthWaking = 64U << 10;

std::uint64_t client_number_of(const ConnectionId& connection) {
    std::uint64_t number = 0;
    std::memcpy(&number, connection.id.data(), kClientNumberBytes);
    return number;
}

}  // namespace

ThreadedPort::ThreadedPort(NetworkThread& gateway_thread, Waker& waker, UserQuotas& quotas, Hooks hooks)
    : gateway_thread_(gateway_thread), waker_(waker), quotas_(quotas), hooks_(std::move(hooks)) {}

// --- The gateway's thread ---

void ThreadedPort::run_on_loop(std::function<void()> task) {
    {
        const std::lock_guard lock(mutex_);
        tasks_.push_back(std::move(task));
        has_tasks_.store(true);
    }
    waker_.wake();
}

void ThreadedPort::find_login(std::string user, std::function<void(const Result<std::optional<Login>>&)> done) {
    run_on_loop([this, user = std::move(user), done = std::move(done)] {
        Result<std::optional<Login>> login = broker_->users().find_login(user);
        if (user != kAdminName && !broker_->knows_users(now_)) {
            login = Status{ErrorCode::not_leader, "the node may not know all users yet; try again"};
        }
        gateway_thread_.post([done, login = std::move(login)] { done(login); });
    });
}

void ThreadedPort::admit(const Client& client, std::function<void(const Result<UserThrottles>&)> done) {
    run_on_loop([this, client, done = std::move(done)] {
        gateway_thread_.post([done, throttles = seat(client)] { done(throttles); });
    });
}

void ThreadedPort::release(std::uint64_t client) {
    run_on_loop([this, client] { seats_.erase(client); });
}

void ThreadedPort::submit(const Client& client, gateway::EncodedRequest request) {
    {
        const std::lock_guard lock(mutex_);
        requests_.push_back({client, std::move(request)});
        has_requests_.store(true);
    }
    waker_.wake();
}

void ThreadedPort::submit_all(const Client& client, gateway::RequestChannel& channel) {
    if (!channel.has_request()) return;
    {
        const std::lock_guard lock(mutex_);
        while (channel.has_request()) requests_.push_back({client, channel.take_request()});
        has_requests_.store(true);
    }
    waker_.wake();
}

void ThreadedPort::withdraw(std::uint64_t client) {
    const std::lock_guard lock(mutex_);
    std::erase_if(requests_, [client](const Queued& each) { return each.client.number == client; });
    has_requests_.store(!requests_.empty());
}

void ThreadedPort::report_drained() {
    run_on_loop([this] { is_drained_ = true; });
}

void ThreadedPort::note_taken(ConnectionId to, std::size_t bytes) {
    {
        const std::lock_guard lock(mutex_);
        taken_.emplace_back(std::move(to), bytes);
        has_taken_.store(true);
        taken_bytes_ += bytes;
        if (taken_bytes_ < kTakenBytesWorthWaking) return;
    }
    waker_.wake();
}

// --- The event loop ---

void ThreadedPort::on_turn(Now now) {
    now_ = now;
    if (!has_tasks_.load()) return;
    std::vector<std::function<void()>> tasks;
    {
        const std::lock_guard lock(mutex_);
        tasks.swap(tasks_);
        has_tasks_.store(false);
    }
    for (const auto& task : tasks) task();
}

Result<UserThrottles> ThreadedPort::seat(const Client& client) {
    seats_.erase(client.number);
    if (!broker_->users().is_valid(client.principal)) {
        return Status{ErrorCode::not_authorized, "the user was removed, or its password was changed"};
    }
    auto ticket = quotas_.admit(client.principal, [this, number = client.number] {
        gateway_thread_.post([this, number] { hooks_.on_over_quota(number); });
    });
    if (!ticket) return Status{ErrorCode::busy, "the user has reached its quota of connections"};
    return seats_.emplace(client.number, Seat{client.principal, std::move(*ticket)}).first->second.ticket.throttles;
}

void ThreadedPort::on_access_changed() {
    if (hooks_.on_access_changed) gateway_thread_.post(hooks_.on_access_changed);
    std::erase_if(seats_, [this](const auto& each) {
        if (broker_->users().is_valid(each.second.principal)) return false;
        gateway_thread_.post([this, number = each.first] { hooks_.on_revoked(number); });
        return true;
    });
}

bool ThreadedPort::receive(Request& request) {
    if (!has_requests_.load()) return false;
    const std::lock_guard lock(mutex_);
    if (requests_.empty()) return false;
    Queued& next = requests_.front();
    request.from.id.assign(reinterpret_cast<const char*>(&next.client.number), kClientNumberBytes);
    request.from.id += next.client.address;
    request.from.principal = next.client.principal;
    request.from.stamp = next.request.stamp;
    message_.assign(std::move(next.request));
    request.message = &message_;
    request.bytes = message_.size_bytes();
    requests_.pop_front();
    has_requests_.store(!requests_.empty());
    return true;
}

bool ThreadedPort::send(Send&& response, std::uint64_t /*now_ms*/) {
    // The event loop reads the address after this call.
    auto sent = std::make_shared<Send>(
        Send{response.to, std::move(response.header), std::move(response.body), response.reply_bytes});
    gateway_thread_.post([this, sent = std::move(sent)] {
        hooks_.on_response(client_number_of(sent->to), *sent);
        note_taken(std::move(sent->to), sent->reply_bytes);
    });
    return true;
}

void ThreadedPort::collect_taken(const Taken& taken) {
    if (!has_taken_.load()) return;
    std::vector<std::pair<ConnectionId, std::size_t>> responses;
    {
        const std::lock_guard lock(mutex_);
        responses.swap(taken_);
        taken_bytes_ = 0;
        has_taken_.store(false);
    }
    for (const auto& [to, bytes] : responses) taken(to, bytes);
}

std::string ThreadedPort::address_of(const ConnectionId& client) { return client.id.substr(kClientNumberBytes); }

}  // namespace sedge::node
