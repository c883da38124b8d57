// The layout of a Kafka message in all its versions, read from a compact description:
//
//   layout = { field " " }
//   field  = name ":" type [ "?" ] [ "@" first [ "-" last ] ] [ "=" default ]
//   type   = "i8" | "i16" | "i32" | "i64" | "bool" | "uuid" | "str" | "bytes" | "[" layout "]" | "<" field ">"
//          | "{" layout "}"
//
// "[...]" is an array of structures and "<...>" an array of bare values. "?" means that the default is null rather than
// empty. "@" gives the versions that have the field. The default of a number is 0 unless it is given.
// "{...}" is a single structure. It is read and written as an array of one element.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace sedge::gateway::kafka {

struct FieldLayout {
    enum class Type : std::uint8_t { number, uuid, string, bytes, structures, values };

    std::string_view name;
    Type type = Type::number;
    std::size_t width = 0;  // of a number or a UUID
    bool is_nullable = false;
    bool is_single = false;  // of structures
    int first_version = 0;
    int last_version = INT16_MAX;
    std::int64_t default_number = 0;
    std::vector<FieldLayout> elements{};  // the fields of an array's element

    bool is_in(int version) const { return first_version <= version && version <= last_version; }
    bool is_array() const { return type == Type::structures || type == Type::values; }
};

using Layout = std::vector<FieldLayout>;

// One version of a message. Flexible versions have varints as lengths, and tagged fields behind each structure.
struct Encoding {
    int version = 0;
    bool is_flexible = false;
};

// `description` must be well-formed, and outlive the layout.
Layout parse_layout(std::string_view description);

}  // namespace sedge::gateway::kafka
