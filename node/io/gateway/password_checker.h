// Checks passwords against the users' SCRAM verifiers, for a listener of any protocol. Only on the thread `home`.
//
// A check takes thousands of hash rounds, so it runs on a thread that starts with the first one. A correct password is
// remembered by its login's credential, which ends with the user or the password, so the cache is never stale.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/core/access/login.h"
#include "node/io/gateway/failure_limiter.h"
#include "node/io/net/network_thread.h"

namespace sedge::node {

class PasswordChecker {
  public:
    static constexpr std::size_t kMaxQueued = 128;
    static constexpr std::size_t kMaxRemembered = 1'024;
    // Wrong passwords from one host: for one user, and for all users together.
    static constexpr std::uint64_t kUserBurst = 10, kUserIntervalMs = 2'000;
    static constexpr std::uint64_t kHostBurst = 50, kHostIntervalMs = 500;

    struct Attempt {
        std::string user;
        std::string password;
        std::string host;            // of the client
        std::optional<Login> login;  // absent for an unknown user, whose check takes as long as any other
    };
    // Gets not_authorized for a wrong user or password, and `busy` after too many of those.
    using Done = std::function<void(const Status&)>;

    explicit PasswordChecker(NetworkThread& home) : home_(home) {}

    // `done` may run at once.
    void check(Attempt attempt, Done done);
    // For SCRAM, where the caller has verified a proof and the attempt has no password. The same limits apply.
    Status judge_proof(const Attempt& attempt, bool is_correct);
    // For a new password: its verifiers, as `sedge user add` makes them. `done` runs later.
    void derive(std::string password, std::function<void(Result<std::vector<ScramVerifier>>)> done);
    // Ends the hashing thread. No callback of check() runs afterwards.
    void stop();

    // Any thread.
    std::uint64_t refusals() const { return refusals_.load(std::memory_order_relaxed); }

  private:
    struct Queued {
        Attempt attempt;
        Done done;
    };

    std::optional<Status> decide_without_hashing(const Attempt& attempt);
    void hash_next();
    void on_hashed(bool is_correct);
    Status refuse(const Attempt& attempt);
    NetworkThread& hashing_thread();

    NetworkThread& home_;
    std::unique_ptr<NetworkThread> hashing_;
    std::deque<Queued> queue_;                    // the first one is being hashed
    std::map<std::uint64_t, Buffer> remembered_;  // by credential: a keyed hash of the password
    Buffer cache_key_;
    FailureLimiter by_user_{kUserBurst, kUserIntervalMs};
    FailureLimiter by_host_{kHostBurst, kHostIntervalMs};
    std::uint64_t next_log_ms_ = 0;
    std::uint64_t not_logged_ = 0;
    std::atomic<std::uint64_t> refusals_{0};
};

}  // namespace sedge::node
