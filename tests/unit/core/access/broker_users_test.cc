// How a mesh stores its users.
#include "node/core/access/user_directory.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

ScramVerifier sample_verifier() { return {ScramMechanism::sha256, 4'096, Buffer(16), Buffer(32), Buffer(32)}; }

TEST_CASE("a user is added, altered and removed", "[broker_users]") {
    SecuredMesh mesh(1);
    const std::string key = to_z85(key_of("ann"));
    const AddUserRequest add{"ann", key, {{sample_verifier()}}, {.bytes_in = 1'000}};
    const auto added = body_of<UserResponse>(mesh.ask(0, add));
    CHECK(added.changed);
    CHECK(added.user == UserInfo{"ann", key, true, {0, 1'000, 0}, {}});
    CHECK_FALSE(body_of<UserResponse>(mesh.ask(0, add)).changed);
    CHECK(MeshShell::error(mesh.ask(0, AddUserRequest{"ann"})) == ErrorCode::user_exists);
    const Principal first = mesh.broker(0).authenticate(key_of("ann")).value_or(Principal{});
    CHECK(mesh.broker(0).users().name_of(first) == "ann");
    CHECK(body_of<HelloResponse>(mesh.ask_as(first, 0, HelloRequest{})).bytes_in == 1'000);

    const std::uint64_t version = mesh.broker(0).versions().access;
    mesh.administer(AlterUserRequest{"ann", key, std::vector<ScramVerifier>{}, {.connections = 2}});
    CHECK(mesh.broker(0).versions().access != version);
    CHECK(mesh.broker(0).users().quota_of(first) == Quota{2, 1'000, 0});  // the same key keeps its connections
    CHECK_FALSE(mesh.users_at(0).at(0).has_password);
    CHECK_FALSE(body_of<UserResponse>(mesh.ask(0, RemovePermissionRequest{"ann", {}, {}, "t"})).changed);

    mesh.administer(AddPermissionRequest{"ann", Operation::read, ResourceKind::topic, "t"});
    mesh.administer(RemoveUserRequest{"ann"});
    CHECK_FALSE(mesh.broker(0).authenticate(key_of("ann")));
    CHECK(MeshShell::error(mesh.ask(0, RemoveUserRequest{"ann"})) == ErrorCode::unknown_user);
    CHECK(MeshShell::error(mesh.ask(0, AlterUserRequest{"ann"})) == ErrorCode::unknown_user);
    CHECK(MeshShell::error(mesh.ask(0, ListUsersRequest{"ann"})) == ErrorCode::unknown_user);

    const Principal second = mesh.add_user("ann");
    CHECK_FALSE(mesh.broker(0).users().is_valid(first));
    CHECK_FALSE(mesh.broker(0).allows(second, Operation::read, ResourceKind::topic, "t"));
    CHECK(
        mesh.log_lines(0, "user_added") ==
        std::vector<std::string>{"user=ann key=set password=set bytes_in=1000 by=admin", "user=ann key=set by=admin"});
    CHECK(mesh.log_lines(0, "permission_added") ==
          std::vector<std::string>{"user=ann operation=read topic=t by=admin"});
    CHECK(mesh.metric(0, "sedge_user_changes_total") == 5);
}

TEST_CASE("malformed and reserved names, keys and verifiers are refused", "[broker_users]") {
    SecuredMesh mesh(1);
    mesh.add_user("ann");
    const auto error_of = [&](const RequestBody& request) { return to_string(MeshShell::error(mesh.ask(0, request))); };
    const std::string too_long(250, 'x');
    for (const char* name : {"", "admin", "anonymous", "node", "-a", ".a", "a b", "a/b", "é", too_long.c_str()}) {
        CHECK(error_of(AddUserRequest{name}) == "bad_request");
    }
    for (const char* pattern : {"", "a*b", "**", "*a", "a b", "..", "__groups", too_long.c_str()}) {
        CHECK(error_of(AddPermissionRequest{"ann", {}, ResourceKind::topic, pattern}) == "bad_request");
    }
    CHECK(error_of(AddUserRequest{"bob", "short"}) == "bad_request");
    std::vector<std::vector<ScramVerifier>> passwords(4, {sample_verifier()});
    passwords[0][0].iterations = 1;
    passwords[1][0].salt.clear();
    passwords[2][0].mechanism = ScramMechanism::sha512;
    passwords[3].push_back(sample_verifier());
    for (const auto& password : passwords) CHECK(error_of(AddUserRequest{"bob", {}, password}) == "bad_request");
    for (const PublicKey& key : {kTestAdminKey, kTestMeshKey, key_of("ann")}) {
        CHECK(error_of(AddUserRequest{"bob", to_z85(key)}) == "invalid_config");
    }
    CHECK(mesh.users_at(0).size() == 1);
    CHECK_FALSE(mesh.broker(0).authenticate(kTestMeshKey));
}

TEST_CASE("concurrent changes of one user all take effect, up to the limit", "[broker_users]") {
    SecuredMesh mesh(3);
    mesh.add_user("ann");
    const auto grant = [&](std::size_t number) {
        const std::string pattern = std::to_string(number) + std::string(240, 'x');
        return mesh.send(number % 3, AddPermissionRequest{"ann", Operation::read, ResourceKind::topic, pattern});
    };
    std::vector<std::uint64_t> requests(limits::kMaxPermissionsPerUser);
    for (std::size_t i = 0; i < requests.size(); ++i) requests[i] = grant(i);
    for (std::size_t i = 0; i < requests.size(); ++i) {
        ErrorCode code = MeshShell::error(mesh.await(requests[i]));
        while (code == ErrorCode::unconfirmed) code = MeshShell::error(mesh.await(grant(i)));
        CHECK(code == ErrorCode::ok);
    }
    CHECK(MeshShell::error(mesh.await(grant(1'000))) == ErrorCode::invalid_config);
    for (std::size_t at = 0; at < 3; ++at) CHECK(mesh.users_at(at).at(0).permissions.size() == requests.size());
}

TEST_CASE("nodes that give one key to different users at once agree on one", "[broker_users]") {
    const auto delay_ms = GENERATE(0U, 1U, 3U, 5U, 8U);
    SecuredMesh mesh(3);
    const std::string key = to_z85(key_of("former"));
    mesh.add_user("former");
    mesh.administer(RemoveUserRequest{"former"});
    const std::uint64_t first = mesh.send(1, AddUserRequest{"ann", key});
    mesh.pass(delay_ms);
    const std::uint64_t second = mesh.send(2, AddUserRequest{"bob", key});
    const std::multiset<ErrorCode> codes{MeshShell::error(mesh.await(first)), MeshShell::error(mesh.await(second))};
    CHECK(codes == std::multiset{ErrorCode::ok, ErrorCode::invalid_config});
    mesh.pass(10);
    CHECK(mesh.users_at(0).size() == 1);
}

TEST_CASE("a change is acknowledged only once a majority has stored it", "[broker_users]") {
    SecuredMesh mesh(3);
    mesh.add_user("ann");
    mesh.node(1).is_stalled = mesh.node(2).is_stalled = true;
    const std::uint64_t removal = mesh.send(0, RemoveUserRequest{"ann"});
    mesh.pass(300);
    CHECK_FALSE(mesh.take(removal));
    SECTION("which happens") {
        mesh.node(2).is_stalled = false;
        CHECK(MeshShell::error(mesh.await(removal)) == ErrorCode::ok);
    }
    SECTION("or not") { CHECK(MeshShell::error(mesh.await(removal)) == ErrorCode::unconfirmed); }
}

TEST_CASE("users outlive the node that stored them first", "[broker_users]") {
    SecuredMesh mesh(3, 1);
    const Principal ann = mesh.add_user("ann", {{Operation::write, ResourceKind::topic, "t"}});
    const auto users = mesh.users_at(0);
    mesh.start(1);
    mesh.start(2);
    mesh.wait_for_voters(3);
    mesh.pass(1'000);
    mesh.kill(0);
    mesh.restart(1);
    mesh.restart(2);
    mesh.pass(3'000);  // a node may take the name of a dead one only
    mesh.wipe(0);
    mesh.start(0);
    REQUIRE(mesh.until([&] { return mesh.nodes_that_accept(ann) == 3; }));
    for (std::size_t at = 0; at < 3; ++at) CHECK(mesh.users_at(at) == users);
}

TEST_CASE("a node that restarts alone knows its users, and takes no stale update", "[broker_users]") {
    SecuredMesh mesh(4);
    const auto nodes = body_of<ClusterInfoResponse>(mesh.ask(0, ClusterInfoRequest{})).nodes;
    const bool is_voter = GENERATE(false, true);
    const auto at = static_cast<std::size_t>(
        std::find_if(nodes.begin() + 1, nodes.end(), [&](const NodeInfo& each) { return each.voter == is_voter; }) -
        nodes.begin());
    REQUIRE(at < 4);
    const std::size_t stale = at == 1 ? 2 : 1;
    const Principal ann = mesh.add_user("ann");
    const Principal bob = mesh.add_user("bob");
    mesh.isolate(stale);
    mesh.administer(RemoveUserRequest{"bob"});
    mesh.pass(10);
    mesh.isolate(at);
    for (int restarts = 0; restarts < 2; ++restarts) {  // the second start reads a checkpoint
        mesh.restart(at);
        CHECK(mesh.broker(at).authenticate(key_of("ann")) == ann);
        CHECK_FALSE(mesh.broker(at).users().is_valid(bob));
        mesh.pass(10);
    }
    mesh.cut.erase({at, stale});
    mesh.cut.erase({stale, at});
    REQUIRE(mesh.broker(stale).users().is_valid(bob));
    CHECK_FALSE(mesh.until([&] { return mesh.broker(at).users().is_valid(bob); }, 7'000));
    CHECK(mesh.broker(at).users().is_valid(ann));
    mesh.cut.clear();
    CHECK(mesh.until([&] { return mesh.nodes_that_accept(bob) == 0; }));
}

TEST_CASE("a restarted node says that it knows its users only after it has caught up", "[broker_users]") {
    SecuredMesh mesh(3);
    const Principal ann = mesh.add_user("ann");
    mesh.add_user("bob");
    mesh.kill(2);
    mesh.administer(RemoveUserRequest{"ann"});
    const bool is_partitioned = GENERATE(false, true);
    if (is_partitioned) mesh.isolate(2);
    mesh.start(2);
    CHECK_FALSE(mesh.broker(2).knows_users(mesh.now));
    CHECK(mesh.until([&] { return mesh.broker(2).knows_users(mesh.now); }, 1'500));
    CHECK(mesh.broker(2).users().is_valid(ann) == is_partitioned);
}

TEST_CASE("a gateway learns that a user is unknown only from the voters", "[broker_users]") {
    SecuredMesh mesh(3);
    mesh.add_user("ann");
    mesh.pass(5'000);
    mesh.isolate(2);
    mesh.add_user("late");
    CHECK(MeshShell::error(mesh.ask(2, ListUsersRequest{"late"})) == ErrorCode::unknown_user);
    mesh.stamp.asks_voters = true;
    CHECK(MeshShell::error(mesh.await(mesh.send(2, ListUsersRequest{"late"}))) == ErrorCode::not_leader);
    CHECK(MeshShell::error(mesh.ask(2, ListUsersRequest{"ann"})) == ErrorCode::ok);
    CHECK(MeshShell::error(mesh.ask(0, ListUsersRequest{"nobody"})) == ErrorCode::unknown_user);
}

TEST_CASE("a user keeps its id, and the voters tell it from a namesake", "[broker_users]") {
    SecuredMesh mesh(3);
    const ListUsersRequest request{.user = "ann", .with_ids = true};
    const auto id_at = [&](std::size_t node) {
        return body_of<ListUsersResponse>(mesh.await(mesh.send(node, request))).ids.at(0);
    };
    mesh.add_user("ann");
    mesh.pass(5'000);
    const UserId first = id_at(2);
    CHECK(first >= kLowestUserId);
    REQUIRE(MeshShell::error(mesh.await(mesh.send(0, AlterUserRequest{"ann", ""}))) == ErrorCode::ok);
    CHECK(id_at(0) == first);
    mesh.isolate(2);
    REQUIRE(MeshShell::error(mesh.await(mesh.send(0, RemoveUserRequest{"ann"}))) == ErrorCode::ok);
    mesh.add_user("ann");
    CHECK(id_at(2) == first);
    mesh.stamp.asks_voters = true;
    CHECK(id_at(0) != first);
    CHECK(MeshShell::error(mesh.await(mesh.send(2, request))) == ErrorCode::not_leader);
}

TEST_CASE("a user that only a minority has stored does not count after a restart", "[broker_users]") {
    SecuredMesh mesh(3);
    mesh.add_user("ann");
    if (GENERATE(false, true)) {  // the name has had a user before
        mesh.add_user("ghost");
        mesh.administer(RemoveUserRequest{"ghost"});
        mesh.pass(5);
    }
    mesh.send(0, AddUserRequest{"ghost"});
    mesh.pass(1);  // the first phase has reached the voters, and the second will not
    mesh.cut = {{0, 1}, {0, 2}};
    mesh.pass(20);
    mesh.isolate(0);
    for (int restarts = 0; restarts < 2; ++restarts) {  // the second start reads a checkpoint
        mesh.restart(0);
        CHECK(mesh.users_at(0).size() == 1);
        mesh.pass(10);
    }
    const bool loses_the_name = GENERATE(false, true);
    if (loses_the_name) {
        const std::string key = to_z85(key_of("rival"));
        mesh.administer(AddUserRequest{"ghost", key}, 1);
    } else {
        mesh.kill(2);  // every majority now has the vote of node 0
    }
    mesh.cut.clear();
    REQUIRE(mesh.until([&] { return mesh.users_at(0).size() == 2; }));
    CHECK(mesh.broker(0).authenticate(key_of("rival")).has_value() == loses_the_name);
    mesh.pass(10);
    mesh.isolate(0);
    mesh.restart(0);
    CHECK(mesh.users_at(0).size() == 2);
}

TEST_CASE("a removal reaches a node that its proposer cannot reach", "[broker_users]") {
    SecuredMesh mesh(5);
    const Principal ann = mesh.add_user("ann");
    mesh.cut = {{0, 4}, {4, 0}};
    mesh.administer(RemoveUserRequest{"ann"});
    CHECK(mesh.until([&] { return mesh.nodes_that_accept(ann) == 0; }, 20));
}

TEST_CASE("a node that missed a removal learns it soon, however many registers there are", "[broker_users]") {
    SecuredMesh mesh(2);
    const Principal ann = mesh.add_user("ann");
    for (int batch = 0; batch < 6; ++batch) {
        std::vector<std::uint64_t> requests;
        for (int i = 0; i < 400; ++i) {
            const std::string name = "a" + std::to_string(batch * 400 + i);
            requests.push_back(mesh.send(0, AddUserRequest{name, to_z85(key_of(name))}));
        }
        for (const std::uint64_t id : requests) REQUIRE(MeshShell::error(mesh.await(id)) == ErrorCode::ok);
    }
    mesh.isolate(1);
    mesh.administer(RemoveUserRequest{"ann"});
    mesh.pass(5);
    REQUIRE(mesh.nodes_that_accept(ann) == 1);
    mesh.cut.clear();
    CHECK(mesh.until([&] { return mesh.nodes_that_accept(ann) == 0; }, 1'100));
    CHECK(mesh.log_lines(0, "user_added").size() == 100);
}

TEST_CASE("a mesh has a limit of users, and lists them in pages", "[broker_users]") {
    BrokerShell shell;
    shell.now.monotonic_ms = 1;
    for (std::size_t i = 0; i < limits::kMaxUsers; ++i) {
        shell.send("c", AddUserRequest{"u" + std::to_string(i)});
        if (i % 100 != 99) continue;
        shell.settle();
        for (const TestAnswer& each : shell.answers) shell.broker().on_reply_taken({"c"}, each.reply_bytes);
        shell.answers.clear();
    }
    CHECK(shell.error_of(AddUserRequest{"more"}) == ErrorCode::invalid_config);
    std::set<std::string> names;
    std::size_t pages = 0;
    for (bool more = true; more; ++pages) {
        const std::string after = names.empty() ? "" : *names.rbegin();
        const auto page = body_of<ListUsersResponse>(shell.ask(ListUsersRequest{{}, after}));
        for (const UserInfo& each : page.users) names.insert(each.name);
        more = page.more;
    }
    CHECK(names.size() == limits::kMaxUsers);
    CHECK(pages > 1);
    CHECK(shell.error_of(RemoveUserRequest{"u0"}) == ErrorCode::ok);
    CHECK(shell.error_of(AddUserRequest{"more"}) == ErrorCode::ok);
}

}  // namespace
}  // namespace sedge::node
