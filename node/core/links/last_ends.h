// Tells the node that runs the links where the partitions of a pushed topic ended when it was deleted. The link may not
// have seen the last records, or even the topic, and could not report them as a gap.
//
// Each replica repeats its message for some seconds, because the links may be starting or moving to another node.
// A node that was away learns of a deletion late, when the link has long dealt with it. A deletion therefore counts as
// fresh only if the links' node has just learned of it, and a replica that has not just started repeats it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "node/core/links/link_assignment.h"
#include "node/core/log/log_ends_message.h"
#include "node/core/peer/peer_sender.h"
#include "node/core/topics/topic_listener.h"

namespace sedge::node {

class LastEnds final : public TopicListener {
  public:
    static constexpr std::uint64_t kRepeatMs = 500, kRepeats = 20;
    // Fewer than a link remembers, so that it takes no repeat for a topic that it has never seen.
    static constexpr std::size_t kMaxDeletions = 500;

    LastEnds(const Cluster& cluster, PeerSender& peers, const LinkDirectory& directory, LinkAssignment& assignment)
        : cluster_(cluster), peers_(peers), directory_(directory), assignment_(assignment) {}

    void on_topic_deleted(Topic& topic) override;
    // False if the payload cannot be decoded.
    bool on_message(ByteView payload);
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const { return deletions_.empty() ? UINT64_MAX : next_repeat_ms_; }

  private:
    struct Deletion {
        TopicId topic;
        std::string name;
        std::vector<std::uint64_t> links{};  // those that pushed it
        LogEndsMessage message{};            // this node's ends; the sequence counts the repeats
        bool may_be_old = false;
    };

    void send(const LogEndsMessage& message);
    void take(const LogEndsMessage& message);

    const Cluster& cluster_;
    PeerSender& peers_;
    const LinkDirectory& directory_;
    LinkAssignment& assignment_;
    std::deque<Deletion> deletions_;
    std::uint64_t next_repeat_ms_ = 0;
};

}  // namespace sedge::node
