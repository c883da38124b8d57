// Recognises and converts to UTF-8 the encodings that Windows tools write.
#pragma once

#include <string>
#include <string_view>

namespace sedge {

inline constexpr std::string_view kUtf8ByteOrderMark = "\xef\xbb\xbf";

struct WideEncoding {
    const char* name = nullptr;  // null: the input is not wide text
    std::size_t mark_bytes = 0;  // of its byte order mark
    std::size_t unit_bytes = 0;
    bool is_big_endian = false;
};

// Looks at the first bytes of an input. A byte order mark alone is not enough, since binary records may begin with the
// same two bytes: the text after it must look like wide text too.
WideEncoding detect_wide_encoding(std::string_view start);
// True if `start` is too short for detect_wide_encoding() to decide.
bool may_become_wide_encoding(std::string_view start);

// What Excel saves as "CSV" in Western countries. Every byte is valid.
std::string utf8_of_windows_1252(std::string_view text);

class WideTextDecoder {
  public:
    explicit WideTextDecoder(const WideEncoding& encoding) : encoding_(encoding) {}

    // Appends the UTF-8 of `bytes` to `out`; an incomplete last character waits for the next call. False if the input
    // is not valid in the encoding.
    bool decode(std::string_view bytes, std::string& out);
    bool is_inside_character() const { return !pending_.empty(); }

  private:
    WideEncoding encoding_;
    std::string pending_;
};

}  // namespace sedge
