#include "node/core/keys/key_hash.h"

#include <bit>
#include <cstddef>

#include "schema/util/little_endian.h"

namespace sedge::node {
namespace {

struct SipState {
    std::uint64_t v0, v1, v2, v3;

    void mix(int rounds) {
        for (; rounds > 0; --rounds) {
            v0 += v1;
            v2 += v3;
            v1 = std::rotl(v1, 13) ^ v0;
            v3 = std::rotl(v3, 16) ^ v2;
            v0 = std::rotl(v0, 32) + v3;
            v2 += v1;
            v1 = std::rotl(v1, 17) ^ v2;
            v3 = std::rotl(v3, 21) ^ v0;
            v2 = std::rotl(v2, 32);
        }
    }
    void absorb(std::uint64_t word) {
        v3 ^= word;
        mix(2);
        v0 ^= word;
    }
    std::uint64_t squeeze() {
        mix(4);
        return v0 ^ v1 ^ v2 ^ v3;
    }
};

}  // namespace

KeyHash hash_key(const KeyHash& secret, ByteView key) {
    SipState state{secret.low ^ 0x736f6d6570736575, secret.high ^ 0x646f72616e646f6d ^ 0xee,
                   secret.low ^ 0x6c7967656e657261, secret.high ^ 0x7465646279746573};
    std::uint64_t last = std::uint64_t{key.size()} << 56;
    for (; key.size() >= sizeof last; key = key.subspan(sizeof last)) state.absorb(load_le<std::uint64_t>(key, 0));
    for (std::size_t i = 0; i < key.size(); ++i) last |= std::to_integer<std::uint64_t>(key[i]) << (8 * i);
    state.absorb(last);
    state.v2 ^= 0xee;
    const std::uint64_t low = state.squeeze();
    state.v1 ^= 0xdd;
    return {low, state.squeeze()};
}

}  // namespace sedge::node
