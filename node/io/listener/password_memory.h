// What a node remembers of the passwords that it has checked: the right ones, the wrong ones, and who guesses. Pure.
//
// A password appears here only as a digest, which its owner makes with a secret key from the user's name, the login's
// credential and the password. A credential ends with the user or its newest password, so no entry is ever stale.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "node/io/listener/failure_limiter.h"
#include "schema/limits.h"

namespace sedge::node {

class PasswordMemory {
  public:
    // Different wrong passwords from one host: for one user, and for all users together.
    static constexpr std::uint64_t kUserBurst = 10, kUserIntervalMs = 2'000;
    static constexpr std::uint64_t kHostBurst = 50, kHostIntervalMs = 500;
    static constexpr std::size_t kMaxRemembered = 2 * limits::kMaxUsers;  // of each kind
    static constexpr std::uint64_t kMaxProofWaitMs = 20'000;

    using Digest = std::array<std::uint8_t, 16>;
    enum class Verdict : std::uint8_t { right, wrong, throttled };
    struct Guess {
        std::string user;
        std::string host;              // or its network
        std::uint64_t credential = 0;  // 0 for an unknown user
        Digest digest{};
        std::size_t right_passwords = 1;  // two while the user's old one holds
    };

    // nullopt if the password must be hashed.
    std::optional<Verdict> recall(std::uint64_t now_ms, const Guess& guess);
    void on_hashed(std::uint64_t now_ms, const Guess& guess, bool is_right);

    // A SCRAM proof differs each time, so a repeated wrong password cannot be told from a guess. Beyond the limit the
    // verdict therefore waits for its turn, and a right proof still succeeds. Returns that wait; nullopt if it is too
    // long, and the client must not learn the verdict.
    std::optional<std::uint64_t> admit_proof(std::uint64_t now_ms, const Guess& guess, bool is_right);

  private:
    struct Right {
        std::uint64_t credential = 0;
        std::set<Digest> digests;
    };

    struct Limiters {
        void count_failure(std::uint64_t now_ms, const Guess& guess);

        FailureLimiter by_user{kUserBurst, kUserIntervalMs};
        FailureLimiter by_host{kHostBurst, kHostIntervalMs};
    };

    void remember_wrong(std::uint64_t now_ms, const Guess& guess);

    std::map<std::string, Right> right_;  // by user
    std::set<Digest> wrong_;              // each mixed with its host
    std::deque<Digest> wrong_oldest_first_;
    // Apart, because the repeats of a stale SCRAM client would otherwise lock out the logins with a password.
    Limiters passwords_, proofs_;
};

}  // namespace sedge::node
