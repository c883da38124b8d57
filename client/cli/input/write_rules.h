// Finds the records that the mesh would reject, before any is sent.
#pragma once

#include "client/cli/context.h"
#include "client/produce/record_limits.h"
#include "schema/keys/last_value_table.h"
#include "schema/keys/record_matcher.h"

namespace sedge::cli {

// The topic's settings and the user's permissions at one moment. The mesh still checks each record itself.
class WriteRules {
  public:
    static Result<WriteRules> look_up(const Context& context, const TopicInfo& topic);

    // An error names the cause and the remedy.
    Status check(const ProducerRecord& record) const;
    bool keeps_timestamps() const { return keeps_timestamps_; }

  private:
    WriteRules(const TopicInfo& topic, const std::vector<std::string>& permitted_keys);

    RecordLimits limits_;
    KeyMatcher permitted_;
    PartitionHistory fixed_counts_;  // empty: a key may be in any partition
    bool keeps_timestamps_;
};

}  // namespace sedge::cli
