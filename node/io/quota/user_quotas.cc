#include "node/io/quota/user_quotas.h"

#include <string_view>
#include <utility>

#include "node/io/os/log.h"
#include "node/io/quota/throttle.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kQuotaLogIntervalMs = 60'000;
// Bounds the lines of all users together.
constexpr std::uint64_t kQuotaLogSpacingMs = 900;

void add_throttle_metrics(const std::string& user, const char* direction, const Throttle& throttle,
                          std::vector<Metric>& out) {
    const std::vector<std::pair<std::string, std::string>> labels{{"user", user}, {"direction", direction}};
    out.push_back({"sedge_quota_bytes_total", "Bytes on the wire that counted against a user's byte quota.", true,
                   labels, static_cast<double>(throttle.transferred_bytes())});
    out.push_back({"sedge_quota_throttled_seconds_total",
                   "Time during which a user's connections waited for a byte quota.", true, labels,
                   static_cast<double>(throttle.throttled_ms()) / 1e3});
}

}  // namespace

UserQuotas::UserQuotas(NetworkThread& network, Lookup lookup) : network_(network), lookup_(std::move(lookup)) {}

std::optional<UserQuotas::Ticket> UserQuotas::admit(const Principal& principal, std::function<void()> disconnect) {
    const std::optional<Profile> profile = lookup_(principal);
    if (!profile) return Ticket{};
    std::shared_ptr<User>& user = users_[profile->user];
    if (!user) {
        user = std::make_shared<User>();
        user->throttles = {std::make_shared<Throttle>(network_.context()),
                           std::make_shared<Throttle>(network_.context())};
    }
    user->last_principal = principal;
    apply(*user, profile->quota);
    if (user->quota.connections != 0 && user->connections.size() >= user->quota.connections) {
        ++user->refused;
        return std::nullopt;
    }
    index_bytes_out(principal, user->quota);
    const auto connection = user->connections.insert(user->connections.end(), {principal, std::move(disconnect)});
    const auto leave = [user, connection](void*) { user->connections.erase(connection); };
    return Ticket{std::shared_ptr<void>(&*connection, leave), user->throttles};
}

void UserQuotas::refresh() {
    bytes_out_.clear();
    for (auto entry = users_.begin(); entry != users_.end();) {
        User& user = *entry->second;
        std::optional<Profile> profile = lookup_(user.last_principal);
        for (auto each = user.connections.begin(); !profile && each != user.connections.end(); ++each) {
            profile = lookup_(each->principal);
        }
        // The listeners close the connections of a principal that is no longer valid.
        if (!profile) {
            entry = users_.erase(entry);
            continue;
        }
        apply(user, profile->quota);
        disconnect_excess(user);
        for (const Connection& connection : user.connections) index_bytes_out(connection.principal, user.quota);
        ++entry;
    }
}

void UserQuotas::apply(User& user, const Quota& quota) {
    if (std::exchange(user.quota, quota) == quota) return;
    user.throttles.in->set_rate(quota.bytes_in);
    user.throttles.out->set_rate(quota.bytes_out);
}

void UserQuotas::disconnect_excess(User& user) {
    if (user.quota.connections == 0) return;
    std::uint64_t kept = 0;
    for (Connection& connection : user.connections) {
        if (!connection.disconnect || ++kept <= user.quota.connections) continue;
        ++user.refused;
        std::exchange(connection.disconnect, nullptr)();
    }
}

void UserQuotas::index_bytes_out(const Principal& principal, const Quota& quota) {
    if (quota.bytes_out != 0) bytes_out_[principal] = quota.bytes_out;
}

std::uint64_t UserQuotas::bytes_out(const Principal& principal) const {
    const auto found = bytes_out_.find(principal);
    return found == bytes_out_.end() ? 0 : found->second;
}

void UserQuotas::log_reached(std::uint64_t now_ms) {
    if (now_ms < next_log_ms_) return;
    const auto log_if_grown = [&](const std::string& user, std::string_view quota, std::uint64_t limit,
                                  std::uint64_t count, Logged& logged) {
        if (limit == 0 || count == logged.count || now_ms < logged.next_ms) return;
        logged = {count, now_ms + kQuotaLogIntervalMs};
        next_log_ms_ = now_ms + kQuotaLogSpacingMs;
        log_warning("quota_reached", {{"user", user}, {"quota", quota}, {"limit", limit}});
    };
    for (const auto& [name, user] : users_) {
        log_if_grown(name, "connections", user->quota.connections, user->refused, user->logged_connections);
        log_if_grown(name, "bytes_in", user->quota.bytes_in, user->throttles.in->throttled_ms(), user->logged_in);
        log_if_grown(name, "bytes_out", user->quota.bytes_out, user->throttles.out->throttled_ms(), user->logged_out);
        if (now_ms < next_log_ms_) return;
    }
}

void UserQuotas::add_metrics(std::vector<Metric>& out) const {
    for (const auto& [name, user] : users_) {
        if (user->quota.bytes_in != 0) add_throttle_metrics(name, "in", *user->throttles.in, out);
        if (user->quota.bytes_out != 0) add_throttle_metrics(name, "out", *user->throttles.out, out);
        if (user->quota.connections == 0) continue;
        out.push_back({"sedge_quota_connections",
                       "Open connections of a user with a connection quota.",
                       false,
                       {{"user", name}},
                       static_cast<double>(user->connections.size())});
        out.push_back({"sedge_quota_refused_connections_total",
                       "Connections refused or closed for a user's connection quota.",
                       true,
                       {{"user", name}},
                       static_cast<double>(user->refused)});
    }
}

}  // namespace sedge::node
