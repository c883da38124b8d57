#include "node/io/zmq/stream_port.h"

#include <catch2/catch.hpp>
#include <chrono>
#include <string>
#include <vector>

#include "tests/unit/io/own_network.h"

namespace sedge::node {

TEST_CASE("the subscriptions of many followers together disconnect none of them", "[stream_port]") {
    constexpr std::size_t kFollowers = 64, kSubscriptions = 250;
    static_assert(kFollowers * message_cost(0, kSubscriptions) > ReceiveBudget::Limits{}.unfinished_cost);
    PeerTransportOptions options;
    options.listen = {"127.0.0.1", 0};
    const auto peers = open_with_own_network<PeerTransport>(options);
    const auto port = StreamPort::open(*peers, options.listen, StreamPort::kMaxConnections).value();

    zmq::context_t context;
    std::vector<zmq::socket_t> followers;
    while (followers.size() < kFollowers) {
        zmq::socket_t& follower = followers.emplace_back(context, zmq::socket_type::sub);
        follower.set(zmq::sockopt::linger, 0);
        follower.set(zmq::sockopt::reconnect_ivl, -1);
        // libzmq reports the end of a subscription only if no other connection has it.
        for (std::size_t i = 0; i < kSubscriptions; ++i) {
            follower.set(zmq::sockopt::subscribe, std::to_string(followers.size()) + "/" + std::to_string(i));
        }
        follower.connect("tcp://" + to_string(port->address()));
    }

    std::size_t subscribed = 0, cancelled = 0;
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (subscribed < kFollowers * kSubscriptions && cancelled == 0 && std::chrono::steady_clock::now() < deadline) {
        std::vector<pollfd> polled;
        port->add_fds(polled);
        ::poll(polled.data(), polled.size(), 10);
        port->maintain([&](ByteView, bool is_subscribed) {
            ++(is_subscribed ? subscribed : cancelled);
            return true;
        });
    }
    CHECK(cancelled == 0);
    CHECK(subscribed == kFollowers * kSubscriptions);
}

}  // namespace sedge::node
