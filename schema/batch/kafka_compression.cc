#include "schema/batch/kafka_compression.h"

#include <snappy-c.h>

#include <algorithm>
#include <memory>
#include <new>

#define ZLIB_CONST
#include <zlib.h>

namespace sedge {
namespace {

constexpr int kGzipWindowBits = MAX_WBITS + 16;  // zlib's way to ask for the gzip wrapper
constexpr int kGzipMemoryLevel = 8;              // zlib's default
constexpr std::size_t kInflateStepBytes = 64U << 10U;

// The magic bytes, and then two versions of four bytes. Each block follows its size, a big-endian u32.
constexpr std::string_view kJavaSnappyMagic{"\x82SNAPPY\0", 8};
constexpr std::size_t kJavaSnappyHeaderBytes = 16, kJavaSnappySizeBytes = 4;

void set_zlib_input(z_stream& stream, ByteView bytes) {
    stream.next_in = reinterpret_cast<const Bytef*>(bytes.data());
    stream.avail_in = static_cast<uInt>(bytes.size());
}

void set_zlib_output(z_stream& stream, Buffer& out, std::size_t from) {
    stream.next_out = reinterpret_cast<Bytef*>(out.data() + from);
    stream.avail_out = static_cast<uInt>(out.size() - from);
}

ErrorCode append_snappy_block(ByteView block, std::size_t limit_bytes, Buffer& out) {
    const std::string_view packed = as_text(block);
    const std::size_t used = out.size();
    std::size_t size = 0;
    if (snappy_uncompressed_length(packed.data(), packed.size(), &size) != SNAPPY_OK) return ErrorCode::corrupt_batch;
    if (size > limit_bytes - used) return ErrorCode::record_too_large;
    out.resize(used + size);
    const auto status =
        snappy_uncompress(packed.data(), packed.size(), reinterpret_cast<char*>(out.data() + used), &size);
    return status == SNAPPY_OK ? ErrorCode::ok : ErrorCode::corrupt_batch;
}

}  // namespace

void compress_gzip(ByteView plain, Buffer& out) {
    z_stream stream{};
    if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzipWindowBits, kGzipMemoryLevel,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        throw std::bad_alloc();
    const std::unique_ptr<z_stream, decltype(&deflateEnd)> guard(&stream, &deflateEnd);
    const std::size_t before = out.size();
    out.resize(before + deflateBound(&stream, plain.size()));
    set_zlib_input(stream, plain);
    set_zlib_output(stream, out, before);
    deflate(&stream, Z_FINISH);  // it completes, because the output has the size of the bound
    out.resize(before + stream.total_out);
}

ErrorCode decompress_gzip(ByteView packed, std::size_t limit_bytes, Buffer& out) {
    z_stream stream{};
    if (inflateInit2(&stream, kGzipWindowBits) != Z_OK) throw std::bad_alloc();
    const std::unique_ptr<z_stream, decltype(&inflateEnd)> guard(&stream, &inflateEnd);
    set_zlib_input(stream, packed);
    for (std::size_t used = 0;;) {
        // One byte beyond the limit tells a body of exactly that size from a larger one.
        if (used == out.size()) out.resize(std::min(limit_bytes + 1, used + std::max(kInflateStepBytes, used / 2)));
        set_zlib_output(stream, out, used);
        const int result = inflate(&stream, Z_NO_FLUSH);
        used = out.size() - stream.avail_out;
        if (used > limit_bytes) return ErrorCode::record_too_large;
        if (result != Z_OK && result != Z_STREAM_END) return ErrorCode::corrupt_batch;
        if (result == Z_STREAM_END && stream.avail_in == 0) {
            out.resize(used);
            return ErrorCode::ok;
        }
        if (result == Z_STREAM_END) inflateReset(&stream);
    }
}

void compress_snappy(ByteView plain, Buffer& out) {
    const std::size_t before = out.size();
    std::size_t size = snappy_max_compressed_length(plain.size());
    out.resize(before + size);
    snappy_compress(as_text(plain).data(), plain.size(), reinterpret_cast<char*>(out.data() + before), &size);
    out.resize(before + size);
}

ErrorCode decompress_snappy(ByteView packed, std::size_t limit_bytes, Buffer& out) {
    if (packed.size() < kJavaSnappyHeaderBytes || !as_text(packed).starts_with(kJavaSnappyMagic))
        return append_snappy_block(packed, limit_bytes, out);
    for (ByteView rest = packed.subspan(kJavaSnappyHeaderBytes); !rest.empty();) {
        if (rest.size() < kJavaSnappySizeBytes) return ErrorCode::corrupt_batch;
        std::size_t size = 0;
        for (const std::byte byte : rest.first(kJavaSnappySizeBytes))
            size = size << 8U | std::to_integer<unsigned>(byte);
        rest = rest.subspan(kJavaSnappySizeBytes);
        if (size > rest.size()) return ErrorCode::corrupt_batch;
        if (const ErrorCode code = append_snappy_block(rest.first(size), limit_bytes, out); code != ErrorCode::ok)
            return code;
        rest = rest.subspan(size);
    }
    return ErrorCode::ok;
}

}  // namespace sedge
