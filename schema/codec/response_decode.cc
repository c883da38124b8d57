#include <array>

#include "schema/codec/api_table.h"

namespace sedge {
namespace {

// What a client accepts of one response, so that a node that lies cannot grow it. Version 1 has lists without pages.
constexpr std::size_t kMaxVersion1Elements = 4'000'000;

template <class Body>
bool read_as(codec::FieldReader& reader, ResponseBody& out) {
    return reader.read_value({}, out.emplace<Body>());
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
    const codec::Api& api = codec::kApis[request_index];
    codec::FieldReader fields(reader, api.since_version == 1 ? kMaxVersion1Elements : limits::kMaxListedElements);
    if (*error == "ok") return kResponseReaders[api.response](fields, response.body) ? Result(std::move(response)) : malformed();
    ErrorResponse failure;
    if (!fields.read_value({}, failure)) return malformed();
    // An error that a newer node invented: all that is known is that the request failed.
    const auto code = error_code_from(*error);
    failure.status.code = code && *code != ErrorCode::ok ? *code : ErrorCode::bad_request;
    if (!code) failure.status.message = std::string(excerpt(*error)) + ": " + failure.status.message;
    response.body = std::move(failure);
    return response;
}

}  // namespace sedge
