#include "node/core/replication/replica_outbox.h"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <utility>

#include "node/core/base/mesh_limits.h"

namespace sedge::node {
namespace {

// A follower's message must fit one frame even if thousands of partitions with long epoch histories report at once.
constexpr std::size_t kMaxReportsPerMessage = 256;
static_assert(kMaxReportsPerMessage <= replica_limits::kMaxPerMessage);
// The most that one step of a leader epoch history takes when it is encoded.
constexpr std::size_t kEncodedStepBytes = 16;

}  // namespace

void ReplicaOutbox::add_follow(NodeId leader, Follow follow) {
    auto& follows = queued_[leader].follows;
    follows.push_back(std::move(follow));
    if (follows.size() >= kMaxReportsPerMessage) flush();
}

void ReplicaOutbox::add_progress(NodeId leader, const Progress& progress) {
    auto& reports = queued_[leader].progress;
    reports.push_back(progress);
    if (reports.size() >= kMaxReportsPerMessage) flush();
}

void ReplicaOutbox::add_chunk(NodeId follower, Chunk chunk, std::vector<SharedBytes> frames, std::size_t bytes) {
    assert(frames.size() == chunk.frames && frames.size() <= kMaxChunkFrames);
    // A message arrives only as a whole, and a large one takes long on a slow link.
    if (bytes > 0 && queued_[follower].chunk_bytes + bytes > mesh_limits::kPeerMessageBytes) flush();
    Queued& queued = queued_[follower];
    queued.chunk_bytes +=
        bytes + chunk.producers.size() + (chunk.lineage ? chunk.lineage->steps().size() * kEncodedStepBytes : 0);
    std::ranges::move(frames, std::back_inserter(queued.frames));
    queued.chunks.push_back(std::move(chunk));
    if (queued.chunk_bytes >= mesh_limits::kPeerMessageBytes ||
        queued.chunks.size() >= replica_limits::kMaxPerMessage || queued.frames.size() >= kMaxChunkFrames) {
        flush();
    }
}

void ReplicaOutbox::flush() {
    for (auto& [node, queued] : queued_) {
        Buffer payload;
        if (!queued.follows.empty()) {
            encode_follows(queued.follows, payload);
            peers_.send(node, PeerKind::follow, payload);
        }
        if (!queued.progress.empty()) {
            payload.clear();
            encode_progress(queued.progress, payload);
            peers_.send(node, PeerKind::progress, payload);
        }
        if (!queued.chunks.empty()) {
            payload.clear();
            encode_chunks(queued.chunks, payload);
            peers_.send(node, PeerKind::chunks, payload, std::move(queued.frames), requesting_incarnation(node));
        }
    }
    queued_.clear();
}

void ReplicaOutbox::on_request_from(NodeId follower, std::uint64_t nonce) {
    // The queued chunks respond to the previous incarnation.
    if (requesting_incarnation(follower) != nonce) flush();
    requester_nonces_[follower] = nonce;
}

std::uint64_t ReplicaOutbox::requesting_incarnation(NodeId follower) const {
    const auto found = requester_nonces_.find(follower);
    return found == requester_nonces_.end() ? 0 : found->second;
}

}  // namespace sedge::node
