#include "tests/sim/mesh/compaction/mesh_compaction.h"

#include "node/core/log/replica_messages.h"
#include "schema/topics/partitioner.h"
#include "tests/sim/mesh/keys/mesh_key_clients.h"
#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// Compaction draws its own random numbers, so the worlds without it stay as they are.
constexpr std::uint64_t kCompactionSeed = 0x636f6d70;

}  // namespace

// A quarter of the mixed worlds has a compacted topic.
void MeshWorld::make_compaction() {
    const bool is_chosen = &world_.scenario == &mixed_scenario() && (world_.options.seed + 1) % 8 < 2;
    if (!world_.scenario.has_compaction && !is_chosen) return;
    Random random(world_.options.seed ^ kCompactionSeed);
    MeshTopic& topic = world_.scenario.has_compaction ? world_.topics.front() : world_.topics.back();
    topic.compacts = true;
    topic.tombstone_ms = world_.options.bug == MeshBug::drop_tombstone_early ? kMeshTombstoneMs / 3 : kMeshTombstoneMs;
    topic.compaction_lag_ms = random.one_in(6) ? 1'000 : 0;
    if (!topic.expires() && random.one_in(6)) topic.retention = "30d";  // only purges move its start
    if (world_.scenario.has_key_clients) {
        topic.retention = topic.retention_bytes = "";
        topic.has_fixed_partitions = true;
        add_key_clients(world_.clients, random, world_.client_world, topic, keys_, world_.options.bug);
    }
    world_.compaction.watch(topic.name);
    world_.client_world.compaction = &world_.compaction;
    world_.client_world.retention = &world_.retention;
    world_.clients.push_back(std::make_unique<MeshCompactor>(random.fork(), world_.client_world, topic));
}

void MeshWorld::check_keys() {
    const MeshTopic& topic = world_.topics.front();
    for (const char* key : kContestedKeys) {
        const PartitionIndex partition = partition_of_key(as_bytes(key), topic.partitions);
        keys_.check(key, world_.compaction.originals({world_.known_topics.id_of(topic.name).value(), partition}));
    }
}

void MeshCompactor::ask(std::uint64_t now_us) {
    if (winding_down) {
        next_us_ = UINT64_MAX;
        return;
    }
    if (const auto below = std::exchange(purges_below_, std::nullopt)) {
        world_.retention->on_purge(topic_.name, partition_, *below);
        return send(now_us, PurgeRequest{topic_.name, partition_, below});
    }
    if (!up_to_) partition_.value = static_cast<std::uint32_t>(random_.below(topic_.partitions));
    send(now_us, CompactRequest{topic_.name, partition_, up_to_});
}

void MeshCompactor::on_response(std::uint64_t now_us, const Response& response) {
    const auto* error = std::get_if<ErrorResponse>(&response.body);
    if (error != nullptr && !is_passing(error->status.code) && error->status.code != ErrorCode::offset_out_of_range)
        violated("a compaction or a purge fails: " + error->status.message);
    const auto* progress = std::get_if<CompactResponse>(&response.body);
    up_to_ = progress != nullptr && !progress->done ? std::optional(progress->up_to) : std::nullopt;
    if (up_to_) return again_in(now_us, 1'000);
    if (progress != nullptr) world_.mark("compactions requested");
    if (progress != nullptr && topic_.expires() && random_.one_in(4))
        purges_below_ = Offset{random_.below(progress->up_to.value + 1)};
    node_ = random_.index(world_.nodes);
    again_in(now_us, random_.magnitude(100'000, 3'000'000));
}

void hide_horizon(node::SendPeer& send) {
    auto envelope = node::decode_peer_envelope(send.header);
    if (!envelope || envelope->kind != node::PeerKind::chunks) return;
    std::vector<node::Chunk> chunks = node::decode_chunks(envelope->payload).value();
    for (node::Chunk& chunk : chunks) {
        if (chunk.mark) chunk.mark->horizon = {};
    }
    Buffer payload;
    node::encode_chunks(chunks, payload);
    envelope->payload = payload;
    Buffer header;
    node::encode_peer_envelope(*envelope, header);
    send.header = std::move(header);
}

}  // namespace sedge::sim
