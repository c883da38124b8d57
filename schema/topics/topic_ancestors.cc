#include "schema/topics/topic_ancestors.h"

#include <algorithm>
#include <charconv>

namespace sedge {
namespace {

// Removes the text up to the separator, and the separator, from `rest`.
std::string_view take_ancestor_field(std::string_view& rest, char separator) {
    const std::string_view field = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(field.size() + 1, rest.size()));
    return field;
}

template <class Number>
bool read_ancestor_number(std::string_view text, Number& number, int base = 10) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    return error == std::errc() && end == text.data() + text.size();
}

std::optional<TopicAncestor> parse_ancestor(std::string_view text) {
    TopicAncestor ancestor{std::string(take_ancestor_field(text, ':'))};
    const std::string_view id = take_ancestor_field(text, ':');
    const auto is_printable = [](char each) { return each > ' ' && each <= '~'; };
    if (ancestor.mesh_id.empty() || ancestor.mesh_id.size() > limits::kMaxMeshIdBytes ||
        !std::ranges::all_of(ancestor.mesh_id, is_printable) || id.size() != 2 * ancestor.id.bytes.size())
        return std::nullopt;
    for (std::size_t i = 0; i < ancestor.id.bytes.size(); ++i) {
        if (!read_ancestor_number(id.substr(2 * i, 2), ancestor.id.bytes[i], 16)) return std::nullopt;
    }
    if (!read_ancestor_number(take_ancestor_field(text, ':'), ancestor.restored_ms)) return std::nullopt;
    while (!text.empty()) {
        EpochEnd& each = ancestor.ends.emplace_back();
        if (!read_ancestor_number(take_ancestor_field(text, '.'), each.end.value) ||
            !read_ancestor_number(take_ancestor_field(text, ','), each.epoch.value))
            return std::nullopt;
    }
    return ancestor;
}

}  // namespace

std::string format_ancestors(const TopicAncestors& ancestors) {
    std::string text;
    for (const TopicAncestor& ancestor : ancestors) {
        if (!text.empty()) text += ';';
        text += ancestor.mesh_id + ":" + to_string(ancestor.id) + ":" + std::to_string(ancestor.restored_ms) + ":";
        for (const EpochEnd& each : ancestor.ends) {
            if (&each != ancestor.ends.data()) text += ',';
            text += std::to_string(each.end.value) + "." + std::to_string(each.epoch.value);
        }
    }
    return text.empty() ? std::string(kNoAncestors) : text;
}

std::optional<TopicAncestors> parse_ancestors(std::string_view text) {
    TopicAncestors ancestors;
    if (text == kNoAncestors) return ancestors;
    if (text.empty() || text.size() > kMaxAncestorBytes) return std::nullopt;
    while (!text.empty()) {
        auto ancestor = parse_ancestor(take_ancestor_field(text, ';'));
        if (!ancestor || ancestors.size() == kMaxAncestors) return std::nullopt;
        ancestors.push_back(std::move(*ancestor));
    }
    if (format_ancestors(ancestors).size() > kMaxAncestorBytes) return std::nullopt;
    return ancestors;
}

TopicAncestors ancestors_of(const TopicInfo& topic) {
    for (const auto& [key, value] : topic.config) {
        if (key == kRestoredFrom) return parse_ancestors(value).value_or(TopicAncestors());
    }
    return {};
}

}  // namespace sedge
