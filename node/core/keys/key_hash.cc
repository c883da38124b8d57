#include "node/core/keys/key_hash.h"

#include <sodium/crypto_shorthash_siphash24.h>

namespace sedge::node {

KeyHash hash_key(const KeyHash& secret, ByteView key) {
    KeyHash hash;
    static_assert(sizeof hash == crypto_shorthash_siphashx24_BYTES &&
                  sizeof secret == crypto_shorthash_siphashx24_KEYBYTES);
    crypto_shorthash_siphashx24(reinterpret_cast<unsigned char*>(&hash),
                                reinterpret_cast<const unsigned char*>(key.data()), key.size(),
                                reinterpret_cast<const unsigned char*>(&secret));
    return hash;
}

}  // namespace sedge::node
