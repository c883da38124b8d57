#include "node/gateway/kafka/codec/layout.h"

#include <cassert>
#include <charconv>

namespace sedge::gateway::kafka {
namespace {

class LayoutParser {
  public:
    explicit LayoutParser(std::string_view description) : rest_(description) {}

    // Up to the end of the description or of the enclosing array.
    Layout fields() {
        Layout layout;
        while (!rest_.empty() && !accept(']') && !accept('>') && !accept('}')) {
            if (!accept(' ')) layout.push_back(field());
        }
        return layout;
    }

  private:
    FieldLayout field() {
        FieldLayout result{word()};
        assert(rest_.starts_with(':'));
        rest_.remove_prefix(1);
        read_type(result);
        result.is_nullable = accept('?');
        if (accept('@')) result.first_version = static_cast<int>(number());
        if (accept('-')) result.last_version = static_cast<int>(number());
        if (accept('=')) result.default_number = number();
        return result;
    }

    void read_type(FieldLayout& result) {
        using Type = FieldLayout::Type;
        result.is_single = accept('{');
        if (const bool has_structures = result.is_single || accept('['); has_structures || accept('<')) {
            result.type = has_structures ? Type::structures : Type::values;
            result.elements = fields();
        } else if (accept('i')) {
            result.width = static_cast<std::size_t>(number() / 8);
        } else if (const std::string_view name = word(); name == "bool") {
            result.width = 1;
        } else if (name == "uuid") {
            result.type = Type::uuid;
            result.width = 16;
        } else {
            assert(name == "str" || name == "bytes");
            result.type = name == "str" ? Type::string : Type::bytes;
        }
    }

    bool accept(char wanted) {
        if (!rest_.starts_with(wanted)) return false;
        rest_.remove_prefix(1);
        return true;
    }

    std::string_view word() {
        const std::string_view found = rest_.substr(0, rest_.find_first_not_of("abcdefghijklmnopqrstuvwxyz_"));
        rest_.remove_prefix(found.size());
        return found;
    }

    std::int64_t number() {
        std::int64_t value = 0;
        const char* const end = std::from_chars(rest_.data(), rest_.data() + rest_.size(), value).ptr;
        rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
        return value;
    }

    std::string_view rest_;
};

}  // namespace

Layout parse_layout(std::string_view description) { return LayoutParser(description).fields(); }

}  // namespace sedge::gateway::kafka
