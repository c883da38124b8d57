#include "node/io/quota/fetch_pacer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "schema/response.h"

namespace sedge::node {
namespace {

// A response that leaves does not wake the event loop, so the loop has to look.
constexpr std::uint64_t kQueueReviewIntervalMs = 10;
// Of all remembered requests. A fetch_many can have megabytes.
constexpr std::size_t kMaxRememberedBytes = 8u << 20;

}  // namespace

FetchPacer::FetchPacer(ClientPort& port, RateOf rate_of) : port_(port), rate_of_(std::move(rate_of)) {}

bool FetchPacer::receive(Request& request) {
    if (!repeats_.empty()) {
        request.from = std::move(repeats_.front().from);
        request.bytes = repeats_.front().request.size();
        repeated_.assign(std::move(repeats_.front().request));
        request.message = &repeated_;
        repeats_.pop_front();
        return true;
    }
    if (!port_.receive(request)) return false;
    if (const std::uint64_t rate = rate_of_(request.from.principal); rate != 0) announce_if_fetch(request, rate);
    return true;
}

void FetchPacer::announce_if_fetch(const Request& request, std::uint64_t rate) {
    if (request.message->frames() == 0) return;
    const auto decoded = decode_request(request.message->bytes(0));
    const auto* header = std::get_if<sedge::Request>(&decoded);
    if (header == nullptr) return;
    const auto* fetch = std::get_if<FetchRequest>(&header->body);
    const auto* many = std::get_if<FetchManyRequest>(&header->body);
    if (many == nullptr && (fetch == nullptr || fetch->topic.size() > limits::kMaxTopicNameBytes)) return;
    std::size_t all_fetches = 0, all_bytes = header->header_bytes;
    for (const auto& [principal, each] : queues_) {
        all_fetches += each.size();
        all_bytes += each.request_bytes();
    }
    if (all_fetches >= kMaxFetches || all_bytes > kMaxRememberedBytes) return;
    FetchQueue& queue = queues_[request.from.principal];
    queue.set_rate(rate);
    if (queue.size() >= kMaxFetchesPerUser) return;
    if (many != nullptr) return queue.on_fetch(request.from, header->correlation_id, *many);
    queue.on_fetch(request.from, header->correlation_id, *fetch);
}

bool FetchPacer::send(Send&& response, std::uint64_t now_ms) {
    FetchQueue* queue = find_queue(response.to.principal);
    const auto correlation_id = queue != nullptr ? response_correlation_id(response.header) : std::nullopt;
    if (!correlation_id) return port_.send(std::move(response), now_ms);
    const ConnectionId to = response.to;
    const std::size_t bytes = response.reply_bytes;
    if (!queue->on_response(to, *correlation_id, bytes, now_ms)) {
        review_at_ms_ = 0;
        return false;
    }
    if (port_.send(std::move(response), now_ms)) return true;
    queue->on_untracked(to, bytes, now_ms);
    return false;
}

void FetchPacer::collect_taken(const Taken& taken) {
    if (queues_.empty()) return port_.collect_taken(taken);
    port_.collect_taken(observing(taken));
}

void FetchPacer::forget_idle(std::uint64_t now_ms, const Taken& taken) {
    port_.forget_idle(now_ms, observing(taken));
    review_queues();
}

ClientPort::Taken FetchPacer::observing(const Taken& taken) {
    return [this, &taken](const ConnectionId& from, std::size_t bytes) {
        if (FetchQueue* queue = find_queue(from.principal)) {
            queue->on_taken(from, bytes);
            if (queue->has_waiting()) review_at_ms_ = 0;
        }
        taken(from, bytes);
    };
}

FetchQueue* FetchPacer::find_queue(const Principal& principal) {
    const auto found = queues_.find(principal);
    return found == queues_.end() ? nullptr : &found->second;
}

void FetchPacer::review_queues() {
    bool has_waiting = false;
    for (auto& [principal, queue] : queues_) {
        queue.set_rate(rate_of_(principal));
        while (auto repeat = queue.next_repeat(now_ms_)) repeats_.push_back(std::move(*repeat));
        has_waiting = has_waiting || queue.has_waiting();
    }
    std::erase_if(queues_, [](const auto& entry) { return entry.second.is_empty(); });
    review_at_ms_ = has_waiting ? now_ms_ + kQueueReviewIntervalMs : UINT64_MAX;
}

void FetchPacer::on_turn(Now now) {
    port_.on_turn(now);
    now_ms_ = now.monotonic_ms;
    if (now_ms_ >= review_at_ms_) review_queues();
}

std::uint64_t FetchPacer::next_turn_ms() const { return std::min(review_at_ms_, port_.next_turn_ms()); }

}  // namespace sedge::node
