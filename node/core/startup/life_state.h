// Where this start of the process stands in its node's life, and what it knows of others' lives. Part of MeshState.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "node/core/startup/check_in.h"
#include "node/core/startup/join_refusals.h"
#include "node/core/startup/node_life.h"

namespace sedge::node {

struct LifeState {
    enum class Stage : std::uint8_t {
        alone,     // nobody else is known: there is nobody to ask
        asking,    // see check_in.h
        claiming,  // the node's register is being set to this life
        renewing,  // it is set, and an older disk waits for room to get its new ids
        settled,
    };
    Stage stage = Stage::alone;
    std::optional<CheckIn> check_in;   // while asking
    JoinRefusals refusals{life_limits::kRefusedMs};
    bool is_announced = true;          // this start speaks as its node: nobody else seems to
    bool is_older = false;             // it began on an older disk, or on a copy
    bool keeps_logs = false;           // it has only lost votes
    AcceptorId next_memory;            // votes from then on: another one than an older disk's, unless that is needed
    bool keeps_memory = false;         // an older disk's, since without it nothing could be agreed on any more
    bool have_all_forgotten = false;   // most voters have, see wait_for_voters(): the memory stays, whoever else votes
    std::uint64_t voters_there_since_ms = 0;  // all of them, while this life is claimed
    std::uint64_t most_heard = 0;      // of an older disk
    std::string other_address;         // where another life of this node was: asked too, in case that it goes on
    std::uint64_t listens_until_ms = 0;  // whatever the others have said by then
    std::optional<std::uint64_t> copies_votes_since_ms;
    std::uint64_t next_ms = UINT64_MAX;
    bool knows_topics = true;          // the others have had the time to tell of all

    // As the journal has it: the machine's start that the last process ran in, and whether it ended cleanly and so left everything synced.
    std::uint64_t machine_boot = 0;
    bool ended_cleanly = false;

    std::uint64_t synced = 0;          // the newest commit of this disk
    DiskMarks marks;                   // of the others
    std::uint64_t next_marks_ms = 0;
    std::map<NodeId, std::uint64_t> nonces;  // of the newest lives that are known to be chosen

    // Its logs may have lost what they are said to have.
    bool may_replicate() const { return stage == Stage::alone || stage == Stage::settled; }
    // What is not known to this node is not there.
    bool knows_all_topics() const { return may_replicate() && knows_topics; }
    // Two processes that speak as one node would take each other's answers.
    bool may_speak() const { return stage != Stage::asking || is_announced; }
};

}  // namespace sedge::node
