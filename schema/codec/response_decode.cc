#include <algorithm>
#include <array>
#include <cstring>
#include <limits>

#include "schema/codec/access_codec.h"
#include "schema/codec/api_table.h"
#include "schema/codec/field_tables.h"
#include "schema/limits.h"
#include "schema/msgpack.h"
#include "schema/response.h"

namespace sedge {
namespace {

// What a client accepts of one answer, so that a node that lies cannot grow it; each element is a byte at least.
constexpr std::uint32_t kMaxListed = 1'000'000;

// Calls read(name) for every field; `read` reads the value or skips it, and answers whether it could.
template <class Read>
bool read_map(MsgpackReader& reader, Read&& read) {
    const auto size = reader.map();
    if (!size) return false;
    for (std::uint32_t i = 0; i < *size; ++i) {
        const auto name = reader.str();
        if (!name || !read(*name)) return false;
    }
    return true;
}

template <class Item, class Read>
bool read_list(MsgpackReader& reader, std::vector<Item>& out, Read&& read) {
    const auto size = reader.array();
    if (!size || *size > kMaxListed) return false;
    for (std::uint32_t i = 0; i < *size; ++i)
        if (!read(out.emplace_back())) return false;
    return true;
}

bool read_by_table(MsgpackReader& reader, auto& out) { return codec::FieldReader(reader).read_value({}, out); }

bool read_text(MsgpackReader& reader, std::string& out) {
    const auto text = reader.str();
    if (text) out = *text;
    return text.has_value();
}

template <class Integer>
bool read_int(MsgpackReader& reader, Integer& out) {
    const auto value = reader.uint();
    if (!value || *value > std::numeric_limits<Integer>::max()) return false;
    out = static_cast<Integer>(*value);
    return true;
}

bool read_offset(MsgpackReader& reader, Offset& out) { return read_int(reader, out.value); }

bool read_flag(MsgpackReader& reader, bool& out) {
    const auto value = reader.boolean();
    out = value.value_or(false);
    return value.has_value();
}

bool read_names(MsgpackReader& reader, std::vector<std::string>& out) {
    return read_list(reader, out, [&](std::string& name) { return read_text(reader, name); });
}

bool read_pairs(MsgpackReader& reader, std::vector<std::pair<std::string, std::string>>& out) {
    return read_map(reader, [&](std::string_view name) {
        out.emplace_back(name, "");
        return read_text(reader, out.back().second);
    });
}

bool read_nodes(MsgpackReader& reader, std::vector<NodeInfo>& out) {
    return read_list(reader, out, [&](NodeInfo& node) {
        return read_map(reader, [&](std::string_view name) {
            if (name == "name") return read_text(reader, node.name);
            if (name == "address") return read_text(reader, node.address);
            if (name == "state") return read_text(reader, node.state);
            if (name == "version") return read_text(reader, node.version);
            if (name == "retiring") return read_text(reader, node.retiring);
            if (name == "voter") return read_flag(reader, node.voter);
            if (name == "labels") return read_pairs(reader, node.labels);
            return reader.skip();
        });
    });
}

bool read_leader(MsgpackReader& reader, std::optional<std::string>& out) {
    if (reader.nil()) return true;
    return read_text(reader, out.emplace());
}

bool read_partition(MsgpackReader& reader, PartitionInfo& info) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "partition") return read_int(reader, info.partition.value);
        if (name == "leader") return read_leader(reader, info.leader);
        if (name == "epoch") return read_int(reader, info.epoch.value);
        if (name == "replicas") return read_names(reader, info.replicas);
        if (name == "moving_to") return read_names(reader, info.moving_to);
        if (name == "isr") return read_names(reader, info.isr);
        if (name == "start") return read_offset(reader, info.start);
        if (name == "end") return read_offset(reader, info.end);
        if (name == "high_watermark") return read_offset(reader, info.high_watermark);
        if (name == "stable_end") return read_by_table(reader, info.stable_end);
        if (name == "bytes") return read_int(reader, info.bytes);
        return reader.skip();
    });
}

bool read_topic_id(MsgpackReader& reader, TopicId& out) {
    const auto bytes = reader.blob();
    if (!bytes || bytes->size() != out.bytes.size()) return false;
    std::memcpy(out.bytes.data(), bytes->data(), out.bytes.size());
    return true;
}

bool read_topic(MsgpackReader& reader, TopicInfo& info) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "name") return read_text(reader, info.name);
        if (name == "id") return read_topic_id(reader, info.id);
        if (name == "config") return read_pairs(reader, info.config);
        if (name == "partitions")
            return read_list(reader, info.partitions, [&](PartitionInfo& each) { return read_partition(reader, each); });
        return reader.skip();
    });
}

bool read_blob(MsgpackReader& reader, std::optional<Buffer>& out) {
    if (reader.nil()) return true;
    const auto bytes = reader.blob();
    if (bytes) out.emplace(bytes->begin(), bytes->end());
    return bytes.has_value();
}

bool read_record(MsgpackReader& reader, PlainRecord& record) {
    if (reader.array() != 5u || !read_offset(reader, record.offset) || !read_int(reader, record.timestamp_ms)) return false;
    if (!read_blob(reader, record.key) || !read_blob(reader, record.value)) return false;
    return read_map(reader, [&](std::string_view name) {
        const auto value = reader.blob();
        if (value) record.headers.emplace_back(name, Buffer(value->begin(), value->end()));
        return value.has_value();
    });
}

// --- One function per kind of response ---

bool read_fields(MsgpackReader& reader, HelloResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "min_version") return read_int(reader, response.min_version);
        if (name == "max_version") return read_int(reader, response.max_version);
        if (name == "node") return read_text(reader, response.node);
        if (name == "mesh_id") return read_text(reader, response.mesh_id);
        if (name == "software") return read_text(reader, response.software);
        if (name == "max_frame_bytes") return read_int(reader, response.max_frame_bytes);
        if (name == "max_batch_bytes") return read_int(reader, response.max_batch_bytes);
        if (name == "bytes_in") return read_int(reader, response.bytes_in);
        if (name == "bytes_out") return read_int(reader, response.bytes_out);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, MetadataResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "nodes") return read_nodes(reader, response.nodes);
        if (name == "topics")
            return read_list(reader, response.topics, [&](TopicInfo& each) { return read_topic(reader, each); });
        if (name == "unknown") return read_names(reader, response.unknown);
        if (name == "more") return read_flag(reader, response.more);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, TopicResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        return name == "topic" ? read_topic(reader, response.topic) : reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, DeleteTopicResponse&) {
    return read_map(reader, [&](std::string_view) { return reader.skip(); });
}

bool read_fields(MsgpackReader& reader, ProduceResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "partition") return read_int(reader, response.partition.value);
        if (name == "offset") return read_offset(reader, response.offset);
        if (name == "copies") return read_int(reader, response.durable_copies);
        if (name == "count") return read_int(reader, response.count);
        if (name == "append_time_ms") return read_int(reader, response.append_time_ms);
        if (name == "duplicate") return read_flag(reader, response.duplicate);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, FetchResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "start") return read_offset(reader, response.start);
        if (name == "end") return read_offset(reader, response.end);
        if (name == "high_watermark") return read_offset(reader, response.high_watermark);
        if (name == "stable_end") return read_by_table(reader, response.stable_end);
        if (name == "tombstone_horizon") return read_by_table(reader, response.tombstone_horizon);
        if (name == "next_offset") return read_by_table(reader, response.next_offset);
        if (name == "topic_id") return read_topic_id(reader, response.topic_id);
        if (name == "records")
            return read_list(reader, response.records, [&](PlainRecord& each) { return read_record(reader, each); });
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, ListOffsetsResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        return name == "offset" ? read_offset(reader, response.offset) : reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, ClusterInfoResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "mesh_id") return read_text(reader, response.mesh_id);
        if (name == "nodes") return read_nodes(reader, response.nodes);
        if (name == "voter_set") return read_int(reader, response.voter_set);
        if (name == "voters") return read_int(reader, response.voters);
        if (name == "next_voters") return read_names(reader, response.next_voters);
        return reader.skip();
    });
}

bool read_problem(MsgpackReader& reader, HealthProblem& problem) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "kind") return read_text(reader, problem.kind);
        if (name == "subject") return read_text(reader, problem.subject);
        if (name == "message") return read_text(reader, problem.message);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, ClusterHealthResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "healthy") return read_flag(reader, response.healthy);
        if (name == "problems")
            return read_list(reader, response.problems, [&](HealthProblem& each) { return read_problem(reader, each); });
        if (name == "notes")
            return read_list(reader, response.notes, [&](HealthProblem& each) { return read_problem(reader, each); });
        return reader.skip();
    });
}

bool read_recovered(MsgpackReader& reader, RecoveredPartition& recovered) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "partition") return read_int(reader, recovered.partition.value);
        if (name == "node") return read_text(reader, recovered.node);
        if (name == "lost_from") return read_offset(reader, recovered.lost_from);
        if (name == "lost_to") return read_offset(reader, recovered.lost_to);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, RecoverTopicResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name != "partitions") return reader.skip();
        return read_list(reader, response.partitions, [&](RecoveredPartition& each) { return read_recovered(reader, each); });
    });
}

bool read_owned(MsgpackReader& reader, OwnedPartition& owned) {
    std::uint32_t size = 0;
    if (!reader.read_array(size) || size < 3 || !read_text(reader, owned.topic) || !read_int(reader, owned.partition.value)) return false;
    Epoch last_epoch;
    if (!reader.nil() && !read_offset(reader, owned.committed.emplace().next)) return false;
    if (size > 3 && !read_int(reader, last_epoch.value)) return false;
    if (owned.committed) owned.committed->last_epoch = last_epoch;
    return (size < 5 || read_text(reader, owned.metadata)) && reader.skip(size - std::min(size, 5u));
}

bool read_fields(MsgpackReader& reader, GroupHeartbeatResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "epoch") return read_int(reader, response.epoch);
        if (name == "partitions") return read_list(reader, response.partitions, [&](OwnedPartition& each) { return read_owned(reader, each); });
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, CommitOffsetsResponse& response) {
    return read_map(reader, [&](std::string_view name) { return name == "warning" ? read_text(reader, response.warning) : reader.skip(); });
}

bool read_fields(MsgpackReader& reader, DeleteGroupResponse&) {
    return read_map(reader, [&](std::string_view) { return reader.skip(); });
}

bool read_fields(MsgpackReader& reader, ListGroupsResponse& response) {
    const auto read_group = [&](GroupSummary& group) {
        return read_map(reader, [&](std::string_view name) {
            if (name == "group") return read_text(reader, group.group);
            if (name == "classic") return read_by_table(reader, group.classic);
            if (name == "members") return read_int(reader, group.members);
            return reader.skip();
        });
    };
    return read_map(reader, [&](std::string_view name) {
        return name == "groups" ? read_list(reader, response.groups, read_group) : reader.skip();
    });
}

bool read_member(MsgpackReader& reader, GroupMemberInfo& member) {
    const auto read_place = [&](std::pair<std::string, PartitionIndex>& place) {
        return reader.array() == 2u && read_text(reader, place.first) && read_int(reader, place.second.value);
    };
    return read_map(reader, [&](std::string_view name) {
        if (name == "member") return read_text(reader, member.member);
        if (name == "instance") return read_text(reader, member.instance);
        if (name == "classic") return read_by_table(reader, member.classic);
        if (name == "topics") return read_names(reader, member.topics);
        if (name == "partitions") return read_list(reader, member.partitions, read_place);
        return reader.skip();
    });
}

bool read_committed(MsgpackReader& reader, CommittedOffset& committed) {
    std::uint32_t size = 0;
    return reader.read_array(size) && size >= 3 && read_text(reader, committed.topic) && read_int(reader, committed.partition.value) &&
           read_offset(reader, committed.offset) && reader.skip(size - 3);
}

// They follow the offsets that they belong to.
bool read_offset_details(MsgpackReader& reader, std::vector<CommittedOffset>& offsets) {
    return reader.array() == offsets.size() && std::ranges::all_of(offsets, [&](CommittedOffset& each) {
        std::uint32_t size = 0;
        return reader.read_array(size) && size >= 2 && read_int(reader, each.last_epoch.value) && read_text(reader, each.metadata) &&
               reader.skip(size - 2);
    });
}

bool read_fields(MsgpackReader& reader, DescribeGroupResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "offset_details") return read_offset_details(reader, response.offsets);
        if (name == "classic") return read_by_table(reader, response.classic);
        if (name == "pending") return read_by_table(reader, response.pending);
        if (name == "members") return read_list(reader, response.members, [&](GroupMemberInfo& each) { return read_member(reader, each); });
        if (name == "offsets") return read_list(reader, response.offsets, [&](CommittedOffset& each) { return read_committed(reader, each); });
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, UserResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "user") return read_user_info(reader, response.user);
        if (name == "changed") return read_flag(reader, response.changed);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, RemoveUserResponse&) {
    return read_map(reader, [&](std::string_view) { return reader.skip(); });
}

bool read_fields(MsgpackReader& reader, ListUsersResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "users") return read_list(reader, response.users, [&](UserInfo& each) { return read_user_info(reader, each); });
        if (name == "more") return read_flag(reader, response.more);
        return reader.skip();
    });
}

bool read_move(MsgpackReader& reader, MoveInfo& move) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "topic") return read_text(reader, move.topic);
        if (name == "partition") return read_int(reader, move.partition.value);
        if (name == "from") return read_names(reader, move.from);
        if (name == "to") return read_names(reader, move.to);
        if (name == "state") return read_text(reader, move.state);
        if (name == "bytes_copied") return read_int(reader, move.bytes_copied);
        if (name == "bytes_total") return read_int(reader, move.bytes_total);
        if (name == "reason") return read_text(reader, move.reason);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, MovesResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "moves") return read_list(reader, response.moves, [&](MoveInfo& each) { return read_move(reader, each); });
        if (name == "count") return read_int(reader, response.count);
        if (name == "bytes_copied") return read_int(reader, response.bytes_copied);
        if (name == "bytes_total") return read_int(reader, response.bytes_total);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, ForceQuorumResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "voters") return read_names(reader, response.voters);
        if (name == "fenced") return read_names(reader, response.fenced);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, DiagnosticsResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "node") return read_text(reader, response.node);
        if (name == "files") return read_pairs(reader, response.files);
        return reader.skip();
    });
}

bool read_fields(MsgpackReader& reader, ErrorResponse& response) {
    return read_map(reader, [&](std::string_view name) {
        if (name == "message") return read_text(reader, response.status.message);
        if (name == "next_offset") return read_offset(reader, response.next_offset.emplace());
        if (name == "min_version") return read_int(reader, response.min_version.emplace());
        if (name == "max_version") return read_int(reader, response.max_version.emplace());
        return reader.skip();
    });
}

template <class Body>
bool read_as(MsgpackReader& reader, ResponseBody& out) {
    if constexpr (codec::HasFields<Body>)
        return read_by_table(reader, out.emplace<Body>());
    else
        return read_fields(reader, out.emplace<Body>());
}

// By the index in ResponseBody.
constexpr auto kResponseReaders = []<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
    return std::array{read_as<std::variant_alternative_t<kIndex, ResponseBody>>...};
}(std::make_index_sequence<std::variant_size_v<ResponseBody>>());

// [version, correlation_id, ...: the reader then stands at the error's name.
std::optional<std::uint64_t> read_front(MsgpackReader& reader) {
    const std::uint64_t version = reader.array() == 4u ? reader.uint().value_or(0) : 0;
    if (version < limits::kProtocolVersion || version > limits::kNewestProtocolVersion) return std::nullopt;
    return reader.uint();
}

Status malformed() { return {ErrorCode::bad_request, "the answer does not parse"}; }

}  // namespace

std::optional<std::uint64_t> response_correlation_id(ByteView frame) {
    MsgpackReader reader(frame);
    return read_front(reader);
}

Result<Response> decode_response(ByteView frame, std::size_t request_index) {
    MsgpackReader reader(frame);
    const auto correlation_id = read_front(reader);
    const auto error = correlation_id ? reader.str() : std::nullopt;
    if (!error || request_index >= codec::kApis.size()) return malformed();
    Response response{*correlation_id, {}};
    const auto read_body = kResponseReaders[codec::kApis[request_index].response];
    if (*error == "ok") return read_body(reader, response.body) ? Result(std::move(response)) : malformed();
    ErrorResponse failure;
    if (!read_fields(reader, failure)) return malformed();
    // An error that a newer node invented: all that is known is that the request failed.
    const auto code = error_code_from(*error);
    failure.status.code = code && *code != ErrorCode::ok ? *code : ErrorCode::bad_request;
    if (!code) failure.status.message = std::string(excerpt(*error)) + ": " + failure.status.message;
    response.body = std::move(failure);
    return response;
}

}  // namespace sedge
