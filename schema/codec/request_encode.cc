#include <algorithm>

#include "schema/codec/access_codec.h"
#include "schema/codec/api_table.h"
#include "schema/codec/field_tables.h"
#include "schema/codec/field_writer.h"
#include "schema/codec/request_fields.h"

namespace sedge {
namespace {

struct RequestFieldsWriter : FieldWriter {
    Buffer& out;

    void operator()(const codec::HasFields auto& request) { codec::write_value(writer, request); }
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

    void operator()(const AddUserRequest& request) { user_fields(request); }
    void operator()(const AlterUserRequest& request) { user_fields(request); }

    void operator()(const MovePartitionRequest& request) {
        writer.map(4);
        field("topic", request.topic);
        field("partition", request.partition.value);
        writer.str("to");
        writer.array(static_cast<std::uint32_t>(request.to.size()));
        for (const auto node : request.to) writer.str(node);
        field("rate", request.rate);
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
    void blob(std::string_view name, ByteView bytes) {
        writer.str(name);
        writer.bin(bytes);
    }
};

// A node of version 1 would ignore the new fields, so a request that has one names version 2.
template <class Body>
bool needs_version_2(const Body& body) {
    if constexpr (codec::kApis[codec::index_in<Body>(std::type_identity<RequestBody>())].since_version > 1) {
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

std::string_view api_name(const RequestBody& body) { return codec::kApis[body.index()].name; }

void encode_request(std::uint64_t correlation_id, const RequestBody& body, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(4);
    writer.uint(std::visit([](const auto& each) { return needs_version_2(each); }, body) ? 2 : 1);
    writer.str(api_name(body));
    writer.uint(correlation_id);
    std::visit(RequestFieldsWriter{{writer}, out}, body);
}

}  // namespace sedge
