// The transactional producer of one node's MQTT engine. It retries each request until the outcome is known. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/mqtt/base/engine_context.h"

namespace sedge::gateway::mqtt {

class NodeTransactions {
  public:
    enum class Outcome : std::uint8_t { committed, aborted, unknown };

    explicit NodeTransactions(EngineContext& context);

    // Whether a transaction may begin. The first call takes the node's transactional id, which aborts what an earlier
    // incarnation has left open.
    bool need();
    // Of the present transaction.
    const TransactionResponse& producer() const { return producer_; }

    // The topics' names must stay valid until the outcome is taken.
    void end(bool commit, std::vector<NamedPartition> partitions);
    std::optional<Outcome> take_outcome();
    void poll();

  private:
    enum class Step : std::uint8_t { unused, init, ready, commit, abort };

    void on_init(const Reply& reply);
    void on_end(const Reply& reply);
    void fit_timeout(Outcome outcome);

    EngineContext& context_;
    const std::string id_;
    RequestChannel::Call call_;
    Retry retry_;
    Step step_ = Step::unused;
    std::uint64_t nonce_ = 0, begun_ms_ = 0;
    std::uint32_t timeout_ms_;
    bool wants_commit_ = false;
    TransactionResponse producer_;
    std::vector<NamedPartition> partitions_;
    std::optional<Outcome> outcome_;
};

}  // namespace sedge::gateway::mqtt
