#include "client/net/refusals.h"

#include <catch2/catch.hpp>

namespace sedge {
namespace {

TEST_CASE("An unknown identity is final only after a grace period", "[refusals]") {
    Refusals refusals({"a"});
    CHECK(refusals.status().ok());
    refusals.on_failed(5'000, "a", Refusal::unknown_identity);
    refusals.on_failed(5'900, "a", Refusal::unknown_identity);
    CHECK_FALSE(refusals.is_final());
    refusals.on_failed(6'000, "a", Refusal::unknown_identity);
    CHECK(refusals.is_final());
    CHECK(refusals.status() == Status{ErrorCode::not_authorized, "a: " + explain(Refusal::unknown_identity)});

    SECTION("and no longer once a node accepts the client") { refusals.on_accepted("b"); }
    SECTION("and no longer once the node is down") { refusals.on_failed(7'000, "a", Refusal::none); }
    CHECK_FALSE(refusals.is_final());
    CHECK(refusals.status().ok());
}

TEST_CASE("A refusal is not final before every given address was tried", "[refusals]") {
    Refusals refusals({"a", "b"});
    refusals.on_failed(0, "a", Refusal::node_has_no_keys);
    refusals.on_failed(9'000, "a", Refusal::node_has_no_keys);
    CHECK_FALSE(refusals.is_final());
    refusals.on_failed(9'000, "b", Refusal::none);
    CHECK(refusals.is_final());
}

TEST_CASE("A client waits for the node that accepted it, unless its user is gone", "[refusals]") {
    const Refusal refusal = GENERATE(Refusal::node_has_no_keys, Refusal::wrong_mesh_key, Refusal::unknown_identity);
    Refusals refusals({"a", "b"});
    refusals.on_accepted("a");
    for (const std::uint64_t now_ms : {0U, 9'000U}) {
        refusals.on_failed(now_ms, "a", Refusal::none);
        refusals.on_failed(now_ms, "b", refusal);
    }
    const bool is_revoked = refusal == Refusal::unknown_identity;
    CHECK(refusals.is_final() == is_revoked);
    CHECK(refusals.status().code == (is_revoked ? ErrorCode::not_authorized : ErrorCode::unreachable));

    refusals.on_failed(10'000, "a", refusal);
    refusals.on_failed(19'000, "a", refusal);
    CHECK(refusals.is_final());
}

TEST_CASE("A short series of hang-ups at a node that accepted the client is not final", "[refusals]") {
    Refusals refusals({"a"});
    refusals.on_accepted("a");
    refusals.on_failed(0, "a", Refusal::wrong_mesh_key);
    refusals.on_failed(2'000, "a", Refusal::wrong_mesh_key);
    CHECK(refusals.status().code == ErrorCode::unreachable);
    refusals.on_failed(3'000, "a", Refusal::wrong_mesh_key);
    CHECK(refusals.is_final());
}

TEST_CASE("A full connection quota is retried, whatever other nodes say", "[refusals]") {
    Refusals refusals({"a", "b"});
    for (const std::uint64_t now_ms : {0U, 9'000U}) {
        refusals.on_failed(now_ms, "a", Refusal::wrong_mesh_key);
        refusals.on_failed(now_ms, "b", Refusal::too_many_connections);
    }
    CHECK_FALSE(refusals.is_final());
    CHECK(refusals.status() == Status{ErrorCode::unreachable, "b: " + explain(Refusal::too_many_connections)});
}

}  // namespace
}  // namespace sedge
