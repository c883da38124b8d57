// What a link does with topics that change, and what it tells when it cannot go on.
#include "node/core/links/link_board.h"
#include "tests/unit/link/link_rig.h"

namespace sedge::sim {
namespace {

using Catch::Contains;

LinkStall await_stall(LinkRig& rig) { return rig.await(LinkState::stalled).stall.value_or(LinkStall{}); }

// Lets the far mesh give another response to requests of this kind. `change` returns false to keep it.
void replace_responses(LinkRig& rig, const RequestBody& kind, const std::function<bool(ResponseBody&)>& change) {
    rig.line.on_response = [index = kind.index(), change](Buffer& header) {
        auto response = decode_response(header, index);
        if (!response.ok()) return;
        if (!change(response->body)) return;
        header.clear();
        encode_response(response->correlation_id, response->body, header);
    };
}

}  // namespace

TEST_CASE("A link follows topics that appear, grow and are created anew", "[link_status]") {
    LinkRig rig(GENERATE(Way::push, Way::pull));
    LinkDefinition link = rig.link_of({"t*"});
    link.as = "copy.{topic}";
    rig.create(link);
    rig.await(LinkState::caught_up);
    rig.create_topic(rig.source, "t1", 1, {{"cleanup", "compact"}, {"retention", "1h"}});
    rig.write("t1", 2, 10);
    CHECK(rig.seconds_until("copy.t1", 2) < 25);
    const auto target = std::get<TopicResponse>(rig.world.ask(rig.receiver, DescribeTopicRequest{"copy.t1"})).topic;
    CHECK(std::ranges::count(target.config, std::pair<std::string, std::string>("cleanup", "compact")) == 1);
    CHECK(std::ranges::count(target.config, std::pair<std::string, std::string>("retention", "1h")) == 0);

    rig.world.ask(rig.source, AlterTopicRequest{"t1", {{"partitions", "2"}}});
    rig.write("t1", 1, 10, 1);
    CHECK(rig.seconds_until("copy.t1", 3) < 25);

    rig.world.ask(rig.source, DeleteTopicRequest{"t1"});
    rig.create_topic(rig.source, "t1", 2);
    rig.write("t1", 1, 10);
    CHECK(rig.seconds_until("copy.t1", 4) < 25);
}

TEST_CASE("A deleted target is filled again", "[link_status]") {
    LinkRig rig(GENERATE(Way::push, Way::pull));
    rig.create_topic(rig.source, "t");
    rig.write("t", 3, 10);
    rig.create(rig.link_of({"t"}));
    rig.seconds_until("t", 3);
    rig.world.ask(rig.receiver, DeleteTopicRequest{"t"});
    rig.write("t", 1, 10);
    CHECK(rig.seconds_until("t", 3 + 4) < 5);
    CHECK(rig.await(LinkState::caught_up).gaps.records == 0);
}

TEST_CASE("An idle link notices a deleted target", "[link_status]") {
    const Way way = GENERATE(Way::push, Way::pull);
    LinkRig rig(way);
    rig.create_topic(rig.source, "t");
    rig.write("t", 3, 10);
    rig.create(rig.link_of({"t"}));
    rig.seconds_until("t", 3);
    rig.await(LinkState::caught_up);
    rig.world.ask(rig.receiver, DeleteTopicRequest{"t"});
    CHECK(rig.seconds_until("t", 3 + 3) < (way == Way::push ? 305 : 15));
}

TEST_CASE("A stall of an idle pull ends with its cause", "[link_status]") {
    LinkRig rig(Way::pull);
    rig.create_topic(rig.source, "t");
    rig.create(rig.link_of({"t"}));
    rig.await(LinkState::caught_up);
    replace_responses(rig, FetchManyRequest{}, [](ResponseBody& body) {
        auto* response = std::get_if<FetchManyResponse>(&body);
        if (response != nullptr && !response->partitions.empty())
            response->partitions.front() = {ErrorCode::not_leader, "no leader"};
        return response != nullptr;
    });
    rig.write("t", 1, 10);  // ends the long poll
    CHECK(await_stall(rig).reason == "not_leader");
    rig.line.on_response = nullptr;
    rig.world.pass(16 * kSecondUs);
    CHECK(rig.status().state == LinkState::caught_up);
}

TEST_CASE("Patterns and templates in both directions do not breed topics", "[link_status]") {
    LinkRig rig(Way::push);
    rig.create_topic(rig.site, "t");
    rig.write("t", 3, 10);
    LinkDefinition up = rig.link_of({"*"}), down{"down", up.remotes, {}, {"*"}, "down.{topic}"};
    up.as = "up.{topic}";
    rig.create(up);
    rig.create(down);
    rig.world.pass(300 * kSecondUs);
    CHECK(rig.copied("up.t") == 3);
    for (Site* each : {&rig.site, &rig.hub})
        CHECK(std::ranges::count_if(std::get<MetadataResponse>(rig.world.ask(*each, MetadataRequest{})).topics,
                                    [](const TopicInfo& topic) { return topic.name != kGroupsTopic; }) <= 2);
}

TEST_CASE("The lag and a gap are known while the line is down", "[link_status]") {
    LinkRig rig(Way::push);
    rig.create_topic(rig.site, "t");
    rig.write("t", 5, 100);
    rig.create(rig.link_of({"t"}));
    rig.seconds_until("t", 5);
    rig.await(LinkState::caught_up);
    rig.line.go_down(100 * kSecondUs);
    CHECK(await_stall(rig).reason == "unreachable");
    rig.write("t", 7, 100);
    rig.world.pass(3 * kSecondUs);
    CHECK(rig.status().lag_records == 7);
    rig.world.ask(rig.site, PurgeRequest{"t", {}});
    rig.world.pass(3 * kSecondUs);
    CHECK(rig.status().gaps.records == 7);

    CHECK(rig.await(LinkState::caught_up).gaps.records == 7);
    const auto cursors = std::get<OriginCursorsResponse>(rig.world.ask(rig.hub, OriginCursorsRequest{"t"}));
    CHECK(cursors.origins.at(0).cursor.missed == 7);
}

TEST_CASE("A topic that is deleted right after a write reports what was unsent", "[link_status]") {
    LinkRig rig(Way::push);
    const std::uint64_t unsent = GENERATE(0U, 2U);
    rig.create_topic(rig.site, "t");
    rig.write("t", 5, 100);
    rig.create(rig.link_of({"t"}));
    rig.seconds_until("t", 5);
    rig.await(LinkState::caught_up);
    rig.line.go_down(100 * kSecondUs);
    if (GENERATE(false, true)) await_stall(rig);
    if (unsent != 0) rig.write("t", static_cast<std::size_t>(unsent), 100);
    rig.world.ask(rig.site, DeleteTopicRequest{"t"});
    rig.create_topic(rig.site, "t");
    rig.world.pass(5 * kSecondUs);
    CHECK(rig.status().gaps.records == unsent);
}

TEST_CASE("The mesh keeps the gap of a deleted source for an hour, also through a replacement", "[link_status]") {
    LinkRig rig(GENERATE(Way::push, Way::pull));
    rig.create_topic(rig.source, "t");
    rig.write("t", 5, 100);
    LinkDefinition link = rig.link_of({"t*"});
    rig.create(link);
    rig.seconds_until("t", 5);
    rig.line.go_down(40 * kSecondUs);
    rig.write("t", 1, 100);
    rig.world.ask(rig.source, DeleteTopicRequest{"t"});
    rig.world.pass(150 * kSecondUs);
    link.compression = "lz4";
    rig.world.ask(rig.site, CreateLinkRequest{.link = link, .replace = true});
    rig.world.pass(3'500 * kSecondUs);
    CHECK(rig.status().gaps.records == 1);
    rig.world.pass(200 * kSecondUs);
    CHECK(rig.status().gaps.records == 0);
    CHECK(rig.site.node(0).broker().links().assigned().at(0).definition.memory.deleted.empty());
}

TEST_CASE("Deleted sources that find no space in the links' register still count", "[link_status]") {
    constexpr std::uint64_t kTopics = 200;
    LinkRig rig(Way::push);
    rig.line.go_down(10'000 * kSecondUs);
    rig.create(rig.link_of({"t*"}));
    for (std::uint64_t i = 0; i < kTopics; ++i) {
        const std::string name = std::string(200, 't') + std::to_string(i);
        rig.create_topic(rig.site, name);
        rig.write(name, 1, 10);
        rig.world.ask(rig.site, DeleteTopicRequest{name});
    }
    rig.create(rig.link_of({std::string(200, 'u')}, "other"));
    rig.world.pass(20 * kSecondUs);
    const LinkInfo info = std::get<ListLinksResponse>(rig.world.ask(rig.site, ListLinksRequest{"up"})).links.at(0);
    CHECK(info.status.topics.size() < kTopics);
    CHECK(info.status.gaps.records == kTopics);
}

TEST_CASE("A backlog that is dropped before the first contact is a gap for the next runner too", "[link_status]") {
    LinkRig rig(Way::push);
    rig.world.ledger().ignore();
    rig.create_topic(rig.site, "t");
    rig.write("t", 10, 100);
    rig.world.ask(rig.site, PurgeRequest{"t", {}, Offset{2}});
    rig.line.go_down(30 * kSecondUs);
    rig.world.pass(kSecondUs);
    LinkDefinition link = rig.link_of({"t"});
    rig.create(link);
    rig.world.pass(kSecondUs);
    rig.world.ask(rig.site, PurgeRequest{"t", {}, Offset{7}});
    link.compression = "lz4";
    rig.world.ask(rig.site, CreateLinkRequest{.link = link, .replace = true});
    CHECK(rig.await(LinkState::caught_up).gaps.records == 5);
}

TEST_CASE("A link that has copied nothing yet reports what was dropped before its restart", "[link_status]") {
    LinkRig rig(GENERATE(Way::push, Way::pull));
    const int from = GENERATE(0, 1, 2);
    CAPTURE(&rig.source == &rig.site, from);
    rig.world.ledger().ignore();
    rig.create_topic(rig.source, "t");
    LinkDefinition link = rig.link_of({"t"});
    link.from_end = from == 1;
    link.from_ms = from == 2 ? 1 : 0;
    rig.create(link);
    rig.world.pass(5 * kSecondUs);
    rig.line.go_down(30 * kSecondUs);
    rig.site.end(0, false);
    rig.site.start(0);
    rig.write("t", 3, 100);
    rig.world.ask(rig.source, PurgeRequest{"t"});
    rig.site.end(0, false);
    rig.site.start(0);
    rig.world.pass(90 * kSecondUs);
    CHECK(rig.status().gaps.records == 3);
}

TEST_CASE("A pull from the end sends no older records when its source gets an older disk", "[link_status]") {
    LinkRig rig(Way::pull);
    rig.world.ledger().ignore();
    const auto put_back = [&](const MeshBackup& image) {
        rig.source.end(0, false);
        rig.source.node(0).put_back(image);
        rig.source.start(0);
    };
    rig.create_topic(rig.source, "t");
    rig.write("t", 3, 100);
    const MeshBackup image = rig.source.node(0).backup();
    put_back(image);
    rig.write("t", 2, 100);
    rig.world.pass(kSecondUs);
    LinkDefinition link = rig.link_of({"t"});
    link.from_end = true;
    rig.create(link);
    rig.world.pass(5 * kSecondUs);
    rig.write("t", 1, 100);
    rig.world.pass(5 * kSecondUs);
    put_back(image);
    rig.write("t", 4, 100);
    rig.world.pass(90 * kSecondUs);
    CHECK(rig.status().copied_records == 5);
}

TEST_CASE("A source that is deleted after an older disk is a gap", "[link_status]") {
    LinkRig rig(Way::push);
    rig.world.ledger().ignore();
    rig.create_topic(rig.site, "t");
    rig.create(rig.link_of({"t"}));
    const MeshBackup image = rig.site.node(0).backup();
    rig.write("t", 4, 100);
    rig.world.pass(5 * kSecondUs);
    rig.line.go_down(30 * kSecondUs);
    rig.site.end(0, false);
    rig.site.node(0).put_back(image);
    rig.site.start(0);
    rig.write("t", 2, 100);
    rig.world.ask(rig.site, DeleteTopicRequest{"t"});
    rig.world.pass(90 * kSecondUs);
    CHECK(rig.status().gaps.records >= 1);
}

TEST_CASE("Records that are dropped before the first contact are a gap, older ones are not", "[link_status]") {
    LinkRig rig(Way::push);
    const bool is_link_older = GENERATE(false, true);
    rig.create_topic(rig.site, "t");
    rig.line.go_down(30 * kSecondUs);
    if (is_link_older) rig.create(rig.link_of({"t"}));
    rig.write("t", 4, 100);
    rig.world.ask(rig.site, PurgeRequest{"t", {}});
    rig.write("t", 1, 100);
    if (!is_link_older) rig.create(rig.link_of({"t"}));
    rig.site.end(0, false);
    rig.site.start(0);
    rig.seconds_until("t", 1);
    CHECK(rig.await(LinkState::caught_up).gaps.records == (is_link_older ? 4 : 0));
}

TEST_CASE("A link to its own mesh stalls", "[link_status]") {
    LinkRig rig(Way::push);
    LinkDefinition link = rig.link_of({"t"});
    link.remotes = {"edge:1"};
    rig.create(link);
    CHECK(await_stall(rig).reason == "own_mesh");
}

TEST_CASE("A far side of release 0.3 stalls the link until it is upgraded", "[link_status]") {
    LinkRig rig(Way::push);
    replace_responses(rig, HelloRequest{}, [](ResponseBody& body) {
        std::get<HelloResponse>(body).software = "sedge 0.3.0";
        return true;
    });
    rig.create(rig.link_of({"t"}));
    CHECK(await_stall(rig).reason == "remote_too_old");
    rig.line.on_response = nullptr;
    rig.await(LinkState::caught_up);
}

TEST_CASE("A missing permission is reported in the far mesh's words", "[link_status]") {
    LinkRig rig(Way::push);
    rig.create_topic(rig.site, "t");
    rig.create_topic(rig.hub, "t");
    rig.write("t", 1, 10);
    replace_responses(rig, DescribeTopicRequest{}, [](ResponseBody& body) {
        if (const auto* described = std::get_if<TopicResponse>(&body);
            described != nullptr && described->topic.name == "t")
            body = ErrorResponse{{ErrorCode::not_authorized, "run sedge acl allow"}, {}, {}, {}};
        return std::holds_alternative<ErrorResponse>(body);
    });
    rig.create(rig.link_of({"t"}));
    const LinkStall stall = await_stall(rig);
    CHECK(stall.reason == "not_authorized");
    CHECK(stall.message == "the far mesh responds: run sedge acl allow");
    CHECK(rig.status().lag_records == 1);
    rig.line.on_response = nullptr;
    rig.seconds_until("t", 1);
}

TEST_CASE("A target with other partitions stalls only its topic", "[link_status]") {
    LinkRig rig(GENERATE(Way::push, Way::pull));
    const std::uint32_t partitions = GENERATE(1U, 3U);
    for (const char* topic : {"a", "b"}) {
        rig.create_topic(rig.source, topic, 2);
        rig.write(topic, 1, 10);
    }
    rig.create_topic(rig.receiver, "a", partitions);
    rig.create(rig.link_of({"a", "b"}));
    CHECK(await_stall(rig).reason == "partitions_differ");
    rig.seconds_until("b", 1);
    CHECK(rig.copied("a") == 0);
    rig.world.ask(partitions == 1 ? rig.receiver : rig.source,
                  AlterTopicRequest{"a", {{"partitions", partitions == 1 ? "2" : "3"}}});
    rig.seconds_until("a", 1);
    rig.await(LinkState::caught_up);
}

TEST_CASE("A record that is too large for the target waits without using the line", "[link_status]") {
    LinkRig rig(GENERATE(Way::push, Way::pull));
    rig.create_topic(rig.source, "t");
    rig.create_topic(rig.receiver, "t", 1, {{"max_batch_bytes", "4KB"}});
    rig.write("t", 100, 100);
    rig.write("t", 1, 100'000);
    rig.create(rig.link_of({"t"}));
    CHECK_THAT(await_stall(rig).message, Contains("offset 100") && Contains("max_batch_bytes"));
    rig.world.pass(100 * kSecondUs);
    CHECK(rig.copied("t") == 100);
    CHECK(rig.line_bytes() < 150'000);
    rig.world.ask(rig.receiver, AlterTopicRequest{"t", {{"max_batch_bytes", "1MB"}}});
    CHECK(rig.seconds_until("t", 101) < 10);
}

TEST_CASE("A far side with an invalid mesh id stalls the link", "[link_status]") {
    LinkRig rig(Way::pull);
    replace_responses(rig, HelloRequest{}, [](ResponseBody& body) {
        std::get<HelloResponse>(body).mesh_id.assign(20'000, 'x');
        return true;
    });
    rig.create(rig.link_of({"t"}));
    CHECK(await_stall(rig).reason == "not_sedge");
}

TEST_CASE("An invalid or endless list of topics stalls the link", "[link_status]") {
    LinkRig rig(Way::pull);
    const bool is_endless = GENERATE(false, true);
    replace_responses(rig, MetadataRequest{}, [&](ResponseBody& body) {
        auto* listed = std::get_if<MetadataResponse>(&body);
        if (listed == nullptr || listed->nodes.empty()) return false;
        listed->topics = {{std::string(is_endless ? 1 : 20'000, 't'), {}, {}, {}}};
        listed->more = is_endless;
        return true;
    });
    rig.create(rig.link_of({"*"}));
    CHECK_THAT(await_stall(rig).message, Contains("list of topics is invalid"));
}

TEST_CASE("Records that have made too many hops are a gap", "[link_status]") {
    LinkRig rig(Way::push);
    rig.world.ledger().ignore();
    rig.create_topic(rig.site, "t");
    std::vector<std::string> names;
    for (std::size_t i = 2; i < limits::kMaxCopyHops; ++i) names.push_back("mesh" + std::to_string(i));
    const BatchExtension extension{
        BatchOrigin{"first", "t"}, {names.begin(), names.end()}, CursorStep{"last", "t", {}, {}, {}, {Offset{1}}}};
    BatchBuilder builder;
    builder.add(1, std::nullopt, as_bytes("v"));
    const Buffer plain = builder.finish();
    ProduceRequest request;
    request.topic = "t";
    request.partition = PartitionIndex{};
    rig.world.ask(rig.site, request,
                  assemble_batch(read_batch_header(plain).value(), encode_extension(extension),
                                 ByteView(plain).subspan(kBatchHeaderBytes)));
    rig.write("t", 1, 10);
    rig.create(rig.link_of({"t"}));
    const LinkStatus status = rig.await(LinkState::caught_up);
    CHECK(status.gaps.records == 1);
    CHECK(status.copied_records == 1);
}

TEST_CASE("A cursor beyond the source's end does not count as sent", "[link_status]") {
    LinkRig rig(Way::push);
    rig.create_topic(rig.site, "t");
    rig.write("t", 3, 10);
    rig.create(rig.link_of({"t"}));
    CHECK(rig.await(LinkState::caught_up).topics.at(0).partitions.at(0).sent == Offset{3});
    replace_responses(rig, OriginHistoryRequest{}, [](ResponseBody& body) {
        auto* history = std::get_if<OriginHistoryResponse>(&body);
        if (history == nullptr || history->cursors.empty()) return false;
        history->cursors.front().cursor.next = Offset{1'000};
        return true;
    });
    rig.line.reset_connections();
    rig.world.pass(5 * kSecondUs);
    rig.write("t", 1, 10);
    const LinkStatus status = rig.await(LinkState::stalled);
    CHECK(status.stall.value_or(LinkStall{}).reason == "source_rewound");
    CHECK(status.topics.at(0).partitions.empty());
}

TEST_CASE("Offsets that the source has reused do not count as sent", "[link_status]") {
    LinkRig rig(Way::push);
    rig.create_topic(rig.site, "t");
    rig.write("t", 2, 10);
    rig.create(rig.link_of({"t"}));
    rig.await(LinkState::caught_up);
    MeshBackup backup = rig.site.node(0).backup();
    rig.write("t", 5, 10);
    rig.seconds_until("t", 7);
    rig.site.end(0, true);
    backup.starts = rig.site.node(0).starts();
    rig.site.node(0).put_back(backup);
    rig.world.ledger().on_rollback(rig.site.mesh_id(), rig.site.node(0));
    rig.line.go_down(5 * kSecondUs);
    rig.site.start(0);
    rig.write("t", 6, 10);
    const auto is_copied = [&] {
        for (const LinkTopicStatus& topic : rig.status().topics)
            for (const LinkPartitionStatus& partition : topic.partitions)
                REQUIRE((partition.sent.value <= 2 || rig.copied("t") == 13));
        return rig.copied("t") == 13;
    };
    CHECK(rig.world.until(is_copied, 30 * kSecondUs, 2'000));
}

TEST_CASE("A cursor from a leader that no description shows yet counts as sent", "[link_status]") {
    LinkRig rig(Way::pull);
    rig.create_topic(rig.hub, "t");
    rig.write("t", 3, 10);
    rig.create(rig.link_of({"t"}));
    rig.seconds_until("t", 3);
    rig.await(LinkState::caught_up);
    const auto show_older_leader = [](TopicInfo& topic) {
        if (topic.name != "t") return false;
        --topic.partitions.at(0).epoch.value;
        return true;
    };
    replace_responses(rig, DescribeTopicRequest{}, [&](ResponseBody& body) {
        auto* described = std::get_if<TopicResponse>(&body);
        return described != nullptr && show_older_leader(described->topic);
    });
    const auto in_descriptions = rig.line.on_response;
    replace_responses(rig, MetadataRequest{}, [&](ResponseBody& body) {
        auto* listed = std::get_if<MetadataResponse>(&body);
        return listed != nullptr && std::ranges::any_of(listed->topics, show_older_leader);
    });
    rig.line.on_response = [in_descriptions, in_lists = rig.line.on_response](Buffer& header) {
        in_descriptions(header);
        in_lists(header);
    };
    rig.site.end(0, false);
    rig.site.start(0);
    rig.world.pass(30 * kSecondUs);
    const LinkTopicStatus topic = rig.status().topics.at(0);
    REQUIRE(topic.partitions.size() == 1);
    CHECK(topic.partitions.front().sent == Offset{3});
}

TEST_CASE("A pulled topic that is missing is a stall", "[link_status]") {
    LinkRig rig(Way::pull);
    rig.create(rig.link_of({"t"}));
    CHECK(await_stall(rig).reason == "unknown_topic");
    rig.create_topic(rig.hub, "t");
    rig.await(LinkState::caught_up);
}

}  // namespace sedge::sim
