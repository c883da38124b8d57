// The source topics of a flow that were deleted within the last hour, and what the receiver may lack of them. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/gateway/link/topic_copy.h"

namespace sedge::gateway::link {

class DeletedSources {
  public:
    explicit DeletedSources(const LinkRoute& route) : route_(route) {}

    // `is_unwatched`: nobody can tell what the topic had in the end, so at least one record counts as unsent.
    void add(std::uint64_t now_ms, const TopicCopy& topic, bool is_unwatched);
    // Does nothing for a topic that add() has had. Another node may have sent any other, so it counts as one record.
    void add_unseen(std::uint64_t now_ms, const TopicId& id, const std::string& name);
    // A partition ended there. That may be told before or after add(); `is_copied` says whether the flow has the topic.
    void on_last_end(const PartitionId& partition, Offset end, bool is_copied);
    // A topic that is listed again was only hidden from the link's user.
    void review(std::uint64_t now_ms, const std::vector<ListedTopic>& listed);
    void add_to(LinkStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const;

  private:
    struct Deleted {
        TopicId id;
        std::string name{};  // empty until add()
        std::uint64_t at_ms = 0;
        std::uint64_t lag_records = 0;
        std::vector<Offset> seen_ends{}, last_ends{};
        bool is_unseen = false;

        std::uint64_t unsent_records() const;
    };

    Deleted* find(const TopicId& id, bool may_add);

    const LinkRoute& route_;
    std::vector<Deleted> deleted_;
};

}  // namespace sedge::gateway::link
