// Messages on standard error.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace sedge::cli {

// Prints "sedge: TEXT" as one line. Control characters are escaped, since TEXT may quote users and nodes.
void complain(std::string_view text);
// Prints the same and returns kUsage.
int refuse_usage(std::string_view text);

// "; did you mean 'NAME'?" for the candidate closest to `typed`; empty if none is close.
std::string did_you_mean(std::string_view typed, const std::vector<std::string>& candidates);

}  // namespace sedge::cli
