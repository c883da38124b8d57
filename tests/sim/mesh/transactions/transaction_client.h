// What the clients of the transactions' topics share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "tests/sim/mesh/mesh_clients.h"
#include "tests/sim/mesh/transactions/transaction_ledger.h"

namespace sedge::sim {

// Producers write to the first topic. Processors read it in a group, and write to the second.
inline constexpr std::string_view kInputTopic = "x", kOutputTopic = "y", kProcessorsGroup = "etl";
inline constexpr std::uint32_t kTransactionPartitions = 2;  // of each

inline bool is_transaction_topic(std::string_view name) { return name == kInputTopic || name == kOutputTopic; }

class TransactionClient : public MeshClient {
  public:
    TransactionClient(std::string name, Random random, ClientWorld& world, TransactionLedger& ledger)
        : MeshClient(std::move(name), random, world), ledger_(ledger) {}

  protected:
    using Place = TransactionLedger::Place;
    struct Fetched {
        TransactionLedger::Records records;
        std::uint64_t next = 0;
    };

    // Sends the same request again soon, perhaps to another node. Any error that will not pass is a violation.
    void retry(std::uint64_t now_us, const Status& status);
    // What the response to a fetch at `position` holds below `limit`, and where the reader goes on.
    Fetched read_response(const FetchResponse& response, std::uint64_t position,
                          std::uint64_t limit = UINT64_MAX) const;

    TransactionLedger& ledger_;
};

}  // namespace sedge::sim
