#include "client/cli/security/password.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <unistd.h>

#include <system_error>

#include "client/cli/line_reader.h"
#include "schema/limits.h"
#include "schema/utf8.h"

namespace sedge::cli {
namespace {

constexpr std::size_t kScramSaltBytes = 32;

Status unusable_password(const std::string& cause) { return {ErrorCode::bad_request, "the password " + cause}; }

Status password_too_long() {
    return unusable_password("is longer than " + std::to_string(kMaxPasswordBytes) + " bytes");
}

Result<std::string> checked_password(std::string password) {
    if (password.empty()) return unusable_password("is empty; --password-stdin reads it from standard input");
    if (password.size() > kMaxPasswordBytes) return password_too_long();
    if (!is_utf8(as_bytes(password)) || password.find('\0') != std::string::npos) {
        return unusable_password("is not UTF-8 text");
    }
    return password;
}

unsigned char* openssl_bytes(Buffer& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

bool scram_hmac(const EVP_MD* hash, const Buffer& key, std::string_view text, Buffer& out) {
    return HMAC(hash, key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
                text.size(), openssl_bytes(out), nullptr) != nullptr;
}

}  // namespace

Result<std::string> read_password_line(int fd) {
    // The limit leaves room for a byte order mark and a carriage return.
    LineReader reader(fd, kMaxPasswordBytes + kUtf8ByteOrderMark.size() + 1);
    std::string password;
    std::string_view line;
    for (auto next = reader.next(line); next != LineReader::Next::end; next = reader.next(line)) {
        if (next == LineReader::Next::too_long) return password_too_long();
        if (next == LineReader::Next::wait) {
            reader.fill();
            continue;
        }
        if (line.starts_with(kUtf8ByteOrderMark)) line.remove_prefix(kUtf8ByteOrderMark.size());
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (!line.empty() && !password.empty()) return unusable_password("has more than one line");
        password += line;
    }
    if (reader.error() != 0) {
        return unusable_password("cannot be read: " + std::generic_category().message(reader.error()));
    }
    return checked_password(std::move(password));
}

Result<std::string> read_password_from_stdin() {
    if (::isatty(STDIN_FILENO) == 0) return read_password_line(STDIN_FILENO);
    std::string typed(kMaxPasswordBytes + 1, '\0');
    if (EVP_read_pw_string(typed.data(), kMaxPasswordBytes, "Password: ", /*verify=*/1) != 0) {
        return unusable_password("was not typed the same twice");
    }
    typed.resize(typed.find('\0'));
    return checked_password(std::move(typed));
}

Result<ScramVerifier> derive_verifier(std::string_view password, ScramMechanism mechanism, ByteView salt,
                                      std::uint32_t iterations) {
    const EVP_MD* const hash = mechanism == ScramMechanism::sha256 ? EVP_sha256() : EVP_sha512();
    const auto size = static_cast<std::size_t>(EVP_MD_size(hash));
    ScramVerifier verifier{mechanism, iterations, Buffer(salt.begin(), salt.end()), Buffer(size), Buffer(size)};
    Buffer salted(size);
    Buffer client_key(size);
    const bool is_derived =
        PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), openssl_bytes(verifier.salt),
                          static_cast<int>(salt.size()), static_cast<int>(iterations), hash, static_cast<int>(size),
                          openssl_bytes(salted)) == 1 &&
        scram_hmac(hash, salted, "Client Key", client_key) &&
        EVP_Digest(client_key.data(), size, openssl_bytes(verifier.stored_key), nullptr, hash, nullptr) == 1 &&
        scram_hmac(hash, salted, "Server Key", verifier.server_key);
    if (!is_derived) return unusable_password("cannot be hashed: OpenSSL failed");
    return verifier;
}

Result<std::vector<ScramVerifier>> derive_verifiers(std::string_view password) {
    std::vector<ScramVerifier> verifiers;
    for (const ScramMechanism mechanism : {ScramMechanism::sha256, ScramMechanism::sha512}) {
        Buffer salt(kScramSaltBytes);
        if (RAND_bytes(openssl_bytes(salt), kScramSaltBytes) != 1) {
            return unusable_password("cannot be salted: OpenSSL has no random numbers");
        }
        Result<ScramVerifier> verifier = derive_verifier(password, mechanism, salt, limits::kMaxScramIterations);
        if (!verifier) return verifier.status();
        verifiers.push_back(std::move(*verifier));
    }
    return verifiers;
}

}  // namespace sedge::cli
