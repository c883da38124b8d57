// Notices that a compacted topic is linked both ways, or in a ring, and has the mesh note that in its settings.
//
// The sign is a record that a link must not send, because it has come from that link's receiver. One mesh of a cycle
// that sees it is enough, since its repeats travel on.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/topics/topic_manager.h"

namespace sedge::node {

class LinkCycles final : public Part {
  public:
    LinkCycles(const CoreContext& context, const Cluster& cluster, TopicManager& topics)
        : catalogue_(context.catalogue), cluster_(cluster), topics_(topics) {}

    // A link has read these verified batches for the mesh `receiver`. busy if it must not pass them before the setting
    // is stored, since it would not meet their echo again after a crash.
    Status on_read_for(std::string_view receiver, std::string_view topic, const std::vector<SharedBytes>& batches);
    // Asks for the setting until the topic has it.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override { return noticed_.empty() ? UINT64_MAX : ask_ms_; }

  private:
    const Catalogue& catalogue_;
    const Cluster& cluster_;
    TopicManager& topics_;

    std::map<TopicId, std::uint32_t> noticed_;  // with how often the setting was asked for
    std::uint64_t ask_ms_ = 0;
};

}  // namespace sedge::node
