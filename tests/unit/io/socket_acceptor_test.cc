#include "node/io/net/socket_acceptor.h"

#include <linux/filter.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <asio/ip/tcp.hpp>
#include <catch2/catch.hpp>
#include <string>

#include "node/io/net/listener.h"

using namespace sedge::node;

// A pause passes its filter on only in a narrow race. This filter lets the handshake through, so it always does.
TEST_CASE("an accepted connection does not keep its listener's packet filter", "[socket_acceptor]") {
    constexpr std::uint32_t kHandshakeBytes = 100;
    std::array<sock_filter, 4> drops_data{{{BPF_LD | BPF_W | BPF_LEN, 0, 0, 0},
                                           {BPF_JMP | BPF_JGT | BPF_K, 0, 1, kHandshakeBytes},
                                           {BPF_RET | BPF_K, 0, 0, 0},
                                           {BPF_RET | BPF_K, 0, 0, UINT32_MAX}}};
    const sock_fprog program{drops_data.size(), drops_data.data()};
    auto listener = Listener::open({"127.0.0.1", 0}, 1);
    REQUIRE(listener.ok());
    REQUIRE(::setsockopt(listener->fd(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0);

    asio::io_context context;
    asio::ip::tcp::socket client(context);
    client.connect({asio::ip::address_v4::loopback(), listener->address().port});
    const auto acceptor = std::make_shared<SocketAcceptor>(context, listener->release());
    StreamSocket accepted(context);
    acceptor->start([&](StreamSocket socket) {
        accepted = std::move(socket);
        acceptor->close();
    });
    context.run();

    client.send(asio::buffer(std::string(kHandshakeBytes + 1, 'x')));
    pollfd readable{accepted.native_handle(), POLLIN, 0};
    CHECK(::poll(&readable, 1, 10'000) == 1);
}
