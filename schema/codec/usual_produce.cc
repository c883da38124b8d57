#include "schema/codec/usual_produce.h"

#include "schema/codec/msgpack_cursor.h"
#include "schema/limits.h"

namespace sedge {
namespace {

// The start of [1, "produce", correlation_id, fields].
constexpr std::string_view kProducePrefix = "\x94\x01\xA7produce";
static_assert(limits::kProtocolVersion == 1);

template <class Unsigned>
bool read_at_most(MsgpackCursor& cursor, std::int64_t most, Unsigned& out) {
    std::int64_t value = 0;
    if (!cursor.integer(value) || value < 0 || value > most) return false;
    out = static_cast<Unsigned>(value);
    return true;
}

bool read_usual_acks(MsgpackCursor& cursor, Acks& out) {
    MsgpackCursor after_text = cursor;
    if (ByteView text; after_text.text(text)) {
        cursor = after_text;
        out = Acks::all;
        return as_text(text) == "all";
    }
    unsigned acks = 0;
    if (!read_at_most(cursor, 1, acks)) return false;
    out = acks == 0 ? Acks::none : Acks::leader;
    return true;
}

bool read_usual_field(MsgpackCursor& cursor, ProduceRequest& request) {
    ByteView text;
    if (!cursor.text(text)) return false;
    const std::string_view name = as_text(text);
    if (name == "value") return cursor.bytes_or_nil(request.value);
    if (name == "key") return cursor.bytes_or_nil(request.key);
    if (name == "partition") return read_at_most(cursor, UINT32_MAX, request.partition.emplace().value);
    if (name == "merge") return cursor.boolean(request.merge_answers);
    if (name == "acks") return read_usual_acks(cursor, request.acks);
    if (name == "timestamp_ms") return read_at_most(cursor, INT64_MAX, request.timestamp_ms.emplace());
    if (name != "topic" || !cursor.text(text)) return false;
    request.topic = as_text(text);
    return true;
}

}  // namespace

[[gnu::flatten]] bool decode_usual_produce(ByteView frame, Request& request) {
    if (!as_text(frame).starts_with(kProducePrefix)) return false;
    MsgpackCursor cursor(frame.subspan(kProducePrefix.size()));
    unsigned fields = 0;
    if (!read_at_most(cursor, INT64_MAX, request.correlation_id) || !cursor.small_map(fields)) return false;
    auto& produce = request.body.emplace<ProduceRequest>();
    for (unsigned i = 0; i < fields; ++i) {
        if (!read_usual_field(cursor, produce)) return false;
    }
    request.header_bytes = static_cast<std::size_t>(cursor.position() - frame.data());
    return !produce.topic.empty() && request.header_bytes <= limits::kMaxHeaderBytes;
}

}  // namespace sedge
