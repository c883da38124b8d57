#include "client/cli/sites/pulled_commands.h"

#include "client/cli/sites/ticket.h"
#include "schema/support/format.h"

namespace sedge::cli {

Result<Offset> pulled_until(backup::MeshCalls& calls, const std::string& site, PartitionIndex partition) {
    const std::string group = formatted("{}{}/{}", kPullGroupPrefix, site, kUplinkName);
    const Reply reply = calls.call({}, DescribeGroupRequest{group});
    if (reply.status.code == ErrorCode::unknown_group) return Offset{};
    if (!reply.status.ok()) return reply.status;
    for (const CommittedOffset& each : std::get<DescribeGroupResponse>(reply.body).offsets) {
        if (each.topic == kDownTopic && each.partition == partition) return each.offset;
    }
    return Offset{};
}

Result<std::uint64_t> count_waiting_commands(backup::MeshCalls& calls, const std::string& site) {
    const Reply described = calls.call({}, DescribeTopicRequest{kDownTopic});
    if (!described.status.ok()) return described.status;
    const std::string prefix = site + "/";
    std::uint64_t count = 0;
    for (const PartitionInfo& each : std::get<TopicResponse>(described.body).topic.partitions) {
        Result<Offset> position = pulled_until(calls, site, each.partition);
        if (!position.ok()) return position.status();
        const Status status =
            calls.read_to_end({std::string(kDownTopic), each.partition}, *position, [&](const RecordView& record) {
                if (as_text(record.key.value_or(ByteView())).starts_with(prefix)) ++count;
            });
        if (!status.ok()) return status;
    }
    return count;
}

}  // namespace sedge::cli
