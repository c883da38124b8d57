// The transaction of `sedge produce --transactional-id`: its options, its end, and what the command says about it.
#pragma once

#include <cstdint>
#include <string>

#include "client/cli/commands.h"
#include "client/producer.h"

namespace sedge::cli {

// What is wrong with the options; empty if nothing is.
std::string check_transaction_arguments(const ProduceArguments& arguments);
// `arguments` have passed the check.
void set_transaction_options(const ProduceArguments& arguments, ProducerOptions& options);

// Commits the flushed transaction. After a stop signal it does not wait much longer for the result.
TransactionResult commit_produced(Producer& producer, std::uint32_t timeout_ms);

// Says how the transaction has ended, and returns the exit code. The caller has reported the cause of an abort.
int report_transaction(const Context& context, const std::string& id, const TransactionResult& result,
                       std::uint64_t records);

}  // namespace sedge::cli
