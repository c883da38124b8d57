#include "tests/sim/mesh/mesh_rot.h"

#include <algorithm>

#include "node/core/peer/peer_envelope.h"
#include "node/core/replication/repair/repair_messages.h"

namespace sedge::sim {
namespace {

using RotNodes = std::vector<std::unique_ptr<MeshNode>>;

// The committed partitions of a running node. Records that expire are left out: the intact copy may expire first.
std::vector<node::Broker::PartitionView> partitions_to_rot(MeshNode& node, const std::vector<MeshTopic>& topics) {
    std::vector<node::Broker::PartitionView> views;
    if (node.running()) views = node.broker().partitions();
    std::erase_if(views, [&](const auto& view) {
        const auto topic = std::ranges::find(topics, view.topic, &MeshTopic::name);
        return topic == topics.end() || topic->replicas < 2 || topic->expires() || view.start == view.high_watermark;
    });
    return views;
}

// One of the committed batches; the end of the log if there is none.
MeshLog::const_iterator committed_batch(const MeshLog& log, Offset high_watermark, Random& random) {
    const auto count = std::distance(log.begin(), log.lower_bound(high_watermark.value));
    if (count == 0) return log.end();
    return std::next(log.begin(), static_cast<std::ptrdiff_t>(random.below(static_cast<std::uint64_t>(count))));
}

// A log with a bad sector has to be discarded, so its copy does not count.
bool is_safe_elsewhere(const RotNodes& nodes, const MeshNode& victim, const PartitionId& partition,
                       const MeshLog::value_type& batch) {
    return std::ranges::any_of(nodes, [&](const auto& other) {
        return other.get() != &victim && other->disk().holds(partition, batch.first, batch.second) &&
               !other->disk().has_bad_sector(partition);
    });
}

}  // namespace

// One node keeps a batch that all other replicas lose, and then loses another batch that they have.
std::string_view rot(const RotNodes& nodes, const std::vector<MeshTopic>& topics, Random& random,
                     const std::function<void(const std::string&)>& note) {
    MeshNode& keeper = *nodes[random.index(nodes.size())];
    const auto views = partitions_to_rot(keeper, topics);
    if (views.empty()) return "nothing to rot";
    const auto& view = views[random.index(views.size())];
    const MeshLog& log = keeper.disk().log(view.id);
    const auto kept = committed_batch(log, view.high_watermark, random);
    const auto lost = committed_batch(log, view.high_watermark, random);
    if (kept == log.end()) return "nothing to rot";
    const auto tell = [&](const MeshNode& node, std::uint64_t offset, const char* what) {
        note(what + node.name() + " at " + std::to_string(offset) + " of " + view.topic + "/" +
             std::to_string(view.id.partition.value));
    };

    const bool is_crossed = random.one_in(2);
    for (const auto& other : nodes) {
        if (!is_crossed || other.get() == &keeper || !other->disk().holds(view.id, kept->first, kept->second)) continue;
        if (is_safe_elsewhere(nodes, *other, view.id, *kept) && other->disk().damage(view.id, kept->first))
            tell(*other, kept->first, "a bit flips on ");
    }
    if (!is_safe_elsewhere(nodes, keeper, view.id, *lost)) return "nothing to rot";
    const auto has_bad_sector = [&](const auto& node) { return node->disk().has_bad_sector(view.id); };
    if (random.one_in(3) && std::ranges::none_of(nodes, has_bad_sector) &&
        keeper.disk().damage_for_good(view.id, lost->first)) {
        tell(keeper, lost->first, "a sector goes bad on ");
        return "bad sectors";
    }
    if (!keeper.disk().damage(view.id, lost->first)) return "nothing to rot";
    tell(keeper, lost->first, "a bit flips on ");
    return is_crossed ? "last good copies beside damage" : "flipped bits";
}

Frames without_verification(Frames frames) {
    auto envelope = node::decode_peer_envelope(frames[0]);
    if (!envelope || envelope->kind != node::PeerKind::repair_request) return frames;
    auto request = node::decode_repair_request(envelope->payload);
    if (!request || request->kind != node::RepairRequest::Kind::verify) return frames;
    request->from = Offset{UINT64_MAX - 1};
    request->to = Offset{UINT64_MAX};
    Buffer payload;
    node::encode_repair_request(*request, payload);
    envelope->payload = payload;
    Buffer changed;
    node::encode_peer_envelope(*envelope, changed);
    frames[0] = std::move(changed);
    return frames;
}

}  // namespace sedge::sim
