#include "schema/support/text/toml_text.h"

#include <algorithm>

#include "schema/support/format.h"
#include "schema/support/utf8.h"

namespace sedge {
namespace {

// The size of the valid TOML string at the front of `text`, with its quotes; 0 if there is none.
std::size_t toml_string_size(std::string_view text) {
    const char quote = text.front();
    if (quote != '"' && quote != '\'') return 0;
    const std::string triple(3, quote);
    const std::string_view delimiter = text.substr(0, text.starts_with(triple) ? 3 : 1);
    for (std::size_t at = delimiter.size(); at < text.size(); ++at) {
        if (text[at] == '\n' && delimiter.size() == 1) return 0;
        if (text.substr(at).starts_with(delimiter)) {
            return delimiter.size() == 1 ? at + 1 : std::min(text.find_first_not_of(quote, at), text.size());
        }
        if (text[at] == '\\' && quote == '"') ++at;
    }
    return 0;
}

// toml++ follows a dotted key, an array and an inline table by recursion, and limits only the last two, to 256 levels.
// No option needs more than four.
Status check_depth(std::string_view text, const std::string& path) {
    constexpr std::size_t kMaxDepth = 16;
    std::size_t dots = 0, brackets = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '#') at = std::min(text.find('\n', at), text.size() - 1);
        const char next = text[at];
        if (next == '"' || next == '\'') {
            const std::size_t size = toml_string_size(text.substr(at));
            if (size == 0) break;  // the parser stops here too
            at += size - 1;
        }
        if (next == '.') ++dots;
        if (next == '=' || next == ',' || next == '\n') dots = 0;
        if (next == '[' || next == '{') ++brackets;
        if ((next == ']' || next == '}') && brackets > 0) --brackets;
        if (dots < kMaxDepth && brackets <= kMaxDepth) continue;
        return {ErrorCode::invalid_config,
                formatted("{}:{}: not valid TOML: a key or a value is nested more than 16 deep", path,
                          1 + std::ranges::count(text.substr(0, at), '\n'))};
    }
    return {};
}

}  // namespace

Result<std::string_view> checked_toml(std::string_view bytes, const std::string& path) {
    auto text = utf8_text(bytes);
    if (!text.ok()) return Status{ErrorCode::invalid_config, path + ": " + text.status().message};
    if (Status depth = check_depth(*text, path); !depth.ok()) return depth;
    return text;
}

}  // namespace sedge
