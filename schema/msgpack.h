// Writes and reads msgpack one value at a time, through msgpack-c's packer and parser. Only msgpack.cc includes that
// library, so code that uses this header does not need it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "schema/bytes.h"

namespace sedge {

struct RecordView;

// Appends to a buffer that it does not own. Integers take the shortest form.
class MsgpackWriter {
  public:
    explicit MsgpackWriter(Buffer& out) : out_(out) {
        if (out.capacity() == 0) out.reserve(kFirstBytes);  // most messages fit: growing there byte by byte would cost more than writing them
    }
    void nil();
    void boolean(bool value);
    void uint(std::uint64_t value);
    void sint(std::int64_t value);
    void real(double value);
    void str(std::string_view text);
    void bin(ByteView bytes);
    void array(std::uint32_t size);
    void map(std::uint32_t size);  // followed by `size` keys, each with its value

  private:
    static constexpr std::size_t kFirstBytes = 128;
    Buffer& out_;
};

// Reads from bytes that outlive it; views that it returns point into them. Never reads beyond the end; only skip() allocates.
// Each read answers nullopt, and the reader stays failed(), if the next value is not of that type or is cut short.
class MsgpackReader {
  public:
    explicit MsgpackReader(ByteView bytes) : begin_(bytes.data()), at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

    enum class Type : std::uint8_t { nil, boolean, uint, negative, real, str, bin, array, map, ext, none };
    Type peek() const;  // none: at the end, failed, or the next value is malformed

    bool nil();  // true and moves on if the next value is nil; otherwise false, and nothing moves or fails
    std::optional<bool> boolean();
    std::optional<std::uint64_t> uint();
    std::optional<std::int64_t> sint();
    std::optional<double> real();
    std::optional<std::string_view> str();
    std::optional<ByteView> bin();     // bin only
    std::optional<ByteView> blob();    // bin or str: what clients in languages without a byte type send
    std::optional<std::uint32_t> array();  // its size, never more than the bytes that are left
    std::optional<std::uint32_t> map();
    // The same into `out`, and whether it was there.
    bool read_uint(std::uint64_t& out);
    bool read_sint(std::int64_t& out);
    // As read_uint, but also takes a float without a fraction, up to 2^53: JavaScript encodes large integers so.
    bool read_whole(std::uint64_t& out);
    bool read_str(std::string_view& out);
    bool read_blob(ByteView& out);
    bool read_array(std::uint32_t& out);
    bool read_map(std::uint32_t& out);
    bool skip(std::uint32_t values) {
        while (values > 0 && skip()) --values;
        return values == 0;
    }
    bool skip();  // over one value of any type, nested at most limits::kMaxMsgpackDepth deep

    bool failed() const { return failed_; }
    bool at_end() const { return at_ == end_; }
    std::size_t position() const { return static_cast<std::size_t>(at_ - begin_); }
    ByteView rest() const { return {at_, static_cast<std::size_t>(end_ - at_)}; }

  private:
    friend bool read_record(MsgpackReader& reader, std::uint64_t base_timestamp_ms, RecordView& record);

    // Moves past the next value if `visitor` accepts it, and fails otherwise. See msgpack.cc.
    template <class Visitor>
    bool read(Visitor visitor);
    bool read_count(bool is_map, std::uint32_t& out);
    bool fail();

    const std::byte* begin_;
    const std::byte* at_;
    const std::byte* end_;
    bool failed_ = false;
};

inline bool MsgpackReader::nil() {
    constexpr std::byte kNil{0xC0};
    if (failed_ || at_ == end_ || *at_ != kNil) return false;
    ++at_;
    return true;
}

}  // namespace sedge
