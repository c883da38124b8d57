#include "node/gateway/kafka/codec/reader.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/gateway/kafka/codec/big_endian.h"

namespace sedge::gateway::kafka {
namespace {

// Moves through a message. After a failure, every read gives 0 or nothing.
class MessageCursor {
  public:
    MessageCursor(Encoding encoding, ByteView bytes, std::size_t max_elements = SIZE_MAX)
        : encoding_(encoding), rest_(bytes), max_elements_(max_elements) {}

    bool is_ok() const { return is_ok_; }
    ByteView rest() const { return rest_; }

    ByteView take(std::int64_t size) {
        if (size > std::ssize(rest_)) fail();
        if (!is_ok_ || size <= 0) return {};
        const ByteView taken = rest_.first(static_cast<std::size_t>(size));
        rest_ = rest_.subspan(taken.size());
        return taken;
    }

    std::int64_t number(std::size_t width) {
        const ByteView taken = take(static_cast<std::int64_t>(width));
        return is_ok_ ? load_be(taken, 0, width) : 0;
    }

    // The bytes of a value, or the elements of an array; -1 for null.
    std::int64_t length(const FieldLayout& field) {
        if (field.width != 0) return static_cast<std::int64_t>(field.width);
        if (field.is_single) return field.is_nullable && number(1) < 0 ? -1 : 1;
        const bool is_string = field.type == FieldLayout::Type::string;
        const std::int64_t size = encoding_.is_flexible ? varint() - 1 : number(is_string ? 2 : 4);
        if (size < -1 || (is_string && std::cmp_greater(size, kafka_limits::kMaxStringBytes))) fail();
        return is_ok_ ? size : 0;
    }

    void skip(const FieldLayout& field) {
        if (!field.is_in(encoding_.version)) return;
        const std::int64_t size = length(field);
        if (!field.is_array()) return static_cast<void>(take(size));
        for (std::int64_t i = 0; i < size && count_element(); ++i) skip_element(field);
    }

    void skip_element(const FieldLayout& array) {
        for (const FieldLayout& field : array.elements) skip(field);
        if (array.type == FieldLayout::Type::structures) skip_tags();
    }

    // No served request has a tagged field that matters.
    void skip_tags() {
        if (!encoding_.is_flexible) return;
        for (std::int64_t tags = varint(); tags > 0 && is_ok_; --tags) {
            varint();
            take(varint());
        }
    }

  private:
    void fail() {
        is_ok_ = false;
        rest_ = {};
    }

    bool count_element() {
        if (++elements_ > max_elements_) fail();
        return is_ok_;
    }

    std::int64_t varint() {
        std::int64_t value = 0;
        for (int shift = 0; shift < 32; shift += 7) {
            const std::int64_t byte = number(1);
            value |= (byte & 0x7F) << shift;
            if (byte >= 0) return value;
        }
        fail();
        return 0;
    }

    Encoding encoding_;
    ByteView rest_;
    std::size_t max_elements_, elements_ = 0;
    bool is_ok_ = true;
};

}  // namespace

std::optional<KafkaFields> KafkaFields::check(const Layout& layout, Encoding encoding, ByteView bytes,
                                              std::size_t max_elements) {
    MessageCursor cursor(encoding, bytes, max_elements);
    for (const FieldLayout& field : layout) cursor.skip(field);
    cursor.skip_tags();
    if (!cursor.is_ok()) return std::nullopt;
    return KafkaFields(layout, encoding, bytes);
}

const FieldLayout& KafkaFields::find(std::string_view name, ByteView& rest) const {
    MessageCursor cursor(encoding_, bytes_);
    auto field = layout_->begin();
    while (field->name != name && field + 1 != layout_->end()) cursor.skip(*field++);
    assert(field->name == name);
    rest = cursor.rest();
    return *field;
}

std::int64_t KafkaFields::number(NumberField name) const {
    ByteView rest;
    const FieldLayout& field = find(name.text(), rest);
    return field.is_in(encoding_.version) ? load_be(rest, 0, field.width) : field.default_number;
}

ByteView KafkaFields::place_of(NumberField name) const {
    ByteView rest;
    const FieldLayout& field = find(name.text(), rest);
    return rest.first(field.is_in(encoding_.version) ? field.width : 0);
}

ByteView KafkaFields::bytes(BytesField name) const {
    ByteView rest;
    const FieldLayout& field = find(name.text(), rest);
    if (!field.is_in(encoding_.version)) return {};
    MessageCursor cursor(encoding_, rest);
    return cursor.take(cursor.length(field));
}

std::vector<KafkaFields> KafkaFields::items(ArrayField name) const {
    ByteView rest;
    const FieldLayout& field = find(name.text(), rest);
    if (!field.is_in(encoding_.version)) return {};
    MessageCursor cursor(encoding_, rest);
    std::vector<KafkaFields> found(static_cast<std::size_t>(std::max<std::int64_t>(cursor.length(field), 0)));
    for (KafkaFields& item : found) {
        item = KafkaFields(field.elements, encoding_, cursor.rest());
        cursor.skip_element(field);
    }
    return found;
}

bool KafkaFields::is_null(AnyField name) const {
    ByteView rest;
    const FieldLayout& field = find(name.text(), rest);
    return !field.is_in(encoding_.version) || MessageCursor(encoding_, rest).length(field) < 0;
}

std::optional<RequestHeader> read_request_header(ByteView frame) {
    MessageCursor cursor({}, frame);
    RequestHeader header{cursor.number(2), static_cast<int>(cursor.number(2)), cursor.number(4)};
    header.client_id = as_text(cursor.take(cursor.number(2)));
    header.rest = cursor.rest();
    if (!cursor.is_ok()) return std::nullopt;
    return header;
}

std::optional<KafkaFields> read_request(const RequestHeader& header, const Layout& layout, Encoding encoding) {
    MessageCursor cursor(encoding, header.rest);
    cursor.skip_tags();
    if (!cursor.is_ok()) return std::nullopt;
    return KafkaFields::check(layout, encoding, cursor.rest());
}

std::optional<KafkaFields> read_response(ByteView frame, std::int64_t correlation_id, const Layout& layout,
                                         Encoding encoding) {
    MessageCursor cursor(encoding, frame);
    const bool is_expected = cursor.number(4) == correlation_id;
    cursor.skip_tags();
    if (!is_expected || !cursor.is_ok()) return std::nullopt;
    return KafkaFields::check(layout, encoding, cursor.rest(), kafka_limits::kMaxResponseElements);
}

}  // namespace sedge::gateway::kafka
