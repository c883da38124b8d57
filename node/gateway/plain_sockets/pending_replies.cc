#include "node/gateway/plain_sockets/pending_replies.h"

#include <algorithm>
#include <array>
#include <cassert>

namespace sedge::gateway {
namespace {

constexpr std::size_t kAlwaysUnreadBytes = 32U << 10;

std::size_t waiting_bytes_of(const Envelope& envelope) {
    constexpr std::size_t kRequestBytes = 192, kEnvelopeFrameBytes = 48;
    std::size_t bytes = kRequestBytes;
    for (const Buffer& each : envelope) bytes += kEnvelopeFrameBytes + each.size();
    return bytes;
}

}  // namespace

std::uint64_t PendingReplies::add(PeerId peer, Envelope envelope) {
    bytes_ += waiting_bytes_of(envelope);
    requests_.emplace_hint(requests_.end(), ++last_number_, Waiting{peer, std::move(envelope)});
    numbers_[peer].push_back(last_number_);
    return last_number_;
}

void PendingReplies::on_outcome(std::uint64_t number, const Status& outcome) {
    Waiting& request = requests_.at(number);
    assert(!request.outcome);
    request.outcome = outcome;
    with_outcomes_.insert(request.peer);
    if (are_results_) on_result(number, reply_to(request));
}

void PendingReplies::on_result(std::uint64_t number, const OutgoingMessage& reply) {
    const PeerId peer = requests_.at(number).peer;
    with_outcomes_.insert(peer);
    limit_unread(peer);
    socket_.send(peer, reply);
    remove(number);
}

void PendingReplies::remove(std::uint64_t number) {
    const auto request = requests_.extract(number);
    bytes_ -= waiting_bytes_of(request.mapped().envelope);
    const auto numbers = numbers_.find(request.mapped().peer);
    numbers->second.erase(std::ranges::find(numbers->second, number));
    if (numbers->second.empty()) numbers_.erase(numbers);
}

std::vector<std::uint64_t> PendingReplies::drop_gone_peers() {
    std::vector<std::uint64_t> dropped;
    if (known_peers_ == socket_.peers() && numbers_.size() <= known_peers_.size()) return dropped;
    known_peers_ = socket_.peers();
    for (const auto& [peer, numbers] : numbers_) {
        if (!std::ranges::binary_search(known_peers_, peer)) dropped.append_range(numbers);
    }
    for (const std::uint64_t number : dropped) remove(number);
    return dropped;
}

std::set<PeerId> PendingReplies::send_replies() {
    for (const PeerId peer : with_outcomes_) {
        if (are_results_) break;
        limit_unread(peer);
        while (waits_for(peer)) {
            const std::uint64_t number = numbers_.at(peer).front();
            const Waiting& request = requests_.at(number);
            if (!request.outcome) break;
            socket_.send(peer, reply_to(request));
            remove(number);
        }
    }
    return std::exchange(with_outcomes_, {});
}

// One frame: a REQ socket whose program reads only one could not send again.
OutgoingMessage PendingReplies::reply_to(const Waiting& request) const {
    assert(request.outcome);
    const std::string reply = request.outcome->ok() ? stored_reply_ : "ERROR " + request.outcome->message;
    return message_of(request.envelope, std::array{as_bytes(reply)});
}

std::size_t PendingReplies::unread_bytes() const {
    std::size_t bytes = 0;
    for (const PeerId each : socket_.peers()) bytes += socket_.queued_bytes(each);
    return bytes;
}

void PendingReplies::limit_unread(PeerId peer) {
    if (socket_.queued_bytes(peer) < kAlwaysUnreadBytes) return;
    const std::size_t bytes = socket_.queued_bytes(peer) + unread_bytes();
    // A result may be a whole image.
    if (bytes > kMaxUnreadBytes * (are_results_ ? 4 : 1)) socket_.cut_off(peer, "it does not read its replies");
}

}  // namespace sedge::gateway
