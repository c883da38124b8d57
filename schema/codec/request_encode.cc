#include <algorithm>

#include "schema/codec/api_table.h"

namespace sedge {
namespace {

void write_request_fields(Buffer& out, const codec::HasFields auto& request) {
    MsgpackWriter writer(out);
    codec::write_value(writer, request);
}

void write_request_fields(Buffer& out, const ProduceRequest& request) {
    MsgpackWriter writer(out);
    const auto field = [&writer](std::string_view name, const auto& value) {
        writer.str(name);
        codec::write_value(writer, value);
    };
    const bool has_acks = request.acks != Acks::all;
    writer.map(1u + request.partition.has_value() + has_acks + request.merge_answers + request.key.has_value() + request.value.has_value() +
               request.timestamp_ms.has_value() + request.headers.has_value() + request.at_offset.has_value() +
               request.condition.if_offset.has_value() + request.condition.if_absent + (request.min_offset != Offset{}) +
               (request.condition.if_epoch != Epoch{}) + !request.writer.empty() + request.is_put);
    field("topic", request.topic);
    if (request.partition) field("partition", *request.partition);
    if (has_acks) field("acks", request.acks);
    if (request.merge_answers) field("merge", true);
    if (request.at_offset) field("at_offset", *request.at_offset);
    if (request.condition.if_offset) field("if_offset", *request.condition.if_offset);
    if (request.condition.if_epoch != Epoch{}) field("if_epoch", request.condition.if_epoch);
    if (request.condition.if_absent) field("if_absent", true);
    if (request.min_offset != Offset{}) field("min_offset", request.min_offset);
    if (!request.writer.empty()) field("writer", request.writer);
    if (request.is_put) field("put", true);
    if (request.key) field("key", *request.key);
    if (request.timestamp_ms) field("timestamp_ms", *request.timestamp_ms);
    if (request.headers) {
        writer.str("headers");
        out.insert(out.end(), request.headers->begin(), request.headers->end());
    }
    if (request.value) field("value", *request.value);
}

// A node of version 1 would ignore the new fields, so a request that has one names version 2.
template <class Body>
bool needs_version_2(const Body& body) {
    if constexpr (codec::kApis[codec::index_in<Body>(std::type_identity<RequestVariant>())].since_version > 1) {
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

// See Api::guarded_name.
template <class Body>
bool needs_guarded_name(const Body& body) {
    if constexpr (requires { body.permitted; }) {
        return !body.filter.empty() || !body.permitted.empty();
    } else if constexpr (requires { body.condition; }) {
        return !body.condition.empty();
    } else if constexpr (requires { body.pattern; body.key; }) {
        return !body.key.empty();
    } else if constexpr (std::is_same_v<Body, CreateLinkRequest>) {
        return is_extended(body.link);
    }
    return false;
}

}  // namespace

const codec::Api& codec::api_of(const RequestBody& request) { return kApis[request.index()]; }

std::string_view api_name(const RequestBody& body) { return codec::api_of(body).name; }

void encode_request(std::uint64_t correlation_id, const RequestBody& body, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(4);
    writer.uint(std::visit([](const auto& each) { return needs_version_2(each); }, body) ? 2 : 1);
    const bool is_guarded = std::visit([](const auto& each) { return needs_guarded_name(each); }, body);
    writer.str(is_guarded ? codec::api_of(body).guarded_name : api_name(body));
    writer.uint(correlation_id);
    std::visit([&out](const auto& each) { write_request_fields(out, each); }, body);
}

}  // namespace sedge
