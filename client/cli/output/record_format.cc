#include "client/cli/output/record_format.h"

#include <array>
#include <charconv>
#include <optional>

namespace sedge::cli {
namespace {

void append_number(std::uint64_t value, std::string& out) {
    std::array<char, 24> digits{};
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
    out.append(digits.data(), end);
}

void append_headers(const ConsumerRecord& record, std::string& out) {
    bool first = true;
    for (const auto& header : record.headers) {
        if (!first) out += ',';
        first = false;
        out.append(header.name);
        if (!header.is_nil) out.append("=").append(as_text(header.value));
    }
}

std::optional<char> escaped(char letter) {
    switch (letter) {
        case 'n': return '\n';
        case 't': return '\t';
        case 'r': return '\r';
        case '0': return '\0';
        case '\\': return '\\';
        default: return std::nullopt;
    }
}

}  // namespace

std::string unescaped(std::string_view text) {
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const auto meant = text[i] == '\\' && i + 1 < text.size() ? escaped(text[i + 1]) : std::nullopt;
        out += meant.value_or(text[i]);
        if (meant) ++i;
    }
    return out;
}

std::string unescaped_delimiter(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        unsigned char byte = 0;
        const bool is_hex = text.size() >= 4 && text.starts_with("\\x") && std::from_chars(text.data() + 2, text.data() + 4, byte, 16).ptr == text.data() + 4;
        const std::string_view piece = text.substr(0, is_hex ? 4 : text.front() == '\\' ? 2 : 1);
        out += is_hex ? std::string(1, static_cast<char>(byte)) : unescaped(piece);
        text.remove_prefix(piece.size());
    }
    return out;
}

Result<RecordFormat> RecordFormat::parse(std::string_view text) {
    RecordFormat format;
    std::string literal;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char at = text[i];
        const char next = i + 1 < text.size() ? text[i + 1] : '\0';
        if (at == '%' && next == '%') {
            literal += '%';
            ++i;
        } else if (at == '%') {
            if (std::string_view("tpoTkvh").find(next) == std::string_view::npos || next == '\0')
                return Status{ErrorCode::bad_request, std::string("the format has '%") + (next != '\0' ? std::string(1, next) : "") +
                                                          "'; known are %t %p %o %T %k %v %h and %%"};
            if (!literal.empty()) format.pieces_.push_back({0, unescaped(literal)});
            literal.clear();
            format.pieces_.push_back({next, {}});
            ++i;
        } else {
            literal += at;
        }
    }
    if (!literal.empty()) format.pieces_.push_back({0, unescaped(literal)});
    return format;
}

void RecordFormat::append(const ConsumerRecord& record, std::string& out) const {
    for (const auto& piece : pieces_) {
        switch (piece.field) {
            case 't': out.append(record.topic); break;
            case 'p': append_number(record.partition.value, out); break;
            case 'o': append_number(record.offset.value, out); break;
            case 'T': append_number(record.timestamp_ms, out); break;
            case 'k':
                if (record.key) out.append(as_text(*record.key));
                break;
            case 'v':
                if (record.value) out.append(as_text(*record.value));
                break;
            case 'h': append_headers(record, out); break;
            default: out.append(piece.literal);
        }
    }
}

}  // namespace sedge::cli
