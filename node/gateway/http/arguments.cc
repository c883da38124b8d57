#include "node/gateway/http/arguments.h"

#include <algorithm>

#include "node/gateway/http/http_limits.h"
#include "node/gateway/http/http_message.h"
#include "schema/support/closest_name.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/quantity.h"
#include "schema/support/text/ascii.h"

namespace sedge::gateway {
namespace {

std::string comma_list(const auto& words) {
    std::string out;
    for (const auto& word : words) out.append(out.empty() ? "" : ", ").append(word);
    return out;
}

}  // namespace

Arguments::Arguments(std::string_view query, std::string_view json) {
    read_query(query);
    from_query_ = given_.size();
    if (!trimmed(json).empty()) read_json(json);
}

void Arguments::read_query(std::string_view query) {
    for (const std::string_view part : split_at('&', query)) {
        if (part.empty()) continue;
        const std::size_t equals = part.find('=');
        const auto name = percent_decoded(part.substr(0, equals), true);
        const auto value = percent_decoded(equals == std::string_view::npos ? "" : part.substr(equals + 1), true);
        if (!name || !value) {
            syntax_error_ = {ErrorCode::bad_request,
                             "the query has a % without two hexadecimal digits; write it as %25"};
            return;
        }
        given_.push_back({JsonNode::Kind::string, *name, *value, {}});
        if (equals == std::string_view::npos) bare_names_.push_back(*name);
    }
}

void Arguments::read_json(std::string_view json) {
    auto root = parse_json(json, http_limits::kMaxArgumentValues);
    if (!root.ok()) {
        syntax_error_ = {ErrorCode::bad_request, "the body " + root.status().message};
    } else if (root->kind != JsonNode::Kind::object) {
        syntax_error_ = {ErrorCode::bad_request, "the body must be a JSON object"};
    } else {
        std::ranges::move(root->children, std::back_inserter(given_));
    }
}

// --- Reading ---

const JsonNode* Arguments::find(std::string_view name) {
    known_.emplace_back(name);
    if (std::ranges::count(given_, name, &JsonNode::name) > 1) refuse(name, "is given twice");
    const auto found = std::ranges::find(given_, name, &JsonNode::name);
    return found == given_.end() || found->kind == JsonNode::Kind::null ? nullptr : &*found;
}

std::optional<std::string_view> Arguments::scalar(std::string_view name, const JsonNode& node) {
    using Kind = JsonNode::Kind;
    if (node.kind == Kind::string || node.kind == Kind::number || node.kind == Kind::boolean) return node.text;
    refuse(name, "has a list, an object or null where a string or a number belongs");
    return std::nullopt;
}

std::optional<std::string_view> Arguments::text(std::string_view name) {
    const JsonNode* node = find(name);
    return node == nullptr ? std::nullopt : scalar(name, *node);
}

std::string_view Arguments::required_text(std::string_view name) {
    const std::string_view value = text(name).value_or("");
    if (value.empty()) refuse(name, "is missing");
    return value;
}

std::optional<std::string_view> Arguments::secret(std::string_view name) {
    if (std::ranges::find(given_, name, &JsonNode::name) < given_.begin() + static_cast<std::ptrdiff_t>(from_query_)) {
        refuse(name, "belongs in the JSON body, not in the URL");
    }
    return text(name);
}

std::string_view Arguments::choice(std::string_view name, std::initializer_list<std::string_view> words) {
    const std::string_view word = text(name).value_or(*words.begin());
    if (std::ranges::count(words, word) != 0) return word;
    refuse(name, "must be one of " + comma_list(words));
    return *words.begin();
}

std::vector<std::string_view> Arguments::texts(std::string_view name) {
    known_.emplace_back(name);
    std::vector<std::string_view> values;
    for (const JsonNode& node : given_) {
        if (node.name != name || node.kind == JsonNode::Kind::null) continue;
        for (const JsonNode& each :
             node.kind == JsonNode::Kind::array ? std::span(node.children) : std::span(&node, 1)) {
            values.push_back(scalar(name, each).value_or(""));
        }
    }
    return values;
}

std::vector<std::pair<std::string_view, std::string_view>> Arguments::pairs(std::string_view name) {
    std::vector<std::pair<std::string_view, std::string_view>> values;
    const JsonNode* node = find(name);
    if (node == nullptr) return values;
    if (node->kind != JsonNode::Kind::object) refuse(name, "must be a JSON object");
    for (const JsonNode& each : node->children) values.emplace_back(each.name, scalar(name, each).value_or(""));
    return values;
}

void Arguments::flatten(std::string_view name) {
    const JsonNode* node = find(name);
    if (node == nullptr) return;
    if (node->kind != JsonNode::Kind::object) refuse(name, "must be a JSON object");
    for (const JsonNode& field : node->children) given_.emplace_back(field).name.insert(0, std::string(name) + ".");
}

// A parameter without a value, as in "?dry_run", is true. An empty value is refused: it may be an unset shell variable.
bool Arguments::flag(std::string_view name) {
    const std::string word = lower_case(text(name).value_or("false"));
    if (std::ranges::count(bare_names_, name) > 0 || word == "true" || word == "1") return true;
    if (word != "false" && word != "0") refuse(name, "must be true or false");
    return false;
}

std::optional<std::uint64_t> Arguments::number(std::string_view name, std::uint64_t least, std::uint64_t most) {
    const auto given = text(name);
    if (!given) return std::nullopt;
    const auto value = parse_whole_number(*given);
    if (value && *value >= least && *value <= most) return value;
    refuse(name, formatted("must be a whole number from {} to {}", least, most));
    return least;
}

std::uint64_t Arguments::required_number(std::string_view name) {
    const auto value = number(name, 0, INT64_MAX);
    if (!value) refuse(name, "is missing");
    return value.value_or(0);
}

std::optional<std::uint64_t> Arguments::size_bytes(std::string_view name, std::uint64_t most) {
    const auto given = text(name);
    if (!given) return std::nullopt;
    const auto value = parse_size_bytes(*given);
    if (value && *value <= most) return value;
    refuse(name, value ? "must be at most " + format_size_bytes(most) : "is not a size: " + size_problem(*given));
    return std::nullopt;
}

std::optional<std::uint64_t> Arguments::duration_ms(std::string_view name, std::uint64_t most_ms) {
    const auto given = text(name);
    if (!given) return std::nullopt;
    const auto value = *given == "0" ? std::optional<std::uint64_t>(0) : parse_duration_ms(*given);
    if (value && *value <= most_ms) return value;
    refuse(name,
           value ? "must be at most " + format_duration_ms(most_ms) : "is not a duration: " + duration_problem(*given));
    return std::nullopt;
}

std::optional<PartitionIndex> Arguments::partition() {
    const auto value = number("partition", 0, UINT32_MAX);
    if (!value) return std::nullopt;
    return PartitionIndex{static_cast<std::uint32_t>(*value)};
}

// --- Errors ---

void Arguments::refuse(std::string_view name, const std::string& why) {
    if (value_error_.ok()) value_error_ = {ErrorCode::bad_request, "'" + std::string(name) + "' " + why};
}

Status Arguments::check() const {
    if (!syntax_error_.ok()) return syntax_error_;
    for (const JsonNode& node : given_) {
        if (std::ranges::count(known_, node.name) != 0) continue;
        const std::string meant(closest_name(node.name, known_));
        return {ErrorCode::bad_request, "there is no argument '" + std::string(excerpt(node.name)) +
                                            "'; this request takes: " + (known_.empty() ? "none" : comma_list(known_)) +
                                            (meant.empty() ? "" : "; did you mean '" + meant + "'?")};
    }
    return value_error_;
}

}  // namespace sedge::gateway
