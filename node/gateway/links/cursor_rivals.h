// The links that may use the same cursors as another link, although they copy other records. Pure.
//
// A receiver has one cursor for a source partition and direction, so each of two such links would pass the
// other's records. The mesh refuses the second one if both have the same address. Other spellings show only once the
// far side has named itself.
#pragma once

#include <vector>

#include "node/gateway/links/route.h"

namespace sedge::gateway::link {

// It stops the link's topics that it copies too.
struct CursorRival {
    const LinkDefinition* link = nullptr;
    bool is_certain = false;        // otherwise its far side is about to respond
    bool reads_other_keys = false;  // as another user, of whom one may read only some
};
using CursorRivals = std::vector<CursorRival>;

inline bool may_be_rivals(const LinkDefinition& one, const LinkDefinition& other, bool reads_other_keys) {
    const RemoteKind kind = remote_kind_of(one);
    return one.id != other.id && kind == remote_kind_of(other) && kind != RemoteKind::mqtt &&
           (!copies_same_keys(one, other) || kind == RemoteKind::kafka || reads_other_keys);
}

inline const CursorRival* find_rival(const CursorRivals& rivals, const LinkRoute& route, const std::string& topic) {
    for (const CursorRival& each : rivals) {
        const LinkDefinition& other = *each.link;
        const bool has_other_keys = !copies_same_keys(other, route.link);
        const bool matches = route.is_pull()
                                 ? (has_other_keys || each.reads_other_keys) && link_matches(other.pull, topic)
                                 : (has_other_keys || !each.reads_other_keys) && link_matches(other.push, topic);
        if (matches && link_target_topic(other, topic, route.source.mesh_id, route.is_pull()) == route.target_of(topic))
            return &each;
    }
    return nullptr;
}

}  // namespace sedge::gateway::link
