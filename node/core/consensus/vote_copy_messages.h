// The messages with which a restarted voter copies what the other voters have accepted; see vote_copy.cc.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/core/consensus/register_codec.h"

namespace sedge::node {

struct VoteRequest {
    std::uint64_t nonce = 0;  // of the requester's incarnation
    AcceptorId acceptor;      // the requester's
    RegisterKey from;         // the first key that is wanted
};

struct VotePage {
    std::uint64_t nonce = 0;  // as in the request
    RegisterKey from;         // as in the request
    RegisterKey next;         // the first key of the next page; empty: this page is the last
    FenceRecord fence;
    RegisterNews accepted;  // accepted by the sender, and not necessarily chosen
    // Promises beyond the accepted ballots, sorted by key; at most register_limits::kDigestKeys.
    std::vector<std::pair<RegisterKey, Ballot>> promised;
};

void encode_vote_request(const VoteRequest& request, Buffer& out);
void encode_vote_page(const VotePage& page, Buffer& out);
// Both return nullopt for malformed bytes, and keep to register_limits.
std::optional<VoteRequest> decode_vote_request(ByteView bytes);
std::optional<VotePage> decode_vote_page(ByteView bytes);

}  // namespace sedge::node
