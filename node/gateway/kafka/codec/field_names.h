// The names of Kafka's fields as types. A name compiles only if the table of APIs has a field of that name and kind.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "node/gateway/kafka/codec/api_layouts.h"

namespace sedge::gateway::kafka {

enum class FieldKind : std::uint8_t { any, number, bytes, array };

struct KnownField {
    const char* name = nullptr;  // ends in ':'
    FieldKind kind = FieldKind::any;
};

constexpr bool is_name_letter(char letter) { return (letter >= 'a' && letter <= 'z') || letter == '_'; }

constexpr FieldKind kind_of_type(const char* type) {
    if (!is_name_letter(type[0])) return FieldKind::array;
    return type[0] == 'i' || (type[0] == 'b' && type[1] == 'o') ? FieldKind::number : FieldKind::bytes;
}

inline constexpr auto kKnownFields = [] {
    constexpr std::size_t kMostFields = 896;
    std::array<KnownField, kMostFields> fields{};
    KnownField* next = fields.data();
    const auto add = [&next](std::string_view layout) {
        for (const char *at = layout.data(), *name = at; *at != 0; ++at) {
            if (*at == ':') *next++ = {name, kind_of_type(at + 1)};
            if (!is_name_letter(*at)) name = at + 1;
        }
    };
    for (const ApiDescription& api : kApiDescriptions) {
        add(api.request);
        add(api.response);
    }
    for (const std::string_view layout : {kFeaturesLayout, kSubscriptionLayout, kAssignmentLayout}) add(layout);
    return fields;
}();

// Outside the constructor, in which g++ 12 for 32-bit ARM cannot evaluate a return statement.
constexpr bool is_known_field(const char* name, FieldKind kind) {
    for (const KnownField* known = kKnownFields.data(); known->name != nullptr; ++known) {
        std::size_t same = 0;
        while (name[same] == known->name[same]) ++same;
        if (name[same] == 0 && known->name[same] == ':' && (kind == FieldKind::any || kind == known->kind)) return true;
    }
    return false;
}

// Not constexpr, so that the compiler stops at its call.
void no_kafka_field_has_this_name_and_kind();

template <FieldKind Kind>
class FieldName {
  public:
    consteval FieldName(const char* name) : name_(name) {  // NOLINT(google-explicit-constructor): stands for a literal
        if (!is_known_field(name, Kind)) no_kafka_field_has_this_name_and_kind();
    }
    constexpr explicit FieldName(const FieldLayout& field) : name_(field.name) {}

    constexpr std::string_view text() const { return name_; }

  private:
    std::string_view name_;
};

using AnyField = FieldName<FieldKind::any>;
using NumberField = FieldName<FieldKind::number>;  // also a flag
using BytesField = FieldName<FieldKind::bytes>;    // also a text or a UUID
using ArrayField = FieldName<FieldKind::array>;

}  // namespace sedge::gateway::kafka
