// The requests of a classic group's members: JoinGroup, SyncGroup, Heartbeat and LeaveGroup.
#include <algorithm>
#include <utility>

#include "node/gateway/kafka/apis/handlers.h"

namespace sedge::gateway::kafka {
namespace {

constexpr int kFirstJoinThatAsksForId = 4, kFirstLeaveWithList = 3;

// False if the call has ended.
bool check_group_id(KafkaCall& call) {
    if (check_free_name(call.request().text("group"), "group").ok()) return true;
    call.respond_with(KafkaError::invalid_group_id);
    return false;
}

std::uint32_t generation_of(const KafkaFields& fields) {
    return static_cast<std::uint32_t>(std::max<std::int64_t>(fields.number("generation"), 0));
}

std::vector<NamedBytes> named_bytes_of(const std::vector<KafkaFields>& items, BytesField name, BytesField bytes) {
    std::vector<NamedBytes> all;
    all.reserve(items.size());
    for (const KafkaFields& item : items) all.push_back({item.text(name), item.bytes(bytes)});
    return all;
}

// The mesh takes no further group, or the group no further member. Clients show this error to their application.
KafkaError join_error(const Status& status) {
    return status.code == ErrorCode::invalid_config ? KafkaError::group_max_size_reached : group_error(status);
}

void write_joined(KafkaWriter& out, const JoinGroupResponse& joined) {
    if (joined.must_join_again) {
        out.error(KafkaError::member_id_required);
        return out.text("member", joined.member);
    }
    out.number("generation", joined.generation);
    out.text("protocol_type", joined.protocol_type);
    out.text("protocol", joined.protocol);
    out.text("leader", joined.leader);
    out.text("member", joined.member);
    out.array("members", joined.members, [](KafkaWriter& item, const JoinedMember& member) {
        item.text("member", member.member);
        item.text("instance", member.instance);
        item.bytes("metadata", member.metadata);
    });
}

struct LeavingMember {
    LeaveGroupRequest request;
    KafkaError error = KafkaError::none;
};

void respond_to_leave(KafkaCall& call, const std::vector<LeavingMember>& members) {
    for (const LeavingMember& member : members) {
        const bool is_about_group = member.error == KafkaError::coordinator_not_available ||
                                    member.error == KafkaError::group_authorization_failed;
        if (is_about_group || call.version() < kFirstLeaveWithList) return call.respond_with(member.error);
    }
    call.respond([&members](KafkaWriter& out) {
        out.array("members", members, [](KafkaWriter& item, const LeavingMember& member) {
            item.text("member", member.request.member);
            item.text("instance", member.request.instance);
            item.error(member.error);
        });
    });
}

}  // namespace

void serve_join_group(KafkaCall& call) {
    if (!check_group_id(call)) return;
    const KafkaFields& fields = call.request();
    const std::int64_t session_ms = fields.number("session_ms"), rebalance_ms = fields.number("rebalance_ms");
    if (session_ms < limits::kMinSessionMs || session_ms > limits::kMaxSessionMs) {
        return call.respond_with(KafkaError::invalid_session_timeout);
    }
    JoinGroupRequest request{fields.text("group"), fields.text("member"), fields.text("instance"),
                             fields.text("protocol_type"),
                             named_bytes_of(fields.items("protocols"), "name", "metadata")};
    request.session_ms = static_cast<std::uint32_t>(session_ms);
    request.rebalance_ms = static_cast<std::uint32_t>(rebalance_ms < 0 ? session_ms : rebalance_ms);
    request.wants_member_id = call.version() >= kFirstJoinThatAsksForId && request.instance.empty();
    request.client_id = call.client_id();
    request.client_host = call.session().client_host;
    call.send(std::move(request), [&call](const Reply& reply) {
        call.respond([&](KafkaWriter& out) {
            if (const auto* const joined = std::get_if<JoinGroupResponse>(&reply.body)) {
                return write_joined(out, *joined);
            }
            out.error(join_error(reply.status()));
            out.text("member", call.request().text("member"));
        });
    });
}

void serve_sync_group(KafkaCall& call) {
    if (!check_group_id(call)) return;
    const KafkaFields& fields = call.request();
    SyncGroupRequest request{fields.text("group"),
                             fields.text("member"),
                             fields.text("instance"),
                             generation_of(fields),
                             fields.text("protocol_type"),
                             fields.text("protocol"),
                             named_bytes_of(fields.items("assignments"), "member", "assignment")};
    call.send(std::move(request), [&call](const Reply& reply) {
        const auto* const synced = std::get_if<SyncGroupResponse>(&reply.body);
        if (synced == nullptr) return call.respond_with(group_error(reply.status()));
        call.respond([synced](KafkaWriter& out) {
            out.text("protocol_type", synced->protocol_type);
            out.text("protocol", synced->protocol);
            out.bytes("assignment", synced->assignment);
        });
    });
}

void serve_heartbeat(KafkaCall& call) {
    if (!check_group_id(call)) return;
    const KafkaFields& fields = call.request();
    call.send(ClassicHeartbeatRequest{fields.text("group"), fields.text("member"), fields.text("instance"),
                                      generation_of(fields)},
              [&call](const Reply& reply) { call.respond_with(group_error(reply.status())); });
}

void serve_leave_group(KafkaCall& call) {
    if (!check_group_id(call)) return;
    const KafkaFields& fields = call.request();
    auto& members = call.hold(std::vector<LeavingMember>());
    if (call.version() < kFirstLeaveWithList) members.push_back({{fields.text("group"), fields.text("member")}});
    for (const KafkaFields& item : fields.items("members")) {
        members.push_back({{fields.text("group"), item.text("member"), item.text("instance")}});
    }
    const auto leave = [&call, &members](std::size_t index, const KafkaCall::Task& done) {
        call.send(members[index].request, [&member = members[index], done](const Reply& reply) {
            const Status status = reply.status();
            member.error = status.code == ErrorCode::bad_request ? KafkaError::unknown_member_id : group_error(status);
            done();
        });
    };
    call.for_each(members.size(), leave, [&call, &members] { respond_to_leave(call, members); });
}

}  // namespace sedge::gateway::kafka
