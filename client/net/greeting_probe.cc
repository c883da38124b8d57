#include "client/net/greeting_probe.h"

#include <string_view>

namespace sedge {
namespace {

constexpr std::size_t kGreetingVersionEnd = 11;  // the signature and the major version
constexpr std::size_t kGreetingMechanismAt = 12;
constexpr std::size_t kGreetingMechanismEnd = 32;
constexpr std::size_t kGreetingEnd = 64;

// With reconnection turned off, libzmq would drop the bytes that arrive just before a hang-up.
constexpr int kProbeReconnectMs = 3'600'000;

std::string zmtp_greeting(std::string_view mechanism) {
    std::string greeting(kGreetingEnd, '\0');
    greeting[0] = '\xff';
    greeting[9] = '\x7f';
    greeting[10] = 3;
    return greeting.replace(kGreetingMechanismAt, mechanism.size(), mechanism);
}

}  // namespace

GreetingProbe::GreetingProbe(zmq::context_t& context, const std::string& endpoint, bool ipv6, bool offers_curve)
    : socket_(context, zmq::socket_type::stream),
      monitor_(context, socket_, ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CONNECT_RETRIED),
      own_greeting_(zmtp_greeting(offers_curve ? "CURVE" : "NULL")) {
    socket_.set(zmq::sockopt::linger, 0);
    socket_.set(zmq::sockopt::reconnect_ivl, kProbeReconnectMs);
    socket_.set(zmq::sockopt::ipv6, ipv6);
    socket_.connect(endpoint);
}

GreetingProbe::Answer GreetingProbe::update() {
    const bool has_ended = monitor_.next().has_value();
    zmq::message_t peer;
    zmq::message_t bytes;
    // An empty message announces the connection.
    while (socket_.recv(peer, zmq::recv_flags::dontwait) && socket_.recv(bytes, zmq::recv_flags::dontwait)) {
        received_ += bytes.to_string_view();
        if (!received_.empty() && received_.front() != '\xff') return Answer::none;
        if (received_.size() >= kGreetingMechanismEnd) {
            const std::string_view mechanism = std::string_view(received_).substr(kGreetingMechanismAt);
            if (mechanism.starts_with("CURVE")) return Answer::curve;
            return mechanism.starts_with("NULL") ? Answer::plain : Answer::none;
        }
        // The probe holds its mechanism back at first, so that libzmq has no reason to hang up. A node that accepts
        // both mechanisms waits for it.
        send_up_to(peer, received_.size() < kGreetingVersionEnd ? kGreetingVersionEnd : kGreetingEnd);
    }
    return has_ended ? Answer::none : Answer::pending;
}

void GreetingProbe::send_up_to(zmq::message_t& peer, std::size_t bytes) {
    if (sent_bytes_ >= bytes) return;
    if (!socket_.send(peer, zmq::send_flags::dontwait | zmq::send_flags::sndmore)) return;
    socket_.send(zmq::buffer(&own_greeting_[sent_bytes_], bytes - sent_bytes_), zmq::send_flags::dontwait);
    sent_bytes_ = bytes;
}

}  // namespace sedge
