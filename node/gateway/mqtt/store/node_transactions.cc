#include "node/gateway/mqtt/store/node_transactions.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
namespace {

// A node that dies in a transaction holds up the readers of its partitions for so long.
constexpr std::uint32_t kNodeTransactionTimeoutMs = 5'000, kLongestNodeTransactionMs = 40'000;

}  // namespace

NodeTransactions::NodeTransactions(EngineContext& context)
    : context_(context),
      id_(std::string(kTransactionalIdPrefix) + context.options.node_name),
      call_(context.channel),
      timeout_ms_(kNodeTransactionTimeoutMs) {}

bool NodeTransactions::need() {
    if (step_ == Step::unused) {
        step_ = Step::init;
        nonce_ = context_.random_number() | 1;
    }
    begun_ms_ = context_.now_ms();
    return step_ == Step::ready;
}

void NodeTransactions::end(bool commit, std::vector<NamedPartition> partitions) {
    step_ = commit ? Step::commit : Step::abort;
    partitions_ = std::move(partitions);
    wants_commit_ = commit;
}

std::optional<NodeTransactions::Outcome> NodeTransactions::take_outcome() {
    return std::exchange(outcome_, std::nullopt);
}

void NodeTransactions::poll() {
    if (step_ == Step::unused || step_ == Step::ready || call_.is_pending()) return;
    if (!context_.is_due(retry_.due_ms())) return;
    if (step_ == Step::init) {
        return call_.start(InitTransactionsRequest{id_, nonce_, timeout_ms_},
                           [this](const Reply& reply) { on_init(reply); });
    }
    const bool commit = step_ == Step::commit;
    call_.start(EndTransactionRequest{id_, producer_.producer_id, producer_.epoch, commit, partitions_, {}, commit},
                [this](const Reply& reply) { on_end(reply); });
}

void NodeTransactions::on_init(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) {
        if (error->status.code == ErrorCode::fenced) nonce_ = context_.random_number() | 1;
        return context_.on_failure(retry_, "begin a transaction", error->status);
    }
    retry_.on_success();
    producer_ = std::get<TransactionResponse>(reply.body);
    step_ = Step::ready;
}

// On a very slow disk no transaction would ever end in time.
void NodeTransactions::fit_timeout(Outcome outcome) {
    context_.read_clock();
    const std::uint64_t took_ms = context_.now_ms() - begun_ms_;
    std::uint32_t next_ms = timeout_ms_;
    if (outcome == Outcome::committed && took_ms < kNodeTransactionTimeoutMs / 2) next_ms = kNodeTransactionTimeoutMs;
    if (outcome == Outcome::aborted && wants_commit_) next_ms = std::min(2 * timeout_ms_, kLongestNodeTransactionMs);
    if (std::exchange(timeout_ms_, next_ms) != next_ms) step_ = Step::unused;
}

void NodeTransactions::on_end(const Reply& reply) {
    const ErrorResponse* error = reply.error();
    if (error == nullptr) {
        retry_.on_success();
        producer_ = std::get<TransactionResponse>(reply.body);
        outcome_ = std::exchange(step_, Step::ready) == Step::commit ? Outcome::committed : Outcome::aborted;
        return fit_timeout(*outcome_);
    }
    const ErrorCode code = error->status.code;
    if (code == ErrorCode::fenced || code == ErrorCode::unknown_transaction) {
        outcome_ = std::exchange(step_, Step::unused) == Step::commit ? Outcome::unknown : Outcome::aborted;
    } else if (step_ == Step::abort && code == ErrorCode::bad_request) {
        step_ = Step::commit;  // an earlier attempt has committed
    } else if (code == ErrorCode::transaction_aborted || (!is_retriable(code) && !is_maybe_done(code))) {
        step_ = Step::abort;
    }
    context_.on_failure(retry_, "end a transaction", error->status);
}

}  // namespace sedge::gateway::mqtt
