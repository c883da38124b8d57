// Reads the tokens of SASL PLAIN (RFC 4616) and SCRAM (RFC 5802). Each function gives nullopt for a malformed
// token, and for one that asks to act as another user.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sedge::gateway::kafka {

struct PlainToken {
    std::string user;
    std::string password;
};

struct ScramFirstToken {
    std::string header;  // which the final token repeats as its channel binding
    std::string bare;    // the rest
    std::string user;
    std::string nonce;
};

struct ScramFinalToken {
    std::string without_proof;
    std::string binding;  // decoded
    std::string nonce;
    std::string proof;  // decoded
};

struct ScramChallenge {
    std::string nonce;
    std::string salt;  // decoded
    std::uint64_t iterations = 0;
};

std::optional<ScramChallenge> read_scram_challenge(std::string_view token);
std::optional<PlainToken> read_plain_token(std::string_view token);
std::optional<ScramFirstToken> read_scram_first(std::string_view token);
std::optional<ScramFinalToken> read_scram_final(std::string_view token);

}  // namespace sedge::gateway::kafka
