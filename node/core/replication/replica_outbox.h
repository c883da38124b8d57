// Gathers the replication messages of many partitions into one message of each kind for each peer. Whenever one message
// is full, all queued messages are sent.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "node/core/log/replica_messages.h"
#include "node/core/peer/peer_sender.h"
#include "schema/limits.h"

namespace sedge::node {

class ReplicaOutbox {
  public:
    // A message is sent once it has this many frames. With a last chunk of as many, the envelope still fits.
    static constexpr std::size_t kMaxChunkFrames = limits::kMaxFramesPerMessage / 2;

    explicit ReplicaOutbox(PeerSender& peers) : peers_(peers) {}

    void add_follow(NodeId leader, Follow follow);
    void add_progress(NodeId leader, const Progress& progress);
    // `frames`: at most kMaxChunkFrames, with `bytes` in all.
    void add_chunk(NodeId follower, Chunk chunk, std::vector<SharedBytes> frames, std::size_t bytes);
    void flush();

    // A follower's incarnation has sent a request. Chunks for that node name this incarnation from now on.
    void on_request_from(NodeId follower, std::uint64_t nonce);
    // 0 if the node has sent no request.
    std::uint64_t requesting_incarnation(NodeId follower) const;

  private:
    struct Queued {
        std::vector<Follow> follows;
        std::vector<Progress> progress;
        std::vector<Chunk> chunks;
        std::vector<SharedBytes> frames;  // of `chunks`
        std::size_t chunk_bytes = 0;
    };

    PeerSender& peers_;
    std::map<NodeId, Queued> queued_;
    std::map<NodeId, std::uint64_t> requester_nonces_;
};

}  // namespace sedge::node
