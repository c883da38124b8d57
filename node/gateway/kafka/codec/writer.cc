#include "node/gateway/kafka/codec/writer.h"

#include <cassert>

#include "node/gateway/kafka/codec/big_endian.h"
#include "node/gateway/kafka/kafka_limits.h"

namespace sedge::gateway::kafka {

void KafkaWriter::number(NumberField name, std::int64_t value) {
    if (const FieldLayout* const field = advance_to(name.text())) append_be(out_, field->width, value);
}

void KafkaWriter::text(BytesField name, std::string_view value) {
    if (!value.empty()) bytes(name, as_bytes(value.substr(0, kafka_limits::kMaxStringBytes)));
}

void KafkaWriter::pieces(BytesField name, std::span<const ByteView> values) {
    const FieldLayout* const field = advance_to(name.text());
    if (field == nullptr) return;
    std::int64_t size = 0;
    for (const ByteView piece : values) size += std::ssize(piece);
    if (field->type != FieldLayout::Type::uuid) write_length(*field, size);
    for (const ByteView piece : values) out_.insert(out_.end(), piece.begin(), piece.end());
}

void KafkaWriter::tagged(std::uint8_t tag, ByteView value) {
    assert(tag < 0x80 && value.size() < 0x80);  // their varints have one byte
    ++tag_count_;
    tags_.push_back(std::byte{tag});
    tags_.push_back(static_cast<std::byte>(value.size()));
    tags_.insert(tags_.end(), value.begin(), value.end());
}

const FieldLayout* KafkaWriter::begin_array(std::string_view name, std::size_t size) {
    const FieldLayout* const field = advance_to(name);
    if (field != nullptr) write_length(*field, static_cast<std::int64_t>(size));
    return field;
}

const FieldLayout* KafkaWriter::advance_to(std::string_view name) {
    while (!rest_.empty()) {
        const FieldLayout& field = rest_.front();
        rest_ = rest_.subspan(1);
        if (field.name == name) return field.is_in(encoding_.version) ? &field : nullptr;
        write_default(field);
    }
    assert(false && "the name is unknown, or out of order");
    return nullptr;
}

void KafkaWriter::write_default(const FieldLayout& field) {
    if (!field.is_in(encoding_.version)) return;
    if (field.width != 0) return append_be(out_, field.width, field.default_number);
    if (field.is_single && !field.is_nullable) return KafkaWriter(field.elements, encoding_, out_).finish();
    write_length(field, field.is_nullable ? -1 : 0);
}

void KafkaWriter::write_length(const FieldLayout& field, std::int64_t length) {
    if (field.is_single) {
        assert(length == 1 || length == -1);
        if (field.is_nullable) append_be(out_, 1, length);
        return;
    }
    if (!encoding_.is_flexible) return append_be(out_, field.type == FieldLayout::Type::string ? 2 : 4, length);
    auto bits = static_cast<std::uint64_t>(length + 1);
    for (; bits >= 0x80; bits >>= 7U) out_.push_back(static_cast<std::byte>((bits & 0x7FU) | 0x80U));
    out_.push_back(static_cast<std::byte>(bits));
}

void KafkaWriter::end(bool has_tags) {
    for (const FieldLayout& field : rest_) write_default(field);
    rest_ = {};
    if (!has_tags || !encoding_.is_flexible) return;
    out_.push_back(std::byte{tag_count_});
    out_.insert(out_.end(), tags_.begin(), tags_.end());
}

}  // namespace sedge::gateway::kafka
