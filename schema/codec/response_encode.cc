#include <algorithm>
#include <array>
#include <cstring>

#include "schema/codec/access_codec.h"
#include "schema/codec/field_tables.h"
#include "schema/codec/field_writer.h"
#include "schema/limits.h"
#include "schema/util/printable.h"
#include "schema/response.h"
#include "schema/util/utf8.h"

namespace sedge {
namespace {

std::uint32_t size_of(const auto& list) { return static_cast<std::uint32_t>(list.size()); }

// Many decoders reject a whole response for one str that is not UTF-8.
std::string valid_utf8(const std::string& text) { return is_utf8(as_bytes(text)) ? text : printable(text); }

struct ResponseFieldsWriter : FieldWriter {
    void operator()(const codec::HasFields auto& response) { codec::write_value(writer, response); }
    // Writes nothing for a value that is empty or absent.
    void unless_empty(std::string_view name, const auto& value) {
        if (codec::is_default(value, {})) return;
        writer.str(name);
        codec::write_value(writer, value);
    }
    void names(std::string_view name, const std::vector<std::string>& values) {
        writer.str(name);
        writer.array(size_of(values));
        for (const std::string& value : values) writer.str(printable(value));
    }
    void nodes(const std::vector<NodeInfo>& list) {
        writer.str("nodes");
        writer.array(size_of(list));
        for (const NodeInfo& node : list) {
            writer.map(node.retiring.empty() ? 6 : 7);
            if (!node.retiring.empty()) field("retiring", node.retiring);
            field("name", node.name);
            field("address", node.address);
            field("state", node.state);
            field("version", node.version);
            flag("voter", node.voter);
            writer.str("labels");
            writer.map(size_of(node.labels));
            for (const auto& [key, value] : node.labels) field(key, valid_utf8(value));
        }
    }

    void topic(const TopicInfo& info) {
        writer.map(4);
        field("name", info.name);
        writer.str("id");
        writer.bin(std::as_bytes(std::span(info.id.bytes)));
        pairs("config", info.config);
        writer.str("partitions");
        writer.array(size_of(info.partitions));
        for (const PartitionInfo& each : info.partitions) partition(each);
    }

    void partition(const PartitionInfo& info) {
        writer.map(9u + !info.moving_to.empty() + info.stable_end.has_value());
        unless_empty("stable_end", info.stable_end);
        if (!info.moving_to.empty()) names("moving_to", info.moving_to);
        field("partition", info.partition.value);
        writer.str("leader");
        if (info.leader)
            writer.str(*info.leader);
        else
            writer.nil();
        field("epoch", info.epoch.value);
        names("replicas", info.replicas);
        names("isr", info.isr);
        field("start", info.start.value);
        field("end", info.end.value);
        field("high_watermark", info.high_watermark.value);
        field("bytes", info.bytes);
    }

    void operator()(const HelloResponse& response) {
        writer.map(7u + (response.bytes_in != 0) + (response.bytes_out != 0));
        if (response.bytes_in != 0) field("bytes_in", response.bytes_in);
        if (response.bytes_out != 0) field("bytes_out", response.bytes_out);
        field("min_version", response.min_version);
        field("max_version", response.max_version);
        field("node", response.node);
        field("mesh_id", response.mesh_id);
        field("software", response.software);
        field("max_frame_bytes", response.max_frame_bytes);
        field("max_batch_bytes", response.max_batch_bytes);
    }

    void operator()(const MetadataResponse& response) {
        writer.map(response.more ? 4 : 3);
        if (response.more) flag("more", true);
        nodes(response.nodes);
        writer.str("topics");
        writer.array(size_of(response.topics));
        for (const TopicInfo& each : response.topics) topic(each);
        names("unknown", response.unknown);
    }

    void operator()(const TopicResponse& response) {
        writer.map(1);
        writer.str("topic");
        topic(response.topic);
    }

    void operator()(const DeleteTopicResponse&) { writer.map(0); }

    void operator()(const ProduceResponse&) {}  // ProduceAnswer, below

    void operator()(const FetchResponse& response) {
        const bool has_horizon = response.tombstone_horizon != Offset{};
        writer.map(5u + response.stable_end.has_value() + response.next_offset.has_value() + has_horizon);
        if (has_horizon) field("tombstone_horizon", response.tombstone_horizon.value);
        unless_empty("stable_end", response.stable_end);
        unless_empty("next_offset", response.next_offset);
        field("start", response.start.value);
        field("end", response.end.value);
        field("high_watermark", response.high_watermark.value);
        writer.str("topic_id");
        writer.bin(std::as_bytes(std::span(response.topic_id.bytes)));
        writer.str("records");
        writer.array(size_of(response.records));
        for (const PlainRecord& each : response.records) record(each);
    }

    void blob(const std::optional<Buffer>& bytes) { bytes ? writer.bin(*bytes) : writer.nil(); }

    void record(const PlainRecord& record) {
        writer.array(5);
        writer.uint(record.offset.value);
        writer.uint(record.timestamp_ms);
        blob(record.key);
        blob(record.value);
        writer.map(size_of(record.headers));
        for (const auto& [name, value] : record.headers) {
            writer.str(name);
            writer.bin(value);
        }
    }

    void operator()(const ListOffsetsResponse& response) {
        writer.map(1);
        field("offset", response.offset.value);
    }

    void operator()(const ClusterInfoResponse& response) {
        writer.map(5);
        field("mesh_id", response.mesh_id);
        nodes(response.nodes);
        field("voter_set", response.voter_set);
        field("voters", response.voters);
        names("next_voters", response.next_voters);
    }

    void operator()(const ClusterHealthResponse& response) {
        writer.map(response.notes.empty() ? 2 : 3);
        flag("healthy", response.healthy);
        problems("problems", response.problems);
        if (!response.notes.empty()) problems("notes", response.notes);
    }

    void problems(std::string_view name, const std::vector<HealthProblem>& list) {
        writer.str(name);
        writer.array(size_of(list));
        for (const HealthProblem& problem : list) {
            writer.map(3);
            field("kind", problem.kind);
            field("subject", valid_utf8(problem.subject));
            field("message", valid_utf8(problem.message));
        }
    }

    void operator()(const RecoverTopicResponse& response) {
        writer.map(1);
        writer.str("partitions");
        writer.array(size_of(response.partitions));
        for (const RecoveredPartition& each : response.partitions) {
            writer.map(4);
            field("partition", each.partition.value);
            field("node", each.node);
            field("lost_from", each.lost_from.value);
            field("lost_to", each.lost_to.value);
        }
    }

    void operator()(const GroupHeartbeatResponse& response) {
        writer.map(2);
        field("epoch", response.epoch);
        writer.str("partitions");
        writer.array(size_of(response.partitions));
        for (const OwnedPartition& each : response.partitions) {
            writer.array(each.metadata.empty() ? 4 : 5);
            writer.str(each.topic);
            writer.uint(each.partition.value);
            each.committed ? writer.uint(each.committed->next.value) : writer.nil();
            writer.uint(each.committed ? each.committed->last_epoch.value : 0);
            if (!each.metadata.empty()) codec::write(writer, each.metadata);
        }
    }

    void operator()(const CommitOffsetsResponse& response) {
        writer.map(response.warning.empty() ? 0 : 1);
        unless_empty("warning", response.warning);
    }
    void operator()(const DeleteGroupResponse&) { writer.map(0); }

    void operator()(const ListGroupsResponse& response) {
        writer.map(1);
        writer.str("groups");
        writer.array(size_of(response.groups));
        for (const GroupSummary& each : response.groups) {
            writer.map(2u + each.classic.has_value());
            unless_empty("classic", each.classic);
            field("group", each.group);
            field("members", each.members);
        }
    }

    void operator()(const DescribeGroupResponse& response) {
        const bool has_details = std::ranges::any_of(
            response.offsets, [](const CommittedOffset& each) { return each.last_epoch != Epoch{} || !each.metadata.empty(); });
        writer.map(2u + response.classic.has_value() + !response.pending.empty() + has_details);
        unless_empty("classic", response.classic);
        unless_empty("pending", response.pending);
        writer.str("members");
        writer.array(size_of(response.members));
        for (const GroupMemberInfo& each : response.members) {
            writer.map(3u + !each.instance.empty() + each.classic.has_value());
            unless_empty("instance", each.instance);
            unless_empty("classic", each.classic);
            field("member", each.member);
            names("topics", each.topics);
            writer.str("partitions");
            writer.array(size_of(each.partitions));
            for (const auto& [topic, index] : each.partitions) {
                writer.array(2);
                writer.str(topic);
                writer.uint(index.value);
            }
        }
        writer.str("offsets");
        writer.array(size_of(response.offsets));
        for (const CommittedOffset& each : response.offsets) {
            writer.array(3);
            writer.str(each.topic);
            writer.uint(each.partition.value);
            writer.uint(each.offset.value);
        }
        if (!has_details) return;
        // Not further elements of `offsets`, because clients unpack its arrays into three variables.
        writer.str("offset_details");
        writer.array(size_of(response.offsets));
        for (const CommittedOffset& each : response.offsets) {
            writer.array(2);
            writer.uint(each.last_epoch.value);
            codec::write(writer, each.metadata);
        }
    }

    void operator()(const UserResponse& response) {
        writer.map(2);
        writer.str("user");
        write_user_info(writer, response.user);
        flag("changed", response.changed);
    }

    void operator()(const RemoveUserResponse&) { writer.map(0); }

    void operator()(const ListUsersResponse& response) {
        writer.map(response.more ? 2 : 1);
        if (response.more) flag("more", true);
        writer.str("users");
        writer.array(size_of(response.users));
        for (const UserInfo& each : response.users) write_user_info(writer, each);
    }

    void move(const MoveInfo& info) {
        writer.map(8);
        field("topic", info.topic);
        field("partition", info.partition.value);
        names("from", info.from);
        names("to", info.to);
        field("state", info.state);
        field("bytes_copied", info.bytes_copied);
        field("bytes_total", info.bytes_total);
        field("reason", valid_utf8(info.reason));
    }

    void operator()(const MovesResponse& response) {
        writer.map(4);
        writer.str("moves");
        writer.array(size_of(response.moves));
        for (const MoveInfo& each : response.moves) move(each);
        field("count", response.count);
        field("bytes_copied", response.bytes_copied);
        field("bytes_total", response.bytes_total);
    }

    void operator()(const ForceQuorumResponse& response) {
        writer.map(2);
        names("voters", response.voters);
        names("fenced", response.fenced);
    }

    void operator()(const DiagnosticsResponse& response) {
        writer.map(2);
        field("node", response.node);
        writer.str("files");
        writer.map(size_of(response.files));
        for (const auto& [name, text] : response.files) field(name, valid_utf8(text));
    }

    void operator()(const ErrorResponse& response) {
        writer.map(1 + (response.next_offset ? 1u : 0u) + (response.min_version ? 1u : 0u) + (response.max_version ? 1u : 0u));
        field("message", printable(response.status.message));
        if (response.next_offset) field("next_offset", response.next_offset->value);
        if (response.min_version) field("min_version", *response.min_version);
        if (response.max_version) field("max_version", *response.max_version);
    }
};

// A node that is asked for every record writes this answer as often as a record, so it is put together aside and appended at once.
class ProduceAnswer {
  public:
    ProduceAnswer(std::uint64_t correlation_id, const ProduceResponse& response) {
        text("\x94\x01");
        uint(correlation_id);
        text("\xA2ok");
        *at_++ = static_cast<std::byte>(0x83 + (response.count > 1 ? 1 : 0) + (response.duplicate ? 1 : 0) + (response.append_time_ms != 0 ? 1 : 0));
        text("\xA9partition");
        uint(response.partition.value);
        text("\xA6offset");
        uint(response.offset.value);
        text("\xA6" "copies");
        uint(response.durable_copies);
        if (response.count > 1) {
            text("\xA5" "count");
            uint(response.count);
        }
        if (response.duplicate) text("\xA9" "duplicate\xC3");
        if (response.append_time_ms != 0) {
            text("\xAE" "append_time_ms");
            uint(response.append_time_ms);
        }
    }

    ByteView bytes() const { return {bytes_.data(), static_cast<std::size_t>(at_ - bytes_.data())}; }

  private:
    template <std::size_t kSize>
    void text(const char (&literal)[kSize]) {
        std::memcpy(at_, literal, kSize - 1);
        at_ += kSize - 1;
    }

    void uint(std::uint64_t value) {
        constexpr std::uint8_t kUint8 = 0xCC;
        const unsigned width_log2 = value <= UINT8_MAX ? 0 : value <= UINT16_MAX ? 1 : value <= UINT32_MAX ? 2 : 3;
        if (value >= 0x80) *at_++ = static_cast<std::byte>(kUint8 + width_log2);
        for (unsigned bits = 8u << width_log2; bits > 0; bits -= 8) *at_++ = static_cast<std::byte>(value >> (bits - 8) & 0xFF);
    }

    static constexpr std::size_t kMostBytes = 128;  // six integers of 9 bytes, and 59 of text
    std::array<std::byte, kMostBytes> bytes_;
    std::byte* at_ = bytes_.data();
};

}  // namespace

void encode_response(std::uint64_t correlation_id, const ResponseBody& body, Buffer& out) {
    if (const auto* produce = std::get_if<ProduceResponse>(&body)) {
        static_assert(limits::kProtocolVersion == 1);
        const ProduceAnswer answer(correlation_id, *produce);
        out.insert(out.end(), answer.bytes().begin(), answer.bytes().end());
        return;
    }
    MsgpackWriter writer(out);
    writer.array(4);
    writer.uint(std::visit([]<class Body>(const Body&) { return codec::HasFields<Body> ? 2u : 1u; }, body));
    writer.uint(correlation_id);
    const auto* error = std::get_if<ErrorResponse>(&body);
    writer.str(to_string(error != nullptr ? error->status.code : ErrorCode::ok));
    std::visit(ResponseFieldsWriter{{writer}}, body);
}

}  // namespace sedge
