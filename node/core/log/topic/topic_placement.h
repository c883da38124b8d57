// The partitions of a topic that are not where its ring puts them. Read and edit it through placement.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace sedge {
class MsgpackReader;
class MsgpackWriter;
}  // namespace sedge

namespace sedge::node {

// The most nodes that hold a log of one partition. Only a move that is redirected can come near it.
inline constexpr std::size_t kMaxHolders = 16;

struct PartitionPlacement {
    std::vector<std::string> holders;   // during a move: the replicas before it, then all that were added since
    std::vector<std::string> target{};  // empty unless the partition moves
    std::uint32_t before = 0;           // how many of `holders` were replicas before the move
    std::uint64_t rate = 0;             // of the move, in bytes per second; 0: each node's own
    std::uint32_t version = 0;          // rises when a move begins, changes or ends
    std::uint32_t abandoned_at = 0;     // the version that gave up the records, until that move has ended
    bool has_register = false;          // the partition has or had several holders, so its leader is elected
    bool is_first_move = false;         // it had no register before this move: only holders.front() may found it
    // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 takes the generated comparisons with 0 for pointers.
    auto operator<=>(const PartitionPlacement&) const = default;
};

struct TopicPlacement {
    std::uint64_t version = 0;        // rises with every change; 0: the ring says all
    std::uint32_t ring_replicas = 0;  // replicas of a partition without an exception; 0: those of the topic
    std::map<std::uint32_t, PartitionPlacement> exceptions{};  // by partition
    bool operator==(const TopicPlacement&) const = default;
};

// Each name and each distinct exception is written once, so a partition mostly takes one byte.
void write_placement(MsgpackWriter& writer, const TopicPlacement& placement);
bool read_placement(MsgpackReader& reader, std::uint32_t partitions, TopicPlacement& placement);
// An upper bound for what the encoding can grow by while its moves end one by one.
std::size_t placement_growth_bytes(const TopicPlacement& placement);

}  // namespace sedge::node
