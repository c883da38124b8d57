// Brings one register up to date: by a check (register_checks.h), and by a read only if a voter has something newer.
#include <algorithm>

#include "node/core/consensus/registers_state.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kCheckAgainMs = 100;

}  // namespace

void Registers::refresh(std::uint64_t now_ms, const RegisterKey& key, const Done& done,
                        const std::shared_ptr<const bool>& is_over) {
    const auto on_checked = [this, key, done, is_over](std::uint64_t later_ms, bool is_newest) {
        const ChosenValue* newest = is_newest ? known(key) : nullptr;
        if (newest != nullptr) return done({*newest});
        change(
            later_ms, key, [](const RegisterValue&) { return std::nullopt; }, done, is_over);
    };
    const ChosenValue* chosen = known(key);
    if (chosen == nullptr || state_->voters.number == 0) return on_checked(now_ms, false);
    state_->checks.begin({key, chosen->ballot, state_->voters, on_checked, is_over});
    state_->send_check_questions(now_ms);
}

void Registers::State::send_check_questions(std::uint64_t now_ms) {
    const std::uint64_t repeat_ms = scaled_timeout_ms(kCheckAgainMs, quorum_round_trip_ms(), RoundTrips::prompt);
    for (const CheckQuestion& question : checks.take_questions(now_ms, repeat_ms)) {
        const auto home = homes.find(question.acceptor);
        if (home == homes.end()) continue;
        Buffer payload;
        encode_check_question(question, payload);
        send(home->second, PeerKind::check_question, std::move(payload));
    }
}

// The answer need not wait for the disk: a vote that is not durable yet only causes a read.
void Registers::State::on_check_question(NodeId from, const CheckQuestion& question) {
    if (question.acceptor != id || is_silent) return;
    const auto record = acceptor.records().find(question.key);
    const bool has_newer = std::max(voters.number, acceptor.fence()) > question.voter_set ||
                           (record != acceptor.records().end() && record->second.accepted > question.known);
    Buffer payload;
    encode_check_answer({question.nonce, question.number, id, has_newer}, payload);
    send(from, PeerKind::check_answer, std::move(payload));
}

}  // namespace sedge::node
