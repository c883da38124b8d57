#include "node/io/gateway/password_checker.h"

#include <arpa/inet.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <utility>

#include "node/io/os/log.h"
#include "node/io/os/process.h"
#include "node/io/os/wall_clock.h"
#include "schema/limits.h"
#include "schema/scram/verifier.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kRefusalLogIntervalMs = 1'000;

// Its key is empty, so no password matches it.
ScramVerifier decoy_verifier() {
    return {ScramMechanism::sha256, limits::kMaxScramIterations, Buffer(limits::kMinScramSaltBytes)};
}

bool same_secret(const Buffer& left, const Buffer& right) {
    return !left.empty() && left.size() == right.size() && CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

bool matches(const std::string& password, const ScramVerifier& stored) {
    const auto derived = derive_verifier(password, stored.mechanism, stored.salt, stored.iterations);
    return derived.ok() && same_secret(derived->stored_key, stored.stored_key);
}

// Empty if OpenSSL fails.
Buffer keyed_hash(const Buffer& key, const std::string& password) {
    Buffer hash(EVP_MAX_MD_SIZE);
    unsigned size = 0;
    HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
         reinterpret_cast<const unsigned char*>(password.data()), password.size(),
         reinterpret_cast<unsigned char*>(hash.data()), &size);
    hash.resize(size);
    return hash;
}

// An IPv6 client can choose any address of its /64 network.
std::string limiter_key_of(const std::string& host) {
    in6_addr address{};
    if (!host.starts_with('[') || ::inet_pton(AF_INET6, host.substr(1, host.size() - 2).c_str(), &address) != 1)
        return host;
    return {reinterpret_cast<const char*>(address.s6_addr), sizeof address / 2};
}

std::string user_key_of(const PasswordChecker::Attempt& attempt) {
    return limiter_key_of(attempt.host) + " " + attempt.user;
}

Status too_many_failures() { return {ErrorCode::busy, "too many wrong passwords; wait a few seconds"}; }

}  // namespace

NetworkThread& PasswordChecker::hashing_thread() {
    if (!hashing_) hashing_ = std::make_unique<NetworkThread>("sedge-password");
    return *hashing_;
}

void PasswordChecker::stop() {
    hashing_.reset();
    queue_.clear();
}

void PasswordChecker::check(Attempt attempt, Done done) {
    if (const auto status = decide_without_hashing(attempt)) return done(*status);
    if (queue_.size() >= kMaxQueued) return done({ErrorCode::busy, "too many passwords wait to be checked; try again"});
    queue_.push_back({std::move(attempt), std::move(done)});
    if (queue_.size() == 1) hash_next();
}

Status PasswordChecker::judge_proof(const Attempt& attempt, bool is_correct) {
    const std::uint64_t now_ms = coarse_monotonic_ms();
    if (!by_user_.allows(user_key_of(attempt), now_ms) || !by_host_.allows(limiter_key_of(attempt.host), now_ms))
        return too_many_failures();
    return is_correct ? Status{} : refuse(attempt);
}

// The user's limit comes before the cache, which would otherwise test guesses at any rate. The host's limit comes after
// it, so that one client behind a proxy does not lock out the users who have logged in.
std::optional<Status> PasswordChecker::decide_without_hashing(const Attempt& attempt) {
    const std::uint64_t now_ms = coarse_monotonic_ms();
    if (!by_user_.allows(user_key_of(attempt), now_ms)) return too_many_failures();
    const auto known = attempt.login ? remembered_.find(attempt.login->principal.credential) : remembered_.end();
    const bool is_host_allowed = by_host_.allows(limiter_key_of(attempt.host), now_ms);
    if (known != remembered_.end()) {
        if (same_secret(known->second, keyed_hash(cache_key_, attempt.password))) return Status{};
        // A throttled host gets the same response for every name, and so cannot tell which users exist.
        const Status refusal = refuse(attempt);
        return is_host_allowed ? refusal : too_many_failures();
    }
    if (!is_host_allowed) return too_many_failures();
    return std::nullopt;
}

// One at a time, so that each attempt is judged by the outcomes of those before it.
void PasswordChecker::hash_next() {
    while (!queue_.empty()) {
        const auto status = decide_without_hashing(queue_.front().attempt);
        if (!status) break;
        queue_.front().done(*status);
        queue_.pop_front();
    }
    if (queue_.empty()) return;
    const Attempt& attempt = queue_.front().attempt;
    const bool has_password = attempt.login && !attempt.login->password.empty();
    hashing_thread().post([this, password = attempt.password,
                           stored = has_password ? attempt.login->password.front() : decoy_verifier()] {
        home_.post([this, is_correct = matches(password, stored)] { on_hashed(is_correct); });
    });
}

void PasswordChecker::on_hashed(bool is_correct) {
    if (queue_.empty()) return;  // stopped
    const Attempt& attempt = queue_.front().attempt;
    if (is_correct) {
        while (cache_key_.size() < 32) cache_key_.push_back(static_cast<std::byte>(random_bits()));
        // Credentials count down, so the last one is of the oldest password.
        if (remembered_.size() >= kMaxRemembered) remembered_.erase(std::prev(remembered_.end()));
        remembered_[attempt.login->principal.credential] = keyed_hash(cache_key_, attempt.password);
    }
    queue_.front().done(is_correct ? Status{} : refuse(attempt));
    queue_.pop_front();
    hash_next();
}

Status PasswordChecker::refuse(const Attempt& attempt) {
    const std::uint64_t now_ms = coarse_monotonic_ms();
    by_user_.on_failure(user_key_of(attempt), now_ms);
    by_host_.on_failure(limiter_key_of(attempt.host), now_ms);
    refusals_.fetch_add(1, std::memory_order_relaxed);
    if (now_ms < next_log_ms_) {
        ++not_logged_;
    } else {
        next_log_ms_ = now_ms + kRefusalLogIntervalMs;
        // An unknown name may be a password that was typed into the wrong field.
        log_warning("login_refused", {{"user", attempt.login ? attempt.user : "(unknown)"},
                                      {"address", attempt.host},
                                      {"not_logged", std::exchange(not_logged_, 0)}});
    }
    return {ErrorCode::not_authorized,
            attempt.user == kAdminName ? "the admin has no password; it uses a client certificate with the name 'admin'"
                                       : "the user or the password is wrong"};
}

void PasswordChecker::derive(std::string password, std::function<void(Result<std::vector<ScramVerifier>>)> done) {
    hashing_thread().post([this, password = std::move(password), done = std::move(done)] {
        home_.post([done, verifiers = derive_verifiers(password)] { done(verifiers); });
    });
}

}  // namespace sedge::node
