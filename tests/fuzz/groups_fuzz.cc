// Records of the consumer groups' topic, as a new coordinator reads them.
#include "node/core/groups/group_records.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    constexpr std::string_view kName = "group";
    node::ConsumerGroups groups;
    const bool makes_sense = node::apply_group_record(groups, kName, fuzz_bytes(data, size));
    if (groups.empty()) return 0;
    fuzz_require(makes_sense, "what makes no sense changes nothing");

    // What was read and is written again says the same.
    const node::ConsumerGroup& group = groups.at(std::string(kName));
    const std::vector<std::pair<PartitionId, ReadPosition>> offsets(group.committed.begin(), group.committed.end());
    node::ConsumerGroups again;
    fuzz_require(node::apply_group_record(again, kName, node::encode_members_record(group.members)));
    fuzz_require(node::apply_group_record(again, kName, node::encode_offsets_record(offsets)));
    fuzz_require(again.size() == 1 && again.begin()->second.members == group.members && again.begin()->second.committed == group.committed);
    return 0;
}
