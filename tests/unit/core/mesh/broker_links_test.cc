// How a mesh stores its links, chooses their node, and reports on them.
#include "node/core/base/random.h"
#include "node/core/consensus/register_codec.h"
#include "node/core/links/link_register.h"
#include "tests/unit/core/support/linked_mesh.h"

namespace sedge::node {
namespace {

constexpr CurveKey kNextMeshKey{0x77};

std::string link_error(LinkedMesh& mesh, const RequestBody& request, std::size_t at = 0) {
    return std::string(to_string(MeshShell::error(mesh.ask(at, request))));
}

// The links' register as the node's journal has it last: the first byte of each copy's mesh key, 0 for an unsealed one.
std::vector<int> stored_seals(LinkedMesh& mesh, std::size_t at) {
    std::vector<int> seals;
    for (const auto& write : mesh.node(at).stored) {
        for (const JournalEntry& entry : write) {
            if (entry.type != EntryType::acceptor_record) continue;
            const auto stored = decode_acceptor_record(entry.payload.view());
            if (!stored || stored->key != kLinksKey || stored->value.empty()) continue;
            seals.clear();
            const LinkRegister value = decode_link_register(stored->value).value_or(LinkRegister{});
            for (const SealedSecret& each : value.links.at(0).secrets)
                seals.push_back(each.mesh_key.value_or(CurveKey{})[0]);
        }
    }
    return seals;
}

bool runs_with_secret(LinkedMesh& mesh, std::size_t at) {
    const std::vector<AssignedLink> links = mesh.broker(at).links().assigned();
    return links.size() == 1 && links[0].secret_key == kLinkSecret;
}

TEST_CASE("a link is created, paused, replaced and deleted", "[broker_links]") {
    LinkedMesh mesh(1);
    LinkBoard& board = mesh.broker(0).links();
    CHECK(board.version() == 0);
    CHECK(mesh.metric(0, "sedge_link_runner") == -1);
    CreateLinkRequest create = link_with_identity("hub");
    const LinkDefinition created = body_of<LinkResponse>(mesh.ask(0, create)).link;
    CHECK(board.assigned() == std::vector<AssignedLink>{{created, kLinkSecret}});
    CHECK(mesh.links_at(0).at(0).status.state == LinkState::connecting);

    CHECK(body_of<LinkResponse>(mesh.ask(0, AlterLinkRequest{"hub", true})).changed);
    CHECK_FALSE(body_of<LinkResponse>(mesh.ask(0, AlterLinkRequest{"hub", true})).changed);
    const std::uint64_t version = board.version();
    CHECK_FALSE(body_of<LinkResponse>(mesh.ask(0, create)).changed);  // and it stays paused
    CHECK(mesh.links_at(0).at(0).status.state == LinkState::paused);
    CHECK(link_error(mesh, AlterLinkRequest{.link = "hub", .rate = 1}) == "invalid_config");
    create.link.rate = 1'000;
    CHECK(link_error(mesh, create) == "link_exists");
    CHECK(board.version() == version);

    mesh.pass(10);
    create.replace = true;
    const LinkDefinition replaced = body_of<LinkResponse>(mesh.ask(0, create)).link;
    CHECK(replaced.id != created.id);
    CHECK(replaced.created_ms == created.created_ms);
    board.report(mesh.now, {.id = created.id, .state = LinkState::caught_up});
    CHECK(mesh.links_at(0).at(0).status.state == LinkState::connecting);

    mesh.administer(DeleteLinkRequest{"hub"});
    CHECK(board.assigned().empty());
    CHECK(link_error(mesh, DeleteLinkRequest{"hub"}) == "unknown_link");
    CHECK(link_error(mesh, ListLinksRequest{"hub"}) == "unknown_link");
    CHECK(mesh.log_lines(0, "link_changed") ==
          std::vector<std::string>{"link=hub change=created by=admin", "link=hub change=paused by=admin",
                                   "link=hub change=replaced by=admin", "link=hub change=deleted by=admin"});
}

TEST_CASE("links that cannot work or do not fit are refused", "[broker_links]") {
    LinkedMesh mesh(1);
    const auto complaint = [&](const CreateLinkRequest& request) { return message_of(mesh.ask(0, request)); };
    CHECK_THAT(complaint({{.name = "own", .remotes = {"a:1"}, .push = {"t"}}}), Catch::Contains("its own mesh"));
    CHECK_THAT(complaint({link_with_identity("hub").link}), Catch::Contains("secret_key"));
    const std::string other = to_z85(CurveKey{9});
    CHECK_THAT(complaint({link_with_identity("hub").link, other}), Catch::Contains("not a pair"));

    LinkDefinition large = plain_link("0");
    large.push.assign(limits::kMaxLinkPatterns, std::string(limits::kMaxTopicNameBytes, 't'));
    for (const char* name : {"0", "1"}) {
        large.name = name;
        mesh.administer(CreateLinkRequest{large});
    }
    large.name = "2";
    CHECK_THAT(complaint({large}), Catch::Contains("40 KB"));
    for (std::size_t i = 2; i < limits::kMaxLinks; ++i)
        mesh.administer(CreateLinkRequest{plain_link(std::to_string(i))});
    CHECK_THAT(complaint({plain_link("more")}), Catch::Contains("at most 64"));
    CHECK(mesh.links_at(0).size() == limits::kMaxLinks);
}

TEST_CASE("a change of a link is acknowledged only once a majority has stored it", "[broker_links]") {
    LinkedMesh mesh(3);
    mesh.node(1).is_stalled = mesh.node(2).is_stalled = true;
    CHECK(link_error(mesh, CreateLinkRequest{plain_link("hub")}) == "unconfirmed");
    CHECK(mesh.runners().empty());
}

TEST_CASE("links fail over, and go on without a majority", "[broker_links]") {
    LinkedMesh mesh(3);
    mesh.administer(link_with_identity("hub"), 2);
    mesh.pass(10);
    REQUIRE(mesh.until([&] { return mesh.runners() == "a"; }));
    mesh.kill(0);
    REQUIRE(mesh.until([&] { return mesh.runners() == "b"; }));
    CHECK(mesh.links_at(2).at(0).node == "b");
    mesh.kill(1);
    mesh.restart(2);
    REQUIRE(mesh.until([&] { return runs_with_secret(mesh, 2); }));
    mesh.start(0);
    mesh.start(1);
    REQUIRE(mesh.until([&] { return mesh.runners() == "a"; }));
    REQUIRE(mesh.until([&] { return link_error(mesh, DrainNodeRequest{"a"}) == "ok"; }));
    CHECK(mesh.until([&] { return mesh.runners() == "b"; }));
}

TEST_CASE("every node shows the runner's status", "[broker_links]") {
    LinkedMesh mesh(3);
    mesh.administer(CreateLinkRequest{plain_link("hub")});
    mesh.pass(10);
    const LinkStall stall{"unreachable", std::string(600, 'x')};
    mesh.report(0, {.state = LinkState::stalled,
                    .stall = stall,
                    .lag_records = 7,
                    .gaps = {5, mesh.now.wall_ms},
                    .topics = {{.topic = "plant.t"}}});
    const LinkStatus seen = mesh.links_at(2, "hub").at(0).status;
    CHECK(seen.lag_records == 7);
    CHECK(seen.topics.size() == 1);
    CHECK(seen.stall.value_or(stall).message.size() == limits::kMaxLinkMessageBytes);
    CHECK(mesh.links_at(2).at(0).status.topics.empty());
    CHECK_FALSE(mesh.problem(0, "link_stalled"));  // a reconnect is no problem

    REQUIRE(mesh.until([&] { return mesh.problem(1, "link_stalled").has_value(); }));
    CHECK(mesh.metric(1, "sedge_link_lag_records") == 7);
    const auto health = body_of<ClusterHealthResponse>(mesh.ask(1, ClusterHealthRequest{}));
    CHECK_FALSE(health.healthy);
    CHECK(std::ranges::count(health.problems, "link_stalled", &HealthProblem::kind) == 1);
    const auto hidden = body_of<ClusterHealthResponse>(mesh.ask_as(mesh.add_user("ann"), 1, ClusterHealthRequest{}));
    CHECK(hidden.problems.at(0).kind == "hidden_problems");

    mesh.administer(AlterLinkRequest{"hub", true}, 1);
    CHECK(body_of<ClusterHealthResponse>(mesh.ask(1, ClusterHealthRequest{})).healthy);

    mesh.broker(0).links().report_losses(mesh.now, {{{"link_gap", "hub"}, 7, 0, 5}});
    REQUIRE(mesh.until([&] { return mesh.problem(1, "link_gap").has_value(); }));
    const auto lost = body_of<ClusterHealthResponse>(mesh.ask_as(mesh.add_user("bob"), 1, ClusterHealthRequest{}));
    CHECK_FALSE(lost.healthy);
    CHECK(lost.problems.at(0).kind == "hidden_losses");
}

TEST_CASE("a runner that lives but does not respond shows as a stall", "[broker_links]") {
    LinkedMesh mesh(3);
    mesh.administer(CreateLinkRequest{plain_link("hub")});
    mesh.pass(10);
    mesh.cut = {{0, 2}};  // gossip still passes through b
    CHECK(mesh.links_at(2).at(0).status.stall.value_or(LinkStall{}).reason == "node_not_answering");
    mesh.cut.clear();
    CHECK(mesh.links_at(2).at(0).status.state == LinkState::connecting);
}

TEST_CASE("retention keeps what a link has not sent, through a failover and a restart", "[broker_links]") {
    LinkedMesh mesh(3);
    LinkDefinition link = plain_link("hub");
    link.keep_until_sent = true;
    mesh.administer(CreateLinkRequest{link});
    for (const char* topic : {"plant.t", "other"}) {
        mesh.administer(CreateTopicRequest{topic, 1, 3, {{"retention", "1s"}}});
        for (int i = 0; i < 3; ++i) {
            mesh.administer(ProduceRequest{topic, PartitionIndex{}, Acks::all, false, {}, as_bytes("v"), {}, {}});
            mesh.pass(1'100);
        }
    }
    const auto start_of = [&](const char* topic) {
        return body_of<ListOffsetsResponse>(
                   mesh.ask_as(kAdminPrincipal, 2, ListOffsetsRequest{topic, {}, ListOffsetsRequest::At::start}))
            .offset.value;
    };
    const auto report_sent = [&](std::size_t at, TopicId id, std::uint64_t sent) {
        mesh.report(at,
                    {.topics = {{.topic = "plant.t", .topic_id = id, .partitions = {{{}, Offset{sent}, Offset{3}}}}}});
    };
    const std::uint64_t check_ms = BrokerOptions().retention_check_interval_ms + 2'500;
    const TopicId id = mesh.view(0, "plant.t").value_or(Broker::PartitionView{}).id.topic;
    report_sent(0, TopicId{{1}}, 3);  // an earlier topic of this name
    mesh.pass(check_ms);
    REQUIRE(start_of("other") == 3);
    CHECK(start_of("plant.t") == 0);

    mesh.kill(0);
    REQUIRE(mesh.until([&] { return mesh.runners() == "b"; }));
    mesh.administer(MovePartitionRequest{"plant.t", {}, {"c", "b"}}, 1);
    REQUIRE(mesh.until([&] { return mesh.leader("plant.t") == 2; }, 60'000));
    report_sent(1, id, 3);
    mesh.administer(ProduceRequest{"plant.t", PartitionIndex{}, Acks::all, false, {}, as_bytes("v"), {}, {}}, 2);
    mesh.pass(check_ms);
    CHECK(start_of("plant.t") == 3);

    mesh.restart(1);
    mesh.restart(2);
    mesh.pass(check_ms);
    CHECK(start_of("plant.t") == 3);
    mesh.administer(DeleteLinkRequest{"hub"}, 1);
    mesh.pass(check_ms);
    CHECK(start_of("plant.t") == 4);
}

TEST_CASE("a pull from the end warns of a clock that is not synchronised", "[broker_links]") {
    LinkedMesh mesh(1, {kTestMeshKey});
    mesh.now.wall_is_trusted = GENERATE(false, true);
    auto request = link_with_identity("hub");
    request.link.pull = {"commands"};
    request.link.from_end = true;
    CHECK(body_of<LinkResponse>(mesh.ask(0, request)).warning.empty() == mesh.now.wall_is_trusted);
}

TEST_CASE("a link's secret follows the mesh's through a rolling change", "[broker_links]") {
    const bool had_keys = GENERATE(false, true);
    const int old_seal = had_keys ? kTestMeshKey[0] : 0;
    LinkedMesh mesh(3, had_keys ? std::vector{kTestMeshKey} : std::vector<CurveKey>{});
    CHECK(body_of<LinkResponse>(mesh.ask(0, link_with_identity("hub"))).warning.empty() == had_keys);
    CHECK(mesh.problem(0, "link_secret_unsealed").has_value() != had_keys);
    const auto restart_all = [&](const std::vector<int>& seals) {
        for (const std::size_t at : {2U, 1U, 0U}) {
            mesh.restart(at);
            REQUIRE(mesh.until([&] { return stored_seals(mesh, 0) == seals && runs_with_secret(mesh, 0); }));
            mesh.pass(1'500);
            REQUIRE(stored_seals(mesh, at) == seals);
        }
    };
    mesh.use_keys(had_keys ? std::vector{kNextMeshKey, kTestMeshKey} : std::vector{kNextMeshKey}, !had_keys);
    restart_all({old_seal, kNextMeshKey[0]});
    mesh.use_keys({kNextMeshKey});
    restart_all({kNextMeshKey[0]});
    CHECK_FALSE(mesh.problem(0, "link_secret_unsealed"));
}

TEST_CASE("a link whose secret no mesh secret opens stalls until it is created again", "[broker_links]") {
    LinkedMesh mesh(1);
    mesh.administer(link_with_identity("hub"));
    mesh.use_keys({kNextMeshKey});
    mesh.restart(0);
    REQUIRE(mesh.until([&] { return mesh.problem(0, "link_stalled").has_value(); }));
    CHECK(mesh.links_at(0).at(0).status.stall.value_or(LinkStall{}).reason == "secret_unreadable");
    LinkBoard& board = mesh.broker(0).links();
    const AssignedLink held = board.assigned().at(0);
    CHECK((held.definition.paused && !held.secret_key));
    board.report({}, {.id = held.definition.id, .state = LinkState::paused, .lag_records = 4});
    CHECK(mesh.links_at(0).at(0).status.state == LinkState::stalled);
    CHECK(mesh.links_at(0).at(0).status.lag_records == 4);
    CHECK(body_of<LinkResponse>(mesh.ask(0, link_with_identity("hub"))).changed);
    CHECK(runs_with_secret(mesh, 0));
    CHECK_FALSE(mesh.problem(0, "link_stalled"));
}

// Each name is created once, and deleted only after that was acknowledged. So each response has one right value.
TEST_CASE("concurrent changes of links survive lost messages and kills", "[broker_links]") {
    const auto seed = GENERATE(range(0U, 4U));
    INFO("seed " << seed);
    Random random(seed);
    LinkedMesh mesh(3);
    mesh.loses = [&] { return random.chance(10); };
    std::set<std::string> present, absent;
    for (int round = 0; round < 8; ++round) {
        std::map<std::uint64_t, std::string> creations, deletions;
        for (std::size_t at = 0; at < 3; ++at) {
            const std::string name = std::to_string(round) + mesh.node(at).name;
            creations[mesh.send(at, link_with_identity(name))] = name;
            if (present.empty() || random.chance(50)) continue;
            const std::string doomed = present.extract(present.begin()).value();
            deletions[mesh.send(at, DeleteLinkRequest{doomed})] = doomed;
        }
        mesh.pass(random.below(40));
        if (random.chance(50)) mesh.restart(static_cast<std::size_t>(random.below(3)));
        mesh.pass(1'500);
        for (const auto& [requests, names] : {std::pair(&creations, &present), std::pair(&deletions, &absent)}) {
            for (const auto& [id, name] : *requests) {
                const std::optional<TestAnswer> answer = mesh.take(id);
                if (!answer || is_retriable(MeshShell::error(*answer))) continue;
                CHECK(body_of<LinkResponse>(*answer).changed);
                names->insert(name);
            }
        }
    }
    REQUIRE(present.size() + absent.size() > 8);
    mesh.loses = [] { return false; };
    mesh.pass(10'000);
    CHECK(mesh.runners() == "a");
    for (std::size_t at = 0; at < 3; ++at) {
        std::set<std::string> listed;
        for (const LinkInfo& each : mesh.links_at(at)) listed.insert(each.link.name);
        CHECK(std::ranges::includes(listed, present));
        CHECK(std::ranges::none_of(absent, [&](const std::string& name) { return listed.contains(name); }));
        CHECK(listed.size() == mesh.broker(0).links().assigned().size());
    }
}

}  // namespace
}  // namespace sedge::node
