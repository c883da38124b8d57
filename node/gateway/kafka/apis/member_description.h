// A native group's members and their partitions, as the messages of Kafka's consumer protocol show them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "node/gateway/kafka/codec/writer.h"
#include "schema/kafka_members.h"

namespace sedge::gateway::kafka {

inline constexpr std::int64_t kPausedMemberEpoch = -2;
inline constexpr std::string_view kUniformAssignor = "uniform", kRangeAssignor = "range";

// Writes the names of the topics too, if they are given.
void write_member_partitions(KafkaWriter& out, ArrayField field, const std::vector<MemberPartitions>& topics);

// The fields of a group in ConsumerGroupDescribe, from its state to its members.
void write_consumer_group(KafkaWriter& out, const DescribeMembersResponse& group);
// An estimate of its memory.
std::size_t consumer_group_bytes(const DescribeMembersResponse& group);

}  // namespace sedge::gateway::kafka
