#include "schema/batch/crc32c.h"

#include <array>
#include <cstring>

// The build assumes no optional instruction. Only the functions with these attributes may use them, after a check at run time.
#if defined(__x86_64__)
#include <immintrin.h>
#define SEDGE_WITH_CRC [[gnu::target("sse4.2")]]
#define SEDGE_WITH_CLMUL [[gnu::target("sse4.2,pclmul")]]
#elif defined(__aarch64__) && defined(__clang__)
#include <sys/auxv.h>
#define SEDGE_WITH_CRC [[gnu::target("crc")]]
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#define SEDGE_WITH_CRC [[gnu::target("+crc")]]
#endif

namespace sedge {
namespace {

constexpr std::uint32_t kPolynomial = 0x82F63B78;  // 0x1EDC6F41, reflected

// [k][b]: the checksum of byte b followed by k zeros. Eight bytes are then eight look-ups that do not wait for each other.
constexpr std::size_t kSlices = 8;
using SliceTable = std::array<std::array<std::uint32_t, 256>, kSlices>;

constexpr SliceTable make_table() {
    SliceTable table{};
    for (std::uint32_t i = 0; i < 256; ++i) {
        std::uint32_t crc = i;
        for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kPolynomial : 0);
        table[0][i] = crc;
    }
    for (std::size_t k = 1; k < kSlices; ++k)
        for (std::size_t i = 0; i < 256; ++i) table[k][i] = (table[k - 1][i] >> 8) ^ table[0][table[k - 1][i] & 0xFF];
    return table;
}
constexpr SliceTable kTable = make_table();

std::uint32_t update_by_table(std::uint32_t crc, const std::byte* at, std::size_t size) {
    for (; size >= kSlices; size -= kSlices, at += kSlices) {
        std::uint64_t word;
        std::memcpy(&word, at, sizeof word);  // little-endian, as all of the formats
        word ^= crc;
        crc = 0;
        for (std::size_t k = 0; k < kSlices; ++k) crc ^= kTable[kSlices - 1 - k][word >> (8 * k) & 0xFF];
    }
    for (; size > 0; --size, ++at) crc = (crc >> 8) ^ kTable[0][(crc ^ std::to_integer<std::uint32_t>(*at)) & 0xFF];
    return crc;
}

#if defined(SEDGE_WITH_CRC)

std::uint64_t word_at(const std::byte* at) {
    std::uint64_t word;
    std::memcpy(&word, at, sizeof word);
    return word;
}

#if defined(__x86_64__)
SEDGE_WITH_CRC std::uint32_t step8(std::uint32_t crc, std::byte byte) { return _mm_crc32_u8(crc, std::to_integer<std::uint8_t>(byte)); }
SEDGE_WITH_CRC std::uint32_t step64(std::uint32_t crc, std::uint64_t word) { return static_cast<std::uint32_t>(_mm_crc32_u64(crc, word)); }
#elif defined(__clang__)  // its arm_acle.h hides the intrinsics unless the whole build may use them
SEDGE_WITH_CRC std::uint32_t step8(std::uint32_t crc, std::byte byte) { return __builtin_arm_crc32cb(crc, std::to_integer<std::uint8_t>(byte)); }
SEDGE_WITH_CRC std::uint32_t step64(std::uint32_t crc, std::uint64_t word) { return __builtin_arm_crc32cd(crc, word); }
#else
SEDGE_WITH_CRC std::uint32_t step8(std::uint32_t crc, std::byte byte) { return __crc32cb(crc, std::to_integer<std::uint8_t>(byte)); }
SEDGE_WITH_CRC std::uint32_t step64(std::uint32_t crc, std::uint64_t word) { return __crc32cd(crc, word); }
#endif

// The instruction takes three cycles but one can start in each, so three lanes run side by side and are joined afterwards: joining
// lane A with what follows means moving A's checksum over the zeros of a lane's length, which is linear and hence a table.
constexpr std::size_t kLaneBytes = 1024;

constexpr std::uint32_t over_zero_byte(std::uint32_t crc) { return (crc >> 8) ^ kTable[0][crc & 0xFF]; }

struct ShiftTable {
    // [k][b]: byte k of the checksum is b, moved over one lane of zeros.
    std::array<std::array<std::uint32_t, 256>, 4> part{};
};

ShiftTable make_shift_table() {
    std::array<std::uint32_t, 32> bit{};
    for (std::uint32_t i = 0; i < 32; ++i) {
        std::uint32_t crc = std::uint32_t{1} << i;
        for (std::size_t n = 0; n < kLaneBytes; ++n) crc = over_zero_byte(crc);
        bit[i] = crc;
    }
    ShiftTable table;
    for (std::size_t k = 0; k < 4; ++k)
        for (std::size_t b = 0; b < 256; ++b)
            for (std::size_t i = 0; i < 8; ++i)
                if ((b >> i & 1) != 0) table.part[k][b] ^= bit[8 * k + i];
    return table;
}

std::uint32_t over_lane(std::uint32_t crc) {
    static const ShiftTable kShift = make_shift_table();
    return kShift.part[0][crc & 0xFF] ^ kShift.part[1][crc >> 8 & 0xFF] ^ kShift.part[2][crc >> 16 & 0xFF] ^ kShift.part[3][crc >> 24];
}

struct Lanes {
    static constexpr std::size_t kBytes = 3 * kLaneBytes;

    // The next word of each lane; the first one's is `at`.
    SEDGE_WITH_CRC void add(const std::byte* at) {
        a = step64(a, word_at(at));
        b = step64(b, word_at(at + kLaneBytes));
        c = step64(c, word_at(at + 2 * kLaneBytes));
    }
    // The checksum of what `before` covers, followed by the lanes.
    std::uint32_t joined_to(std::uint32_t before) const { return over_lane(over_lane(over_lane(before) ^ a) ^ b) ^ c; }

    std::uint32_t a = 0, b = 0, c = 0;
};

SEDGE_WITH_CRC std::uint32_t update_by_lanes(std::uint32_t crc, const std::byte* at, std::size_t size) {
    for (; size >= Lanes::kBytes; size -= Lanes::kBytes, at += Lanes::kBytes) {
        Lanes lanes;
        for (std::size_t i = 0; i < kLaneBytes; i += 8) lanes.add(at + i);
        crc = lanes.joined_to(crc);
    }
    for (; size >= 8; size -= 8, at += 8) crc = step64(crc, word_at(at));
    for (; size > 0; --size, ++at) crc = step8(crc, *at);
    return crc;
}

#else

std::uint32_t update_by_lanes(std::uint32_t crc, const std::byte* at, std::size_t size) { return update_by_table(crc, at, size); }

#endif

// Checksums are polynomials over GF(2), reflected: the top bit is x^0. Powers and products are taken modulo the checksum's own polynomial.
constexpr std::uint32_t kOne = 0x8000'0000;

#if defined(__x86_64__)

constexpr int power_of_x(int exponent) {
    std::uint32_t power = kOne;
    for (; exponent > 0; --exponent) power = (power >> 1) ^ ((power & 1) != 0 ? kPolynomial : 0);
    return static_cast<int>(power);
}

// 16 bytes as what they count for when `kBits` bits follow: each half times the power of x that it moves by. 32 more or fewer since the
// halves are 64 bits and the powers 32, one fewer since the product of reflected polynomials comes out shifted by one.
template <int kBits>
SEDGE_WITH_CLMUL __m128i moved(__m128i bytes) {
    constexpr int kLowHalf = power_of_x(kBits + 32 - 1), kHighHalf = power_of_x(kBits - 32 - 1);
    const __m128i powers = _mm_setr_epi32(kLowHalf, 0, kHighHalf, 0);
    return _mm_xor_si128(_mm_clmulepi64_si128(bytes, powers, 0x00), _mm_clmulepi64_si128(bytes, powers, 0x11));
}

// Multiplying without carries: V. Gopal et al., "Fast CRC Computation for Generic Polynomials Using PCLMULQDQ Instruction", Intel 2009. Four
// sums of 16 bytes stand for everything before; the last 16 bytes, which have the same remainder as all of it, are left to the checksum's own
// instruction.
class FoldedSums {
  public:
    static constexpr std::size_t kBlockBytes = 4 * sizeof(__m128i);

    // Of what `crc` covers, followed by the block `at`.
    FoldedSums(std::uint32_t crc, const std::byte* at)
        : a_(_mm_xor_si128(load(at), _mm_cvtsi32_si128(static_cast<int>(crc)))), b_(load(at + 16)), c_(load(at + 32)), d_(load(at + 48)) {}

    SEDGE_WITH_CLMUL void add(const std::byte* at) {
        a_ = _mm_xor_si128(moved<512>(a_), load(at));
        b_ = _mm_xor_si128(moved<512>(b_), load(at + 16));
        c_ = _mm_xor_si128(moved<512>(c_), load(at + 32));
        d_ = _mm_xor_si128(moved<512>(d_), load(at + 48));
    }

    SEDGE_WITH_CLMUL std::uint32_t checksum() const {
        __m128i sum = a_;
        for (const __m128i next : {b_, c_, d_}) sum = _mm_xor_si128(moved<128>(sum), next);
        std::array<std::uint64_t, 2> halves;
        std::memcpy(halves.data(), &sum, sizeof sum);
        return step64(step64(0, halves[0]), halves[1]);
    }

  private:
    static __m128i load(const std::byte* from) { return _mm_loadu_si128(reinterpret_cast<const __m128i*>(from)); }
    __m128i a_, b_, c_, d_;
};

SEDGE_WITH_CLMUL std::uint32_t update_by_folding(std::uint32_t crc, const std::byte* at, std::size_t size) {
    constexpr std::size_t kBlockBytes = FoldedSums::kBlockBytes;
    if (size < kBlockBytes) return update_by_lanes(crc, at, size);
    FoldedSums sums(crc, at);
    for (at += kBlockBytes, size -= kBlockBytes; size >= kBlockBytes; at += kBlockBytes, size -= kBlockBytes) sums.add(at);
    return update_by_lanes(sums.checksum(), at, size);
}

// On some processors folding is nearly twice as fast as the lanes, on others it is the other way round. They use different parts of a
// processor, so both run at once: the front of each stretch is folded while the lanes take the rest.
SEDGE_WITH_CLMUL std::uint32_t update_by_both(std::uint32_t crc, const std::byte* at, std::size_t size) {
    constexpr std::size_t kLaneStepBytes = 32, kSteps = kLaneBytes / kLaneStepBytes;
    constexpr std::size_t kFrontBytes = (1 + kSteps) * FoldedSums::kBlockBytes, kStretchBytes = kFrontBytes + Lanes::kBytes;
    for (; size >= kStretchBytes; size -= kStretchBytes, at += kStretchBytes) {
        FoldedSums front(crc, at);
        Lanes rest;
        for (std::size_t step = 0; step < kSteps; ++step) {
            front.add(at + (1 + step) * FoldedSums::kBlockBytes);
#pragma GCC unroll 4
            for (std::size_t i = 0; i < kLaneStepBytes; i += 8) rest.add(at + kFrontBytes + step * kLaneStepBytes + i);
        }
        crc = rest.joined_to(front.checksum());
    }
    return update_by_folding(crc, at, size);
}

#endif

bool has_crc_instruction() {
#if defined(__x86_64__)
    __builtin_cpu_init();  // a caller's static initializer may run before the one that does this
    return __builtin_cpu_supports("sse4.2") != 0;
#elif defined(__aarch64__)
    return (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
#else
    return false;
#endif
}

using CrcUpdate = std::uint32_t (*)(std::uint32_t crc, const std::byte* at, std::size_t size);

CrcUpdate fastest_update() {
    if (!has_crc_instruction()) return update_by_table;
#if defined(__x86_64__)
    if (__builtin_cpu_supports("pclmul") != 0) return update_by_both;
#endif
    return update_by_lanes;
}

std::uint32_t update(std::uint32_t crc, const std::byte* at, std::size_t size) {
    static const CrcUpdate kFastest = fastest_update();
    return kFastest(crc, at, size);
}

constexpr std::uint32_t times(std::uint32_t a, std::uint32_t b) {
    std::uint32_t product = 0;
    for (; a != 0; a <<= 1) {
        product ^= b & (0 - (a >> 31));                // masks, since a branch on these bits is mispredicted
        b = (b >> 1) ^ (kPolynomial & (0 - (b & 1)));  // times x
    }
    return product;
}

// [k][n]: what a checksum is multiplied with when n * 256^k zero bytes follow.
constexpr auto kZeroBytes = [] {
    std::array<std::array<std::uint32_t, 256>, sizeof(std::size_t)> powers{};
    std::uint32_t step = kOne >> 8;
    for (auto& row : powers) {
        row[0] = kOne;
        for (std::size_t n = 1; n < row.size(); ++n) row[n] = times(row[n - 1], step);
        step = times(row.back(), step);
    }
    return powers;
}();

}  // namespace

std::uint32_t crc32c_join(std::uint32_t a, std::uint32_t b, std::size_t b_bytes) {
    for (std::size_t k = 0; b_bytes != 0; ++k, b_bytes >>= 8) a = times(kZeroBytes[k][b_bytes & 0xFF], a);
    return a ^ b;
}

std::uint32_t crc32c(ByteView bytes, std::uint32_t previous) { return ~update(~previous, bytes.data(), bytes.size()); }

std::uint32_t crc32c_by_lanes(ByteView bytes, std::uint32_t previous) {
    if (!has_crc_instruction()) return crc32c_by_table(bytes, previous);
    return ~update_by_lanes(~previous, bytes.data(), bytes.size());
}

std::uint32_t crc32c_by_table(ByteView bytes, std::uint32_t previous) {
    return ~update_by_table(~previous, bytes.data(), bytes.size());
}

}  // namespace sedge
