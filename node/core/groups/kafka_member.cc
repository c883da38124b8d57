#include "node/core/groups/kafka_member.h"

#include <algorithm>
#include <string>

#include "node/core/groups/group_store.h"
#include "node/core/groups/subscriptions.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/topics/topic_pattern.h"

namespace sedge::node {
namespace {

constexpr std::size_t kMaxClientTextBytes = 249;

Status check_consumer_fields(const ConsumerHeartbeatRequest& request) {
    if (request.member.empty()) return {ErrorCode::bad_request, "the member's id is empty"};
    for (const auto& list : {request.topics, request.patterns}) {
        if (!list) continue;
        for (const std::string_view topic : *list)
            if (Status status = check_subscription(topic); !status.ok()) return status;
    }
    if (Status status = check_regex(request.regex); !status.ok()) return status;
    return request.instance.empty() ? Status() : check_free_name(request.instance, "the name of an instance");
}

Status check_consumer_join(const ConsumerGroup& group, const ConsumerHeartbeatRequest& request) {
    if (!request.rebalance_ms || (!request.topics && !request.patterns))
        return {ErrorCode::bad_request, "a member that joins must give its subscription and its rebalance timeout"};
    if (!group.classic.members.empty()) {
        return {ErrorCode::rebalancing, "group '" + printable(request.group) +
                                            "' has members with group.protocol=classic; this consumer waits until "
                                            "the last of them has left"};
    }
    const GroupMember* known = group.members.find(request.member);
    if (known != nullptr && (!known->kafka || known->instance != request.instance))
        return {ErrorCode::bad_request, "another member of the group has this id"};
    const std::string* holder = group.members.holder_of(request.instance);
    if (known != nullptr || holder == nullptr) return {};
    const GroupMember& predecessor = *group.members.find(*holder);
    if (predecessor.is_paused()) return {};
    // A native member does not announce that it stops, so any successor fences it.
    if (!predecessor.kafka)
        return std::ranges::count(predecessor.former_ids, request.member) > 0 ? instance_fenced(request.instance)
                                                                              : Status();
    return {ErrorCode::group_in_use, "another process is instance '" + printable(request.instance) + "' of group '" +
                                         printable(request.group) + "'; stop it, or wait until its session has ended"};
}

std::set<PartitionId> held_among(const GroupMember& member, const std::vector<MemberPartitions>& reported) {
    std::set<PartitionId> held;
    for (const MemberPartitions& topic : reported) {
        for (const PartitionIndex index : topic.partitions) {
            const PartitionId id{topic.topic_id, index};
            if (member.assigned.contains(id) || member.letting_go.contains(id)) held.insert(id);
        }
    }
    return held;
}

}  // namespace

Status check_consumer_heartbeat(const ConsumerGroup& group, const ConsumerHeartbeatRequest& request) {
    if (Status status = check_consumer_fields(request); !status.ok()) return status;
    if (request.epoch == 0 && !request.leave) return check_consumer_join(group, request);
    const GroupMember* known = group.members.find(request.member);
    if (known == nullptr && request.leave) return {};  // a repetition
    if (known == nullptr && group.members.holder_of(request.instance) != nullptr)
        return instance_fenced(request.instance);
    if (known == nullptr || !known->kafka) return unknown_group_member(request.group);
    if (request.leave || (request.epoch <= known->epoch && !known->is_paused())) return {};
    return {ErrorCode::stale_generation, "the member does not have this epoch; join again"};
}

GroupMember after_heartbeat(GroupMember member, const ConsumerHeartbeatRequest& request) {
    KafkaMember kafka = member.kafka.value_or(KafkaMember());
    if (request.leave) {
        kafka.is_paused = true;
        kafka.reported.clear();
    } else {
        if (request.epoch == 0) {
            kafka = {.client_id = printable(request.client_id.substr(0, kMaxClientTextBytes)),
                     .client_host = printable(request.client_host.substr(0, kMaxClientTextBytes)),
                     .wants_ranges = request.wants_ranges};
            member.instance = request.instance;
            member.session_ms = request.session_ms;
        } else if (request.owned) {
            kafka.reported = held_among(member, *request.owned);
            // It has given up a partition, and has not heard that it may keep it. If that is revoked again, the member
            // has nothing new to report, so the partition counts as one that it has never heard of.
            for (auto& [id, since] : member.assigned) {
                if (request.epoch < member.epoch && member.kafka->reported.contains(id) && !kafka.reported.contains(id))
                    since = member.epoch;
            }
        }
        if (request.topics) kafka.names = std::set<std::string>(request.topics->begin(), request.topics->end());
        if (request.patterns) {
            kafka.patterns = std::set<std::string>(request.patterns->begin(), request.patterns->end());
            kafka.regex = request.regex;
        }
        kafka.rebalance_ms = request.rebalance_ms.value_or(kafka.rebalance_ms);
    }

    const bool reads_nothing = request.leave || request.epoch == 0;
    const auto is_free = [&](const auto& each) {
        const auto& [id, since] = each;
        if (reads_nothing || since > request.epoch) return true;
        // A report with an older epoch may precede the start on that partition.
        const bool is_report_final = request.epoch == member.epoch || member.kafka->reported.contains(id);
        return request.owned && is_report_final && !kafka.reported.contains(id);
    };
    // The new epoch fences late commits of the freed partitions.
    if (std::erase_if(member.letting_go, is_free) > 0 || reads_nothing) member.epoch = 0;
    member.set_kafka(std::move(kafka));
    return member;
}

bool is_revocation_overdue(const GroupMember& member, std::uint64_t revoking_ms) {
    return member.kafka && !member.letting_go.empty() && revoking_ms > member.kafka->rebalance_ms;
}

Status revocation_overdue(std::string_view group, std::uint64_t revoking_ms) {
    return {ErrorCode::stale_generation,
            formatted("a member of group '{}' was removed, because it did not give up its partitions within {} ms; "
                      "poll more often, or raise max.poll.interval.ms",
                      printable(group), revoking_ms)};
}

}  // namespace sedge::node
