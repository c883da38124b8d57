// The topics that a restored topic descends from. `sedge restore` gives a topic a new id and keeps its offsets, so
// links and MQTT sessions need this to go on where they were.
//
// It is the topic setting `restored_from`, which only a description for reading or writing lists.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/origin_history.h"
#include "schema/response.h"

namespace sedge {

inline constexpr std::string_view kRestoredFrom = "restored_from";
inline constexpr std::string_view kNoAncestors = "none";  // as its value
inline constexpr std::size_t kMaxAncestors = 4;
inline constexpr std::size_t kMaxAncestorBytes = 8U << 10U;  // of the value

// The epochs of a log before its last one, oldest first, each with its end. The first entry stands for all earlier
// records too.
using PastEpochs = std::vector<EpochEnd>;
// For a reader that has reached `reached`, and meets a batch of the epoch `next`.
void note_epoch(PastEpochs& past, EpochEnd reached, Epoch next);

struct TopicAncestor {
    std::string mesh_id;
    TopicId id{};
    std::uint64_t restored_ms = 0;
    // By partition: the topic has the ancestor's records below this end, and the last of them had this epoch.
    std::vector<EpochEnd> ends{};
    std::vector<PastEpochs> pasts{};  // by partition; it may be shorter

    EpochEnd end_of(PartitionIndex partition) const {
        return partition.value < ends.size() ? ends[partition.value] : EpochEnd{};
    }
    // The past, and then the end.
    std::vector<EpochEnd> epochs_of(PartitionIndex partition) const;
    bool operator==(const TopicAncestor&) const = default;
};
// The newest first.
using TopicAncestors = std::vector<TopicAncestor>;

// "MESH:ID:TIME:END.EPOCH,END.EPOCH", with ';' between ancestors. A partition's past precedes its end, with '/'
// between.
std::string format_ancestors(const TopicAncestors& ancestors);
// The same within the limits: it gives up the oldest epochs, and then the oldest ancestors. The very first one
// stays if two fit, since links name shipped lines after its mesh.
std::string format_ancestors_to_fit(TopicAncestors ancestors);
// nullopt if the text is malformed, or exceeds a limit.
std::optional<TopicAncestors> parse_ancestors(std::string_view text);
// Of a topic that was described with an operation.
TopicAncestors ancestors_of(const TopicInfo& topic);
// The records from `offset` on that one epoch of the oldest ancestor with them has written. Its source is 0 if that is
// not known, and it is empty if the record is not restored.
CopiedRange inherited_range(const TopicAncestors& ancestors, PartitionIndex partition, Offset offset);
// Where the restored records of a partition end; 0 if the topic was not restored.
inline Offset restored_end(const TopicAncestors& ancestors, PartitionIndex partition) {
    return ancestors.empty() ? Offset{} : ancestors.front().end_of(partition).end;
}

}  // namespace sedge
