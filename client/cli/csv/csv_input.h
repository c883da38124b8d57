// `sedge produce --input csv`: its options, and the reading of its files.
#pragma once

#include "client/cli/input/produce_input.h"
#include "client/cli/input/write_rules.h"

namespace CLI {
class App;
}

namespace sedge::cli::csv {

inline constexpr std::size_t kMaxInputBytes = 256U << 20;  // of all files, which are held in memory

void add_input_options(CLI::App& produce_command, CsvArguments& arguments);
// What is wrong with the combination of options; empty if nothing is.
std::string check_options(const ProduceArguments& arguments);

// Reads and checks all files, so that a bad row sends nothing. Prints what it has assumed on stderr. `arguments` have
// passed check_options(), and outlive the input.
Result<std::unique_ptr<ProduceInput>> read_tables(const ProduceArguments& arguments, const WriteRules& rules);

}  // namespace sedge::cli::csv
