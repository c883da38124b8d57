#include "client/cli/security/password.h"

#include <openssl/evp.h>
#include <unistd.h>

#include <system_error>

#include "client/cli/input/line_reader.h"
#include "schema/support/format.h"
#include "schema/support/scram/verifier.h"
#include "schema/support/utf8.h"

namespace sedge::cli {
namespace {

Status unusable_password(const std::string& cause) { return {ErrorCode::bad_request, "the password " + cause}; }

Status password_too_long() { return unusable_password(formatted("is longer than {} bytes", kMaxPasswordBytes)); }

Result<std::string> checked_password(std::string password) {
    if (password.empty()) return unusable_password("is empty; --password-stdin reads it from standard input");
    if (password.size() > kMaxPasswordBytes) return password_too_long();
    if (!is_utf8(as_bytes(password)) || password.find('\0') != std::string::npos) {
        return unusable_password(not_utf8(false));
    }
    return password;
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
    if (reader.is_utf16()) return unusable_password(not_utf8(true));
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

Result<std::vector<ScramVerifier>> verifiers_for(std::string_view password, const std::vector<ScramVerifier>& stored) {
    // An imported hash gives way to verifiers that SCRAM can use.
    if (stored.empty() || stored.front().mechanism == ScramMechanism::mosquitto) return derive_verifiers(password);
    const ScramVerifier& first = stored.front();
    const Result<ScramVerifier> derived = derive_verifier(password, first.mechanism, first.salt, first.iterations);
    return derived.ok() && *derived == first ? stored : derive_verifiers(password);
}

}  // namespace sedge::cli
