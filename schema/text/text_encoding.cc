#include "schema/text/text_encoding.h"

#include <array>
#include <cstdint>

namespace sedge {
namespace {

using namespace std::string_view_literals;

struct WideLayout {
    const char* name;
    std::string_view mark;  // as long as one code unit
    bool is_big_endian;
};
// UTF-32LE comes first: its mark begins with that of UTF-16LE.
constexpr std::array<WideLayout, 4> kWideLayouts{{{"UTF-32LE", "\xff\xfe\0\0"sv, false},
                                                  {"UTF-32BE", "\0\0\xfe\xff"sv, true},
                                                  {"UTF-16LE", "\xff\xfe"sv, false},
                                                  {"UTF-16BE", "\xfe\xff"sv, true}}};

struct FirstLine {
    std::size_t units = 0;
    std::size_t ascii_units = 0;
    bool has_controls = false;
    bool has_end = false;
};

std::uint32_t first_code_unit(std::string_view text, std::size_t width, bool is_big_endian) {
    std::uint32_t unit = 0;
    for (std::size_t i = 0; i < width; ++i)
        unit = (unit << 8) | static_cast<unsigned char>(text[is_big_endian ? i : width - 1 - i]);
    return unit;
}

FirstLine scan_first_line(std::string_view text, const WideLayout& layout) {
    const std::size_t width = layout.mark.size();
    FirstLine line;
    for (; text.size() >= width && !line.has_end; text.remove_prefix(width)) {
        const std::uint32_t unit = first_code_unit(text, width, layout.is_big_endian);
        line.has_end = unit == '\n';
        line.has_controls = line.has_controls || (unit < ' ' && unit != '\t' && unit != '\r' && unit != '\n');
        line.ascii_units += unit < 0x80 ? 1 : 0;
        ++line.units;
    }
    return line;
}

void append_utf8(std::uint32_t point, std::string& out) {
    constexpr std::array<std::uint32_t, 4> kLeadBits{0x00, 0xc0, 0xe0, 0xf0};
    unsigned following = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    out += static_cast<char>(kLeadBits[following] | (point >> (6 * following)));
    while (following-- > 0) out += static_cast<char>(0x80 | ((point >> (6 * following)) & 0x3f));
}

}  // namespace

WideEncoding detect_wide_encoding(std::string_view start) {
    for (const WideLayout& layout : kWideLayouts) {
        if (!start.starts_with(layout.mark)) continue;
        const FirstLine line = scan_first_line(start.substr(layout.mark.size()), layout);
        if (!line.has_controls && line.ascii_units > 0)
            return {layout.name, layout.mark.size(), layout.mark.size(), layout.is_big_endian};
    }
    // Without a mark: a whole line that is mostly ASCII.
    for (const WideLayout& layout : kWideLayouts) {
        const FirstLine line = scan_first_line(start, layout);
        if (line.has_end && !line.has_controls && line.units >= 4 && 4 * line.ascii_units >= 3 * line.units)
            return {layout.name, 0, layout.mark.size(), layout.is_big_endian};
    }
    return {};
}

bool may_become_wide_encoding(std::string_view start) {
    constexpr std::size_t kEnoughBytes = 8;
    const bool may_have_mark = start.starts_with('\xff') || start.starts_with('\xfe');
    return may_have_mark && start.size() < kEnoughBytes && start.find('\n') == std::string_view::npos;
}

std::string utf8_of_windows_1252(std::string_view text) {
    // Only the bytes 0x80 to 0x9f differ from their code points.
    constexpr std::u16string_view kFrom0x80 =
        u"\u20ac\x81\u201a\u0192\u201e\u2026\u2020\u2021\u02c6\u2030\u0160\u2039\u0152\x8d\u017d\x8f"
        u"\x90\u2018\u2019\u201c\u201d\u2022\u2013\u2014\u02dc\u2122\u0161\u203a\u0153\x9d\u017e\u0178";
    std::string out;
    for (const char each : text) {
        const std::uint32_t byte = static_cast<unsigned char>(each);
        append_utf8(byte >= 0x80 && byte < 0xa0 ? kFrom0x80[byte - 0x80] : byte, out);
    }
    return out;
}

bool WideTextDecoder::decode(std::string_view bytes, std::string& out) {
    constexpr std::uint32_t kHighSurrogate = 0xd800, kLowSurrogate = 0xdc00, kAfterSurrogates = 0xe000;
    constexpr std::uint32_t kLastCodePoint = 0x10ffff;
    const std::size_t width = encoding_.unit_bytes;
    std::string_view rest = pending_.append(bytes);
    for (; rest.size() >= width; rest.remove_prefix(width)) {
        std::uint32_t point = first_code_unit(rest, width, encoding_.is_big_endian);
        if (width == 2 && point >= kHighSurrogate && point < kLowSurrogate) {
            if (rest.size() < 2 * width) break;
            rest.remove_prefix(width);
            const std::uint32_t low = first_code_unit(rest, width, encoding_.is_big_endian);
            if (low < kLowSurrogate || low >= kAfterSurrogates) return false;
            point = 0x10000 + ((point - kHighSurrogate) << 10) + (low - kLowSurrogate);
        }
        if (point > kLastCodePoint || (point >= kHighSurrogate && point < kAfterSurrogates)) return false;
        append_utf8(point, out);
    }
    pending_.erase(0, pending_.size() - rest.size());
    return true;
}

}  // namespace sedge
