#include "node/io/zmq/peer_names.h"

#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>

#include "node/io/os/log.h"
#include "schema/limits.h"

namespace sedge::node {
namespace {

constexpr auto kPatience = std::chrono::milliseconds(20);  // of the event loop, once a name; most are known by then
constexpr std::uint64_t kLookAgainMs = 1'000;
constexpr std::size_t kLooksAtOnce = 32;

// Where the host begins and ends in "tcp://host:port".
std::pair<std::size_t, std::size_t> host_in(const std::string& endpoint) {
    const std::size_t scheme = endpoint.find("://"), colon = endpoint.rfind(':');
    const std::size_t begin = scheme == std::string::npos ? 0 : scheme + 3;
    return {begin, colon == std::string::npos || colon < begin ? endpoint.size() : colon};
}

bool is_under_way(const std::future<std::vector<std::string>>& look) {
    return look.valid() && look.wait_for(std::chrono::seconds(0)) != std::future_status::ready;
}

bool needs_no_look(const std::string& host) {
    std::array<unsigned char, sizeof(in6_addr)> parsed{};
    return host.empty() || host.front() == '[' || host == "*" || ::inet_pton(AF_INET, host.c_str(), parsed.data()) == 1;
}

}  // namespace

std::vector<std::string> look_up_host(const std::string& host) {
    addrinfo hints{};
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
    std::vector<std::string> numbers;
    for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
        std::array<char, NI_MAXHOST> text{};
        if (::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) continue;
        numbers.push_back(each->ai_family == AF_INET6 ? "[" + std::string(text.data()) + "]" : text.data());
    }
    // As nodes listen: see Listener::open().
    std::stable_partition(numbers.begin(), numbers.end(), [](const std::string& number) { return number.front() != '['; });
    return numbers;
}

std::optional<std::string> PeerNames::resolve(const std::string& endpoint, std::uint64_t now_ms) {
    const auto [begin, end] = host_in(endpoint);
    const std::string name = endpoint.substr(begin, end - begin);
    if (needs_no_look(name)) return endpoint;
    Host* const host = host_of(name);
    if (host == nullptr) return std::nullopt;
    const auto take_answer = [&] {
        if (!host->look.valid() || is_under_way(host->look)) return;
        auto numbers = host->look.get();
        if (numbers.empty() && host->failures.admit(now_ms))
            log_warning("name_not_resolved", {{"name", name}, {"hint", "add it to DNS or /etc/hosts, or use an IP address; a node gives its own with --advertise"}});
        if (numbers.empty()) return;
        host->numbers = std::move(numbers);
        // The order may be another one each time.
        if (std::find(host->numbers.begin(), host->numbers.end(), host->current) == host->numbers.end()) host->current = host->numbers.front();
    };
    take_answer();
    if (!host->look.valid() && now_ms >= host->look_again_ms && looks_under_way() < kLooksAtOnce) {
        const bool is_first = host->look_again_ms == 0;
        host->look_again_ms = now_ms + kLookAgainMs;
        begin_look(name, *host);
        if (is_first && host->look.valid()) host->look.wait_for(kPatience);
        take_answer();
    }
    if (host->current.empty()) return std::nullopt;
    return endpoint.substr(0, begin) + host->current + endpoint.substr(end);
}

void PeerNames::begin_look(const std::string& name, Host& host) {
    std::promise<std::vector<std::string>> promise;
    host.look = promise.get_future();
    try {
        std::thread([promise = std::move(promise), look_up = look_up_, name]() mutable { promise.set_value(look_up(name)); }).detach();
    } catch (const std::system_error&) {
        host.look = {};  // there is no thread to be had now
    }
}

void PeerNames::pass_over(const std::string& endpoint, const std::string& numeric) {
    const auto [begin, end] = host_in(endpoint);
    const auto found = hosts_.find(endpoint.substr(begin, end - begin));
    if (found == hosts_.end() || numeric != endpoint.substr(0, begin) + found->second.current + endpoint.substr(end)) return;
    const auto& numbers = found->second.numbers;
    const auto at = std::find(numbers.begin(), numbers.end(), found->second.current);
    if (at != numbers.end()) found->second.current = at + 1 == numbers.end() ? numbers.front() : at[1];
}

std::size_t PeerNames::looks_under_way() const {
    return static_cast<std::size_t>(std::count_if(hosts_.begin(), hosts_.end(), [](const auto& each) { return is_under_way(each.second.look); }));
}

// nullptr: there is no room for another name, since all are being looked up.
PeerNames::Host* PeerNames::host_of(const std::string& name) {
    const auto found = hosts_.find(name);
    if (found != hosts_.end()) return &found->second;
    if (hosts_.size() >= limits::kMaxNodes) {
        const auto idle = std::find_if(hosts_.begin(), hosts_.end(), [](const auto& each) { return !is_under_way(each.second.look); });
        if (idle == hosts_.end()) return nullptr;
        hosts_.erase(idle);
    }
    return &hosts_[name];
}

}  // namespace sedge::node
