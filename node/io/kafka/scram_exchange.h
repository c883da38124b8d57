// The server's side of one SCRAM exchange (RFC 5802), without channel binding.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "node/gateway/kafka/codec/sasl_tokens.h"
#include "schema/access.h"

namespace sedge::node {

class ScramExchange {
  public:
    // `server_nonce` is random, printable and without commas.
    ScramExchange(gateway::kafka::ScramFirstToken first, ScramVerifier verifier, std::string_view server_nonce);

    // For an unknown user. It looks the same each time, and no proof matches it.
    static ScramVerifier decoy(ScramMechanism mechanism, std::string_view user, std::string_view secret);

    const std::string& challenge() const { return challenge_; }
    // The server's last token; nullopt unless the client has proved that it knows the password.
    std::optional<std::string> conclude(std::string_view final_token) const;

  private:
    const gateway::kafka::ScramFirstToken first_;
    const ScramVerifier verifier_;
    const std::string nonce_;
    const std::string challenge_;
};

}  // namespace sedge::node
