// The transactions' records in the groups' topic. The key is the transactional id, and the value is a msgpack array
// whose first element tells it from a group's record:
//
//   [16, state, group records]   replaces all that is known of the id
//   [17]                         the id has expired
//
// A commit carries the records of its groups' offsets inside its own, so the log has both or neither.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/core/groups/transactions/transaction_state.h"
#include "schema/bytes.h"

namespace sedge::node {

struct EmbeddedGroupRecord {
    std::string group;
    Buffer value;
};

struct TransactionRecord {
    std::optional<TransactionState> state;  // absent: expired
    std::vector<EmbeddedGroupRecord> groups;
};

Buffer encode_transaction_record(const TransactionState& state, std::span<const EmbeddedGroupRecord> groups = {});
Buffer encode_transaction_expired();
// nullopt if the value is a group's record, or malformed.
std::optional<TransactionRecord> decode_transaction_record(ByteView value);

}  // namespace sedge::node
