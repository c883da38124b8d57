#include "node/core/startup/topic_listing.h"

#include <algorithm>

#include "node/core/base/mesh_limits.h"
#include "node/core/log/topic/topic_register.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kListingReviewMs = 50, kListingBlockedMs = 500;
constexpr std::uint64_t kMaxListingBackoff = 8;
constexpr std::size_t kMaxListingReads = 32;

}  // namespace

TopicListing::Ticket TopicListing::request() {
    if (cluster_.decides_alone()) return finished_;
    if (!round_) next_review_ms_ = 0;
    return wanted_ = started_ + 1;
}

void TopicListing::on_tick(Now now) {
    if (now.monotonic_ms < next_tick_ms()) return;
    const VoterSet& voters = cluster_.registers().voters();
    const bool can_ask = voters.number != 0 && cluster_.has_majority(now);
    next_review_ms_ = now.monotonic_ms + (can_ask ? kListingReviewMs : kListingBlockedMs);
    if (!can_ask) return;
    if (round_ && round_->voter_set != voters.number) end();
    if (!round_) begin();
    if (!voters.is_quorum(round_->complete)) return ask_voters(now);
    read_missing(now);
    if (!round_->missing.empty()) return;
    finished_ = started_;
    end();
}

void TopicListing::begin() {
    const Registers& registers = cluster_.registers();
    ++started_;
    round_ = std::make_unique<Round>(Round{options_.start_nonce + started_, registers.voters().number});
    for (RegisterKey next = topic_key({}); is_topic_key(next);) {
        const VotePage own = registers.newest_values(next);
        note_missing(own.accepted);
        next = own.next;
    }
    if (!registers.is_silent()) round_->complete.insert(registers.acceptor_id());
}

void TopicListing::end() {
    *round_->is_over = true;
    round_.reset();
}

// The wait grows, because a page takes seconds on a slow link.
void TopicListing::ask_voters(Now now) {
    const Registers& registers = cluster_.registers();
    for (const NodeId node : cluster_.living_peers()) {
        const AcceptorId acceptor = cluster_.member(node)->facts.acceptor;
        if (!registers.voters().contains(acceptor) || round_->complete.contains(acceptor)) continue;
        Voter& voter = round_->voters.try_emplace(node, Voter{topic_key({})}).first->second;
        if (now.monotonic_ms < voter.resend_ms) continue;
        voter.requests = std::min(voter.requests + 1, kMaxListingBackoff);
        voter.resend_ms =
            now.monotonic_ms + voter.requests * cluster_.links().timeout_ms(node, mesh_limits::kAskAgainMs);
        Buffer payload;
        encode_vote_request({round_->nonce, registers.acceptor_id(), voter.next}, payload);
        peers_.send(node, PeerKind::survey_request, payload);
    }
}

bool TopicListing::on_page(Now now, const PeerEnvelope& envelope) {
    const auto page = decode_survey_page(envelope.payload);
    if (!page) return false;
    if (!round_ || page->values.nonce != round_->nonce) return true;
    const auto voter = round_->voters.find(envelope.from);
    if (voter == round_->voters.end() || page->values.from != voter->second.next) return true;
    cluster_.registers().learn_voters(now.monotonic_ms, page->values.fence.voters);
    note_missing(page->values.accepted);
    if (is_topic_key(page->values.next)) {
        voter->second = {page->values.next};
    } else {
        round_->complete.insert(page->voter);
        voter->second.next = topic_key({});  // it may have responded without its vote
    }
    next_review_ms_ = 0;
    return true;
}

bool TopicListing::lacks(const RegisterValue& topic) const {
    const auto agreed = decode_topic_register(topic);
    if (!agreed || agreed->deleted) return false;
    const Topic* known = catalogue_.find(agreed->topic.id);
    return known == nullptr || known->description.partitions < agreed->topic.partitions;
}

void TopicListing::note_missing(const RegisterNews& listed) {
    for (const auto& [key, value] : listed) {
        if (!is_topic_key(key) || !lacks(value.value) || round_->missing.size() >= mesh_limits::kMaxRegisterKeys)
            continue;
        Ballot& highest = round_->missing[key].listed;
        highest = std::max(highest, value.ballot);
    }
}

void TopicListing::read_missing(Now now) {
    std::size_t reads = 0;
    for (auto each = round_->missing.begin(); each != round_->missing.end() && reads < kMaxListingReads;) {
        Missing& missing = each->second;
        const ChosenValue* known = cluster_.registers().known(each->first);
        if (missing.is_read || (known != nullptr && known->ballot >= missing.listed)) {
            each = known != nullptr && lacks(known->value) ? std::next(each) : round_->missing.erase(each);
            continue;
        }
        const auto on_read = [this, key = each->first, is_over = round_->is_over](Now, const RegisterValue&) {
            if (!*is_over) round_->missing[key].is_read = true;
        };
        if (!missing.is_reading) cluster_.refresh_register(now, each->first, on_read, round_->is_over);
        missing.is_reading = true;
        ++reads;
        ++each;
    }
}

}  // namespace sedge::node
