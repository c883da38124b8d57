#include "node/core/consensus/register_checks.h"

#include <algorithm>
#include <utility>

#include "node/core/consensus/register_codec.h"
#include "node/core/peer/link_times.h"
#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::uint32_t kCheckQuestionFields = 8, kCheckAnswerFields = 4;
constexpr std::uint64_t kCheckAgainMs = 100;

}  // namespace

void encode_check_question(const CheckQuestion& question, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(kCheckQuestionFields);
    for (const std::uint64_t number : {question.nonce, question.number, question.acceptor.value, question.voter_set,
                                       question.known.counter, question.known.proposer.value, question.known.nonce})
        writer.uint(number);
    writer.str(question.key);
}

void encode_check_answer(const CheckAnswer& answer, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(kCheckAnswerFields);
    for (const std::uint64_t number : {answer.nonce, answer.number, answer.acceptor.value}) writer.uint(number);
    writer.uint(answer.has_newer ? 1 : 0);
}

std::optional<CheckQuestion> decode_check_question(ByteView bytes) {
    MsgpackReader reader(bytes);
    CheckQuestion question;
    if (reader.array() != kCheckQuestionFields) return std::nullopt;
    for (std::uint64_t* number : {&question.nonce, &question.number, &question.acceptor.value, &question.voter_set,
                                  &question.known.counter, &question.known.proposer.value, &question.known.nonce}) {
        if (!reader.read_uint(*number)) return std::nullopt;
    }
    const auto key = reader.str();
    if (!key || key->size() > register_limits::kMaxKeyBytes || !reader.at_end()) return std::nullopt;
    question.key = *key;
    return question;
}

std::optional<CheckAnswer> decode_check_answer(ByteView bytes) {
    MsgpackReader reader(bytes);
    CheckAnswer answer;
    std::uint64_t has_newer = 0;
    const bool is_valid = reader.array() == kCheckAnswerFields && reader.read_uint(answer.nonce) &&
                          reader.read_uint(answer.number) && reader.read_uint(answer.acceptor.value) &&
                          reader.read_uint(has_newer) && has_newer <= 1 && reader.at_end();
    answer.has_newer = has_newer != 0;
    return is_valid ? std::optional(answer) : std::nullopt;
}

void RegisterChecks::ask(std::uint64_t now_ms, std::uint64_t quorum_round_trip_ms) {
    std::erase_if(checks_, [](const auto& each) { return *each.second.check.is_over; });
    for (auto& [number, running] : checks_) {
        if (now_ms < running.ask_ms) continue;
        running.ask_ms = now_ms + scaled_timeout_ms(kCheckAgainMs, quorum_round_trip_ms, RoundTrips::prompt);
        const Check& check = running.check;
        for (const AcceptorId voter : check.voters.everyone()) {
            const auto home = homes_.find(voter);
            if (home == homes_.end() || running.agreed.contains(voter)) continue;
            Buffer payload;
            encode_check_question({nonce_, number, voter, check.voters.number, check.known, check.key}, payload);
            outbox_.push_back({home->second, PeerKind::check_question, std::move(payload)});
        }
    }
}

// The answer need not wait for the disk: a vote that is not durable yet only causes a read.
void RegisterChecks::on_question(NodeId from, const CheckQuestion& question, const Acceptor& acceptor,
                                 const VoterSet& voters) {
    const auto record = acceptor.records().find(question.key);
    const bool has_newer = std::max(voters.number, acceptor.fence()) > question.voter_set ||
                           (record != acceptor.records().end() && record->second.accepted > question.known);
    Buffer payload;
    encode_check_answer({question.nonce, question.number, question.acceptor, has_newer}, payload);
    outbox_.push_back({from, PeerKind::check_answer, std::move(payload)});
}

void RegisterChecks::on_answer(std::uint64_t now_ms, const CheckAnswer& answer) {
    const auto found = checks_.find(answer.number);
    if (answer.nonce != nonce_ || found == checks_.end()) return;
    Running& running = found->second;
    running.agreed.insert(answer.acceptor);
    if (!answer.has_newer && !running.check.voters.is_quorum(running.agreed)) return;
    const Check check = std::move(running.check);
    checks_.erase(found);
    if (!*check.is_over) check.done(now_ms, !answer.has_newer);
}

std::uint64_t RegisterChecks::next_tick_ms() const {
    std::uint64_t next_ms = UINT64_MAX;
    for (const auto& [number, running] : checks_) next_ms = std::min(next_ms, running.ask_ms);
    return next_ms;
}

}  // namespace sedge::node
