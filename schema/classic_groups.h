// The requests of classic groups, in which one member computes the assignment, as Kafka's clients do (protocol version
// 2). They are alternatives of RequestBody and ResponseBody, and follow the rules of request.h and response.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/bytes.h"
#include "schema/group_offset.h"
#include "schema/limits.h"

namespace sedge {

// In a commit_offsets with `classic`, it deletes the partition's committed offset.
inline constexpr Offset kNoCommittedOffset{UINT64_MAX};

// A protocol with a member's metadata for it, or a member with its assignment. The nodes do not interpret the bytes.
struct NamedBytes {
    std::string_view name;
    ByteView bytes{};
};

// "join_group": waits until the group's next generation is formed.
struct JoinGroupRequest {
    std::string_view group;
    std::string_view member{};    // empty for a new member
    std::string_view instance{};  // the name of a static member
    std::string_view protocol_type{};
    std::vector<NamedBytes> protocols{};  // the preferred one first
    std::uint32_t session_ms = limits::kDefaultSessionMs;
    std::uint32_t rebalance_ms = limits::kDefaultSessionMs;
    bool wants_member_id = false;  // a new member first gets its name, and then joins again with it
    std::string_view client_id{};
    std::string_view client_host{};
};

struct JoinedMember {
    std::string member;
    std::string instance{};
    Buffer metadata{};
};

struct JoinGroupResponse {
    std::string member;
    bool must_join_again = false;  // only `member` is set
    std::uint32_t generation = 0;
    std::string protocol_type{};
    std::string protocol{};
    std::string leader{};
    std::vector<JoinedMember> members{};  // only for the leader
};

// "sync_group": waits until the leader has sent the assignments.
struct SyncGroupRequest {
    std::string_view group;
    std::string_view member{};
    std::string_view instance{};
    std::uint32_t generation = 0;
    std::string_view protocol_type{};
    std::string_view protocol{};
    std::vector<NamedBytes> assignments{};
};

struct SyncGroupResponse {
    std::string protocol_type;
    std::string protocol{};
    Buffer assignment{};
};

// "classic_heartbeat"
struct ClassicHeartbeatRequest {
    std::string_view group;
    std::string_view member{};
    std::string_view instance{};
    std::uint32_t generation = 0;
};

// "leave_group": names the member, its instance, or both.
struct LeaveGroupRequest {
    std::string_view group;
    std::string_view member{};
    std::string_view instance{};
};

// "delete_offsets": for groups of either kind.
struct DeleteOffsetsRequest {
    std::string_view group;
    std::vector<NamedPartition> partitions{};
};

// What describe_group tells of a classic group's member beside GroupMemberInfo.
struct ClassicMemberInfo {
    std::string client_id;
    std::string client_host{};
    Buffer metadata{};
    Buffer assignment{};
};

// What describe_group and list_groups tell of a classic group.
struct ClassicGroupInfo {
    std::string protocol_type;
    std::string protocol{};
    std::string state{};  // "empty", "joining", "syncing" or "stable"
    std::uint32_t generation = 0;
};

}  // namespace sedge
