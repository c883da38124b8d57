// The bugs that the checks of the link simulator must find, one at a time. The engine has no switches for them: they
// are planted in the messages between a runner and the nodes, in its status, and in a node's restart.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "schema/bytes.h"

namespace sedge::sim {

enum class LinkBug : std::uint8_t {
    none,
    forget_cursors,    // a receiver forgets its newest cursors in a restart
    read_uncommitted,  // the runner reads open and aborted transactions
    skip_batch,        // the runner overlooks a batch
    hide_gaps,         // the runner does not tell the receiver what the source has dropped
    forget_origin,     // the runner does not see where a record has been
    ignore_epochs,     // the runner does not notice that the source has reused offsets
    release_early,     // the runner reports as sent what it has only seen
    trust_dead_line,   // the runner takes a silent connection for a slow one
    hide_partial,      // the runner lets its cursor vouch for the records that it has left out
    forget_keys,       // the runner does not name the records that its key filter has chosen
    forget_starts,     // the runner finds the start of a link by its time
    hide_losses,       // the runner's losses do not reach the mesh's list
};

struct LinkBugName {
    LinkBug bug;
    std::string_view name;
};
std::span<const LinkBugName> link_bugs();

// A runner's request, and a response to a runner.
void plant_in_request(LinkBug bug, Buffer& header, Buffer& body);
void plant_in_response(LinkBug bug, Buffer& header, Buffer& body);

}  // namespace sedge::sim
