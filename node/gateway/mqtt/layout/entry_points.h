// Decides where subscribers begin in a topic that a move names for the first time. Pure.
//
// Programs follow a rule as soon as the mesh has it, and the move may take much longer. No MQTT client has written to
// such a topic, so its seam may have the ends that this node found first.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/mqtt/layout/ends_survey.h"

namespace sedge::gateway::mqtt {

class EntryPoints {
  public:
    EntryPoints(EngineContext& context, MeshView& mesh, const SessionTable& table)
        : context_(context), mesh_(mesh), table_(table), call_(context.channel) {}

    // `is_move_wanted`: this node's rules or partitions are not the layout's.
    void poll(bool is_move_wanted);
    // Takes what the dry run has found so far.
    void note(const MovePlan& plan, const EndsSurvey& dry_run);
    // The ends for the move's seams.
    std::vector<TopicOffsets> ends_for(const MovePlan& plan, const EndsSurvey& sealed) const;

  private:
    bool is_entered(const MovePlan& plan, std::string_view topic) const;
    void report_if_missed(const MovePlan& plan, const TopicOffsets& entry) const;

    EngineContext& context_;
    MeshView& mesh_;
    const SessionTable& table_;
    RequestChannel::Call call_;
    Retry retry_;
    std::map<std::string, TopicOffsets, std::less<>> first_ends_;
    std::optional<Routes::Rules> rules_at_start_;  // the mesh's, which may have come while this node was down
};

}  // namespace sedge::gateway::mqtt
