// The entries of plain sockets, for people to read.
#pragma once

#include <string>
#include <vector>

#include "client/cli/output/table.h"
#include "schema/zmq_entries.h"

namespace sedge::cli {

std::string entries_text(const std::vector<ZmqEntryInfo>& entries, Display display);
std::string entry_text(const ZmqEntryInfo& info, Display display);
// The command that adds the entry.
std::string command_of(const ZmqDefinition& entry);

}  // namespace sedge::cli
