// The fields of filters and of get_key, by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"

namespace sedge::codec {

inline constexpr std::array kKeyApis{api<GetKeyRequest, GetKeyResponse>("get_key").since(2).read_only()};

// A key is any bytes, so a filter that is not UTF-8 must not be escaped like other text.
inline void write_key_filters(MsgpackWriter& writer, const RecordFilter& filter) {
    writer.array(static_cast<std::uint32_t>(filter.keys.size()));
    for (const std::string& each : filter.keys) writer.str(each);
}
inline bool read_key_filters(FieldReader& reader, RecordFilter& filter) {
    return reader.read_value("keys", filter.keys);
}
inline bool has_key_filters(const RecordFilter& filter) { return !filter.keys.empty(); }

template <>
inline constexpr auto kFields<RecordFilter> =
    Table{ComputedField<RecordFilter>{"keys", write_key_filters, read_key_filters, has_key_filters},
          optional("from_ms", &RecordFilter::from_ms), optional("to_ms", &RecordFilter::to_ms)};

template <>
inline constexpr auto kFields<GetKeyRequest> =
    Table{required("topic", &GetKeyRequest::topic), required("key", &GetKeyRequest::key),
          optional("partition", &GetKeyRequest::partition), optional("from_ms", &GetKeyRequest::from_ms)};

template <>
inline constexpr auto kFields<KeyOrigin> =
    Table{required("mesh_id", &KeyOrigin::mesh_id), required("topic", &KeyOrigin::topic),
          required("partition", &KeyOrigin::partition), required("offset", &KeyOrigin::offset)};

template <>
inline constexpr auto kColumns<KeyHeader> = Table{&KeyHeader::name, &KeyHeader::value};

template <>
inline constexpr auto kFields<KeyRecord> = Table{required("partition", &KeyRecord::partition),
                                                 required("offset", &KeyRecord::offset),
                                                 required("timestamp_ms", &KeyRecord::timestamp_ms),
                                                 required("key", &KeyRecord::key),
                                                 always("value", &KeyRecord::value),
                                                 optional("headers", &KeyRecord::headers),
                                                 optional("origin", &KeyRecord::origin),
                                                 optional("epoch", &KeyRecord::epoch)};

template <>
inline constexpr auto kFields<KeyPlace> =
    Table{required("partition", &KeyPlace::partition), required("offset", &KeyPlace::offset)};

template <>
inline constexpr auto kFields<GetKeyResponse> = Table{
    always("record", &GetKeyResponse::record), optional("values", &GetKeyResponse::values),
    always("partitions", &GetKeyResponse::partitions), optional("has_stray_keys", &GetKeyResponse::has_stray_keys)};

}  // namespace sedge::codec
