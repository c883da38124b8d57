#include "client/cli/transactions/produce_transaction.h"

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>

#include "client/cli/clocks.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/parse.h"
#include "client/cli/stop_signal.h"
#include "schema/support/counted.h"
#include "schema/support/printable.h"
#include "schema/support/quantity.h"

namespace sedge::cli {

std::string check_transaction_arguments(const ProduceArguments& arguments) {
    if (!arguments.transactional_id) return {};
    if (const Status status = check_free_name(*arguments.transactional_id, "a transactional id"); !status.ok())
        return status.message;
    if (parse_acks(arguments.acks) != Acks::all) return "--transactional-id needs --acks all";
    if (!arguments.transaction_timeout) return {};
    const std::uint64_t timeout_ms = parse_duration_ms(*arguments.transaction_timeout).value_or(0);
    if (timeout_ms == 0) return wrong_duration("--transaction-timeout", *arguments.transaction_timeout);
    if (timeout_ms >= limits::kMinTransactionTimeoutMs && timeout_ms <= limits::kMaxTransactionTimeoutMs) return {};
    return "--transaction-timeout must be between " + format_duration_ms(limits::kMinTransactionTimeoutMs) + " and " +
           format_duration_ms(limits::kMaxTransactionTimeoutMs);
}

void set_transaction_options(const ProduceArguments& arguments, ProducerOptions& options) {
    options.transactional_id = arguments.transactional_id.value_or("");
    options.waits_for_markers = true;  // the next command of a script expects to see the records
    if (const auto timeout_ms = parse_duration_ms(arguments.transaction_timeout.value_or("")))
        options.transaction_timeout_ms = static_cast<std::uint32_t>(*timeout_ms);
}

TransactionResult commit_produced(Producer& producer, std::uint32_t timeout_ms) {
    constexpr std::uint32_t kSliceMs = 100;
    constexpr std::uint64_t kAfterSignalMs = 2'000;
    std::uint64_t until_ms = monotonic_ms() + timeout_ms;
    for (;;) {
        TransactionResult result = producer.commit_transaction(kSliceMs);
        if (stop_signals() != 0) until_ms = std::min(until_ms, monotonic_ms() + kAfterSignalMs);
        if (result.outcome != TransactionOutcome::unknown || monotonic_ms() >= until_ms) return result;
    }
}

int report_transaction(const Context& context, const std::string& id, const TransactionResult& result,
                       std::uint64_t records) {
    const bool is_fenced = result.outcome == TransactionOutcome::fenced;
    std::string outcome = "aborted";
    int code = is_fenced ? kRefused : kLeftUndone;
    if (result.is_committed()) {
        outcome = "committed";
        code = kDone;
        std::fputs((counted(records, "record") + " committed in transaction " + printable(id) + "\n").c_str(), stderr);
    } else if (result.maybe_committed) {
        outcome = "unknown";
        code = kTimedOut;
        complain("transaction " + id + " is either committed entirely or not at all; read the topic to find out which");
    } else {
        complain("transaction " + id + " aborted: no record is committed");
    }
    if (!context.json) return code;
    nlohmann::ordered_json json{{"transactional_id", id}, {"outcome", outcome}};
    if (result.is_committed()) json["records"] = records;
    if (!result.cause.ok()) json["error"] = to_string(result.cause.code);
    (void)print(json.dump() + "\n");  // the exit code tells the outcome, whatever becomes of this line
    return code;
}

}  // namespace sedge::cli
