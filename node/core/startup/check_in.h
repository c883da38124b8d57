// The first thing that a start does in its mesh: it asks everybody whom it knows what they heard of this node and of its disk (docs/design/replication.md).
//
// The answers are facts of the past, so a node that has not checked in itself may give them: a mesh that starts as a whole comes up.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/core/startup/node_life.h"
#include "node/core/consensus/voter_set.h"
#include "schema/limits.h"

namespace sedge::node {

class CheckIn {
  public:
    struct Answer {
        AcceptorId memory;         // of who answers: it may be a voter
        std::uint64_t synced = 0;  // the most that it heard of this disk
        std::string elsewhere;     // where it thinks that this node is alive, if that is not here
        std::uint64_t received_ms = 0;
    };

    CheckIn(DiskMark disk, std::uint64_t now_ms) : disk_(disk), began_ms_(now_ms) {}

    // The newest answer of each node counts. Anybody can send anything, and it may take hours: more than a mesh can have is not remembered.
    void on_answer(NodeId from, Answer answer) {
        if (answers_.size() < limits::kMaxNodes || answers_.contains(from)) answers_[from] = std::move(answer);
    }

    const DiskMark& disk() const { return disk_; }
    std::uint64_t began_ms() const { return began_ms_; }
    bool was_answered() const { return !answers_.empty(); }
    bool has_answer_of(NodeId node) const { return answers_.contains(node); }
    AcceptorId acceptor_of(NodeId node) const { return answers_.contains(node) ? answers_.at(node).memory : AcceptorId{}; }
    // The node asks something itself: so it is there. True once, and if it has not answered yet.
    bool is_first_sign_of(NodeId node) { return !answers_.contains(node) && seen_.size() < limits::kMaxNodes && seen_.insert(node).second; }
    // Whoever answered first, by its id.
    std::optional<NodeId> somebody() const { return answers_.empty() ? std::nullopt : std::optional(answers_.begin()->first); }
    // Is there nothing more to hear from this node, unless it changes its mind?
    bool has_all_of(NodeId node) const;
    // Nobody was asked at this address until now. From now on somebody was.
    bool is_new(const std::string& address) { return asked_.size() < 4 * limits::kMaxNodes && asked_.insert(address).second; }
    // Somebody thinks that another process is this node: the address to ask. It may only not have heard yet that it is dead.
    std::optional<std::string> elsewhere() const;
    // True if a peer has said so lately. A living peer repeats its report; one that is gone must not block the start for ever.
    bool is_contested(std::uint64_t now_ms) const;
    // The most that anybody heard of the disk. If it has less it is an older copy, or has lost its tail.
    std::uint64_t most_heard() const;
    bool is_older() const { return most_heard() > disk_.synced; }
    // A majority of voters has answered, the disk's own memory included; and all of `living`, unless they take too long. While the voters
    // change the old ones have to do: a majority of the new ones may be gone, and somebody has to take the change back.
    bool is_complete(std::uint64_t now_ms, const VoterSet& voters, const std::vector<NodeId>& living) const;

  private:
    const DiskMark disk_;
    const std::uint64_t began_ms_;
    std::map<NodeId, Answer> answers_;
    std::set<std::string> asked_;
    std::set<NodeId> seen_;
};

}  // namespace sedge::node
