#include "node/io/listener/password_memory.h"

#include <algorithm>
#include <functional>

namespace sedge::node {
namespace {

std::string user_key_of(const PasswordMemory::Guess& guess) { return guess.host + " " + guess.user; }

// With the host in it, a quick refusal tells nobody what another host has tried.
PasswordMemory::Digest digest_at_host(const PasswordMemory::Guess& guess) {
    PasswordMemory::Digest digest = guess.digest;
    const std::size_t host = std::hash<std::string>()(guess.host);
    for (std::size_t i = 0; i < sizeof host; ++i) digest.at(i) ^= static_cast<std::uint8_t>(host >> (8 * i));
    return digest;
}

}  // namespace

// The user's limit comes before the right passwords, which would otherwise test guesses at any rate. The host's limit
// comes after them, so that one client behind a router does not lock out the users who have logged in.
std::optional<PasswordMemory::Verdict> PasswordMemory::recall(std::uint64_t now_ms, const Guess& guess) {
    if (wrong_.contains(digest_at_host(guess))) return Verdict::wrong;
    if (passwords_.by_user.wait_ms(user_key_of(guess), now_ms) > 0) return Verdict::throttled;
    const bool is_host_throttled = passwords_.by_host.wait_ms(guess.host, now_ms) > 0;
    const auto known = right_.find(guess.user);
    if (known == right_.end() || known->second.credential != guess.credential)
        return is_host_throttled ? std::optional(Verdict::throttled) : std::nullopt;
    if (known->second.digests.contains(guess.digest)) return Verdict::right;
    // A throttled host gets the same response for every name, and so cannot tell which users exist.
    if (is_host_throttled) {
        passwords_.by_user.on_failure(user_key_of(guess), now_ms);
        return Verdict::throttled;
    }
    if (known->second.digests.size() < guess.right_passwords) return std::nullopt;
    remember_wrong(now_ms, guess);
    return Verdict::wrong;
}

void PasswordMemory::on_hashed(std::uint64_t now_ms, const Guess& guess, bool is_right) {
    if (!is_right) return remember_wrong(now_ms, guess);
    // Only removed users can fill it. Their successors are hashed once more.
    if (right_.size() >= kMaxRemembered) right_.clear();
    Right& known = right_[guess.user];
    if (known.credential != guess.credential) known = {guess.credential, {}};
    known.digests.insert(guess.digest);
}

std::optional<std::uint64_t> PasswordMemory::admit_proof(std::uint64_t now_ms, const Guess& guess, bool is_right) {
    const std::uint64_t wait_ms =
        std::max(proofs_.by_user.wait_ms(user_key_of(guess), now_ms), proofs_.by_host.wait_ms(guess.host, now_ms));
    if (wait_ms > kMaxProofWaitMs) return std::nullopt;
    if (!is_right) proofs_.count_failure(now_ms, guess);
    return wait_ms;
}

void PasswordMemory::Limiters::count_failure(std::uint64_t now_ms, const Guess& guess) {
    by_user.on_failure(user_key_of(guess), now_ms);
    by_host.on_failure(guess.host, now_ms);
}

void PasswordMemory::remember_wrong(std::uint64_t now_ms, const Guess& guess) {
    const Digest digest = digest_at_host(guess);
    if (!wrong_.insert(digest).second) return;  // another thread has hashed it meanwhile
    passwords_.count_failure(now_ms, guess);
    wrong_oldest_first_.push_back(digest);
    if (wrong_.size() <= kMaxRemembered) return;
    wrong_.erase(wrong_oldest_first_.front());
    wrong_oldest_first_.pop_front();
}

}  // namespace sedge::node
