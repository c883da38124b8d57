#include <algorithm>
#include <array>
#include <cstring>

#include "schema/codec/access_codec.h"
#include "schema/codec/api_table.h"
#include "schema/codec/field_tables.h"
#include "schema/msgpack.h"
#include "schema/codec/request_fields.h"
#include "schema/codec/usual_produce.h"
#include "schema/util/utf8.h"

namespace sedge {
namespace {

// What is wrong, if anything is. Readers answer whether they could, and say in it why not: a Status that is returned by value
// for every field costs more than all the reading.
using Why = Status;

Status bad(std::string what) { return {ErrorCode::bad_request, std::move(what)}; }

// Compares itself with literals in a few instructions: it is asked several times for every record of a client that does not batch.
struct FieldName : std::string_view {
    template <std::size_t kSize>
    friend bool operator==(const FieldName& name, const char (&literal)[kSize]) {
        return name.size() == kSize - 1 && std::memcmp(name.data(), literal, kSize - 1) == 0;
    }
};

bool wrong_field(Why& why, std::string_view name, const char* wanted) {
    why = bad("field '" + std::string(name) + "' must be " + wanted);
    return false;
}

bool read_topic(MsgpackReader& reader, std::string_view& out, Why& why) {
    return reader.read_str(out) || wrong_field(why, "topic", "a string");
}

bool read_u32(MsgpackReader& reader, std::string_view name, std::uint32_t& out, Why& why) {
    std::uint64_t value = 0;
    if (!reader.read_whole(value) || value > UINT32_MAX) return wrong_field(why, name, "an integer from 0 to 4294967295");
    out = static_cast<std::uint32_t>(value);
    return true;
}

bool read_u64(MsgpackReader& reader, std::string_view name, std::uint64_t& out, Why& why) {
    return reader.read_whole(out) || wrong_field(why, name, "an integer, 0 or more");
}

bool read_flag(MsgpackReader& reader, std::string_view name, bool& out, Why& why) {
    const auto flag = reader.boolean();
    if (!flag) return wrong_field(why, name, "true or false");
    out = *flag;
    return true;
}

bool read_config(MsgpackReader& reader, std::vector<std::pair<std::string_view, std::string_view>>& out, Why& why) {
    constexpr std::uint32_t kMaxConfigKeys = 64;
    constexpr const char* kWanted = "a map of at most 64 strings to strings";
    std::uint32_t size = 0;
    out.clear();
    if (!reader.read_map(size) || size > kMaxConfigKeys) return wrong_field(why, "config", kWanted);
    for (std::uint32_t i = 0; i < size; ++i) {
        std::string_view key;
        if (!reader.read_str(key)) return wrong_field(why, "config", kWanted);
        if (reader.nil()) continue;
        if (!reader.read_str(out.emplace_back(key, "").second)) return wrong_field(why, "config", kWanted);
    }
    return true;
}

bool skip_unknown(MsgpackReader& reader, std::string_view name, Why& why) {
    if (reader.skip()) return true;
    why = bad("field '" + std::string(excerpt(name)) + "' is malformed");
    return false;
}

// --- One function per api: reads the value of the field `name`; unknown ones are skipped ---

bool read_topics(MsgpackReader& reader, std::vector<std::string_view>& out, std::size_t most, Why& why) {
    const auto wrong = [&] { return wrong_field(why, "topics", ("an array of at most " + std::to_string(most) + " topic names").c_str()); };
    std::uint32_t size = 0;
    out.clear();
    if (!reader.read_array(size) || size > most) return wrong();
    for (std::uint32_t i = 0; i < size; ++i)
        if (!reader.read_str(out.emplace_back())) return wrong();
    return true;
}

bool read_field(MsgpackReader& reader, FieldName name, MetadataRequest& request, Why& why) {
    if (name == "after") return reader.read_str(request.after.emplace()) || wrong_field(why, name, "a string");
    return name == "topics" ? read_topics(reader, request.topics, limits::kMaxTopics, why) : skip_unknown(reader, name, why);
}

bool read_field(MsgpackReader& reader, FieldName name, CreateTopicRequest& request, Why& why) {
    if (name == "topic") return read_topic(reader, request.topic, why);
    if (name == "partitions") return read_u32(reader, name, request.partitions, why);
    if (name == "replicas") {
        const bool is_read = read_u32(reader, name, request.replicas, why);
        request.replicas = std::min(request.replicas, kDefaultReplicas - 1);  // a number is never taken for the default
        return is_read;
    }
    if (name == "config") return read_config(reader, request.config, why);
    return skip_unknown(reader, name, why);
}

bool read_field(MsgpackReader& reader, FieldName name, AlterTopicRequest& request, Why& why) {
    if (name == "topic") return read_topic(reader, request.topic, why);
    if (name == "config") return read_config(reader, request.config, why);
    return skip_unknown(reader, name, why);
}

bool read_known(MsgpackReader& reader, std::string_view name, auto& out, Why& why) {
    const char* wanted = codec::read(reader, out);
    return wanted == nullptr || wrong_field(why, name, wanted);
}

// Of a field that comes twice the last one counts, also if it is nil.
bool read_blob(MsgpackReader& reader, std::string_view name, std::optional<ByteView>& out, Why& why) {
    out.reset();
    if (reader.nil()) return true;
    ByteView bytes;
    if (!reader.read_blob(bytes)) return wrong_field(why, name, "bytes, a string or nil");
    out = bytes;
    return true;
}

// Kept as it stands; checked here so that whoever reads it later need not fail.
bool read_headers(MsgpackReader& reader, std::optional<ByteView>& out, Why& why) {
    constexpr const char* kWanted = "a map of at most 64 strings to bytes";
    const ByteView from = reader.rest();
    std::uint32_t size = 0;
    if (!reader.read_map(size) || size > limits::kMaxRecordHeaders) return wrong_field(why, "headers", kWanted);
    for (std::uint32_t i = 0; i < size; ++i) {
        std::string_view name;
        ByteView value;
        if (!reader.read_str(name) || !is_utf8(as_bytes(name)) || (!reader.nil() && !reader.read_blob(value)))
            return wrong_field(why, "headers", kWanted);
    }
    out = from.first(from.size() - reader.rest().size());
    return true;
}

bool read_field(MsgpackReader& reader, FieldName name, ProduceRequest& request, Why& why) {
    if (name == "topic") return read_topic(reader, request.topic, why);
    if (name == "value") return read_blob(reader, name, request.value, why);
    if (name == "key") return read_blob(reader, name, request.key, why);
    if (name == "partition") return read_u32(reader, name, request.partition.emplace().value, why);
    if (name == "acks") return read_known(reader, name, request.acks, why);
    if (name == "merge") return read_flag(reader, name, request.merge_answers, why);
    if (name == "timestamp_ms") return read_u64(reader, name, request.timestamp_ms.emplace(), why);
    if (name == "headers") return read_headers(reader, request.headers, why);
    if (name == "at_offset") return read_u64(reader, name, request.at_offset.emplace().value, why);
    return skip_unknown(reader, name, why);
}

bool read_field(MsgpackReader& reader, FieldName name, FetchRequest& request, Why& why) {
    if (name == "topic") return read_topic(reader, request.topic, why);
    if (name == "partition") return read_u32(reader, name, request.partition.value, why);
    if (name == "offset") return read_u64(reader, name, request.offset.value, why);
    if (name == "max_bytes") return read_u32(reader, name, request.max_bytes, why);
    if (name == "max_wait_ms") return read_u32(reader, name, request.max_wait_ms, why);
    if (name == "plain") return read_flag(reader, name, request.plain, why);
    if (name == "any_replica") return read_flag(reader, name, request.any_replica, why);
    if (name == "isolation") return read_known(reader, name, request.isolation.emplace(), why);
    if (name == "as_stored") return read_flag(reader, name, request.as_stored, why);
    return skip_unknown(reader, name, why);
}

bool read_field(MsgpackReader& reader, FieldName name, ListOffsetsRequest& request, Why& why) {
    if (name == "topic") return read_topic(reader, request.topic, why);
    if (name == "partition") return read_u32(reader, name, request.partition.value, why);
    if (name == "any_replica") return read_flag(reader, name, request.any_replica, why);
    if (name == "isolation") return read_known(reader, name, request.isolation.emplace(), why);
    if (name != "at") return skip_unknown(reader, name, why);
    if (reader.peek() != MsgpackReader::Type::str) {
        request.at = ListOffsetsRequest::At::time;
        return read_u64(reader, name, request.timestamp_ms, why);
    }
    const auto at = reader.str();
    if (at != "start" && at != "end") return wrong_field(why, name, "\"start\", \"end\" or a Unix time in milliseconds");
    request.at = at == "start" ? ListOffsetsRequest::At::start : ListOffsetsRequest::At::end;
    return true;
}

bool read_group(MsgpackReader& reader, std::string_view& out, Why& why) {
    return reader.read_str(out) || wrong_field(why, "group", "a string");
}

bool read_member(MsgpackReader& reader, std::string_view& out, Why& why) {
    const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
    const bool is_right = reader.read_str(out) && out.size() <= limits::kMaxMemberIdBytes && std::all_of(out.begin(), out.end(), is_printable);
    return is_right || wrong_field(why, "member", "a string of at most 128 printable ASCII characters");
}

bool read_field(MsgpackReader& reader, FieldName name, GroupHeartbeatRequest& request, Why& why) {
    if (name == "group") return read_group(reader, request.group, why);
    if (name == "member") return read_member(reader, request.member, why);
    if (name == "epoch") return read_u64(reader, name, request.epoch, why);
    if (name == "topics") return read_topics(reader, request.topics.emplace(), limits::kMaxGroupTopics, why);
    if (name == "session_ms") {
        const bool is_right = read_u32(reader, name, request.session_ms, why) && request.session_ms >= limits::kMinSessionMs &&
                              request.session_ms <= limits::kMaxSessionMs;
        return is_right || wrong_field(why, name, "1000 to 3600000");
    }
    if (name == "max_wait_ms") return read_u32(reader, name, request.max_wait_ms, why);
    if (name == "instance") return read_known(reader, name, request.instance, why);
    if (name == "leave") return read_flag(reader, name, request.leave, why);
    return skip_unknown(reader, name, why);
}

bool read_field(MsgpackReader& reader, FieldName name, CommitOffsetsRequest& request, Why& why) {
    if (name == "group") return read_group(reader, request.group, why);
    if (name == "member") return read_member(reader, request.member, why);
    if (name == "epoch") return read_u64(reader, name, request.epoch, why);
    if (name == "classic") return read_flag(reader, name, request.is_classic, why);
    if (name == "instance") return read_known(reader, name, request.instance, why);
    if (name == "rewind") return read_flag(reader, name, request.rewind, why);
    if (name != "offsets") return skip_unknown(reader, name, why);
    constexpr const char* kWanted = "an array of at most 10000 arrays [topic, partition, offset, last_epoch]";
    std::uint32_t size = 0;
    request.offsets.clear();
    if (!reader.read_array(size) || size > limits::kMaxCommittedAtOnce) return wrong_field(why, name, kWanted);
    for (std::uint32_t i = 0; i < size; ++i)
        if (codec::read(reader, request.offsets.emplace_back()) != nullptr) return wrong_field(why, name, kWanted);
    return true;
}

bool read_string(MsgpackReader& reader, std::string_view name, std::string_view& out, Why& why) {
    return reader.read_str(out) || wrong_field(why, name, "a string");
}

template <class Body>
concept DescribesUser = requires(Body body) { body.public_key; };

bool read_field(MsgpackReader& reader, FieldName name, DescribesUser auto& request, Why& why) {
    constexpr const char* kPassword =
        "an array of maps with mechanism (\"SCRAM-SHA-256\" or \"SCRAM-SHA-512\"), iterations, salt, stored_key and server_key";
    constexpr const char* kQuota = "a map of connections, bytes_in and bytes_out to integers, 0 or more";
    if (name == "user") return read_string(reader, name, request.user, why);
    if (name == "public_key") return read_string(reader, name, request.public_key.emplace(), why);
    if (name == "password") return read_password(reader, request.password.emplace()) || wrong_field(why, name, kPassword);
    if (name == "quota") return read_quota(reader, request.quota) || wrong_field(why, name, kQuota);
    return skip_unknown(reader, name, why);
}

bool read_node_names(MsgpackReader& reader, std::vector<std::string_view>& out, Why& why) {
    static_assert(limits::kMaxReplicas == 7);
    constexpr const char* kWanted = "an array of at most 7 node names";
    std::uint32_t size = 0;
    out.clear();
    if (!reader.read_array(size) || size > limits::kMaxReplicas) return wrong_field(why, "to", kWanted);
    for (std::uint32_t i = 0; i < size; ++i)
        if (!reader.read_str(out.emplace_back())) return wrong_field(why, "to", kWanted);
    return true;
}

bool read_field(MsgpackReader& reader, FieldName name, MovePartitionRequest& request, Why& why) {
    if (name == "topic") return read_topic(reader, request.topic, why);
    if (name == "partition") return read_u32(reader, name, request.partition.value, why);
    if (name == "to") return read_node_names(reader, request.to, why);
    if (name == "rate") return read_u64(reader, name, request.rate, why);
    return skip_unknown(reader, name, why);
}

template <class Body>
concept NamesTopic = requires(Body body) { body.topic; };

template <class Body>
bool has_topic(const Body& body, Why& why) {
    if constexpr (NamesTopic<Body>) {
        if (body.topic.empty()) why = bad("field 'topic' is missing");
    }
    return why.ok();
}

// Fields without a default, beside the topic.
template <class Body>
constexpr std::array<std::string_view, 0> kRequired{};
template <>
constexpr std::array<std::string_view, 2> kRequired<FetchRequest>{"partition", "offset"};
template <>
constexpr std::array<std::string_view, 1> kRequired<ListOffsetsRequest>{"partition"};
template <>
constexpr std::array<std::string_view, 2> kRequired<GroupHeartbeatRequest>{"group", "member"};
template <>
constexpr std::array<std::string_view, 2> kRequired<CommitOffsetsRequest>{"group", "offsets"};
template <DescribesUser Body>
constexpr std::array<std::string_view, 1> kRequired<Body>{"user"};
template <>
constexpr std::array<std::string_view, 2> kRequired<MovePartitionRequest>{"partition", "to"};

template <codec::HasFields Body>
bool read_fields(MsgpackReader& reader, Body& body, Why& why) {
    codec::FieldReader fields(reader);
    if (fields.read_value("fields", body)) return has_topic(body, why);
    why = bad(fields.problem());
    return false;
}

template <class Body>
bool read_fields(MsgpackReader& reader, Body& body, Why& why) {
    std::uint32_t size = 0;
    if (!reader.nil() && !reader.read_map(size)) {
        why = bad("the header's fourth element must be a map of fields");
        return false;
    }
    if constexpr (std::is_same_v<Body, CreateTopicRequest>) body.replicas = kDefaultReplicas;
    std::array<bool, kRequired<Body>.size()> is_there{};
    for (std::uint32_t i = 0; i < size; ++i) {
        FieldName name;
        if (!reader.read_str(name)) {
            why = bad("a field's name must be a string");
            return false;
        }
        // A nil field counts as left out. A nil key or value also replaces an earlier one: see read_blob().
        if (name != "value" && name != "key" && reader.nil()) continue;
        for (std::size_t k = 0; k < is_there.size(); ++k) is_there[k] = is_there[k] || name == kRequired<Body>[k];
        if (!read_field(reader, name, body, why)) return false;
    }
    if (!has_topic(body, why)) return false;
    for (std::size_t k = 0; k < is_there.size(); ++k) {
        if (is_there[k]) continue;
        why = bad("field '" + std::string(kRequired<Body>[k]) + "' is missing");
        return false;
    }
    return true;
}

template <std::size_t kIndex>
bool read_alternative(MsgpackReader& reader, RequestBody& out, Why& why) {
    return read_fields(reader, out.emplace<kIndex>(), why);
}

// By the index in RequestBody.
constexpr auto kRequestReaders = []<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
    return std::array{read_alternative<kIndex>...};
}(std::make_index_sequence<std::variant_size_v<RequestBody>>());

constexpr const char* kShape = "a request is a msgpack array [version, api, correlation_id, fields]";

// What depends on the request's version: version 1 ignores the fields of version 2, and has stricter names.
template <class Body>
Status apply_version(Body& body, std::uint64_t version) {
    if constexpr (std::is_same_v<Body, FetchRequest> || std::is_same_v<Body, ListOffsetsRequest>)
        body.isolation = version == 1 ? std::nullopt : std::optional(body.isolation.value_or(Isolation::committed));
    if constexpr (std::is_same_v<Body, FetchRequest>) body.as_stored = body.as_stored && version > 1;
    if constexpr (std::is_same_v<Body, CommitOffsetsRequest>) body.is_classic = body.is_classic && version > 1;
    if constexpr (requires { body.transactional_id; }) return check_free_name(body.transactional_id, "a transactional id");
    if constexpr (requires { body.instance; }) body.instance = version == 1 ? std::string_view() : body.instance;
    if constexpr (requires { body.group; }) {
        const bool is_strict = version == 1 || std::is_same_v<Body, GroupHeartbeatRequest>;
        return is_strict ? check_group_name(body.group) : check_free_name(body.group, "the name of a group");
    }
    return {};
}

bool read_body(MsgpackReader& reader, std::uint64_t version, std::string_view name, RequestBody& body, Why& why) {
    const auto* api = std::ranges::find(codec::kApis, name, &codec::ApiRow::name);
    const bool is_hello = name == "hello";  // answered in any version: it is how versions are found out
    if ((version < limits::kProtocolVersion || version > limits::kNewestProtocolVersion) && !is_hello)
        why = {ErrorCode::unsupported_version, "version " + std::to_string(version) + " is not supported; this node speaks versions 1 and 2"};
    else if (api == codec::kApis.end())
        why = {ErrorCode::unknown_api, "there is no api '" + std::string(excerpt(name)) + "'; see PROTOCOL.md"};
    else if (version < api->since_version && !is_hello)
        why = {ErrorCode::unknown_api, "the api '" + std::string(name) + "' needs version " + std::to_string(api->since_version)};
    else if (kRequestReaders[api->request](reader, body, why))
        why = std::visit([version](auto& each) { return apply_version(each, version); }, body);
    return why.ok();
}

// The elements before the fields; false if it is no request.
bool read_front(MsgpackReader& reader, std::uint64_t& version, std::string_view& name, std::uint64_t& correlation_id) {
    std::uint32_t size = 0;
    return reader.read_array(size) && size == 4 && reader.read_whole(version) && reader.read_str(name) &&
           reader.read_whole(correlation_id);
}

}  // namespace

std::variant<Request, RequestError> decode_request(ByteView frame) {
    std::variant<Request, RequestError> result;  // the only object that is returned, so that it is made in the caller's place
    Request& request = std::get<Request>(result);
    if (decode_usual_produce(frame, request)) return result;
    MsgpackReader reader(frame);
    std::uint64_t version = 0;
    std::string_view name;
    if (!read_front(reader, version, name, request.correlation_id)) {
        result = RequestError{std::nullopt, bad(kShape)};
        return result;
    }
    Why why;
    if (!read_body(reader, version, name, request.body, why)) {
        result = RequestError{request.correlation_id, std::move(why)};
        return result;
    }
    request.header_bytes = reader.position();
    if (request.header_bytes > limits::kMaxHeaderBytes)
        result = RequestError{request.correlation_id, {ErrorCode::record_too_large, "a header has 2 MiB at most; send a batch as the body"}};
    return result;
}

}  // namespace sedge
