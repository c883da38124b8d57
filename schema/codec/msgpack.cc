#include "schema/msgpack.h"

#include <bit>
#include <cmath>
#include <msgpack/null_visitor.hpp>
#include <msgpack/pack.hpp>
#include <msgpack/unpack.hpp>

#include "schema/limits.h"

namespace sedge {
namespace {

// msgpack-c's packer on a Buffer.
class Packer {
  public:
    explicit Packer(Buffer& out) : out_(out), packer_(*this) {}

    msgpack::packer<Packer>* operator->() { return &packer_; }

    void write(const char* data, std::size_t size) {
        const auto* const bytes = reinterpret_cast<const std::byte*>(data);
        if (size == 1) {
            out_.push_back(*bytes);
        } else {
            out_.insert(out_.end(), bytes, bytes + size);
        }
    }

  private:
    Buffer& out_;
    msgpack::packer<Packer> packer_;
};

// Base of the visitors that read one value: it rejects every type, and each visitor accepts the types that it reads.
// The parser never enters an array or a map, so it does not allocate.
struct Rejecting : msgpack::null_visitor {
    static bool visit_nil() { return false; }
    static bool visit_boolean(bool) { return false; }
    static bool visit_positive_integer(std::uint64_t) { return false; }
    static bool visit_negative_integer(std::int64_t) { return false; }
    static bool visit_float32(float) { return false; }
    static bool visit_float64(double) { return false; }
    static bool visit_str(const char*, std::uint32_t) { return false; }
    static bool visit_bin(const char*, std::uint32_t) { return false; }
    static bool visit_ext(const char*, std::uint32_t) { return false; }
    static bool start_array(std::uint32_t) { return false; }
    static bool start_map(std::uint32_t) { return false; }
};

template <class Value>
struct Reading : Rejecting {
    explicit Reading(Value& out) : out_(out) {}

  protected:
    bool accept(Value value) {
        out_ = value;
        return true;
    }

  private:
    Value& out_;
};

struct BooleanVisitor : Reading<bool> {
    using Reading::Reading;
    bool visit_boolean(bool value) { return accept(value); }
};

// The parser calls visit_negative_integer for every signed type, in which some encoders also write positive numbers.
struct UnsignedVisitor : Reading<std::uint64_t> {
    using Reading::Reading;
    bool visit_positive_integer(std::uint64_t value) { return accept(value); }
    bool visit_negative_integer(std::int64_t value) { return value >= 0 && accept(static_cast<std::uint64_t>(value)); }
};

struct WholeNumberVisitor : UnsignedVisitor {
    using UnsignedVisitor::UnsignedVisitor;
    bool visit_float32(float value) { return visit_float64(value); }
    bool visit_float64(double value) {
        constexpr double kMostExact = 9'007'199'254'740'992.0;  // 2^53: larger integers may have been rounded
        const bool is_whole = value >= 0 && value <= kMostExact && std::trunc(value) == value;
        return is_whole && accept(static_cast<std::uint64_t>(value));
    }
};

struct SignedVisitor : Reading<std::int64_t> {
    using Reading::Reading;
    bool visit_positive_integer(std::uint64_t value) {
        return value <= INT64_MAX && accept(static_cast<std::int64_t>(value));
    }
    bool visit_negative_integer(std::int64_t value) { return accept(value); }
};

struct RealVisitor : Reading<double> {
    using Reading::Reading;
    bool visit_float32(float value) { return accept(value); }
    bool visit_float64(double value) { return accept(value); }
};

struct TextVisitor : Reading<std::string_view> {
    using Reading::Reading;
    bool visit_str(const char* data, std::uint32_t size) { return accept({data, size}); }
};

struct BinVisitor : Reading<ByteView> {
    using Reading::Reading;
    bool visit_bin(const char* data, std::uint32_t size) { return accept(as_bytes(std::string_view(data, size))); }
};

struct BlobVisitor : BinVisitor {
    using BinVisitor::BinVisitor;
    bool visit_str(const char* data, std::uint32_t size) { return visit_bin(data, size); }
};

// Notes the type of the first value, and the size of an array or a map, and stops the parser there.
struct TypeVisitor : msgpack::null_visitor {
    using Type = MsgpackReader::Type;

    bool visit_nil() { return found(Type::nil); }
    bool visit_boolean(bool) { return found(Type::boolean); }
    bool visit_positive_integer(std::uint64_t) { return found(Type::uint); }
    bool visit_negative_integer(std::int64_t) { return found(Type::negative); }
    bool visit_float32(float) { return found(Type::real); }
    bool visit_float64(double) { return found(Type::real); }
    bool visit_str(const char*, std::uint32_t) { return found(Type::str); }
    bool visit_bin(const char*, std::uint32_t) { return found(Type::bin); }
    bool visit_ext(const char*, std::uint32_t) { return found(Type::ext); }
    bool start_array(std::uint32_t elements) { return found(Type::array, elements); }
    bool start_map(std::uint32_t pairs) { return found(Type::map, pairs); }

    bool found(Type found_type, std::uint32_t found_count = 0) {
        type = found_type;
        count = found_count;
        return false;
    }

    Type type = Type::none;
    std::uint32_t count = 0;
};

// Accepts any value that is nested at most limits::kMaxMsgpackDepth deep, which also bounds the parser's stack.
class SkippingVisitor : public msgpack::null_visitor {
  public:
    bool start_array(std::uint32_t) { return ++depth_ <= limits::kMaxMsgpackDepth; }
    bool start_map(std::uint32_t) { return ++depth_ <= limits::kMaxMsgpackDepth; }
    bool end_array() { return --depth_ >= 0; }
    bool end_map() { return --depth_ >= 0; }

  private:
    int depth_ = 0;
};

// Each visitor gets its own copy of the parser, which the compiler reduces to the types that the visitor accepts.
template <class Visitor>
[[gnu::flatten]] bool parse_value(ByteView bytes, std::size_t& parsed_bytes, Visitor& visitor) {
    try {
        return msgpack::parse(as_text(bytes).data(), bytes.size(), parsed_bytes, visitor);
    } catch (const msgpack::size_overflow&) {  // only on 32-bit machines, for an extension of 4 GB
        return false;
    }
}

template <class Value>
std::optional<Value> value_if(bool is_read, const Value& value) {
    return is_read ? std::optional(value) : std::nullopt;
}

}  // namespace

void MsgpackWriter::nil() { Packer(out_)->pack_nil(); }
void MsgpackWriter::boolean(bool value) { value ? Packer(out_)->pack_true() : Packer(out_)->pack_false(); }
void MsgpackWriter::uint(std::uint64_t value) { Packer(out_)->pack_uint64(value); }
void MsgpackWriter::sint(std::int64_t value) { Packer(out_)->pack_int64(value); }
void MsgpackWriter::array(std::uint32_t size) { Packer(out_)->pack_array(size); }
void MsgpackWriter::map(std::uint32_t size) { Packer(out_)->pack_map(size); }

// Not pack_double(): it writes a whole number as an integer, which real() does not read. No message has a float.
void MsgpackWriter::real(double value) {
    constexpr std::byte kFloat64{0xCB};
    out_.push_back(kFloat64);
    const auto bits = std::bit_cast<std::uint64_t>(value);
    for (int shift = 56; shift >= 0; shift -= 8) out_.push_back(static_cast<std::byte>(bits >> shift));
}

void MsgpackWriter::str(std::string_view text) {
    const auto size = static_cast<std::uint32_t>(text.size());
    Packer(out_)->pack_str(size).pack_str_body(text.data(), size);
}

void MsgpackWriter::bin(ByteView bytes) {
    const auto size = static_cast<std::uint32_t>(bytes.size());
    Packer(out_)->pack_bin(size).pack_bin_body(as_text(bytes).data(), size);
}

// --- Reading ---

template <class Visitor>
bool MsgpackReader::read(Visitor visitor) {
    std::size_t parsed_bytes = 0;
    if (failed_ || !parse_value(rest(), parsed_bytes, visitor)) return fail();
    at_ += parsed_bytes;
    return true;
}

bool MsgpackReader::read_count(bool is_map, std::uint32_t& out) {
    TypeVisitor visitor;
    std::size_t stopped_at = 0;
    if (!failed_) parse_value(rest(), stopped_at, visitor);
    if (visitor.type != (is_map ? Type::map : Type::array)) return fail();
    // The header has 1, 3 or 5 bytes. Depending on its version, the parser stops at the last of them or after it.
    at_ += stopped_at | 1;
    // An element takes at least one byte. Rejecting larger counts here means that no caller reserves memory for them.
    if (std::uint64_t{visitor.count} * (is_map ? 2 : 1) > rest().size()) return fail();
    out = visitor.count;
    return true;
}

bool MsgpackReader::fail() {
    failed_ = true;
    return false;
}

MsgpackReader::Type MsgpackReader::peek() const {
    TypeVisitor visitor;
    std::size_t stopped_at = 0;
    if (!failed_) parse_value(rest(), stopped_at, visitor);
    return visitor.type;
}

bool MsgpackReader::read_uint(std::uint64_t& out) { return read(UnsignedVisitor(out)); }
bool MsgpackReader::read_sint(std::int64_t& out) { return read(SignedVisitor(out)); }
bool MsgpackReader::read_whole(std::uint64_t& out) { return read(WholeNumberVisitor(out)); }
bool MsgpackReader::read_array(std::uint32_t& out) { return read_count(false, out); }
bool MsgpackReader::read_map(std::uint32_t& out) { return read_count(true, out); }
bool MsgpackReader::skip() { return read(SkippingVisitor()); }

// For an empty string the parser passes a null pointer, which memcpy() and the like must not be given.
bool MsgpackReader::read_str(std::string_view& out) {
    if (!read(TextVisitor(out))) return false;
    if (out.empty()) out = as_text(rest().first(0));
    return true;
}

bool MsgpackReader::read_blob(ByteView& out) {
    if (!read(BlobVisitor(out))) return false;
    if (out.empty()) out = rest().first(0);
    return true;
}

std::optional<bool> MsgpackReader::boolean() {
    bool value = false;
    return value_if(read(BooleanVisitor(value)), value);
}

std::optional<std::uint64_t> MsgpackReader::uint() {
    std::uint64_t value = 0;
    return value_if(read_uint(value), value);
}

std::optional<std::int64_t> MsgpackReader::sint() {
    std::int64_t value = 0;
    return value_if(read_sint(value), value);
}

std::optional<double> MsgpackReader::real() {
    double value = 0;
    return value_if(read(RealVisitor(value)), value);
}

std::optional<std::string_view> MsgpackReader::str() {
    std::string_view value;
    return value_if(read_str(value), value);
}

std::optional<ByteView> MsgpackReader::bin() {
    ByteView value;
    return value_if(read(BinVisitor(value)), value);
}

std::optional<ByteView> MsgpackReader::blob() {
    ByteView value;
    return value_if(read_blob(value), value);
}

std::optional<std::uint32_t> MsgpackReader::array() {
    std::uint32_t size = 0;
    return value_if(read_array(size), size);
}

std::optional<std::uint32_t> MsgpackReader::map() {
    std::uint32_t size = 0;
    return value_if(read_map(size), size);
}

}  // namespace sedge
