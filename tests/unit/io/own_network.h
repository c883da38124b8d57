// Helpers for tests of sockets behind a gate.
#pragma once

#include <poll.h>

#include <array>
#include <catch2/catch.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include "node/io/net/network_thread.h"
#include "node/io/zmq/gated_socket.h"

namespace sedge::node {

// Opens a ClientListener or a PeerTransport with a network thread of its own.
template <class Transport, class Options>
std::shared_ptr<Transport> open_with_own_network(const Options& options) {
    struct Both {
        NetworkThread network;
        std::unique_ptr<Transport> transport;
    };
    const auto both = std::make_shared<Both>();
    auto opened = Transport::open(both->network, options);
    REQUIRE(opened.ok());
    both->transport = std::move(opened).value();
    return {both, both->transport.get()};
}

// A new key pair, or none.
inline std::optional<CurveKeys> test_keys(bool is_encrypted) {
    if (!is_encrypted) return std::nullopt;
    std::array<char, 41> public_key{};
    std::array<char, 41> secret_key{};
    REQUIRE(zmq_curve_keypair(public_key.data(), secret_key.data()) == 0);
    return CurveKeys{key_from_z85(public_key.data()).value_or(CurveKey{}),
                     key_from_z85(secret_key.data()).value_or(CurveKey{})};
}

// Calls `step` until it returns true, or for 30 seconds. Waits on the socket's descriptors in between.
inline bool drive(GatedSocket& socket, const std::function<bool()>& step) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!step()) {
        if (std::chrono::steady_clock::now() > deadline) return false;
        const auto events = socket.event_fds();
        std::array<pollfd, 3> polled{{{socket.fd(), POLLIN, 0}, {events[0], POLLIN, 0}, {events[1], POLLIN, 0}}};
        if (!socket.has_input()) ::poll(polled.data(), polled.size(), 10);
    }
    return true;
}

}  // namespace sedge::node
