// The messages with which a node that is to force a quorum finds the survivors and collects their registers. The
// request is a VoteRequest, whose nonce names the survey.
//
// A request that names its acceptor forces nothing. It only lists the keys with the same first level (TopicListing).
#pragma once

#include <optional>

#include "node/core/consensus/vote_copy_messages.h"

namespace sedge::node {

struct SurveyPage {
    AcceptorId voter;         // the sender's acceptor; 0 if it cannot vote
    bool is_forcing = false;  // the sender is making a survey too
    VotePage values;          // Registers::newest_values()
};

void encode_survey_page(const SurveyPage& page, Buffer& out);
// nullopt for malformed bytes.
std::optional<SurveyPage> decode_survey_page(ByteView bytes);

}  // namespace sedge::node
