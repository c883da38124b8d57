// Which registers of users a round of forgetting keeps (consensus/forgetting.h): those of the users that exist, and the
// claims of their present keys.
#pragma once

#include <cstddef>
#include <vector>

#include "node/core/access/user_record.h"
#include "node/core/consensus/registers.h"

namespace sedge::node {

// True for a user's register and for a key's claim.
bool is_user_or_claim(const RegisterKey& key);
bool is_removed_user(const RegisterKey& key, const RegisterValue& value);
// The register of the user that a claim names; empty for all other registers.
RegisterKey claimant_register(const RegisterKey& key, const RegisterValue& value);
// The claim of the key that a user holds; empty if it has none, and for all other registers.
RegisterKey held_claim_register(const RegisterKey& key, const RegisterValue& value);

// True if this node's acceptor holds a user in the register, whether or not the value is void.
bool stores_user(const Registers& registers, const RegisterKey& key);
// The registers for which stores_user() is true, and whose chosen value this node does not know.
std::vector<RegisterKey> unknown_stored_users(const Registers& registers);
// True if this node's acceptor holds a value in the register that is not void.
bool stores_valid_value(const Registers& registers, const RegisterKey& key);

struct DeadUserRegisters {
    std::size_t known = 0;  // removed users, and the claims of keys that no user holds
    std::size_t empty = 0;  // what requests for users that do not exist have left in the acceptor
};
DeadUserRegisters count_dead_user_registers(const Registers& registers);

}  // namespace sedge::node
