#include "schema/mqtt/packed_record.h"

#include "schema/msgpack.h"

namespace sedge::mqtt {

Buffer pack_record(const RecordView& record) {
    constexpr std::size_t kFramingBytes = 48;  // with the usual headers
    Buffer packed;
    packed.reserve(kFramingBytes + record.key.value_or(ByteView()).size() + record.value.value_or(ByteView()).size());
    MsgpackWriter writer(packed);
    writer.uint(record.timestamp_ms);
    writer.bin(record.key.value_or(ByteView()));
    writer.bin(record.value.value_or(ByteView()));
    for (const RecordHeader& header : record.headers) {
        writer.str(header.name);
        writer.bin(header.value);
    }
    return packed;
}

std::optional<RecordView> unpack_record(ByteView packed) {
    MsgpackReader reader(packed);
    RecordView record;
    reader.read_uint(record.timestamp_ms);
    record.key = reader.bin();
    record.value = reader.bin();
    while (!reader.failed() && !reader.at_end()) {
        RecordHeader& header = record.headers.emplace_back();
        reader.read_str(header.name);
        reader.read_blob(header.value);
    }
    if (reader.failed()) return std::nullopt;
    return record;
}

}  // namespace sedge::mqtt
