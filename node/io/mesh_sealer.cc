#include "node/io/mesh_sealer.h"

#include <sodium.h>

#include <array>
#include <cstring>

#include "node/core/links/link_register.h"

namespace sedge::node {
namespace {

// Stored secrets depend on these two.
constexpr std::array<char, crypto_kdf_CONTEXTBYTES> kSealContext{'s', 'e', 'd', 'g', 'e', 'l', 'n', 'k'};
constexpr std::uint64_t kSealKeyNumber = 1;

// The nonce, then the box.
using SealedKey = std::array<unsigned char, crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES + sizeof(CurveKey)>;
static_assert(sizeof(SealedKey) <= SealedSecret::kMaxBytes);
static_assert(sizeof(CurveKey) == crypto_kdf_KEYBYTES);
static_assert(sizeof(CurveKey) == crypto_secretbox_KEYBYTES);

}  // namespace

std::optional<CurveKey> MeshSealer::sealing_key(const CurveKey& mesh_key) const {
    if (sodium_init() < 0) return std::nullopt;
    for (const auto& keys : {security_.keys, security_.previous_keys}) {
        CurveKey derived{};
        if (keys && keys->public_key == mesh_key &&
            crypto_kdf_derive_from_key(derived.data(), derived.size(), kSealKeyNumber, kSealContext.data(),
                                       keys->secret_key.data()) == 0) {
            return derived;
        }
    }
    return std::nullopt;
}

std::optional<Buffer> MeshSealer::seal(const CurveKey& mesh_key, const CurveKey& secret) const {
    const std::optional<CurveKey> key = sealing_key(mesh_key);
    if (!key) return std::nullopt;
    SealedKey sealed{};
    randombytes_buf(sealed.data(), crypto_secretbox_NONCEBYTES);
    unsigned char* box = &sealed[crypto_secretbox_NONCEBYTES];
    if (crypto_secretbox_easy(box, secret.data(), secret.size(), sealed.data(), key->data()) != 0) return std::nullopt;
    const ByteView bytes = std::as_bytes(std::span(sealed));
    return Buffer(bytes.begin(), bytes.end());
}

std::optional<CurveKey> MeshSealer::unseal(const CurveKey& mesh_key, ByteView sealed) const {
    const std::optional<CurveKey> key = sealing_key(mesh_key);
    SealedKey bytes{};
    if (!key || sealed.size() != bytes.size()) return std::nullopt;
    std::memcpy(bytes.data(), sealed.data(), bytes.size());
    CurveKey secret{};
    if (crypto_secretbox_open_easy(secret.data(), &bytes[crypto_secretbox_NONCEBYTES],
                                   bytes.size() - crypto_secretbox_NONCEBYTES, bytes.data(), key->data()) != 0) {
        return std::nullopt;
    }
    return secret;
}

std::optional<CurveKey> MeshSealer::public_key_of(const CurveKey& secret) const {
    CurveKey public_key{};
    if (sodium_init() < 0 || crypto_scalarmult_base(public_key.data(), secret.data()) != 0) return std::nullopt;
    return public_key;
}

}  // namespace sedge::node
