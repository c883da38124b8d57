// The changes of a link's list of deleted sources (LinkMemory::deleted). Pure.
#pragma once

#include <vector>

#include "schema/links.h"

namespace sedge::node {

// Only a note with a name adds an entry. The ends of a replica that learns late of a deletion thus do not bring
// back what the link has dealt with.
void note_deleted(const DeletedSource& note, std::vector<DeletedSource>& list);

// Frees space: the oldest of the largest entries with a name joins the sum of its direction. False if there is none.
bool fold_deleted(std::vector<DeletedSource>& list);

}  // namespace sedge::node
