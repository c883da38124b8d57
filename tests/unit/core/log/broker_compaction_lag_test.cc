// max_compaction_lag makes a pass begin although little is new.
#include "node/core/log/catalogue.h"
#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {

TEST_CASE("a few bytes get their pass within max_compaction_lag, also after a restart", "[broker_compaction_lag]") {
    MeshShell mesh(1);
    const CreateTopicRequest create{"t", 1, 1, {{"cleanup", "compact"}, {"max_compaction_lag", "10m"}}};
    REQUIRE(mesh.until([&] { return MeshShell::error(mesh.ask(0, create)) == ErrorCode::ok; }));
    const auto put = [&mesh](std::string_view key, std::size_t bytes) {
        const std::string value(bytes, 'v');
        ProduceRequest request = plain_record("t", value);
        request.key = as_bytes(key);
        REQUIRE(MeshShell::error(mesh.ask(0, request)) == ErrorCode::ok);
    };
    // Returns whether a pass has seen the whole log.
    const auto pass_reviews = [&mesh](int reviews) {
        for (int i = 0; i < reviews; ++i) {
            mesh.now.monotonic_ms += 9'980;
            mesh.now.wall_ms += 9'980;
            mesh.pass(20);
        }
        const Partition& log = *mesh.broker(0).catalogue().find("t")->partitions[0];
        return log.compacted != nullptr && log.compacted->dirty_from == log.end;
    };
    put("large", 20'000);
    REQUIRE(pass_reviews(2));
    for (int i = 0; i < 2; ++i) put("secret", 1);
    CHECK_FALSE(pass_reviews(30));
    CHECK(pass_reviews(30));

    put("secret", 1);
    mesh.kill(0);
    mesh.start(0);
    CHECK(pass_reviews(3));
}

}  // namespace sedge::node
