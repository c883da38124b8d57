// Writes and reads a struct as a msgpack map, from a table of its fields. Internal to schema/.
//
// A table is a specialization of kFields, see field_tables.h. The writer omits an optional field that has its default
// value. The reader skips unknown fields, and takes nil for an omitted one.
#pragma once

#include <algorithm>
#include <concepts>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "schema/access.h"
#include "schema/group_offset.h"
#include "schema/limits.h"
#include "schema/links.h"
#include "schema/many_partitions.h"
#include "schema/msgpack.h"
#include "schema/status.h"

namespace sedge::codec {

template <class Struct, class Value>
struct Field {
    std::string_view name;
    Value Struct::*member;
    bool is_required;
    bool is_always_written = is_required;
};

template <class Struct, class Value>
constexpr Field<Struct, Value> required(std::string_view name, Value Struct::*member) {
    return {name, member, true};
}
template <class Struct, class Value>
constexpr Field<Struct, Value> optional(std::string_view name, Value Struct::*member) {
    return {name, member, false};
}

// Optional for the reader, but written also with its default value.
template <class Struct, class Value>
constexpr Field<Struct, Value> always(std::string_view name, Value Struct::*member) {
    return {name, member, false, true};
}

template <class Struct>
inline constexpr std::nullptr_t kFields = nullptr;

template <class Struct>
concept HasFields = !std::is_null_pointer_v<decltype(kFields<Struct>)>;
template <class Value>
concept IsId = std::unsigned_integral<decltype(Value::value)>;
template <class Value>
concept IsList = std::same_as<Value, std::vector<typename Value::value_type>> && !std::same_as<Value, Buffer>;
template <class Value>
concept IsOptional = std::same_as<Value, std::optional<typename Value::value_type>>;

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
void write(MsgpackWriter& writer, const GroupOffset& value);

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
const char* read(MsgpackReader& reader, GroupOffset& value);

template <class Value>
bool is_default(const Value& value, const Value& default_value) {
    if constexpr (requires { value.empty(); }) {
        return value.empty();
    } else if constexpr (IsOptional<Value>) {
        return !value;
    } else {
        return value == default_value;
    }
}

template <class Value>
void write_value(MsgpackWriter& writer, const Value& value) {
    if constexpr (HasFields<Value>) {
        const Value defaults{};
        [[maybe_unused]] const auto is_written = [&](const auto& field) {
            return field.is_always_written || !is_default(value.*field.member, defaults.*field.member);
        };
        [[maybe_unused]] const auto write_field = [&](const auto& field) {
            if (!is_written(field)) return;
            writer.str(field.name);
            write_value(writer, value.*field.member);
        };
        writer.map(
            std::apply([&](const auto&... all) { return (0U + ... + (is_written(all) ? 1U : 0U)); }, kFields<Value>));
        std::apply([&](const auto&... all) { (write_field(all), ...); }, kFields<Value>);
    } else if constexpr (IsList<Value>) {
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
    explicit FieldReader(MsgpackReader& reader) : reader_(reader) {}

    template <class Value>
    bool read_value(std::string_view name, Value& value) {
        if constexpr (HasFields<Value>) {
            return read_struct(name, value);
        } else if constexpr (IsList<Value>) {
            std::uint32_t size = 0;
            if (!reader_.read_array(size)) return fail(name, "must be an array");
            if (size > elements_left_) return fail(name, "has too many elements; a message has at most 30000");
            elements_left_ -= size;
            value.assign(size, {});
            return std::ranges::all_of(value, [&](auto& each) { return read_value(name, each); });
        } else if constexpr (IsOptional<Value>) {
            return read_value(name, value.emplace());
        } else if constexpr (IsId<Value>) {
            return read_value(name, value.value);
        } else if constexpr (std::unsigned_integral<Value> && !std::same_as<Value, bool>) {
            std::uint64_t number = 0;
            constexpr Value kMost = std::numeric_limits<Value>::max();
            if (!reader_.read_whole(number) || number > kMost) return fail(name, wanted_integer(kMost));
            value = static_cast<Value>(number);
            return true;
        } else {
            const char* wanted = read(reader_, value);
            return wanted == nullptr || fail(name, std::string("must be ") + wanted);
        }
    }

    const std::string& problem() const { return problem_; }

  private:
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
                is_read = read_value(name, value.*field.member);
                return true;
            };
            const bool is_known =
                std::apply([&](const auto&... all) { return (try_field(all) || ...); }, kFields<Struct>);
            if (!is_known) is_read = reader_.skip() || fail(name, "is malformed");
            if (!is_read) return false;
        }
        [[maybe_unused]] const auto is_present = [&](const auto& field) {
            const bool is_seen = (seen & 1U) != 0;
            seen >>= 1U;
            return is_seen || !field.is_required || fail(field.name, "is missing");
        };
        return std::apply([&](const auto&... all) { return (is_present(all) && ...); }, kFields<Struct>);
    }

    static std::string wanted_integer(std::uint64_t most);
    bool fail(std::string_view name, const std::string& what);

    MsgpackReader& reader_;
    std::size_t elements_left_ = limits::kMaxListedElements;
    std::string problem_;
};

}  // namespace sedge::codec
