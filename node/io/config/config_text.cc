#include "node/io/config/config_text.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>

#include "node/io/config/config_values.h"
#include "schema/text/text_encoding.h"
#include "schema/util/utf8.h"

namespace sedge::node {
namespace {

using Spellings = std::span<const std::string_view>;

constexpr std::array<std::string_view, 14> kUnicodeSpaces{"\u00a0", "\u2000", "\u2001", "\u2002", "\u2003",
                                                          "\u2004", "\u2005", "\u2006", "\u2007", "\u2008",
                                                          "\u2009", "\u200a", "\u202f", "\u3000"};
// Byte order mark, zero-width space, direction marks, word joiner, soft hyphen, and DOS's end-of-file character.
constexpr std::array<std::string_view, 7> kInvisibleMarks{"\ufeff", "\u200b", "\u200e", "\u200f",
                                                          "\u2060", "\u00ad", "\x1a"};
constexpr std::array<std::string_view, 6> kDoubleQuotes{"\"", "\u201c", "\u201d", "\u201e", "\u00ab", "\u00bb"};
constexpr std::array<std::string_view, 4> kSingleQuotes{"'", "\u2018", "\u2019", "\u201a"};

// Returns nullptr for UTF-8. Without a byte order mark, the zero bytes of the first character tell the encoding.
const char* wide_encoding_of(std::string_view bytes) {
    if (bytes.size() < 2) return nullptr;
    const auto is_zero = [&](std::size_t at) { return at < bytes.size() && bytes[at] == '\0'; };
    if (is_zero(0) && is_zero(1)) return "UTF-32BE";
    if (is_zero(0) || bytes.starts_with("\xfe\xff")) return "UTF-16BE";
    if (is_zero(1) || bytes.starts_with("\xff\xfe")) return is_zero(2) && is_zero(3) ? "UTF-32LE" : "UTF-16LE";
    return nullptr;
}

Result<std::string> convert_to_utf8(std::string bytes, const std::string& path) {
    const char* encoding = wide_encoding_of(bytes);
    if (encoding == nullptr) return bytes;
    const std::string_view name(encoding);
    WideTextDecoder decoder(
        {.name = encoding, .unit_bytes = name.starts_with("UTF-32") ? 4U : 2U, .is_big_endian = name.ends_with("BE")});
    std::string text;
    if (decoder.decode(bytes, text) && !decoder.is_inside_character()) return text;
    return invalid_config(path + ": cannot be read as " + encoding + " text; save it as UTF-8");
}

// Accepts "\r\n", "\r", and the "\r\r\n" of a file that was converted twice.
std::string with_unix_line_ends(std::string_view text) {
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const std::string_view rest = text.substr(i);
        if (rest.starts_with("\r\n") || rest.starts_with("\r\r\n")) continue;
        out += text[i] == '\r' ? '\n' : text[i];
    }
    return out;
}

bool take_any(std::string_view& text, Spellings spellings) {
    const auto found = std::ranges::find_if(spellings, [&](std::string_view one) { return text.starts_with(one); });
    if (found == spellings.end()) return false;
    text.remove_prefix(found->size());
    return true;
}

void move_front(std::string_view& text, std::size_t size, std::string& out) {
    size = std::min(size, text.size());
    out += text.substr(0, size);
    text.remove_prefix(size);
}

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

// Copies a string with at least one typographic quote. The TOML parser reports a missing closing quote.
bool take_typographic_string(std::string_view& text, Spellings quotes, std::string& out) {
    if (!take_any(text, quotes)) return false;
    out += quotes.front();
    while (!text.empty() && text.front() != '\n') {
        if (take_any(text, quotes)) {
            out += quotes.front();
            break;
        }
        move_front(text, text.starts_with("\\\"") || text.starts_with("\\\\") ? 2 : 1, out);
    }
    return true;
}

std::string with_plain_punctuation(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        if (text.front() == '#') {
            text.remove_prefix(std::min(text.find('\n'), text.size()));
        } else if (const std::size_t size = toml_string_size(text)) {
            move_front(text, size, out);
        } else if (take_any(text, kUnicodeSpaces)) {
            out += ' ';
        } else if (!take_any(text, kInvisibleMarks) && !take_typographic_string(text, kDoubleQuotes, out) &&
                   !take_typographic_string(text, kSingleQuotes, out)) {
            move_front(text, 1, out);
        }
    }
    return out;
}

// toml++ follows a dotted key, an array and an inline table by recursion, and limits only the last two, to 256 levels.
// No option needs more than four. `text` has no comments.
Status check_depth(std::string_view text, const std::string& path) {
    constexpr std::size_t kMaxDepth = 16;
    std::size_t dots = 0, brackets = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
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
        return invalid_config(path + ":" + std::to_string(1 + std::ranges::count(text.substr(0, at), '\n')) +
                              ": not valid TOML: a key or a value is nested more than 16 deep");
    }
    return {};
}

}  // namespace

Result<std::string> plain_toml(std::string_view bytes, const std::string& path) {
    const auto converted = convert_to_utf8(std::string(bytes), path);
    if (!converted.ok()) return converted.status();
    std::string text = with_plain_punctuation(with_unix_line_ends(*converted));
    std::string_view rest = text;
    for (std::size_t number = 1; !rest.empty(); ++number) {
        const std::string_view line = rest.substr(0, rest.find('\n'));
        if (!is_utf8(as_bytes(line))) {
            return invalid_config(path + ":" + std::to_string(number) +
                                  ": this line is not UTF-8 (Latin-1 or Windows-1252?); save the file as UTF-8");
        }
        rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    }
    if (Status depth = check_depth(text, path); !depth.ok()) return depth;
    return text;
}

}  // namespace sedge::node
