// A transactional producer of either kind. It keeps to the protocol, but aborts, dawdles beyond its time-out, dies with
// a transaction open, and goes on after another producer has taken its id.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/mesh/transactions/transaction_client.h"

namespace sedge::sim {

class TransactionalProducer : public TransactionClient {
  public:
    TransactionalProducer(std::string name, Random random, ClientWorld& world, TransactionLedger& ledger,
                          std::string id, bool keeps_epoch)
        : TransactionClient(std::move(name), random, world, ledger), id_(std::move(id)), keeps_epoch_(keeps_epoch) {}

    bool is_idle() const override { return winding_down && number_ == 0; }

  protected:
    // Runs between transactions, with requests of its own if it needs any, until it calls begin().
    virtual void prepare(std::uint64_t now_us);
    virtual void on_prepared(std::uint64_t now_us, const Response& response);
    virtual TransactionOffsets offsets() const;
    // The process has ended, and another one begins.
    virtual void on_restart() { knows_offset_ = false; }

    void begin(std::uint64_t now_us, std::string_view topic, std::optional<TransactionLedger::Input> input);

  private:
    enum class Step : std::uint8_t { init, prepare, add, produce, commit, abort };

    void ask(std::uint64_t now_us) override;
    void on_silence(std::uint64_t now_us) override;
    void on_response(std::uint64_t now_us, const Response& response) override;
    void on_error(std::uint64_t now_us, const Status& status);

    void init(std::uint64_t now_us);
    void on_init(std::uint64_t now_us, const TransactionResponse& response);
    void produce(std::uint64_t now_us);
    void on_stored(std::uint64_t now_us, const ProduceResponse& response);
    void end(std::uint64_t now_us);
    void on_ended(std::uint64_t now_us, const TransactionResponse& response);
    void restart(std::uint64_t now_us, std::uint64_t delay_us);
    std::vector<NamedPartition> partitions() const;

    const std::string id_;
    const bool keeps_epoch_;
    Step step_ = Step::init;
    std::uint64_t nonce_ = 0;  // of the init under way
    TransactionLedger::Moment init_sent_ = 0, held_since_ = 0;
    TransactionResponse producer_;
    std::map<Place, std::uint32_t> sequences_;
    // A request may still be on its way. In a kept epoch it could hit the next transaction, so the producer first gets
    // another epoch.
    bool has_doubts_ = false;
    bool knows_offset_ = false;
    TransactionLedger::Number known_commit_ = 0;  // when it asked for its offset

    TransactionLedger::Number number_ = 0;  // of the transaction under way
    std::vector<Place> places_;             // of its batches
    std::size_t stored_ = 0;
    std::vector<std::string> labels_;  // of the batch under way
    Buffer batch_;
};

}  // namespace sedge::sim
