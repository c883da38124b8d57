#include "client/net/channel.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "client/net/leader_change.h"

namespace sedge {
namespace {

// A node that has said nothing for so long, though an answer is due, is quiet: others are asked what they know of it.
constexpr std::uint64_t kQuietMs = 500;

// The user's other connections share its quota, and this client knows nothing of them. It allows for so many busy
// ones, because sending a request again would only use the quota a second time.
constexpr std::uint64_t kSharingConnections = 32;
constexpr std::uint64_t kLongestQuotaDelayMs = 600'000;
constexpr std::size_t kUsualFetchResponseBytes = 256u << 10;  // a throttled fetch returns little more than one batch

std::uint64_t quota_delay_ms(std::uint64_t bytes, std::uint64_t bytes_per_second) {
    return bytes_per_second == 0 ? 0 : std::min(kSharingConnections * bytes * 1'000 / bytes_per_second, kLongestQuotaDelayMs);
}

}  // namespace

void fail_request(Connection::Callback& done, Status why, bool maybe_done) {
    if (!done) return;
    Reply reply;
    reply.status = std::move(why);
    reply.body = ErrorResponse{reply.status, {}, {}, {}};
    reply.maybe_done = maybe_done;
    done(reply);
}

Channel::Channel(zmq::context_t& context, const std::string& address, std::shared_ptr<const HostLookup> lookup, bool ipv6, const std::optional<ClientKeys>& keys, std::uint64_t now_ms)
    : link_(context, address, std::move(lookup), ipv6, keys), since_ms_(now_ms), used_ms_(now_ms) {}

Link::State Channel::update(std::uint64_t now_ms) {
    const bool was_connected = is_connected();
    const auto state = link_.update(now_ms);
    if (!was_connected && state == Link::State::connected) heard_ms_ = now_ms;
    return state;
}

bool Channel::write(std::uint64_t now_ms, OutgoingRequest& request) {
    if (!link_.write(request.header, request.payload)) return false;
    used_ms_ = now_ms;
    // Under a quota, even a caller that waits has to wait for the batches that were written before its request.
    if (bytes_in_ != 0 && written_.contains(newest_payload_id_)) request.is_strict = false;
    if (!request.payload.empty()) newest_payload_id_ = request.id;
    unanswered_bytes_ += request.payload.size();
    if (request.done)
        written_.emplace(request.id, Written{request.request_index, now_ms, now_ms + request.held_ms + kQuietMs,
                                             std::min(now_ms + request.timeout_ms, request.ends_ms), request.is_strict,
                                             std::exchange(unanswered_bytes_, 0), std::move(request.done)});
    return true;
}

Channel::Taken Channel::read(std::uint64_t now_ms, std::size_t most) {
    Taken taken;
    while (taken.answers < most && link_.read(frames_)) {
        ++taken.answers;
        heard_ms_ = now_ms;
        is_quiet_ = false;
        has_answered_ = true;
        taken.leader_moved = deliver(frames_) || taken.leader_moved;
    }
    return taken;
}

// True if the answer says that another node leads now.
bool Channel::deliver(std::vector<zmq::message_t>& frames) {
    const ByteView head(static_cast<const std::byte*>(frames[0].data()), frames[0].size());
    const auto id = response_correlation_id(head);
    if (!id) return false;  // not an answer: ignored, its request will time out
    const auto found = written_.find(*id);
    if (found == written_.end()) return false;  // came too late
    newest_answered_ms_ = std::max(newest_answered_ms_, found->second.written_ms);
    Reply reply;
    reply.node = address();
    auto response = decode_response(head, found->second.request_index);
    if (response.ok()) {
        reply.body = std::move(response->body);
        if (const auto* refused = std::get_if<ErrorResponse>(&reply.body)) reply.status = refused->status;
        if (const auto* hello = std::get_if<HelloResponse>(&reply.body)) learn_quotas(*hello);
    } else {
        reply.status = response.status();
    }
    for (std::size_t i = 1; i < frames.size(); ++i) {
        auto owner = std::make_shared<zmq::message_t>(std::move(frames[i]));
        const ByteView bytes(static_cast<const std::byte*>(owner->data()), owner->size());
        reply.frames.emplace_back(std::move(owner), bytes);
    }
    const bool leader_moved = may_have_new_leader(reply.status.code);
    const auto done = std::move(found->second.done);
    written_.erase(found);
    done(reply);
    return leader_moved;
}

void Channel::learn_quotas(const HelloResponse& hello) {
    bytes_in_ = hello.bytes_in;
    bytes_out_ = hello.bytes_out;
    if (bytes_in_ != 0) link_.tolerate_closed_window();
}

// How long the user's quotas may keep the node silent: the time for the largest message that is under way.
std::uint64_t Channel::longest_quota_delay_ms() const {
    if (!has_quota()) return 0;
    const std::size_t fetch_index = RequestBody(FetchRequest{}).index();
    std::uint64_t delay_ms = 0;
    for (const auto& [id, request] : written_) {
        const std::size_t response_bytes = request.request_index == fetch_index ? kUsualFetchResponseBytes : 0;
        delay_ms = std::max({delay_ms, quota_delay_ms(request.payload_bytes, bytes_in_), quota_delay_ms(response_bytes, bytes_out_)});
    }
    return delay_ms;
}

// On a slow link a request may wait for longer than its time behind others, here and in the kernel. Sent again it would only add to them. It is lost if
// nothing comes any more, or if what was written a whole time-out later has its answer already.
bool Channel::is_on_its_way(const Written& request, std::uint64_t now_ms, std::uint64_t delay_ms) const {
    const auto timeout_ms = request.deadline_ms - request.written_ms;
    // Throttled fetches wait their turn, and requests that queued behind a throttled batch are answered before it is stored.
    const auto overtaken_ms = timeout_ms + (has_quota() ? kLongestQuotaDelayMs : 0);
    const auto since_ms = delay_ms != 0 ? std::max(heard_ms_, request.written_ms) : heard_ms_;
    return !request.is_strict && now_ms < since_ms + timeout_ms + delay_ms && newest_answered_ms_ < request.written_ms + overtaken_ms;
}

bool Channel::check_deadlines(std::uint64_t now_ms) {
    std::vector<std::uint64_t> overdue;
    bool is_silent = false;
    bool is_expected = false;
    const std::uint64_t delay_ms = longest_quota_delay_ms();
    for (const auto& [id, request] : written_) {
        is_expected = is_expected || now_ms >= request.expected_ms;
        if (now_ms < request.deadline_ms || is_on_its_way(request, now_ms, delay_ms)) continue;
        overdue.push_back(id);
        is_silent = is_silent || (heard_ms_ < request.written_ms && now_ms >= heard_ms_ + delay_ms);
    }
    is_late_ = is_expected;
    is_quiet_ = is_expected && now_ms >= heard_ms_ + kQuietMs;
    std::sort(overdue.begin(), overdue.end());
    for (const auto id : overdue) {
        auto request = written_.extract(id);
        fail_request(request.mapped().done, {ErrorCode::timed_out, "no answer from " + address() + " in time"}, true);
    }
    return !is_silent;
}

void Channel::fail_open(const std::string& why) {
    auto lost = std::move(written_);
    written_.clear();
    std::vector<std::uint64_t> ids;  // they count up as requests are made
    for (const auto& entry : lost) ids.push_back(entry.first);
    std::sort(ids.begin(), ids.end());
    for (const auto id : ids) fail_request(lost[id].done, {ErrorCode::unreachable, why}, true);
}

void Channel::add_poll_items(std::vector<zmq_pollitem_t>& items) {
    if (link_.lookup()) items.push_back({nullptr, link_.lookup()->descriptor(), ZMQ_POLLIN, 0});
    items.push_back({link_.socket(), 0, ZMQ_POLLIN, 0});
    items.push_back({link_.monitor(), 0, ZMQ_POLLIN, 0});
}

}  // namespace sedge
