#include "node/io/own_host.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>

#include "node/io/net/listener.h"
#include "node/io/zmq/peer_names.h"

namespace sedge::node {
namespace {

constexpr std::chrono::seconds kOwnNamePatience{2};

// Debian maps a machine's own name to 127.0.1.1, which says nothing about what other machines find.
std::vector<std::string> outer_addresses_of(const std::string& name) {
    std::packaged_task<std::vector<std::string>()> task([name] { return look_up_host(name); });
    auto found = task.get_future();
    std::thread(std::move(task)).detach();
    if (found.wait_for(kOwnNamePatience) != std::future_status::ready) return {};
    std::vector<std::string> addresses;
    for (std::string& each : found.get()) {
        if (each.starts_with('[')) each = each.substr(1, each.size() - 2);
        if (is_ip_address(each) && !is_loopback(each)) addresses.push_back(std::move(each));
    }
    return addresses;
}

}  // namespace

OwnHost::OwnHost(const NodeConfig& config, const std::vector<Member>& members, NodeId self)
    : with_ipv6_(config.peer_address().host != "0.0.0.0"), discovers_(config.discovery) {
    for (const HostPort& each : config.join) peers_.push_back(each.host);
    for (const Member& member : members) {
        const auto address = parse_host_port(member.facts.peer_address);
        if (address.ok()) (member.id == self ? stored_ : peers_.emplace_back()) = address->host;
    }
    std::erase_if(peers_, [](const std::string& host) { return !is_ip_address(host); });
    uses_name_ = !discovers_ && (stored_.empty() ? is_name_usable(config) : stored_ == config.name);
    if (uses_name_) return;
    const auto own = interface_addresses(with_ipv6_);
    address_ = near_address(own);
    if (address_.empty()) address_ = any_address(own);
    if (address_.empty() && is_ip_address(stored_)) address_ = stored_;  // the network is not up yet
}

bool OwnHost::is_name_usable(const NodeConfig& config) const {
    if (std::ranges::count(config.join, config.name, &HostPort::host) != 0) return true;
    const auto own = interface_addresses(true);
    const auto is_own = [&own](const std::string& address) {
        return std::ranges::count(own, address, &InterfaceAddress::address) != 0;
    };
    if (std::ranges::any_of(peers_, is_own)) return false;
    const auto found = outer_addresses_of(config.name);
    // A name that leads elsewhere is the outside of a NAT. One that leads here may be known only to /etc/hosts.
    return !found.empty() && (peers_.empty() || std::ranges::none_of(found, is_own));
}

std::string OwnHost::near_address(const std::vector<InterfaceAddress>& own) const {
    for (const std::vector<std::string>& hosts : {peers_, std::vector{stored_}, std::vector{address_}}) {
        if (std::string near = address_near(own, hosts, address_.empty() ? stored_ : address_); !near.empty())
            return near;
    }
    // A new router may hand out another subnet.
    const auto lan = std::ranges::find_if(own, &InterfaceAddress::is_lan);
    return discovers_ && lan != own.end() ? lan->address : "";
}

std::string OwnHost::any_address(const std::vector<InterfaceAddress>& own) const {
    for (const std::string& peer : peers_) {
        if (is_loopback(peer) && !own.empty()) return own.front().address;
        if (std::string source = address_towards(peer); !source.empty()) return source;
    }
    return peers_.empty() && !own.empty() ? own.front().address : "";
}

// While a cable is unplugged, the default route may lead through a modem. That address is no better than the old one.
std::string OwnHost::better_address() const {
    if (uses_name_) return {};
    const auto own = interface_addresses(with_ipv6_);
    std::string better = near_address(own);
    if (better.empty() && address_.empty()) better = any_address(own);
    return better == address_ ? "" : better;
}

}  // namespace sedge::node
