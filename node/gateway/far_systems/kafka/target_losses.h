// Notices from the offsets which Kafka gives a link's records that a target has lost earlier ones. Pure.
//
// A Produce request names its topic, not the id, so a topic that is made anew takes the next records without an error.
#pragma once

#include <map>
#include <set>
#include <string>

#include "node/gateway/far_systems/base/cursor_book.h"
#include "schema/links.h"

namespace sedge::gateway::link {

class TargetLosses {
  public:
    // The source's book is checked against this topic.
    void on_book(const std::string& target, TopicId id, std::uint64_t source, const TargetEnd& end) {
        Target& known = targets_[target];
        if (known.id != id) known = {id};
        known.sources.insert(source);
        known.ends[end.first] = std::max(known.ends[end.first], end.second);
        doubted_.erase(source);
    }

    // False if the partition has been longer before. The books of the topic's sources are then in doubt.
    bool on_stored(const std::string& target, PartitionIndex partition, Offset first, std::uint32_t count) {
        Target& known = targets_[target];
        if (first >= known.ends[partition]) {
            known.ends[partition] = first + count;
            return true;
        }
        doubt_all(known);
        return false;
    }
    // The refill of this source could hide the loss from the others.
    void on_shortened(const std::string& target, std::uint64_t source) {
        Target& known = targets_[target];
        if (known.sources.contains(source) && !is_doubted(source)) doubt_all(known);
        known.ends.clear();
    }
    // Kafka still has the cursor of lost records, so nobody knows which to send again.
    void count_gap(std::uint64_t wall_ms) { gaps_ = {gaps_.records + 1, wall_ms}; }

    bool is_doubted(std::uint64_t source) const { return doubted_.contains(source); }
    // It changes with each loss, so that the engine reads the cursors of idle partitions again too.
    TopicId id_for_engine(const std::string& target, TopicId id) const {
        if (const auto found = targets_.find(target); found != targets_.end()) id.bytes.back() ^= found->second.losses;
        return id;
    }
    const LinkGaps& gaps() const { return gaps_; }

  private:
    struct Target {
        TopicId id{};
        std::map<PartitionIndex, Offset> ends{};
        std::set<std::uint64_t> sources{};
        std::uint8_t losses = 0;
    };

    void doubt_all(Target& known) {
        doubted_.insert(known.sources.begin(), known.sources.end());
        known.ends.clear();
        ++known.losses;
    }

    std::map<std::string, Target> targets_;
    std::set<std::uint64_t> doubted_;
    LinkGaps gaps_;
};

}  // namespace sedge::gateway::link
