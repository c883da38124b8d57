// What a start believes of the others while damage has taken what it knew.
#include "node/core/consensus/register_codec.h"
#include "node/core/log/topic/topic_register.h"
#include "tests/unit/core/support/three_nodes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// What the disk of a node remembers of a register, oldest first.
std::vector<AcceptorRecord> memory_of(const MeshShell::Node& node, const RegisterKey& key) {
    std::vector<AcceptorRecord> out;
    for (const auto& write : node.stored)
        for (const JournalEntry& entry : write)
            if (entry.type == EntryType::acceptor_record)
                if (auto record = decode_acceptor_record(entry.payload.view()); record && record->key == key) out.push_back(std::move(*record));
    return out;
}

void damage_memory_behind(MeshShell::Node& node, const RegisterKey& key, const Ballot& ballot) {
    for (auto& write : node.stored)
        std::erase_if(write, [&](const JournalEntry& entry) {
            const auto record = entry.type == EntryType::acceptor_record ? decode_acceptor_record(entry.payload.view()) : std::nullopt;
            return record && record->key == key && record->accepted > ballot;
        });
}

}  // namespace

TEST_CASE("a rumour from before a topic was made anew does not delete it", "[broker_rumours]") {
    ThreeNodes mesh;
    const RegisterKey key = topic_key("t");
    const std::size_t hurt = 2;
    REQUIRE(MeshShell::error(mesh.ask(0, DeleteTopicRequest{"t"})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return !mesh.view(hurt, "t"); }));
    const AcceptorRecord deleted = memory_of(mesh.node(hurt), key).back();
    REQUIRE(decode_topic_register(deleted.value)->deleted);
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 3, {{"min_insync", "2"}}})) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.in_sync(3); }));
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "kept"))) == ErrorCode::ok);
    REQUIRE(mesh.until([&] { return mesh.log(hurt, "t").size() == 1; }));
    const PartitionId anew = mesh.view(hurt, "t")->id;

    mesh.kill(hurt);
    damage_memory_behind(mesh.node(hurt), key, deleted.accepted);
    mesh.start(hurt);
    const std::size_t stored = mesh.node(hurt).stored.size();
    Buffer news, header;
    encode_register_news({{key, {deleted.accepted, deleted.value}}}, news);
    encode_peer_envelope({kPeerVersion, std::string(32, 'e'), NodeId{mesh.node(0).id}, 1, NodeId{mesh.node(hurt).id}, PeerKind::register_news, news}, header);
    TestMessage message({std::move(header)});
    mesh.broker(hurt).on_peer_message(mesh.now, message);
    mesh.pass(3'000);
    for (std::size_t i = stored; i < mesh.node(hurt).stored.size(); ++i)
        for (const JournalEntry& entry : mesh.node(hurt).stored[i]) CHECK(entry.type != EntryType::topic_deleted);
    REQUIRE(mesh.view(hurt, "t"));
    CHECK(mesh.view(hurt, "t")->id == anew);
    CHECK(mesh.until([&] { return mesh.in_sync(3); }));
}

TEST_CASE("the only voter does not delete a topic because its own memory is damaged", "[broker_rumours]") {
    MeshShell mesh(1);
    const RegisterKey key = topic_key("t");
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 1, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, DeleteTopicRequest{"t"})) == ErrorCode::ok);
    const AcceptorRecord deleted = memory_of(mesh.node(0), key).back();
    REQUIRE(MeshShell::error(mesh.ask(0, CreateTopicRequest{"t", 1, 1, {}})) == ErrorCode::ok);
    REQUIRE(MeshShell::error(mesh.ask(0, plain_record("t", "kept"))) == ErrorCode::ok);

    mesh.kill(0);
    damage_memory_behind(mesh.node(0), key, deleted.accepted);
    mesh.node(0).has_lost_a_write = true;
    for (int start = 0; start < 2; ++start) {
        mesh.start(0);
        mesh.pass(3'000);
        CHECK(values_of(mesh.ask(0, fetch_request("t", 0))) == std::vector<std::string>{"kept"});
        mesh.kill(0);
    }
}
