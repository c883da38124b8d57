#include "node/io/listener/password_memory.h"

#include <catch2/catch.hpp>

namespace sedge::node {
namespace {

using PasswordVerdict = PasswordMemory::Verdict;

PasswordMemory::Guess guess_of_ann(std::uint8_t password, const std::string& host = "10.0.0.1") {
    return {"ann", host, 7, {password}};
}

}  // namespace

TEST_CASE("repeats of one wrong password count once", "[password_memory]") {
    PasswordMemory memory;
    for (int i = 0; i < 100; ++i) memory.on_hashed(0, guess_of_ann(1), false);
    CHECK(memory.recall(0, guess_of_ann(1)) == PasswordVerdict::wrong);
    CHECK_FALSE(memory.recall(0, guess_of_ann(0)).has_value());
}

TEST_CASE("different wrong passwords throttle their host, even for the right one", "[password_memory]") {
    PasswordMemory memory;
    memory.on_hashed(0, guess_of_ann(0), true);
    for (std::uint8_t wrong = 1; wrong <= PasswordMemory::kUserBurst; ++wrong)
        CHECK(memory.recall(0, guess_of_ann(wrong)) == PasswordVerdict::wrong);
    CHECK(memory.recall(0, guess_of_ann(0)) == PasswordVerdict::throttled);
    CHECK(memory.recall(0, guess_of_ann(0, "10.0.0.2")) == PasswordVerdict::right);
    CHECK(memory.recall(PasswordMemory::kUserIntervalMs, guess_of_ann(0)) == PasswordVerdict::right);
}

TEST_CASE("a remembered password ends with its credential", "[password_memory]") {
    PasswordMemory memory;
    PasswordMemory::Guess guess = guess_of_ann(0);
    memory.on_hashed(0, guess, true);
    ++guess.credential;
    CHECK_FALSE(memory.recall(0, guess).has_value());
}

TEST_CASE("a user's second password is hashed, and a third one is not", "[password_memory]") {
    PasswordMemory memory;
    const auto guess = [](std::uint8_t password) { return PasswordMemory::Guess{"ann", "host", 7, {password}, 2}; };
    for (const std::uint8_t right : {std::uint8_t{0}, std::uint8_t{1}}) {
        CHECK_FALSE(memory.recall(0, guess(right)).has_value());
        memory.on_hashed(0, guess(right), true);
    }
    CHECK(memory.recall(0, guess(0)) == PasswordVerdict::right);
    CHECK(memory.recall(0, guess(1)) == PasswordVerdict::right);
    CHECK(memory.recall(0, guess(2)) == PasswordVerdict::wrong);
}

TEST_CASE("beyond the limit a SCRAM verdict waits for its turn, right or wrong", "[password_memory]") {
    PasswordMemory memory;
    for (std::uint64_t i = 0; i < PasswordMemory::kUserBurst; ++i)
        CHECK(memory.admit_proof(0, guess_of_ann(1), false) == 0U);
    for (std::uint64_t wait_ms = PasswordMemory::kUserIntervalMs; wait_ms <= PasswordMemory::kMaxProofWaitMs;
         wait_ms += PasswordMemory::kUserIntervalMs) {
        CHECK(memory.admit_proof(0, guess_of_ann(0), true) == wait_ms);
        CHECK(memory.admit_proof(0, guess_of_ann(1), false) == wait_ms);
    }
    CHECK_FALSE(memory.admit_proof(0, guess_of_ann(0), true).has_value());
    // Logins with a password go on: this one is not throttled, but hashed.
    CHECK_FALSE(memory.recall(0, guess_of_ann(0)).has_value());
}

}  // namespace sedge::node
