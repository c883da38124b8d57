// An inline reader for the two places where msgpack-c's parser costs too much (docs/design/hot-paths.md has the
// figures): the records inside a batch, and the usual header of a produce request. Internal to schema/.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>

#include "schema/bytes.h"

namespace sedge {

// Each method returns false if the next value has another type or is truncated. The cursor is then unusable.
class MsgpackCursor {
  public:
    explicit MsgpackCursor(ByteView bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

    const std::byte* position() const { return at_; }

    bool array(std::uint64_t& size) {
        if (at_ == end_) return false;
        const unsigned tag = take_tag();
        size = tag & 0x0Fu;
        return (tag & 0xF0u) == kFixArray || (is_in(tag, kArray16, kArray32) && number(2u << (tag - kArray16), size));
    }

    // A map of at most 15 pairs.
    bool small_map(unsigned& pairs) {
        if (at_ == end_) return false;
        const unsigned tag = take_tag();
        pairs = tag & 0x0Fu;
        return (tag & 0xF0u) == kFixMap;
    }

    bool boolean(bool& out) {
        if (at_ == end_) return false;
        const unsigned tag = take_tag();
        out = tag == kTrue;
        return is_in(tag, kFalse, kTrue);
    }

    bool integer(std::int64_t& out) {
        if (at_ == end_) return false;
        const unsigned tag = take_tag();
        if (tag < kAboveFixInt || tag >= kNegativeFixInt) {
            out = static_cast<std::int64_t>(tag) - (tag < kAboveFixInt ? 0 : 256);
            return true;
        }
        const bool is_signed = is_in(tag, kInt8, kInt64);
        if (!is_signed && !is_in(tag, kUint8, kUint64)) return false;
        const unsigned width = 1u << (tag - (is_signed ? kInt8 : kUint8));
        std::uint64_t bits = 0;
        if (!number(width, bits)) return false;
        const unsigned sign_shift = is_signed ? 64 - 8 * width : 0;
        out = std::bit_cast<std::int64_t>(bits << sign_shift) >> sign_shift;
        return is_signed || out >= 0;
    }

    bool text(ByteView& out) { return at_ != end_ && text_after(take_tag(), out); }

    // A bin or a str.
    bool bytes(ByteView& out) {
        if (at_ == end_) return false;
        const unsigned tag = take_tag();
        if (!is_in(tag, kBin8, kBin32)) return text_after(tag, out);
        std::uint64_t size = 0;
        return number(1u << (tag - kBin8), size) && take(size, out);
    }

    bool bytes_or_nil(std::optional<ByteView>& out) {
        if (at_ == end_ || *at_ != std::byte{kNil}) return bytes(out.emplace());
        ++at_;
        out.reset();
        return true;
    }

  private:
    static constexpr unsigned kAboveFixInt = 0x80, kFixMap = 0x80, kFixArray = 0x90, kFixStr = 0xA0, kNil = 0xC0,
                              kFalse = 0xC2, kTrue = 0xC3, kBin8 = 0xC4, kBin32 = 0xC6, kUint8 = 0xCC, kUint64 = 0xCF,
                              kInt8 = 0xD0, kInt64 = 0xD3, kStr8 = 0xD9, kStr32 = 0xDB, kArray16 = 0xDC,
                              kArray32 = 0xDD, kNegativeFixInt = 0xE0;

    static bool is_in(unsigned tag, unsigned first, unsigned last) { return tag >= first && tag <= last; }
    unsigned take_tag() { return std::to_integer<unsigned>(*at_++); }

    bool take(std::uint64_t size, ByteView& out) {
        if (size > static_cast<std::uint64_t>(end_ - at_)) return false;
        out = {at_, static_cast<std::size_t>(size)};
        at_ += size;
        return true;
    }

    bool number(unsigned width, std::uint64_t& out) {
        ByteView big_endian;
        if (!take(width, big_endian)) return false;
        out = 0;
        for (const std::byte each : big_endian) out = out << 8 | std::to_integer<std::uint64_t>(each);
        return true;
    }

    bool text_after(unsigned tag, ByteView& out) {
        std::uint64_t size = tag & 0x1Fu;
        const bool has_size =
            (tag & 0xE0u) == kFixStr || (is_in(tag, kStr8, kStr32) && number(1u << (tag - kStr8), size));
        return has_size && take(size, out);
    }

    const std::byte* at_;
    const std::byte* end_;
};

}  // namespace sedge
