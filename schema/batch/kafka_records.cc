#include "schema/batch/kafka_records.h"

#include <algorithm>
#include <bit>
#include <optional>

#include "schema/limits.h"

namespace sedge {
namespace {

constexpr unsigned kVarintBits = 7, kVarintMask = 0x7F, kVarintMore = 0x80, kWordBits = 64;

std::uint64_t zigzag(std::int64_t value) {
    const auto bits = static_cast<std::uint64_t>(value);
    return value < 0 ? ~(bits << 1U) : bits << 1U;
}

bool take_varint(ByteView& rest, std::int64_t& out) {
    std::uint64_t bits = 0;
    for (unsigned shift = 0; shift < kWordBits && !rest.empty(); shift += kVarintBits) {
        const auto byte = std::to_integer<unsigned>(rest.front());
        rest = rest.subspan(1);
        bits |= std::uint64_t{byte & kVarintMask} << shift;
        if ((byte & kVarintMore) != 0) continue;
        out = static_cast<std::int64_t>((bits & 1U) != 0 ? ~(bits >> 1U) : bits >> 1U);
        return true;
    }
    return false;
}

bool take_sized(ByteView& rest, std::optional<ByteView>& out) {
    std::int64_t size = 0;
    out.reset();
    if (!take_varint(rest, size) || size < -1 || size > static_cast<std::int64_t>(rest.size())) return false;
    if (size < 0) return true;
    out = rest.first(static_cast<std::size_t>(size));
    rest = rest.subspan(out->size());
    return true;
}

bool take_kafka_headers(ByteView& rest, std::vector<RecordHeader>& headers) {
    std::int64_t count = 0;
    if (!take_varint(rest, count) || count < 0 || count > std::int64_t{limits::kMaxVersion2Headers}) return false;
    for (; count > 0; --count) {
        std::optional<ByteView> name;
        std::optional<ByteView> value;
        if (!take_sized(rest, name) || !name || !take_sized(rest, value)) return false;
        headers.push_back({as_text(*name), value.value_or(ByteView{}), !value});
    }
    return true;
}

// Counts the bytes that VarintWriter would write.
struct VarintCounter {
    std::size_t size = 0;
    void number(std::int64_t value) {
        size += (static_cast<unsigned>(std::bit_width(zigzag(value) | 1U)) + kVarintBits - 1) / kVarintBits;
    }
    void bytes(ByteView view) { size += view.size(); }
};

struct VarintWriter {
    Buffer& out;
    void number(std::int64_t value) const {
        std::uint64_t bits = zigzag(value);
        for (; bits >= kVarintMore; bits >>= kVarintBits) {
            out.push_back(static_cast<std::byte>((bits & kVarintMask) | kVarintMore));
        }
        out.push_back(static_cast<std::byte>(bits));
    }
    void bytes(ByteView view) const { out.insert(out.end(), view.begin(), view.end()); }
};

void put_sized(auto& sink, std::optional<ByteView> bytes) {
    sink.number(bytes ? static_cast<std::int64_t>(bytes->size()) : -1);
    if (bytes) sink.bytes(*bytes);
}

void put_kafka_record(auto& sink, const RecordView& record, std::int64_t timestamp_delta, std::uint32_t offset_delta) {
    sink.number(0);  // the attributes: a zero byte
    sink.number(timestamp_delta);
    sink.number(offset_delta);
    put_sized(sink, record.key);
    put_sized(sink, record.value);
    sink.number(static_cast<std::int64_t>(record.headers.size()));
    for (const RecordHeader& header : record.headers) {
        put_sized(sink, as_bytes(header.name));
        put_sized(sink, header.is_nil ? std::nullopt : std::optional(header.value));
    }
}

}  // namespace

bool read_kafka_record(ByteView& rest, std::uint64_t base_timestamp_ms, RecordView& record,
                       std::uint32_t& offset_delta) {
    record.headers.clear();
    std::optional<ByteView> whole;
    if (!take_sized(rest, whole) || !whole || whole->empty()) return false;
    ByteView fields = whole->subspan(1);
    std::int64_t timestamp_delta = 0;
    std::int64_t delta = 0;
    const bool is_read = take_varint(fields, timestamp_delta) && take_varint(fields, delta) &&
                         take_sized(fields, record.key) && take_sized(fields, record.value) &&
                         take_kafka_headers(fields, record.headers);
    if (!is_read || !fields.empty() || delta < 0 || delta > INT32_MAX) return false;
    const auto timestamp = static_cast<std::int64_t>(base_timestamp_ms + static_cast<std::uint64_t>(timestamp_delta));
    record.timestamp_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(timestamp, 0));
    offset_delta = static_cast<std::uint32_t>(delta);
    return true;
}

void append_kafka_record(const RecordView& record, std::uint64_t base_timestamp_ms, std::uint32_t offset_delta,
                         Buffer& out) {
    const auto timestamp_delta = static_cast<std::int64_t>(record.timestamp_ms - base_timestamp_ms);
    VarintCounter counter;
    put_kafka_record(counter, record, timestamp_delta, offset_delta);
    const VarintWriter writer{out};
    writer.number(static_cast<std::int64_t>(counter.size));
    put_kafka_record(writer, record, timestamp_delta, offset_delta);
}

}  // namespace sedge
