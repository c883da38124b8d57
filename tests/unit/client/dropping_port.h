// A port on loopback that drops every packet, as a firewall does.
#pragma once

#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <string>

namespace sedge::test {

class DroppingPort {
  public:
    DroppingPort() {
        sock_filter drop{BPF_RET | BPF_K, 0, 0, 0};
        const sock_fprog program{1, &drop};
        socklen_t size = sizeof address_;
        REQUIRE(::setsockopt(fd_, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0);
        REQUIRE(::bind(fd_, reinterpret_cast<sockaddr*>(&address_), size) == 0);
        REQUIRE(::getsockname(fd_, reinterpret_cast<sockaddr*>(&address_), &size) == 0);
        REQUIRE(::listen(fd_, 1) == 0);
    }
    ~DroppingPort() { ::close(fd_); }
    DroppingPort(const DroppingPort&) = delete;
    DroppingPort& operator=(const DroppingPort&) = delete;

    std::string endpoint() const { return "tcp://127.0.0.1:" + std::to_string(ntohs(address_.sin_port)); }

  private:
    int fd_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address_{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
};

}  // namespace sedge::test
