// Simulates the bootstrap under lost, late and doubled messages, restarts and erased disks.
#include "node/core/startup/bootstrap.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <functional>
#include <set>

#include "tests/sim/random.h"

namespace sedge::node {
namespace {

enum class BootstrapBug { none, takes_old_admission, ignores_restarts, takes_old_response };

class BootstrapWorld {
  public:
    BootstrapWorld(std::uint64_t seed, BootstrapBug bug) : random_(seed), bug_(bug), boxes_(2 + below(3)) {
        for (std::size_t i = 0; i < boxes_.size(); ++i) erase(i);
    }

    // False if there ever were two meshes.
    bool run_with_faults() {
        const std::uint64_t calm = random_.between(10, 300), loss = random_.between(2, 20);
        for (int step = 0; step < 1'000 && meshes() <= 1; ++step) {
            // The hard cases need a mesh that comes and goes while others are still probing.
            const std::size_t index = below(boxes_.size());
            if (random_.one_in(boxes_[index].mesh != 0 ? 6 : calm)) erase(index);
            if (in_flight_.empty() || random_.one_in(12)) tick(below(boxes_.size()));
            if (!delayed_.empty() && random_.one_in(2)) std::function<void()>{delayed_[below(delayed_.size())]}();
            if (in_flight_.empty()) continue;
            std::swap(in_flight_[below(in_flight_.size())], in_flight_.back());
            const auto deliver = std::move(in_flight_.back());
            in_flight_.pop_back();
            if (!random_.one_in(loss)) deliver();
        }
        return meshes() <= 1;
    }

    bool settles_in_one_mesh() {
        is_faulty_ = false;
        for (int round = 0; round < 5; ++round) {
            for (std::size_t i = 0; i < boxes_.size(); ++i) tick(i);
            while (!in_flight_.empty()) {
                for (const auto& deliver : std::exchange(in_flight_, {})) deliver();
            }
        }
        return meshes() == 1 && std::ranges::count(boxes_, 0, &Box::mesh) == 0;
    }

  private:
    struct Box {
        std::uint64_t nonce = 0;
        int mesh = 0;
        std::optional<Bootstrap> bootstrap;
    };

    std::size_t below(std::size_t count) { return static_cast<std::size_t>(random_.below(count)); }

    std::size_t meshes() const {
        std::set<int> all{0};
        for (const Box& box : boxes_) all.insert(box.mesh);
        return all.size() - 1;
    }

    // To a node without a mesh, a restart is the same. Each lists the addresses in another order.
    void erase(std::size_t index) {
        std::vector<std::string> addresses(boxes_.size());
        for (std::size_t i = 0; i < addresses.size(); ++i) addresses[i] = std::to_string((i + index) % boxes_.size());
        const std::uint64_t nonce = bug_ == BootstrapBug::ignores_restarts ? index << 20 : random_.next();
        boxes_[index] = {nonce, 0, Bootstrap(addresses, std::to_string(index), nonce)};
    }

    void tick(std::size_t index) {
        Box& box = boxes_[index];
        if (box.mesh != 0) return;
        for (const auto& each : box.bootstrap->probes()) send(box.nonce, each);
        for (const Box& asked : boxes_)
            in_flight_.emplace_back(
                [this, &box, &asked, nonce = box.bootstrap->join_nonce()] { admit(box, nonce, asked.mesh); });
    }

    void admit(Box& box, std::uint64_t nonce, int mesh) {
        if (mesh == 0) return;
        delayed_.emplace_back([this, &box, nonce, mesh] {
            const bool is_current = bug_ == BootstrapBug::takes_old_admission ? nonce - box.nonce < 1'000'000
                                                                              : nonce == box.bootstrap->join_nonce();
            if (box.mesh == 0 && is_current) box.mesh = mesh;
        });
        if (!is_faulty_ || random_.one_in(2)) in_flight_.push_back(delayed_.back());
    }

    void send(std::uint64_t sender, const Bootstrap::Outgoing& outgoing) {
        Buffer bytes;
        encode_bootstrap_probe(outgoing.probe, bytes);
        in_flight_.emplace_back([this, sender, bytes, &box = boxes_[std::stoul(outgoing.address)]] {
            if (box.mesh != 0) return;
            BootstrapProbe probe = decode_bootstrap_probe(bytes).value();
            if (bug_ == BootstrapBug::takes_old_response && probe.reply_to.empty()) probe.prober = box.nonce;
            if (const auto response = box.bootstrap->on_message(sender, probe)) send(box.nonce, *response);
            if (box.bootstrap->may_create_mesh()) box.mesh = ++last_mesh_;
        });
        if (outgoing.probe.reply_to.empty() || random_.one_in(8)) delayed_.push_back(in_flight_.back());
    }

    sim::Random random_;
    BootstrapBug bug_;
    std::vector<Box> boxes_;
    std::vector<std::function<void()>> in_flight_, delayed_;
    int last_mesh_ = 0;
    bool is_faulty_ = true;
};

TEST_CASE("bootstrapping nodes are never in two meshes, and end in one", "[bootstrap]") {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        CAPTURE(seed);
        BootstrapWorld world(seed, BootstrapBug::none);
        REQUIRE(world.run_with_faults());
        REQUIRE(world.settles_in_one_mesh());
    }
}

TEST_CASE("the bootstrap simulation finds planted bugs", "[bootstrap]") {
    const auto bug =
        GENERATE(BootstrapBug::takes_old_admission, BootstrapBug::ignores_restarts, BootstrapBug::takes_old_response);
    CAPTURE(bug);
    std::uint64_t seed = 1;
    while (seed <= 300 && BootstrapWorld(seed, bug).run_with_faults()) ++seed;
    CHECK(seed <= 300);
}

TEST_CASE("no mesh is created from unequal lists, or from two addresses of one node", "[bootstrap]") {
    const bool is_one_node = GENERATE(false, true);
    Bootstrap first({"a", "b"}, "a", 1), second({"b", "c"}, "b", 2);
    for (int round = 0; round < 5; ++round) {
        for (const auto& [address, probe] : first.probes()) {
            const bool is_own = is_one_node || address == "a";
            first.on_message(is_own ? 1 : 2, (is_own ? first : second).on_message(1, probe).value().probe);
            REQUIRE_FALSE(first.may_create_mesh());
        }
    }
    CHECK_THAT(first.obstacle(),
               Catch::Contains(is_one_node ? "a and b lead to the same node" : "b has another --join"));
}

}  // namespace
}  // namespace sedge::node
