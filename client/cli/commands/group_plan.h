// The options of `sedge consume` that concern the group's member, and its topic patterns.
#pragma once

#include <string>
#include <vector>

#include "client/admin.h"
#include "client/cli/commands.h"
#include "client/group_consumer.h"

namespace sedge::cli {

// A failure is a usage error.
Result<GroupOptions> plan_membership(const ConsumeArguments& arguments);

bool has_topic_pattern(const std::vector<std::string>& topics);

// Replaces each pattern by the topics that it matches now, and lists each topic once. A pattern without a match is an
// error, unless the reader `waits_for_topics`; then it is noted on stderr.
Result<std::vector<std::string>> expand_patterns(Admin& admin, const std::vector<std::string>& topics,
                                                 bool waits_for_topics);

}  // namespace sedge::cli
