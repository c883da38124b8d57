// One DEALER socket to one node, and what its monitor tells about it. Internal; used on the connection's thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include <zmq.hpp>

#include "client/client_keys.h"
#include "client/net/greeting_probe.h"
#include "client/net/host_names.h"
#include "client/net/refusals.h"
#include "client/net/socket_monitor.h"
#include "schema/bytes.h"

namespace sedge {

// A link never reconnects: when it is lost, its owner makes another one. Nothing that was written to a lost link can so arrive at a
// node later, except for what already was in the kernel's hands.
class Link {
  public:
    enum class State : std::uint8_t { connecting, connected, lost };

    // `lookup`: of the address's host, if that is a name. `ipv6`: the family to take if the name has numbers of both.
    Link(zmq::context_t& context, const std::string& address, std::shared_ptr<const HostLookup> lookup, bool ipv6, const std::optional<ClientKeys>& keys);
    Link(const Link&) = delete;
    Link& operator=(const Link&) = delete;

    // Takes what the lookup and the monitor have seen since the last call.
    State update(std::uint64_t now_ms);
    // Null once the link has a number to connect to.
    const HostLookup* lookup() const { return lookup_.get(); }
    State state() const { return state_; }
    const std::string& why_lost() const { return why_lost_; }
    Refusal refusal() const { return refusal_; }
    const std::string& address() const { return address_; }  // "host:port" or "ipc://path"

    // Its owner wants no more of it.
    void lose(std::string why);

    // Writes a request as one frame if the payload is small, else as two, the second without a copy. False: the link is lost.
    bool write(ByteView header, const SharedBytes& payload);
    // Takes one answer's frames if there is one.
    bool read(std::vector<zmq::message_t>& frames);
    // Linux ends a link whose peer has not read for some seconds. This lifts that limit, for a node that throttles its input.
    void tolerate_closed_window();
    // Unwritten requests get this long to leave when the link is destroyed; 0 until then.
    void linger(int milliseconds);

    void* socket() { return probe_ ? probe_->socket() : socket_.handle(); }
    void* monitor() { return probe_ ? probe_->monitor() : monitor_.socket(); }

  private:
    void connect(const std::string& numeric_address);
    void take_events();
    void on_event(const SocketMonitor::Event& event);
    void on_probed(GreetingProbe::Answer answer);
    void refuse(Refusal refusal);

    zmq::context_t& context_;
    std::string address_;
    std::shared_ptr<const HostLookup> lookup_;
    std::string endpoint_;  // with a number for the host
    bool ipv6_;
    bool has_keys_;
    int fd_ = -1;  // libzmq's, once it has connected
    std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    zmq::socket_t socket_;
    SocketMonitor monitor_;
    std::optional<GreetingProbe> probe_;  // after a hang-up in the handshake; the link counts as connecting meanwhile
    Refusal refusal_ = Refusal::none;
    State state_ = State::connecting;
    std::string why_lost_;
};

}  // namespace sedge
