// What a client knows of its mesh: the nodes, and who leads and keeps which partition. Pure: no sockets, no clock. Internal to libsedge.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/produce/topic_shape.h"
#include "schema/ids.h"
#include "schema/response.h"

namespace sedge {

using Labels = std::vector<std::pair<std::string, std::string>>;

class MeshMap {
  public:
    struct Node {
        std::string name;
        std::string address;   // "host:port"
        bool is_down = false;  // the mesh calls it dead, or it has left
        Labels labels;
        bool is_suspect = false;
    };

    // The topics that the map is to show. False: it was wanted before.
    bool want(std::string_view topic) { return wanted_.emplace(topic).second; }
    const std::set<std::string, std::less<>>& wanted() const { return wanted_; }
    // The answer to a question about all of them; it replaces what was known.
    void learn(const MetadataResponse& metadata);
    // A wanted topic that the mesh does not have.
    bool is_missing(std::string_view topic) const { return missing_.contains(topic); }
    // No partitions: the topic is not known.
    TopicShape shape_of(std::string_view topic) const;
    // Of all wanted topics.
    std::size_t partition_count() const { return partition_count_; }
    // Every partition of every topic that is wanted has a leader.
    bool is_complete() const { return is_complete_; }

    // Whoever answered hears of a majority of the voters. Otherwise it may be cut off from a mesh that goes on without it.
    bool sees_majority() const { return sees_majority_; }

    const std::vector<Node>& nodes() const { return nodes_; }
    // Each of these is nullptr if nobody is known, and lives until the next learn().
    const Node* find(std::string_view name) const;
    const Node* leader(std::string_view topic, PartitionIndex partition) const;
    // The in-sync replica that shares the most labels with the reader, counted from the reader's first one on: they go from the wide to the
    // narrow (site, rack). The leader, if none shares more than it does.
    const Node* nearest(std::string_view topic, PartitionIndex partition, const Labels& labels) const;

  private:
    static constexpr std::size_t kNobody = SIZE_MAX;
    struct Replicas {
        std::size_t leader = kNobody;      // in nodes_
        std::vector<std::size_t> in_sync;  // in the order of placement, which differs from partition to partition
    };
    struct Topic {
        TopicId id;
        std::vector<Replicas> partitions;
    };
    std::size_t place_of(std::string_view name) const;
    const Replicas* replicas_of(std::string_view topic, PartitionIndex partition) const;

    std::set<std::string, std::less<>> wanted_, missing_;
    std::vector<Node> nodes_;
    std::map<std::string, Topic, std::less<>> topics_;
    std::size_t partition_count_ = 0;
    bool is_complete_ = false;
    bool sees_majority_ = true;
};

}  // namespace sedge
