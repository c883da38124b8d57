// Writes and reads a struct as msgpack, from a table of its fields.
//
// A specialization of kFields makes the struct a map, in the table's order. The writer omits an optional field that has
// its default value. The reader skips unknown fields, and takes nil for an omitted one. A specialization of kColumns
// makes it an array, whose reader skips further elements.
#pragma once

#include <algorithm>
#include <concepts>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/limits.h"
#include "schema/msgpack.h"
#include "schema/response.h"

namespace sedge::codec {

class FieldReader;

template <class Struct, class Value>
struct Field {
    std::string_view name;
    Value Struct::* member;
    bool is_required;
    bool is_always_written = is_required;
    bool (*is_written)(const Struct&) = nullptr;
    const char* wanted = nullptr;
    bool (*is_valid)(const Value&) = nullptr;

    constexpr Field only_if(bool (*condition)(const Struct&)) const {
        return {name, member, is_required, false, condition, wanted, is_valid};
    }
    // `description` goes into the error for a value that has the wrong type or fails the check.
    constexpr Field must_be(const char* description, bool (*check)(const Value&) = nullptr) const {
        return {name, member, is_required, is_always_written, is_written, description, check};
    }
};

// A field that is not simply one member. It is optional for the reader.
template <class Struct>
struct ComputedField {
    std::string_view name;
    void (*write)(MsgpackWriter&, const Struct&);
    bool (*read)(FieldReader&, Struct&);
    bool (*is_written)(const Struct&) = nullptr;  // nullptr: always
    bool is_required = false;
};

template <class Struct, class Value>
constexpr Field<Struct, Value> required(std::string_view name, Value Struct::* member) {
    return {name, member, true};
}
template <class Struct, class Value>
constexpr Field<Struct, Value> optional(std::string_view name, Value Struct::* member) {
    return {name, member, false};
}

// Optional for the reader, but written also with its default value.
template <class Struct, class Value>
constexpr Field<Struct, Value> always(std::string_view name, Value Struct::* member) {
    return {name, member, false, true};
}

template <class... Rows>
constexpr auto applier_of(Rows... rows) {
    return [rows...](const auto& visit) { return visit(rows...); };
}

// A list of rows of any types. It compiles in a fraction of the time and memory that a std::tuple takes.
template <class... Rows>
struct Table {
    static constexpr std::uint32_t kSize = sizeof...(Rows);
    constexpr explicit Table(Rows... rows) : apply(applier_of(rows...)) {}

    decltype(applier_of(std::declval<Rows>()...)) apply;  // apply(visit) is visit(rows...)
};

template <class Struct>
inline constexpr std::nullptr_t kFields = nullptr;
template <class Struct>
    requires std::is_empty_v<Struct>
inline constexpr Table<> kFields<Struct>{};

template <class Struct>
inline constexpr std::nullptr_t kColumns = nullptr;
template <class First, class Second>
inline constexpr auto kColumns<std::pair<First, Second>> =
    Table{&std::pair<First, Second>::first, &std::pair<First, Second>::second};

template <class Struct>
concept HasFields = !std::is_null_pointer_v<decltype(kFields<Struct>)>;
template <class Struct>
concept HasColumns = !std::is_null_pointer_v<decltype(kColumns<Struct>)>;
template <class Value>
concept IsBytes = std::convertible_to<Value, std::string_view> || std::same_as<Value, Buffer>;
// A std::map, or a list of names with their texts or bytes.
template <class Value>
concept IsMap = requires { typename Value::mapped_type; } ||
                (IsBytes<typename Value::value_type::first_type> && IsBytes<typename Value::value_type::second_type>);
template <class Value>
concept IsId = std::unsigned_integral<decltype(Value::value)>;
template <class Value>
concept IsList = std::same_as<Value, std::vector<typename Value::value_type>> && !std::same_as<Value, Buffer>;
template <class Value>
concept IsOptional = std::same_as<Value, std::optional<typename Value::value_type>>;

template <std::size_t Most, class List>
bool has_at_most(const List& list) {
    if constexpr (IsOptional<List>) {
        return !list || list->size() <= Most;
    } else {
        return list.size() <= Most;
    }
}

// The values that are neither numbers nor made of other values.
void write(MsgpackWriter& writer, bool value);
void write(MsgpackWriter& writer, std::string_view value);
void write(MsgpackWriter& writer, const std::string& value);
void write(MsgpackWriter& writer, ByteView value);
void write(MsgpackWriter& writer, const Buffer& value);
void write(MsgpackWriter& writer, const TopicId& value);
void write(MsgpackWriter& writer, ErrorCode value);
void write(MsgpackWriter& writer, Acks value);
void write(MsgpackWriter& writer, Isolation value);
void write(MsgpackWriter& writer, LinkState value);
void write(MsgpackWriter& writer, Operation value);
void write(MsgpackWriter& writer, ResourceKind value);
void write(MsgpackWriter& writer, ScramMechanism value);
void write(MsgpackWriter& writer, const GroupOffset& value);
void write(MsgpackWriter& writer, const OwnedPartition& value);
void write(MsgpackWriter& writer, const std::vector<std::string>& names);

// Each returns nullptr, or says what the value must be.
const char* read(MsgpackReader& reader, bool& value);
const char* read(MsgpackReader& reader, std::string_view& value);
const char* read(MsgpackReader& reader, std::string& value);
const char* read(MsgpackReader& reader, ByteView& value);
const char* read(MsgpackReader& reader, Buffer& value);
const char* read(MsgpackReader& reader, TopicId& value);
const char* read(MsgpackReader& reader, ErrorCode& value);
const char* read(MsgpackReader& reader, Acks& value);
const char* read(MsgpackReader& reader, Isolation& value);
const char* read(MsgpackReader& reader, LinkState& value);
const char* read(MsgpackReader& reader, Operation& value);
const char* read(MsgpackReader& reader, ResourceKind& value);
const char* read(MsgpackReader& reader, ScramMechanism& value);
const char* read(MsgpackReader& reader, GroupOffset& value);
const char* read(MsgpackReader& reader, OwnedPartition& value);

template <class Value>
void write_value(MsgpackWriter& writer, const Value& value);

template <class Struct, class Value>
bool is_written(const Field<Struct, Value>& field, const Struct& owner) {
    if (field.is_always_written) return true;
    if (field.is_written != nullptr) return field.is_written(owner);
    const Value& value = owner.*field.member;
    if constexpr (requires { value.empty(); }) {
        return !value.empty();
    } else if constexpr (IsOptional<Value>) {
        return value.has_value();
    } else if constexpr (std::equality_comparable<Value>) {
        return value != Struct{}.*field.member;
    }
    return true;
}
template <class Struct>
bool is_written(const ComputedField<Struct>& field, const Struct& owner) {
    return field.is_written == nullptr || field.is_written(owner);
}

template <class AnyField, class Struct>
void write_field(MsgpackWriter& writer, const AnyField& field, const Struct& owner) {
    if (!is_written(field, owner)) return;
    writer.str(field.name);
    if constexpr (requires { field.member; }) {
        write_value(writer, owner.*field.member);
    } else {
        field.write(writer, owner);
    }
}

template <class Value>
void write_value(MsgpackWriter& writer, const Value& value) {
    if constexpr (HasFields<Value>) {
        kFields<Value>.apply([&](const auto&... fields) {
            writer.map((0U + ... + (is_written(fields, value) ? 1U : 0U)));
            (write_field(writer, fields, value), ...);
        });
    } else if constexpr (HasColumns<Value>) {
        writer.array(kColumns<Value>.kSize);
        kColumns<Value>.apply([&](auto... members) { (write_value(writer, value.*members), ...); });
    } else if constexpr (IsMap<Value>) {
        writer.map(static_cast<std::uint32_t>(value.size()));
        for (const auto& [key, mapped] : value) {
            write_value(writer, key);
            write_value(writer, mapped);
        }
    } else if constexpr (IsList<Value> && !std::same_as<Value, std::vector<std::string>>) {
        writer.array(static_cast<std::uint32_t>(value.size()));
        for (const auto& each : value) write_value(writer, each);
    } else if constexpr (IsOptional<Value>) {
        value ? write_value(writer, *value) : writer.nil();
    } else if constexpr (IsId<Value>) {
        writer.uint(value.value);
    } else if constexpr (std::unsigned_integral<Value> && !std::same_as<Value, bool>) {
        writer.uint(value);
    } else {
        write(writer, value);
    }
}

// Reads one message. After a failure, problem() says what is wrong with which field.
class FieldReader {
  public:
    // `max_elements` bounds all lists and maps together.
    explicit FieldReader(MsgpackReader& reader, std::size_t max_elements = limits::kMaxListedElements)
        : reader_(reader), max_elements_(max_elements) {}

    template <class Value>
    bool read_value(std::string_view name, Value& value) {
        if constexpr (HasFields<Value>) {
            return read_struct(name, value);
        } else if constexpr (HasColumns<Value>) {
            constexpr std::uint32_t kCount = kColumns<Value>.kSize;
            std::uint32_t size = 0;
            if (!reader_.read_array(size) || size < kCount) return fail(name, "must be a longer array");
            const auto read_all = [&](auto... members) { return (read_value(name, value.*members) && ...); };
            return kColumns<Value>.apply(read_all) && (reader_.skip(size - kCount) || fail(name, "is malformed"));
        } else if constexpr (IsMap<Value> || IsList<Value>) {
            value.clear();
            std::uint32_t size = 0;
            if (!read_size(name, IsMap<Value>, size)) return false;
            while (size > 0 && read_element(name, value)) --size;
            return size == 0;
        } else if constexpr (IsOptional<Value>) {
            return reader_.nil() || read_value(name, value.emplace());
        } else if constexpr (IsId<Value>) {
            return read_value(name, value.value);
        } else if constexpr (std::unsigned_integral<Value> && !std::same_as<Value, bool>) {
            std::uint64_t number = 0;
            if (!read_number(name, std::numeric_limits<Value>::max(), number)) return false;
            value = static_cast<Value>(number);
            return true;
        } else {
            return check(name, read(reader_, value));
        }
    }

    MsgpackReader::Type peek() const { return reader_.peek(); }
    // Returns false.
    bool fail(std::string_view name, std::string_view what);
    const std::string& problem() const { return problem_; }

  private:
    template <class Container>
    bool read_element(std::string_view name, Container& all) {
        if constexpr (IsMap<Container>) {
            std::remove_const_t<typename Container::value_type::first_type> key;
            typename Container::value_type::second_type mapped;
            if (!read_value(name, key)) return false;
            if (reader_.nil()) return true;
            if (!read_value(name, mapped)) return false;
            all.insert(all.end(), {std::move(key), std::move(mapped)});
            return true;
        } else {
            list_name_ = name.data();
            return read_value(name, all.emplace_back());
        }
    }

    template <class Struct, class Value>
    bool read_field(const Field<Struct, Value>& field, Struct& owner) {
        Value& value = owner.*field.member;
        if (read_value(field.name, value) && (field.is_valid == nullptr || field.is_valid(value))) return true;
        list_name_ = nullptr;
        check(field.name, field.wanted);
        return false;
    }
    template <class Struct>
    bool read_field(const ComputedField<Struct>& field, Struct& owner) {
        return field.read(*this, owner);
    }

    template <class Struct>
    bool read_struct(std::string_view own_name, Struct& value) {
        std::uint32_t size = 0;
        if (!reader_.nil() && !reader_.read_map(size)) return fail(own_name, "must be a map");
        std::uint32_t seen = 0;  // a bit for each field
        for (; size > 0; --size) {
            std::string_view name;
            if (!reader_.read_str(name)) return fail(own_name, "must be a map with strings as keys");
            if (reader_.nil()) continue;
            std::uint32_t bit = 1;
            bool is_read = false;
            [[maybe_unused]] const auto try_field = [&](const auto& field) {
                if (field.name != name) {
                    bit <<= 1U;
                    return false;
                }
                seen |= bit;
                is_read = read_field(field, value);
                return true;
            };
            const bool is_known = kFields<Struct>.apply([&](const auto&... all) { return (try_field(all) || ...); });
            if (!is_known) is_read = reader_.skip() || fail(name, "is malformed");
            if (!is_read) return false;
        }
        [[maybe_unused]] const auto is_present = [&](const auto& field) {
            const bool is_seen = (seen & 1U) != 0;
            seen >>= 1U;
            return is_seen || !field.is_required || fail(field.name, "is missing");
        };
        return kFields<Struct>.apply([&](const auto&... all) { return (is_present(all) && ...); });
    }

    bool read_size(std::string_view name, bool is_map, std::uint32_t& size);
    bool read_number(std::string_view name, std::uint64_t most, std::uint64_t& number);
    // Fails unless `wanted` is nullptr.
    bool check(std::string_view name, const char* wanted);

    MsgpackReader& reader_;
    const std::size_t max_elements_;
    std::size_t elements_ = 0;
    const char* list_name_ = nullptr;  // an element is read under the name of its list
    std::string problem_;
};

// For a value inside a message that is coded otherwise.
template <class Value>
bool read_value(MsgpackReader& reader, Value& value) {
    return FieldReader(reader).read_value({}, value);
}

}  // namespace sedge::codec
