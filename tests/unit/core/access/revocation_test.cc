// Revoked client certificates: every node learns of them, and none forgets them.
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

struct RevokingMesh : SecuredMesh {
    RevokingMesh() : SecuredMesh(3) { pass(3'000); }
    std::uint64_t revoked_until(std::size_t at, std::string_view name) {
        return broker(at).users().find_login(name).value_or(Login{}).revoked_until_ms;
    }
    std::uint64_t revoke(const RevokeUserRequest& request) {
        return body_of<RevocationsResponse>(ask_as(kAdminPrincipal, 0, request)).revocations.at(0).until_ms;
    }
};

}  // namespace

TEST_CASE("one request voids a user's key, logins and certificates, and keeps its permissions") {
    RevokingMesh mesh;
    const Principal by_key = mesh.add_user("press", {{Operation::write, ResourceKind::topic, "t"}});
    const Principal by_certificate = mesh.broker(1).users().find_login("press")->principal;
    const std::uint64_t before_ms = mesh.now.wall_ms;
    const std::uint64_t until_ms = mesh.revoke({"press"});
    mesh.pass(100);
    CHECK(until_ms >= before_ms);
    CHECK(mesh.nodes_that_accept(by_key) == 0);
    CHECK_FALSE(mesh.broker(1).users().is_valid(by_certificate));
    CHECK(mesh.revoked_until(1, "press") == until_ms);
    CHECK(mesh.users_at(1).at(0).permissions.size() == 1);
    CHECK(mesh.broker(1).users().is_valid(mesh.broker(1).users().find_login("press")->principal));
}

TEST_CASE("revoking the admin's certificates leaves its key valid") {
    RevokingMesh mesh;
    const Principal by_certificate = mesh.broker(2).users().find_login(kAdminName)->principal;
    REQUIRE(mesh.broker(2).users().is_valid(by_certificate));
    const std::uint64_t until_ms = mesh.revoke({kAdminName});
    mesh.pass(100);
    CHECK_FALSE(mesh.broker(2).users().is_valid(by_certificate));
    CHECK(mesh.revoked_until(2, kAdminName) == until_ms);
    CHECK(mesh.nodes_that_accept(kAdminPrincipal) == 3);
}

TEST_CASE("a node that was away learns of a revocation after a power cut of all") {
    RevokingMesh mesh;
    mesh.kill(2);
    const std::uint64_t until_ms = mesh.revoke({kAdminName});
    mesh.pass(100);
    mesh.kill(0, false);
    mesh.kill(1, false);
    for (std::size_t i = 0; i < 3; ++i) mesh.start(i);
    CHECK(mesh.revoked_until(0, kAdminName) == until_ms);
    CHECK(mesh.until([&] { return mesh.revoked_until(2, kAdminName) == until_ms; }));
}

TEST_CASE("only two clocks that agree take back a revocation that reaches into the future") {
    constexpr std::uint64_t kYearMs = 365ULL * 86'400'000;
    RevokingMesh mesh;
    const std::uint64_t future_ms = mesh.now.wall_ms + kYearMs;
    REQUIRE(mesh.revoke({kAdminName, future_ms}) == future_ms);
    CHECK(mesh.revoke({kAdminName, 1}) == future_ms);
    CHECK(mesh.revoke({kAdminName, mesh.now.wall_ms, true}) == future_ms);
    CHECK(mesh.revoke({kAdminName, mesh.now.wall_ms}) <= mesh.now.wall_ms);
}

TEST_CASE("removing a user leaves no revocation in a mesh without client certificates") {
    RevokingMesh mesh;
    mesh.add_user("press");
    mesh.administer(RemoveUserRequest{"press"});
    CHECK(body_of<RevocationsResponse>(mesh.ask_as(kAdminPrincipal, 0, ListRevocationsRequest{})).revocations.empty());
}

}  // namespace sedge::node
