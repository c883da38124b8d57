#include <algorithm>
#include <array>

#include "schema/access_codec.h"
#include "schema/field_tables.h"
#include "schema/field_writer.h"
#include "schema/request.h"

namespace sedge {
namespace {

// In the order of RequestBody.
constexpr std::array<std::string_view, 51> kApiNames = {
    "hello",   "metadata", "create_topic", "alter_topic",  "delete_topic",  "describe_topic",
    "produce", "fetch",    "list_offsets", "cluster_info", "cluster_health", "recover_topic",
    "group_heartbeat", "commit_offsets", "list_groups", "describe_group", "delete_group",
    "add_user", "alter_user", "remove_user", "list_users", "add_permission", "remove_permission",
    "move_partition", "cancel_moves", "list_moves", "rebalance", "drain_node", "remove_node", "force_quorum", "purge",
    "skip_offsets", "diagnostics", "produce_many", "fetch_many", "compact", "init_transactions", "add_to_transaction", "end_transaction",
    "list_transactions", "abort_transaction", "join_group", "sync_group", "classic_heartbeat", "leave_group", "delete_offsets",
    "create_link", "alter_link", "delete_link", "list_links", "origin_cursors"};
static_assert(kApiNames.size() == std::variant_size_v<RequestBody>);

struct RequestFieldsWriter : FieldWriter {
    Buffer& out;

    void operator()(const codec::HasFields auto& request) { codec::write_value(writer, request); }
    void operator()(const HelloRequest&) { writer.map(0); }
    void operator()(const ClusterInfoRequest&) { writer.map(0); }
    void operator()(const ClusterHealthRequest&) { writer.map(0); }
    void operator()(const MetadataRequest& request) {
        writer.map(request.after ? 2 : 1);
        if (request.after) field("after", *request.after);
        writer.str("topics");
        writer.array(static_cast<std::uint32_t>(request.topics.size()));
        for (const auto topic : request.topics) writer.str(topic);
    }
    void operator()(const CreateTopicRequest& request) {
        writer.map(request.replicas == kDefaultReplicas ? 3 : 4);
        field("topic", request.topic);
        field("partitions", request.partitions);
        if (request.replicas != kDefaultReplicas) field("replicas", request.replicas);
        pairs("config", request.config);
    }
    void operator()(const AlterTopicRequest& request) {
        writer.map(2);
        field("topic", request.topic);
        pairs("config", request.config);
    }
    void operator()(const DeleteTopicRequest& request) {
        writer.map(1);
        field("topic", request.topic);
    }
    void operator()(const DescribeTopicRequest& request) {
        writer.map(request.operation ? 2 : 1);
        field("topic", request.topic);
        if (request.operation) field("operation", to_string(*request.operation));
    }
    void operator()(const RecoverTopicRequest& request) {
        writer.map(2u + request.partition.has_value() + request.damaged);
        field("topic", request.topic);
        if (request.partition) field("partition", request.partition->value);
        flag("accept_loss", request.accept_loss);
        if (request.damaged) flag("damaged", true);
    }
    void operator()(const ProduceRequest& request) {
        const bool has_acks = request.acks != Acks::all;
        writer.map(1u + request.partition.has_value() + has_acks + request.merge_answers + request.key.has_value() + request.value.has_value() +
                   request.timestamp_ms.has_value() + request.headers.has_value() + request.at_offset.has_value());
        field("topic", request.topic);
        if (request.partition) field("partition", request.partition->value);
        if (has_acks) field("acks", request.acks == Acks::none ? 0u : 1u);
        if (request.merge_answers) flag("merge", true);
        if (request.at_offset) field("at_offset", request.at_offset->value);
        if (request.key) blob("key", *request.key);
        if (request.timestamp_ms) field("timestamp_ms", *request.timestamp_ms);
        if (request.headers) {
            writer.str("headers");
            out.insert(out.end(), request.headers->begin(), request.headers->end());
        }
        if (request.value) blob("value", *request.value);
    }
    void operator()(const FetchRequest& request) {
        writer.map(6u + request.any_replica + request.isolation.has_value() + request.as_stored);
        isolation(request.isolation);
        if (request.as_stored) flag("as_stored", true);
        field("topic", request.topic);
        field("partition", request.partition.value);
        field("offset", request.offset.value);
        field("max_bytes", request.max_bytes);
        field("max_wait_ms", request.max_wait_ms);
        flag("plain", request.plain);
        if (request.any_replica) flag("any_replica", true);
    }
    void operator()(const ListOffsetsRequest& request) {
        writer.map(3u + request.any_replica + request.isolation.has_value());
        isolation(request.isolation);
        field("topic", request.topic);
        field("partition", request.partition.value);
        if (request.at == ListOffsetsRequest::At::time)
            field("at", request.timestamp_ms);
        else
            field("at", request.at == ListOffsetsRequest::At::start ? "start" : "end");
        if (request.any_replica) flag("any_replica", true);
    }

    void operator()(const GroupHeartbeatRequest& request) {
        writer.map(5u + request.topics.has_value() + request.leave + !request.instance.empty());
        if (!request.instance.empty()) field("instance", request.instance);
        field("group", request.group);
        field("member", request.member);
        field("epoch", request.epoch);
        if (request.topics) {
            writer.str("topics");
            writer.array(static_cast<std::uint32_t>(request.topics->size()));
            for (const auto topic : *request.topics) writer.str(topic);
        }
        field("session_ms", request.session_ms);
        field("max_wait_ms", request.max_wait_ms);
        if (request.leave) flag("leave", true);
    }
    void operator()(const CommitOffsetsRequest& request) {
        writer.map(2u + 2u * !request.member.empty() + request.rewind + request.is_classic + !request.instance.empty());
        if (request.is_classic) flag("classic", true);
        if (!request.instance.empty()) field("instance", request.instance);
        field("group", request.group);
        if (!request.member.empty()) {
            field("member", request.member);
            field("epoch", request.epoch);
        }
        writer.str("offsets");
        codec::write_value(writer, request.offsets);
        if (request.rewind) flag("rewind", true);
    }
    void operator()(const ListGroupsRequest&) { writer.map(0); }
    void operator()(const DescribeGroupRequest& request) {
        writer.map(1);
        field("group", request.group);
    }
    void operator()(const DeleteGroupRequest& request) {
        writer.map(1);
        field("group", request.group);
    }

    void operator()(const AddUserRequest& request) { user_fields(request); }
    void operator()(const AlterUserRequest& request) { user_fields(request); }
    void operator()(const RemoveUserRequest& request) {
        writer.map(1);
        field("user", request.user);
    }
    void operator()(const ListUsersRequest& request) {
        writer.map(0u + !request.user.empty() + !request.after.empty() + request.with_passwords);
        if (request.with_passwords) flag("with_passwords", true);
        if (!request.user.empty()) field("user", request.user);
        if (!request.after.empty()) field("after", request.after);
    }
    void operator()(const AddPermissionRequest& request) { permission_fields(request); }
    void operator()(const RemovePermissionRequest& request) { permission_fields(request); }

    void operator()(const MovePartitionRequest& request) {
        writer.map(4);
        field("topic", request.topic);
        field("partition", request.partition.value);
        writer.str("to");
        writer.array(static_cast<std::uint32_t>(request.to.size()));
        for (const auto node : request.to) writer.str(node);
        field("rate", request.rate);
    }
    void operator()(const CancelMovesRequest& request) {
        writer.map(0u + request.of_topic.has_value() + request.partition.has_value());
        if (request.of_topic) field("topic", *request.of_topic);
        if (request.partition) field("partition", request.partition->value);
    }
    void operator()(const ListMovesRequest&) { writer.map(0); }
    void operator()(const RebalanceRequest& request) {
        writer.map(2);
        flag("dry_run", request.dry_run);
        field("rate", request.rate);
    }
    void operator()(const DrainNodeRequest& request) {
        writer.map(4);
        field("node", request.node);
        flag("dry_run", request.dry_run);
        flag("undo", request.undo);
        field("rate", request.rate);
    }
    void operator()(const RemoveNodeRequest& request) {
        writer.map(4);
        field("node", request.node);
        flag("dry_run", request.dry_run);
        flag("accept_loss", request.accept_loss);
        field("rate", request.rate);
    }
    void operator()(const ForceQuorumRequest& request) {
        writer.map(1);
        flag("accept_loss", request.accept_loss);
    }
    void operator()(const PurgeRequest& request) {
        writer.map(2u + request.before.has_value());
        field("topic", request.topic);
        field("partition", request.partition.value);
        if (request.before) field("before", request.before->value);
    }
    void operator()(const SkipOffsetsRequest& request) {
        writer.map(4);
        field("topic", request.topic);
        field("partition", request.partition.value);
        field("from", request.from.value);
        field("to", request.to.value);
    }
    void operator()(const DiagnosticsRequest& request) {
        writer.map(1);
        field("node", request.node);
    }

    void isolation(std::optional<Isolation> value) {
        if (!value) return;
        writer.str("isolation");
        codec::write(writer, *value);
    }
    void user_fields(const auto& request) {
        writer.map(2u + request.public_key.has_value() + request.password.has_value());
        field("user", request.user);
        if (request.public_key) field("public_key", *request.public_key);
        if (request.password) {
            writer.str("password");
            write_password(writer, *request.password);
        }
        writer.str("quota");
        write_quota(writer, request.quota);
    }
    void permission_fields(const auto& request) {
        writer.map(4);
        field("user", request.user);
        field("operation", to_string(request.operation));
        field("resource", to_string(request.resource));
        field("pattern", request.pattern);
    }
    void blob(std::string_view name, ByteView bytes) {
        writer.str(name);
        writer.bin(bytes);
    }
};

// A node of version 1 would ignore the new fields, so a request that has one names version 2.
template <class Body>
bool needs_version_2(const Body& body) {
    if constexpr (codec::HasFields<Body>) {
        return true;
    } else if constexpr (requires { body.isolation; }) {
        return body.isolation.has_value();
    } else if constexpr (std::is_same_v<Body, GroupHeartbeatRequest>) {
        const auto is_pattern = [](std::string_view topic) { return topic.find('*') != std::string_view::npos; };
        return !body.instance.empty() || (body.topics && std::ranges::any_of(*body.topics, is_pattern));
    } else if constexpr (std::is_same_v<Body, CommitOffsetsRequest>) {
        const auto has_metadata = [](const GroupOffset& each) { return !each.metadata.empty(); };
        return body.is_classic || !body.instance.empty() || std::ranges::any_of(body.offsets, has_metadata) || !check_group_name(body.group).ok();
    } else if constexpr (requires { body.group; }) {
        return !check_group_name(body.group).ok();
    }
    return false;
}

}  // namespace

std::string_view api_name(const RequestBody& body) { return kApiNames[body.index()]; }

void encode_request(std::uint64_t correlation_id, const RequestBody& body, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(4);
    writer.uint(std::visit([](const auto& each) { return needs_version_2(each); }, body) ? 2 : 1);
    writer.str(api_name(body));
    writer.uint(correlation_id);
    std::visit(RequestFieldsWriter{{writer}, out}, body);
}

}  // namespace sedge
