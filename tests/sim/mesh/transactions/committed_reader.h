// Reads the committed records of one partition from any node, in either version of the protocol, and now and then from
// its beginning again.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "tests/sim/mesh/transactions/transaction_client.h"

namespace sedge::sim {

class CommittedReader final : public TransactionClient {
  public:
    // `gets_aborted`: a planted bug.
    CommittedReader(std::string name, Random random, ClientWorld& world, TransactionLedger& ledger, Place place,
                    bool gets_aborted)
        : TransactionClient(std::move(name), random, world, ledger),
          place_(std::move(place)),
          gets_aborted_(gets_aborted) {}

    // Reads the whole partition once in each version: in version 2 up to `end`, and then in version 1.
    void read_all(std::uint64_t end);
    bool is_idle() const override { return stage_ == Stage::following || stage_ == Stage::done; }
    const Place& place() const { return place_; }

  private:
    enum class Stage : std::uint8_t { following, all_in_version_2, all_in_version_1, done };

    void ask(std::uint64_t now_us) override;
    void on_response(std::uint64_t now_us, const Response& response) override;

    const Place place_;
    const bool gets_aborted_;
    Stage stage_ = Stage::following;
    bool is_version_1_ = false;
    std::uint64_t position_ = 0, end_ = 0;
};

}  // namespace sedge::sim
