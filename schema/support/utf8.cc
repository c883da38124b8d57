#include "schema/support/utf8.h"

#include <utf8cpp/utf8/core.h>

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "schema/support/format.h"

namespace sedge {

bool is_utf8(ByteView bytes) {
    std::uint64_t word = 0;
    for (; bytes.size() >= sizeof word; bytes = bytes.subspan(sizeof word)) {
        std::memcpy(&word, bytes.data(), sizeof word);
        if ((word & 0x8080'8080'8080'8080) != 0) break;  // not ASCII
    }
    const auto rest = std::ranges::find_if(as_text(bytes), [](char each) { return static_cast<unsigned char>(each) >= 0x80; });
    return utf8::is_valid(rest, as_text(bytes).end());
}

std::string not_utf8(bool is_utf16) {
    return is_utf16 ? "is not UTF-8; convert the text with `iconv -f UTF-16 -t UTF-8`"
                    : "is not UTF-8; convert the text with `iconv -f ENCODING -t UTF-8`, where ENCODING is the one that it "
                      "was saved in, such as WINDOWS-1252";
}

Result<std::string_view> utf8_text(std::string_view bytes) {
    const std::string_view valid(bytes.begin(), utf8::find_invalid(bytes.begin(), bytes.end()));
    if (valid.size() == bytes.size()) return bytes.substr(bytes.starts_with(kUtf8ByteOrderMark) ? kUtf8ByteOrderMark.size() : 0);
    const auto line = 1 + std::ranges::count(valid, bytes.contains('\n') ? '\n' : '\r');
    return Status{ErrorCode::bad_request, formatted("line {} {}", line, not_utf8(has_utf16_mark(bytes)))};
}

}  // namespace sedge
