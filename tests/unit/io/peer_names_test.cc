#include "node/io/zmq/peer_names.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

using namespace sedge::node;

namespace {

// Names that are looked up when the test says so. A look may outlive the test.
struct SlowNames : std::enable_shared_from_this<SlowNames> {
    std::atomic<int> looks{0};
    std::mutex silent;  // while it is held, no look ends
    std::vector<std::string> numbers{"10.0.0.3", "[fe80::3]"};

    PeerNames::LookUp look_up() {
        return [self = shared_from_this()](const std::string&) {
            ++self->looks;
            const std::lock_guard lock(self->silent);
            return self->numbers;
        };
    }
};

constexpr const char* kNamed = "tcp://edge3.local:7702";

// Asks until the look that is under way has ended.
std::optional<std::string> settled(PeerNames& names, std::uint64_t now_ms) {
    for (;;) {
        if (auto numeric = names.resolve(kNamed, now_ms)) return numeric;
        std::this_thread::yield();
    }
}

}  // namespace

TEST_CASE("numbers stay as they are", "[peer_names]") {
    const auto hosts = std::make_shared<SlowNames>();
    PeerNames names(hosts->look_up());
    for (const std::string endpoint : {"tcp://10.1.2.3:7702", "tcp://[::1]:7702", "tcp://[fe80::1%eth0]:1"}) CHECK(names.resolve(endpoint, 1) == endpoint);
    CHECK(hosts->looks == 0);
}

TEST_CASE("nobody waits for a name that nobody knows", "[peer_names]") {
    const auto hosts = std::make_shared<SlowNames>();
    std::unique_lock silence(hosts->silent);
    PeerNames names(hosts->look_up());
    for (std::uint64_t now_ms = 0; now_ms < 60'000; now_ms += 10) CHECK_FALSE(names.resolve(kNamed, now_ms));
    silence.unlock();
    CHECK(settled(names, 60'000) == "tcp://10.0.0.3:7702");
    CHECK(hosts->looks <= 2);  // never two at once
}

TEST_CASE("what a name meant counts while nobody answers, and its next number when one leads nowhere", "[peer_names]") {
    const auto hosts = std::make_shared<SlowNames>();
    PeerNames names(hosts->look_up());
    CHECK(settled(names, 0) == "tcp://10.0.0.3:7702");
    names.pass_over(kNamed, "tcp://10.0.0.3:7702");
    names.pass_over(kNamed, "tcp://10.0.0.3:7702");  // by another link, which was slower to notice
    const std::lock_guard silence(hosts->silent);
    for (std::uint64_t now_ms = 0; now_ms < 100'000; now_ms += 1'000) CHECK(names.resolve(kNamed, now_ms) == "tcp://[fe80::3]:7702");
}

TEST_CASE("a host that got another address is found there", "[peer_names]") {
    const auto hosts = std::make_shared<SlowNames>();
    PeerNames names(hosts->look_up());
    CHECK(settled(names, 0) == "tcp://10.0.0.3:7702");
    {
        const std::lock_guard silence(hosts->silent);
        hosts->numbers = {"10.0.0.99"};
    }
    std::uint64_t now_ms = 1'000;
    while (names.resolve(kNamed, now_ms) != "tcp://10.0.0.99:7702") {
        REQUIRE(++now_ms < 10'000'000);
        std::this_thread::yield();
    }
}

TEST_CASE("only so many names are looked up at once", "[peer_names]") {
    const auto hosts = std::make_shared<SlowNames>();
    const std::lock_guard silence(hosts->silent);
    PeerNames names(hosts->look_up());
    for (int i = 0; i < 100; ++i) CHECK_FALSE(names.resolve("tcp://host" + std::to_string(i) + ":1", 0));
    CHECK(hosts->looks <= 32);
}
