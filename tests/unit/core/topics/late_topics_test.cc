// A node tells a topic that is gone from one that it has not heard of yet.
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

class LateNewsMesh : public SecuredMesh {
  public:
    LateNewsMesh() : SecuredMesh(3) { administer(CreateTopicRequest{"t", 1, 3, {}}); }

    // The node takes no part in the registers' changes, and gets no updates.
    void keep_uninformed(std::size_t index) {
        on_wire = [id = NodeId{node(index).id}](const Buffer& header) {
            const PeerEnvelope envelope = decode_peer_envelope(header).value_or(PeerEnvelope());
            const bool informs =
                envelope.kind == PeerKind::register_news || envelope.kind == PeerKind::register_request;
            return informs && envelope.to == id ? Buffer(1) : header;
        };
    }
    TestAnswer final_answer(std::size_t index, const RequestBody& request) {
        for (int tries = 0;; ++tries, pass(50)) {
            REQUIRE(tries < 200);
            if (TestAnswer answer = ask(index, request); !is_retriable(error(answer))) return answer;
        }
    }
};

CommitOffsetsRequest commit_to(std::string_view topic, std::uint32_t partition) {
    return {"g", {}, 0, {{topic, PartitionIndex{partition}, Offset{}}}};
}

}  // namespace

TEST_CASE("a commit or a transaction for a missing partition gets its error at every node", "[late_topics]") {
    LateNewsMesh mesh;
    const auto producer =
        body_of<TransactionResponse>(mesh.final_answer(0, InitTransactionsRequest{"id", 1, 60'000, true}));
    for (std::size_t node = 0; node < 3; ++node) {
        for (const auto& [topic, code] :
             {std::pair("t", ErrorCode::unknown_partition), std::pair("none", ErrorCode::unknown_topic)}) {
            const AddToTransactionRequest add{"id", producer.producer_id, producer.epoch, {{topic, PartitionIndex{7}}}};
            CHECK(mesh.error(mesh.final_answer(node, add)) == code);
            CHECK(mesh.error(mesh.final_answer(node, commit_to(topic, 7))) == code);
        }
    }
}

TEST_CASE("a coordinator that has not heard of a topic takes its commits", "[late_topics]") {
    LateNewsMesh mesh;
    REQUIRE(mesh.error(mesh.final_answer(0, commit_to("t", 0))) == ErrorCode::ok);
    const std::size_t coordinator = mesh.leader(kGroupsTopic).value_or(0);
    mesh.pass(2'000);  // for the feature level
    mesh.keep_uninformed(coordinator);
    mesh.ask((coordinator + 1) % 3, CreateTopicRequest{"new", 1, 1, {}});
    CHECK(mesh.error(mesh.final_answer(coordinator, commit_to("new", 0))) == ErrorCode::ok);
}

TEST_CASE("a restarted node denies no topic that was created while it was down", "[late_topics]") {
    LateNewsMesh mesh;
    mesh.kill(2);
    mesh.pass(3'000);
    REQUIRE(mesh.error(mesh.final_answer(0, CreateTopicRequest{"new", 1, 1, {}})) == ErrorCode::ok);
    mesh.keep_uninformed(2);
    mesh.start(2);
    CHECK(mesh.error(mesh.final_answer(2, DescribeTopicRequest{"new"})) == ErrorCode::ok);
    CHECK(mesh.error(mesh.final_answer(2, DescribeTopicRequest{"none"})) == ErrorCode::unknown_topic);
}

}  // namespace sedge::node
