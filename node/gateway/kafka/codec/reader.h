// Reads Kafka messages by their layouts. A message is checked once, without allocating, and then read in place.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "node/gateway/kafka/codec/field_names.h"
#include "node/gateway/kafka/kafka_limits.h"
#include "schema/bytes.h"

namespace sedge::gateway::kafka {

// One structure of a checked message, whose bytes must outlive it. A name must be one of the layout's. A field that the
// version lacks reads as its default, and a null one as empty.
//
// Each access passes over the fields before the named one, so read a field behind an array once, not in a loop.
class KafkaFields {
  public:
    KafkaFields() = default;
    // nullopt if the message is cut short, or exceeds `max_elements` or kMaxStringBytes. As in Kafka, bytes may follow.
    static std::optional<KafkaFields> check(const Layout& layout, Encoding encoding, ByteView bytes,
                                            std::size_t max_elements = kafka_limits::kMaxElements);

    std::int64_t number(NumberField name) const;
    bool flag(NumberField name) const { return number(name) != 0; }
    // Where the message has the number; empty if its version lacks the field.
    ByteView place_of(NumberField name) const;
    ByteView bytes(BytesField name) const;  // also of a UUID
    std::string_view text(BytesField name) const { return as_text(bytes(name)); }
    std::vector<KafkaFields> items(ArrayField name) const;
    bool is_null(AnyField name) const;

  private:
    KafkaFields(const Layout& layout, Encoding encoding, ByteView bytes)
        : layout_(&layout), encoding_(encoding), bytes_(bytes) {}
    // Sets `rest` to the bytes from the field on.
    const FieldLayout& find(std::string_view name, ByteView& rest) const;

    const Layout* layout_ = nullptr;
    Encoding encoding_;
    ByteView bytes_;
};

// What precedes the fields of every request.
struct RequestHeader {
    std::int64_t key = 0;
    int version = 0;
    std::int64_t correlation_id = 0;
    std::string_view client_id{};
    ByteView rest{};  // in a flexible version it begins with the header's tagged fields
};

// `frame` is without its length. nullopt if it is cut short.
std::optional<RequestHeader> read_request_header(ByteView frame);
// The request's fields; nullopt as for KafkaFields::check().
std::optional<KafkaFields> read_request(const RequestHeader& header, const Layout& layout, Encoding encoding);
// The fields of the response to this request, from a frame without its length. Not for a flexible version of
// ApiVersions.
std::optional<KafkaFields> read_response(ByteView frame, std::int64_t correlation_id, const Layout& layout,
                                         Encoding encoding);

}  // namespace sedge::gateway::kafka
