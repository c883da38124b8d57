#include "node/io/listener/password_checker.h"

#include <arpa/inet.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <pthread.h>
#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "node/io/os/log.h"
#include "node/io/os/process.h"
#include "node/io/os/wall_clock.h"
#include "schema/limits.h"
#include "schema/support/format.h"
#include "schema/support/scram/verifier.h"

namespace sedge::node {
namespace {

using Verdict = PasswordMemory::Verdict;

constexpr int kHashingNiceness = 5;

// Its key is empty, so no password matches it.
ScramVerifier decoy_verifier() {
    return {ScramMechanism::sha256, limits::kMaxScramIterations, Buffer(limits::kMinScramSaltBytes)};
}

bool matches(const std::string& password, const ScramVerifier& stored) {
    const auto derived = derive_verifier(password, stored.mechanism, stored.salt, stored.iterations);
    const Buffer& key = stored.stored_key;
    return derived.ok() && !key.empty() && derived->stored_key.size() == key.size() &&
           CRYPTO_memcmp(derived->stored_key.data(), key.data(), key.size()) == 0;
}

// An IPv6 client can choose any address of its /64 network.
std::string limiter_key_of(const std::string& host) {
    in6_addr address{};
    if (!host.starts_with('[') || ::inet_pton(AF_INET6, host.substr(1, host.size() - 2).c_str(), &address) != 1)
        return host;
    return {reinterpret_cast<const char*>(address.s6_addr), sizeof address / 2};
}

}  // namespace

PasswordChecker::PasswordChecker() { std::ranges::generate(digest_key_, random_bits); }

// --- Checking ---

void PasswordChecker::check(NetworkThread& home, Attempt attempt, Done done) {
    PasswordMemory::Guess guess = guess_of(attempt);
    if (const auto verdict = recall(guess))
        return home.post([done = std::move(done), status = report(attempt, *verdict)] { done(status); });
    run_on_worker([this, &home, attempt = std::move(attempt), guess = std::move(guess), done = std::move(done)] {
        // The checks before this one may have decided it.
        const auto verdict = recall(guess);
        home.post([done, status = report(attempt, verdict ? *verdict : hash(attempt, guess))] { done(status); });
    });
}

PasswordChecker::ProofVerdict PasswordChecker::judge_proof(const Attempt& attempt, bool is_right) {
    std::unique_lock lock(mutex_);
    const auto wait_ms =
        memory_.admit_proof(coarse_monotonic_ms(), {attempt.user, limiter_key_of(attempt.host)}, is_right);
    lock.unlock();
    if (!wait_ms) return {report(attempt, Verdict::throttled)};
    return {report(attempt, is_right ? Verdict::right : Verdict::wrong), *wait_ms};
}

// The digest is random if OpenSSL fails, and then matches nothing.
PasswordMemory::Guess PasswordChecker::guess_of(const Attempt& attempt) const {
    PasswordMemory::Guess guess{attempt.user, limiter_key_of(attempt.host),
                                attempt.login ? attempt.login->principal.credential : 0};
    // A login outlives a change that keeps the old password, but what is remembered of it must not.
    if (attempt.login && !attempt.login->old_password.empty()) {
        guess.credential = ~guess.credential;
        guess.right_passwords = 2;
    }
    const std::string text =
        formatted("{} {} {}{}", guess.credential, attempt.user.size(), attempt.user, attempt.password);
    std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
    if (HMAC(EVP_sha256(), digest_key_.data(), sizeof digest_key_, reinterpret_cast<const unsigned char*>(text.data()),
             text.size(), hash.data(), nullptr) == nullptr) {
        std::ranges::generate(hash, [] { return static_cast<unsigned char>(random_bits()); });
    }
    std::copy_n(hash.begin(), guess.digest.size(), guess.digest.begin());
    return guess;
}

std::optional<Verdict> PasswordChecker::recall(const PasswordMemory::Guess& guess) {
    const std::lock_guard lock(mutex_);
    return memory_.recall(coarse_monotonic_ms(), guess);
}

Verdict PasswordChecker::hash(const Attempt& attempt, const PasswordMemory::Guess& guess) {
    const bool has_password = attempt.login && !attempt.login->password.empty();
    const bool is_right =
        matches(attempt.password, has_password ? attempt.login->password.front() : decoy_verifier()) ||
        (has_password && !attempt.login->old_password.empty() &&
         matches(attempt.password, attempt.login->old_password.front()));
    const std::lock_guard lock(mutex_);
    memory_.on_hashed(coarse_monotonic_ms(), guess, is_right);
    return is_right ? Verdict::right : Verdict::wrong;
}

Status PasswordChecker::report(const Attempt& attempt, Verdict verdict) {
    if (verdict == Verdict::right) return {};
    if (verdict == Verdict::throttled) return {ErrorCode::busy, "too many wrong passwords; wait a few seconds"};
    refusals_.fetch_add(1, std::memory_order_relaxed);
    std::unique_lock lock(mutex_);
    const auto not_logged = refusal_lines_.admit(coarse_monotonic_ms());
    lock.unlock();
    // An unknown name may be a password that was typed into the wrong field.
    if (not_logged) {
        log_warning("login_refused", {{"user", attempt.login ? attempt.user : "(unknown)"},
                                      {"address", attempt.host},
                                      {"not_logged", *not_logged}});
    }
    return {ErrorCode::not_authorized,
            attempt.user == kAdminName ? "the admin has no password; it uses a client certificate with the name 'admin'"
                                       : "the user or the password is wrong"};
}

void PasswordChecker::derive(NetworkThread& home, std::string password,
                             std::function<void(Result<std::vector<ScramVerifier>>)> done) {
    run_on_worker([&home, password = std::move(password), done = std::move(done)] {
        home.post([done, verifiers = derive_verifiers(password)] { done(verifiers); });
    });
}

// --- The threads ---

void PasswordChecker::run_on_worker(std::function<void()> task) {
    const std::lock_guard lock(mutex_);
    if (is_stopped_) return;
    tasks_.push_back(std::move(task));
    if (tasks_.size() > idle_workers_ && std::cmp_less(workers_.size(), std::max(usable_processors(), 1)))
        workers_.emplace_back([this] { work(); });
    has_task_.notify_one();
}

void PasswordChecker::work() {
    ::pthread_setname_np(::pthread_self(), "sedge-password");
    // On Linux this concerns only the calling thread.
    ::setpriority(PRIO_PROCESS, 0, ::getpriority(PRIO_PROCESS, 0) + kHashingNiceness);
    std::unique_lock lock(mutex_);
    for (;;) {
        ++idle_workers_;
        has_task_.wait(lock, [this] { return is_stopped_ || !tasks_.empty(); });
        --idle_workers_;
        if (is_stopped_) return;
        const std::function<void()> task = std::move(tasks_.front());
        tasks_.pop_front();
        lock.unlock();
        task();
        lock.lock();
    }
}

void PasswordChecker::stop() {
    std::unique_lock lock(mutex_);
    is_stopped_ = true;
    tasks_.clear();
    std::vector<std::thread> workers = std::exchange(workers_, {});
    lock.unlock();
    has_task_.notify_all();
    for (std::thread& each : workers) each.join();
}

}  // namespace sedge::node
