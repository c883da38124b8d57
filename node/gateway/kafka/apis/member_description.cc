#include "node/gateway/kafka/apis/member_description.h"

#include <algorithm>
#include <array>

#include "node/gateway/kafka/apis/offsets_topic.h"
#include "node/gateway/kafka/apis/topic_lookup.h"

namespace sedge::gateway::kafka {
namespace {

std::vector<MemberPartitions> partitions_held_by(const MemberDescription& member) {
    std::vector<MemberPartitions> held = member.assigned;
    for (const MemberPartitions& each : member.revoked) {
        const auto same = std::ranges::find(held, each.topic_id, &MemberPartitions::topic_id);
        if (same == held.end()) {
            held.push_back(each);
        } else {
            same->partitions.insert(same->partitions.end(), each.partitions.begin(), each.partitions.end());
        }
    }
    return held;
}

void write_consumer_member(KafkaWriter& out, const MemberDescription& member) {
    out.text("member", member.member);
    out.text("instance", member.instance);
    out.number("epoch", member.is_paused ? kPausedMemberEpoch : static_cast<std::int64_t>(member.epoch));
    out.text("client_id", member.client_host.empty() ? "sedge" : member.client_id);
    out.text("client_host", member.client_host);
    out.array("names", member.topics,
              [](KafkaWriter& item, const std::string& name) { item.text("name", kafka_topic_name(name)); });
    out.text("regex", member.regex);
    write_member_partitions(out, "assignment", partitions_held_by(member));
    write_member_partitions(out, "target", member.assigned);
}

}  // namespace

void write_member_partitions(KafkaWriter& out, ArrayField field, const std::vector<MemberPartitions>& topics) {
    out.array(field, std::array{0}, [&topics](KafkaWriter& assignment, int) {
        assignment.array("topics", topics, [](KafkaWriter& topic, const MemberPartitions& each) {
            write_topic_id(topic, each.topic_id);
            if (!each.topic.empty()) topic.text("name", kafka_topic_name(each.topic));
            topic.array("partitions", each.partitions,
                        [](KafkaWriter& item, PartitionIndex index) { item.number("index", index.value); });
        });
    });
}

void write_consumer_group(KafkaWriter& out, const DescribeMembersResponse& group) {
    const bool is_stable = std::ranges::all_of(group.members, [](const auto& each) { return each.revoked.empty(); });
    const std::string_view state = is_stable ? "Stable" : "Reconciling";
    out.text("state", group.members.empty() ? "Empty" : state);
    out.count("epoch", group.epoch);
    out.count("assignment_epoch", group.epoch);
    out.text("assignor", group.has_ranges ? kRangeAssignor : kUniformAssignor);
    out.array("members", group.members, write_consumer_member);
}

std::size_t consumer_group_bytes(const DescribeMembersResponse& group) {
    constexpr std::size_t kNameBytes = 256, kNamesOfMember = 4;
    std::size_t bytes = 0;
    for (const MemberDescription& member : group.members) {
        bytes += kNameBytes * (kNamesOfMember + member.topics.size()) + member.regex.size();
        for (const std::vector<MemberPartitions>* list : {&member.assigned, &member.revoked})
            for (const MemberPartitions& each : *list)
                bytes += kNameBytes + each.partitions.size() * sizeof(PartitionIndex);
    }
    return bytes;
}

}  // namespace sedge::gateway::kafka
