// Writes the fields of a message's header: a map of names to values. Internal to schema/.
#pragma once

#include <cstdint>
#include <string_view>

#include "schema/msgpack.h"

namespace sedge {

struct FieldWriter {
    MsgpackWriter writer;

    void field(std::string_view name, std::uint64_t value) {
        writer.str(name);
        writer.uint(value);
    }
    void field(std::string_view name, std::string_view value) {
        writer.str(name);
        writer.str(value);
    }
    void flag(std::string_view name, bool value) {
        writer.str(name);
        writer.boolean(value);
    }
    // Pairs of texts, as a map.
    void pairs(std::string_view name, const auto& values) {
        writer.str(name);
        writer.map(static_cast<std::uint32_t>(values.size()));
        for (const auto& [key, value] : values) field(key, value);
    }
};

}  // namespace sedge
