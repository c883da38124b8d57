// An operator who moves partitions to any nodes, with more or fewer replicas, and redirects or cancels the moves.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/mesh/mesh_clients.h"
#include "tests/sim/mesh/mesh_placement.h"

namespace sedge::sim {

class MeshMover : public MeshClient {
  public:
    // `is_damaged`: some disk has flipped bits in the partition. A move that drops replicas could then drop the last
    // intact copy before anybody knows, which Sedge does not promise to survive.
    MeshMover(Random random, ClientWorld& world, const MeshPlacement& placement, std::vector<std::string> topics,
              std::function<bool(const PartitionId&)> is_damaged);
    bool is_idle() const override { return true; }
    // From now on it also adds partitions, and changes topics' numbers of replicas.
    void alter_topics_too() { alters_topics_ = true; }
    // True if a request about the partition is unanswered, and may still be carried out.
    bool may_move(const PartitionId& partition, std::uint64_t now_us) const;

  private:
    void ask(std::uint64_t now_us) override;
    void on_response(std::uint64_t now_us, const Response& response) override;
    std::vector<std::string> draw_target(const node::TopicDescription& topic, PartitionIndex partition);
    void alter(std::uint64_t now_us, const node::TopicDescription& topic);
    void note_request(std::uint64_t now_us, const node::TopicDescription& topic,
                      std::optional<PartitionIndex> partition);

    const MeshPlacement& placement_;
    const std::vector<std::string> topics_;
    const std::function<bool(const PartitionId&)> is_damaged_;
    bool alters_topics_ = false;
    struct Unanswered {
        std::string topic;                        // a late request meets whichever topic has the name
        std::optional<PartitionIndex> partition;  // absent: all
        std::uint64_t sent_us = 0;
    };
    std::map<std::uint64_t, Unanswered> unanswered_;  // by correlation id
};

}  // namespace sedge::sim
