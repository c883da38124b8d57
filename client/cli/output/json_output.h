// JSON that `sedge --json` prints. All of it in one file, so that nlohmann's header is read once.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/commands/totals.h"
#include "client/consumer.h"
#include "client/producer.h"
#include "schema/response.h"

namespace sedge::cli {

// How far a group has read a partition.
struct GroupLag {
    std::string topic;
    PartitionIndex partition;
    std::optional<Offset> committed;
    std::optional<Offset> end;  // absent: nobody leads it at the moment
    std::string member;         // who reads it; empty: nobody
    std::string metadata{};     // of the commit

    std::optional<std::uint64_t> lag() const {
        return committed && end ? std::optional(end->value - std::min(end->value, committed->value)) : std::nullopt;
    }
};

// One document each, with its newline.
std::string json_of(const std::vector<TopicInfo>& topics, const Totals& bytes);
std::string json_of(const TopicInfo& topic, std::optional<bool> is_created = std::nullopt);
std::string json_of(const ClusterInfoResponse& cluster, std::uint64_t moves = 0);
std::string json_of(const ClusterHealthResponse& health);
std::string json_of(const ForceQuorumResponse& forced, const std::vector<HealthProblem>& remains);
std::string json_of_voters(const ClusterInfoResponse& cluster);
std::string json_of_deleted(std::string_view topic);
std::string json_of(const std::vector<GroupSummary>& groups, const Totals& lags);
std::string json_of(std::string_view group, const DescribeGroupResponse& description, const std::vector<GroupLag>& lags);
std::string json_of_seek(std::string_view group, const std::vector<CommittedOffset>& offsets, bool is_dry_run);
std::string json_of_deleted_group(std::string_view group);
std::string json_of_recovered(std::string_view topic, const std::vector<RecoveredPartition>& partitions);
// One line each, appended.
void append_json(const ConsumerRecord& record, std::string& out);
void append_json(const Delivery& delivery, std::string& out);

}  // namespace sedge::cli
