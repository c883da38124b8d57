// A gate stands between the network and one stock zmq socket, and enforces the limits for which libzmq has no option.
//
//     peer <--- TCP or ipc ---> gate (network thread) <--- unix socket ---> libzmq <---> event loop
//
// The gate answers the greeting of a connection that it accepts (zmtp_greeter.h). After that it passes bytes on
// unchanged and reads only frame headers, so CURVE and ZAP stay libzmq's business. It stops reading from a peer that is
// too far ahead of the event loop, and disconnects a peer that breaks a limit (receive_budget.h). This class is the
// event loop's handle; ListeningSocket and DialingSocket pair it with a socket.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/io/net/listener.h"
#include "node/io/net/network_thread.h"
#include "node/io/quota/user_throttles.h"
#include "node/io/zmq/gate/gate_mailbox.h"
#include "node/io/zmq/gate/gate_options.h"

namespace sedge::node {

class GatePort;

// One thread at a time.
class Gate {
  public:
    Gate(NetworkThread& network, const GateOptions& options);
    // Closes all connections without waiting.
    ~Gate();
    Gate(const Gate&) = delete;
    Gate& operator=(const Gate&) = delete;

    // Each connection that the listener accepts becomes an arrival.
    void listen(Listener listener);
    // Returns an endpoint for zmq_connect() that leads to `endpoint`, a TCP endpoint with a numeric host; nullopt if
    // it is not one. A gate dials one endpoint at most, and then does not listen.
    std::optional<std::string> dial(std::string_view endpoint);
    // The next attempt to dial waits at least this long.
    void delay_dial(std::chrono::milliseconds delay);
    // Takes over a connected socket, which becomes an arrival. The gate checks no key: its protection reads `plain`.
    void adopt(int fd);
    // Shuts down the sending side of every connection, which asks the peers to close.
    void end_output();
    // From now on, small output to a TCP peer waits up to 200 ms, so that it can share a packet with the connection's
    // end.
    void cork_output();
    // The listeners' addresses are free when this returns.
    void stop_listening();
    // Waits until libzmq has closed all connections and their last bytes are sent.
    void flush(std::chrono::steady_clock::time_point deadline) { mailbox_->wait_until_all_closed(deadline); }

    // Readable while has_news(). The event loop must then call take_arrivals() and try to receive.
    int fd() const { return mailbox_->fd(); }
    bool has_news() const { return mailbox_->has_news(); }
    std::vector<GateMailbox::Arrival> take_arrivals() { return mailbox_->take_arrivals(); }

    // The event loop has received a message, or has found the socket empty.
    void on_taken(ConnectionNumber connection, std::uint64_t bytes, std::uint64_t frames, bool is_encrypted);
    void on_drained() { end_round(); }

    // `reason` must be a literal.
    void cut_off(ConnectionNumber connection, std::string_view reason);
    // Disconnects a peer whose machine has taken no byte of its output for some seconds. Call it about once a second
    // for as long as the peer is suspected.
    void cut_off_if_not_reading(ConnectionNumber connection);
    // Counts or disconnects the peers whose machines have answered no packet for 30 s. Unlike TCP's own time-out, this
    // spares a peer that only does not read.
    void find_silent(bool cuts_off);
    // TCP's keepalive begins so much later.
    void expect_silence(ConnectionNumber connection, std::uint32_t silence_ms);
    // Like cut_off(), but it is not counted as a broken limit.
    void hang_up(ConnectionNumber connection);
    // GateOptions::max_unsent_bytes no longer applies to the connection.
    void exempt(ConnectionNumber connection);
    // See GateOptions::credits_heartbeats.
    void on_lookalike_sent(ConnectionNumber connection);
    // With GateOptions::measures_delivery: the event loop has received a message of so many frames.
    void on_subscriptions(ConnectionNumber connection, std::uint64_t frames);
    // The connection shares these byte rates from now on.
    void throttle(ConnectionNumber connection, UserThrottles throttles);
    // The connection was removed from the zmq socket.
    void on_dropped(ConnectionNumber connection);
    // Keeps `receipt` until libzmq has written `large_frames` frames of FrameScanner::kLargeFrameBytes or more to an
    // encrypted connection in total.
    void hold(ConnectionNumber connection, std::uint64_t large_frames, std::shared_ptr<void> receipt);

    GateStatistics statistics() const { return mailbox_->statistics(); }

  private:
    void report_credit();
    void end_round();

    NetworkThread& network_;
    const std::size_t messages_per_round_;
    const std::shared_ptr<GateMailbox> mailbox_;
    std::shared_ptr<GatePort> port_;
    GateMailbox::Credit unreported_{0, 0};
    std::size_t messages_in_round_ = 0;
};

}  // namespace sedge::node
