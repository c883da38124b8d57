#include "tests/sim/mesh/mesh_mover.h"

#include <algorithm>
#include <utility>

#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// Longer than a node's pause and its time-out for a request together.
constexpr std::uint64_t kRequestLifeUs = 20'000'000;
constexpr std::uint64_t kAnswerWithinUs = 2'000'000;
constexpr std::uint64_t kMostMovedReplicas = 4;
constexpr std::uint32_t kMostGrownPartitions = 6;

}  // namespace

MeshMover::MeshMover(Random random, ClientWorld& world, const MeshPlacement& placement, std::vector<std::string> topics)
    : MeshClient("mover", random, world), placement_(placement), topics_(std::move(topics)) {}

std::vector<std::string> MeshMover::draw_target(const node::TopicDescription& topic) {
    std::vector<std::string> nodes;
    for (std::size_t i = 0; i < world_.nodes; ++i) {
        const auto place = static_cast<std::ptrdiff_t>(random_.below(i + 1));
        nodes.insert(nodes.begin() + place, "n" + std::to_string(i + 1));
    }
    const std::uint64_t least = topic.config.min_insync;
    const std::uint64_t most = std::max(least, std::min<std::uint64_t>(nodes.size(), kMostMovedReplicas));
    nodes.resize(static_cast<std::size_t>(random_.between(least, most)));
    return nodes;
}

void MeshMover::alter(std::uint64_t now_us, const node::TopicDescription& topic) {
    const std::string partitions = std::to_string(topic.partitions + (topic.partitions < kMostGrownPartitions ? 1 : 0));
    const std::string replicas = std::to_string(random_.between(1, kMostMovedReplicas));
    AlterTopicRequest request{topic.name, {{"partitions", partitions}}};
    if (random_.one_in(2)) request.config.emplace_back("replicas", replicas);
    world_.note("the mover alters " + topic.name + " to " + partitions + " partitions" +
                (request.config.size() > 1 ? " and " + replicas + " replicas" : ""));
    send(now_us, request);
    next_us_ = now_us + kAnswerWithinUs;
}

void MeshMover::ask(std::uint64_t now_us) {
    if (winding_down) return again_in(now_us, kRequestLifeUs);
    const auto topic = placement_.description(topics_[random_.index(topics_.size())]);
    if (!topic) return again_in(now_us, 200'000);
    if (random_.one_in(6)) return send(now_us, ListMovesRequest{});
    if (alters_topics_ && random_.one_in(2)) return alter(now_us, *topic);
    const PartitionIndex partition{static_cast<std::uint32_t>(random_.below(topic->partitions))};
    if (node::is_moving(*topic, partition) && random_.one_in(2)) {
        world_.note("the mover cancels the move of " + topic->name + "/" + std::to_string(partition.value));
        send(now_us, CancelMovesRequest{topic->name, partition});
        next_us_ = now_us + kAnswerWithinUs;
        return;
    }
    const std::vector<std::string> to = draw_target(*topic);
    std::string text = "the mover moves " + topic->name + "/" + std::to_string(partition.value) + " to";
    for (const std::string& name : to) text += " " + name;
    world_.note(text);
    const std::uint64_t rate = random_.one_in(2) ? 0 : random_.magnitude(40'000, 400'000);
    send(now_us, MovePartitionRequest{topic->name, partition, {to.begin(), to.end()}, rate});
    next_us_ = now_us + kAnswerWithinUs;
}

void MeshMover::on_response(std::uint64_t now_us, const Response& response) {
    const auto* failure = std::get_if<ErrorResponse>(&response.body);
    if (failure != nullptr) {
        world_.note("the mover is refused: " + failure->status.message);
    } else if (std::holds_alternative<TopicResponse>(response.body)) {
        world_.mark("topics altered");
    } else {
        for (const MoveInfo& each : std::get<MovesResponse>(response.body).moves) {
            require(each.bytes_copied <= each.bytes_total, "a move has copied more than all");
            if (each.state == "cancelled") world_.mark("moves cancelled");
            if (each.bytes_copied > 0 && each.bytes_copied < each.bytes_total) world_.mark("moves listed in part");
        }
    }
    node_ = random_.index(world_.nodes);
    again_in(now_us, random_.magnitude(10'000, 2'000'000));
}

}  // namespace sedge::sim
