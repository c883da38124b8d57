#include "node/io/os/service_watchdog.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <string>

namespace sedge::node {
namespace {

// The socket and the variables that systemd gives a service.
class FakeServiceManager {
  public:
    explicit FakeServiceManager(const char* watchdog_usec = "60000000", pid_t watched = ::getpid()) {
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        socklen_t size = sizeof address;
        auto* generic = reinterpret_cast<sockaddr*>(&address);
        REQUIRE(::bind(fd_, generic, sizeof address.sun_family) == 0);  // the kernel chooses an abstract name
        REQUIRE(::getsockname(fd_, generic, &size) == 0);
        ::setenv("NOTIFY_SOCKET", ("@" + std::string(address.sun_path + 1)).c_str(), 1);
        ::setenv("WATCHDOG_USEC", watchdog_usec, 1);
        ::setenv("WATCHDOG_PID", std::to_string(watched).c_str(), 1);
    }
    ~FakeServiceManager() {
        for (const char* name : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"}) ::unsetenv(name);
        ::close(fd_);
    }
    FakeServiceManager(const FakeServiceManager&) = delete;
    FakeServiceManager& operator=(const FakeServiceManager&) = delete;

    // Empty if no message arrives in time.
    std::string receive(int wait_ms = 0) const {
        pollfd polled{fd_, POLLIN, 0};
        if (::poll(&polled, 1, wait_ms) != 1) return {};
        std::array<char, 256> text{};
        REQUIRE(::recv(fd_, text.data(), text.size() - 1, 0) > 0);
        return text.data();
    }

  private:
    int fd_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
};

TEST_CASE("the watchdog hears of progress four times in its period", "[service_watchdog]") {
    const FakeServiceManager manager;
    ServiceWatchdog watchdog;
    for (std::uint64_t now_ms = 1'000; now_ms <= 120'000; now_ms += 1'000) {
        watchdog.report_progress(now_ms);
        REQUIRE(manager.receive() == (now_ms % 15'000 == 1'000 ? "WATCHDOG=1" : ""));
    }
}

TEST_CASE("a watchdog that is off or malformed hears nothing", "[service_watchdog]") {
    const FakeServiceManager manager(GENERATE("0", "", "soon", "-5"));
    ServiceWatchdog().report_progress(1'000);
    CHECK(manager.receive().empty());
}

TEST_CASE("the watchdog of another process hears nothing", "[service_watchdog]") {
    const FakeServiceManager manager("60000000", ::getpid() + 1);
    ServiceWatchdog().report_progress(1'000);
    CHECK(manager.receive().empty());
}

TEST_CASE("the start is extended while the recovering thread runs, and not while it is stuck", "[service_watchdog]") {
    const FakeServiceManager manager;
    std::promise<void> resume;
    const auto resumed = resume.get_future();
    std::atomic<bool> is_working{true};
    std::thread recovery([&] {
        const StartExtension extension(std::chrono::milliseconds(2));
        while (is_working) std::this_thread::yield();
        resumed.wait();
    });
    constexpr int kPatienceMs = 30'000, kSilenceMs = 200, kMostLateMessages = 1'000;
    for (int i = 0; i < 20; ++i) CHECK(manager.receive(kPatienceMs) == "EXTEND_TIMEOUT_USEC=3600000000");
    is_working = false;
    int late_messages = 0;
    while (late_messages < kMostLateMessages && !manager.receive(kSilenceMs).empty()) ++late_messages;
    CHECK(late_messages < kMostLateMessages);
    resume.set_value();
    recovery.join();
}

}  // namespace
}  // namespace sedge::node
