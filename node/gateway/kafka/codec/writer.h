// Writes Kafka messages by their layouts, straight into a buffer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <string_view>

#include "node/gateway/kafka/codec/errors.h"
#include "node/gateway/kafka/codec/field_names.h"
#include "schema/bytes.h"

namespace sedge::gateway::kafka {

// Writes one structure. The caller names fields in the layout's order, whatever the version. The writer drops those
// that the version lacks, and gives those that the caller leaves out their defaults.
class KafkaWriter {
  public:
    KafkaWriter(const Layout& layout, Encoding encoding, Buffer& out) : rest_(layout), encoding_(encoding), out_(out) {}

    void number(NumberField name, std::int64_t value);
    void count(NumberField name, std::uint64_t value) { number(name, static_cast<std::int64_t>(value)); }
    void error(KafkaError code) { number("error", static_cast<std::int64_t>(code)); }
    // An empty text is null if the field is nullable.
    void text(BytesField name, std::string_view value);
    void bytes(BytesField name, ByteView value) { pieces(name, {&value, 1}); }  // also a UUID
    // One value from several pieces.
    void pieces(BytesField name, std::span<const ByteView> values);

    // Calls write(KafkaWriter&, element) for each element of the range.
    template <class Range, class Write>
    void array(ArrayField name, const Range& range, const Write& write) {
        const FieldLayout* const field = begin_array(name.text(), std::size(range));
        if (field == nullptr) return;
        for (const auto& element : range) {
            KafkaWriter item(field->elements, encoding_, out_);
            write(item, element);
            item.end(field->type == FieldLayout::Type::structures);
        }
    }

    // A tagged field of this structure, which only flexible versions have. Tags must rise, and all is below 128.
    void tagged(std::uint8_t tag, ByteView value);

    void finish() { end(true); }

  private:
    // Null if the version lacks the field.
    const FieldLayout* advance_to(std::string_view name);
    const FieldLayout* begin_array(std::string_view name, std::size_t size);
    void write_default(const FieldLayout& field);
    void write_length(const FieldLayout& field, std::int64_t length);
    void end(bool has_tags);

    std::span<const FieldLayout> rest_;
    Encoding encoding_;
    Buffer& out_;
    Buffer tags_;
    std::uint8_t tag_count_ = 0;
};

}  // namespace sedge::gateway::kafka
