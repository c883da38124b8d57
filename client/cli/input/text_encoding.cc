#include "client/cli/input/text_encoding.h"

#include <array>
#include <cerrno>
#include <cstdint>

namespace sedge::cli {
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

FirstLine scan_first_line(std::string_view text, const WideLayout& layout) {
    const std::size_t width = layout.mark.size();
    FirstLine line;
    for (; text.size() >= width && !line.has_end; text.remove_prefix(width)) {
        std::uint32_t unit = 0;
        for (std::size_t i = 0; i < width; ++i)
            unit = (unit << 8) | static_cast<unsigned char>(text[layout.is_big_endian ? i : width - 1 - i]);
        line.has_end = unit == '\n';
        line.has_controls = line.has_controls || (unit < ' ' && unit != '\t' && unit != '\r' && unit != '\n');
        line.ascii_units += unit < 0x80 ? 1 : 0;
        ++line.units;
    }
    return line;
}

bool is_open(iconv_t converter) { return reinterpret_cast<std::intptr_t>(converter) != -1; }

}  // namespace

WideEncoding detect_wide_encoding(std::string_view start) {
    for (const WideLayout& layout : kWideLayouts) {
        if (!start.starts_with(layout.mark)) continue;
        const FirstLine line = scan_first_line(start.substr(layout.mark.size()), layout);
        if (!line.has_controls && line.ascii_units > 0) return {layout.name, layout.mark.size()};
    }
    // Without a mark: a whole line that is mostly ASCII.
    for (const WideLayout& layout : kWideLayouts) {
        const FirstLine line = scan_first_line(start, layout);
        if (line.has_end && !line.has_controls && line.units >= 4 && 4 * line.ascii_units >= 3 * line.units)
            return {layout.name, 0};
    }
    return {};
}

bool may_become_wide_encoding(std::string_view start) {
    constexpr std::size_t kEnoughBytes = 8;
    const bool may_have_mark = start.starts_with('\xff') || start.starts_with('\xfe');
    return may_have_mark && start.size() < kEnoughBytes && start.find('\n') == std::string_view::npos;
}

WideTextDecoder::WideTextDecoder(const char* encoding) : converter_(iconv_open("UTF-8", encoding)) {}

WideTextDecoder::~WideTextDecoder() {
    if (is_open(converter_)) iconv_close(converter_);
}

bool WideTextDecoder::decode(std::string_view bytes, std::string& out) {
    if (!is_open(converter_)) return false;
    pending_.append(bytes);
    const std::size_t had = out.size();
    out.resize(had + 2 * pending_.size());  // two bytes of UTF-16 become at most three of UTF-8
    char* from = pending_.data();
    char* to = out.data() + had;
    std::size_t from_left = pending_.size();
    std::size_t to_left = out.size() - had;
    const bool is_valid = iconv(converter_, &from, &from_left, &to, &to_left) != SIZE_MAX || errno == EINVAL;
    out.resize(out.size() - to_left);
    pending_.erase(0, pending_.size() - from_left);
    return is_valid;
}

}  // namespace sedge::cli
