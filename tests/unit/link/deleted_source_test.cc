// A pushed topic of a mesh is deleted at the moment of its only unsent record.
#include "tests/unit/link/link_rig.h"

namespace sedge::sim {
namespace {

class Plant {
  public:
    // 0 replicas: one or three.
    explicit Plant(std::uint64_t seed, std::uint32_t replicas = 0)
        : time_(seed, false), hub_(world_.add("centre", 1)), site_(world_.add("edge", 3)) {
        world_.pass(3 * kSecondUs);
        if (replicas == 0) replicas = time_.random.one_in(2) ? 3 : 1;
        create_topic(replicas);
        LinkDefinition link{"up", {"centre:1"}, {"t"}};
        world_.ask(site_, CreateLinkRequest{link});
        world_.ask(site_, produce_request(), batch());
        REQUIRE(world_.until([&] { return world_.ledger().records(hub_.mesh_id(), "t") == 1; }, 30 * kSecondUs));
        world_.pass(time_.random.between(100'000, 11 * kSecondUs));
    }

    void restart_a_node() {
        const auto node = static_cast<std::size_t>(time_.random.below(site_.size()));
        site_.end(node, false);
        site_.start(node);
        world_.pass(time_.random.between(2 * kSecondUs, 8 * kSecondUs));  // the link runs again
    }

    // The first node runs the links.
    void kill_the_runner() { site_.end(0, false); }
    void start_the_runner() { site_.start(0); }
    void cut_the_power() {
        for (std::size_t i = 0; i < site_.size(); ++i) site_.end(i, true);
        site_.heal();
    }
    void mend_the_line() { world_.line(site_).heal(); }
    void replace_the_link() {
        LinkDefinition link{"up", {"centre:1"}, {"t"}};
        link.compression = "lz4";
        world_.ask(site_, CreateLinkRequest{.link = link, .replace = true});
    }
    void pass(std::uint64_t us) { world_.pass(us); }
    void pass_up_to(std::uint64_t us) { world_.pass(time_.random.between(1, us)); }
    void delete_topic() { world_.ask(site_, DeleteTopicRequest{"t"}); }
    void create_topic(std::uint32_t replicas) { world_.ask(site_, CreateTopicRequest{"t", 3, replicas, {}}); }
    void write() { world_.ask(site_, produce_request(), batch()); }

    void cut_the_line() {
        world_.line(site_).go_down(1'000 * kSecondUs);
        world_.pass(time_.random.magnitude(1, 60 * kSecondUs));
    }

    // Returns whether the record was acknowledged.
    bool write_and_delete(bool at_once) {
        std::optional<bool> is_stored;
        const auto on_response = [&](const ResponseBody* body) {
            is_stored = body != nullptr && std::holds_alternative<ProduceResponse>(*body);
        };
        world_.call(site_, produce_request(), on_response, batch());
        const auto has_response = [&] { return is_stored.has_value(); };
        if (!at_once) world_.until(has_response, 60 * kSecondUs, 100);
        world_.pass(time_.random.magnitude(1, 3'000));
        world_.ask(site_, DeleteTopicRequest{"t"});
        REQUIRE(world_.until(has_response, 60 * kSecondUs));
        world_.pass(5 * kSecondUs);
        return is_stored.value_or(false);
    }

    std::uint64_t gap_records() {
        return std::get<ListLinksResponse>(world_.ask(site_, ListLinksRequest{"up"})).links.at(0).status.gaps.records;
    }

  private:
    ProduceRequest produce_request() {
        ProduceRequest request;
        request.topic = "t";
        request.partition = PartitionIndex{static_cast<std::uint32_t>(time_.random.below(3))};
        return request;
    }

    Buffer batch() {
        BatchBuilder builder;
        builder.add(time_.clock.wall_ms(), as_bytes(std::to_string(time_.clock.now_us())), ByteView());
        return builder.finish();
    }

    Timeline time_;
    LinkedSites world_{time_, {}};
    Site &hub_, &site_;
};

}  // namespace

TEST_CASE("A mesh tells of the last record of a topic that it deletes", "[deleted_source]") {
    const std::uint64_t seed = GENERATE(range(1U, 121U));
    const bool has_restart = seed % 2 == 0, at_once = seed % 3 == 0;
    CAPTURE(seed, has_restart, at_once);
    Plant plant(seed);
    if (has_restart) plant.restart_a_node();
    plant.cut_the_line();
    if (plant.write_and_delete(at_once)) CHECK(plant.gap_records() >= 1);
}

TEST_CASE("A topic that is deleted while the links move is a gap", "[deleted_source]") {
    const std::uint64_t seed = GENERATE(range(1U, 41U));
    CAPTURE(seed);
    Plant plant(seed, 3);
    plant.cut_the_line();
    plant.write();
    plant.kill_the_runner();
    if (seed % 2 == 0) {
        plant.pass(5 * kSecondUs);
        plant.start_the_runner();
    }
    plant.pass_up_to(kSecondUs);
    plant.delete_topic();
    plant.pass(10 * kSecondUs);
    CHECK(plant.gap_records() >= 1);
}

TEST_CASE("A topic that is deleted before its link has listed it is a gap", "[deleted_source]") {
    const std::uint64_t seed = GENERATE(range(1U, 21U));
    CAPTURE(seed);
    Plant plant(seed);
    plant.delete_topic();
    plant.pass(15 * kSecondUs);
    REQUIRE(plant.gap_records() == 0);
    plant.cut_the_line();
    plant.create_topic(seed % 2 == 0 ? 3 : 1);
    plant.write();
    plant.delete_topic();
    plant.pass(5 * kSecondUs);
    CHECK(plant.gap_records() == 1);
}

TEST_CASE("The gap of a deleted topic outlasts a power cut and the link's replacement", "[deleted_source]") {
    const std::uint64_t seed = GENERATE(range(1U, 13U));
    CAPTURE(seed);
    Plant plant(seed);
    plant.cut_the_line();
    plant.write();
    plant.write();
    plant.delete_topic();
    if (seed % 3 != 0) plant.pass_up_to(kSecondUs);
    seed % 2 == 0 ? plant.cut_the_power() : plant.replace_the_link();
    plant.pass(20 * kSecondUs);
    CHECK(plant.gap_records() >= 1);
    plant.mend_the_line();
    plant.pass(60 * kSecondUs);
    plant.replace_the_link();
    plant.pass(20 * kSecondUs);
    CHECK(plant.gap_records() == 2);
}

TEST_CASE("A new runner asks the receiver before it counts a deleted topic as lost", "[deleted_source]") {
    Plant plant(GENERATE(range(1U, 5U)), 1);
    plant.cut_the_line();
    plant.replace_the_link();
    plant.pass(3 * kSecondUs);
    plant.delete_topic();
    plant.pass(100 * kSecondUs);
    CHECK(plant.gap_records() == 1);
    plant.mend_the_line();
    plant.pass(60 * kSecondUs);
    CHECK(plant.gap_records() == 0);
}

TEST_CASE("A node that learns late of a deletion reports no gap", "[deleted_source]") {
    const std::uint64_t seed = GENERATE(range(1U, 21U));
    CAPTURE(seed);
    Plant plant(seed, 3);
    plant.kill_the_runner();
    plant.pass(15 * kSecondUs);
    plant.delete_topic();
    plant.pass(15 * kSecondUs);
    plant.start_the_runner();
    plant.pass(15 * kSecondUs);
    CHECK(plant.gap_records() == 0);
}

}  // namespace sedge::sim
