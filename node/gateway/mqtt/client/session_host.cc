#include "node/gateway/mqtt/client/session_host.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
namespace {

// The node that held a session acts at once. The others wait so long, and a second more for each node before them, so
// that usually one node acts and a device that reconnects comes first.
constexpr std::uint64_t kReapGraceMs = 2'000;
constexpr std::uint64_t kReapStaggerMs = 1'000;
constexpr std::uint64_t kLongestReapPauseMs = 10'000;  // a clock that is confirmed may age the sessions at once
constexpr std::size_t kMaxReapedAtOnce = 2'000;
constexpr std::size_t kSessionsReapedPerMs = 50;

}  // namespace

void SessionHost::add(ConnectionNumber connection) {
    ++other_events_;
    auto session = std::make_unique<ClientSession>(services_, static_cast<SessionOwner&>(*this), connection);
    by_connection_[connection] = session.get();
    if (services_.context.is_stopping) session->wake();
    sessions_.emplace(session->number(), std::move(session));
}

ClientSession* SessionHost::find_even_if_closed(ConnectionNumber connection) {
    const auto found = by_connection_.find(connection);
    return found == by_connection_.end() ? nullptr : found->second;
}

ClientSession* SessionHost::find(ConnectionNumber connection) {
    ClientSession* session = find_even_if_closed(connection);
    return session != nullptr && session->wire().has_socket() ? session : nullptr;
}

void SessionHost::limit_input() {
    while (services_.context.memory.input_bytes > kMaxTotalInputBytes + sessions_.size() * kMaxBacklogBytes) {
        const auto largest =
            std::ranges::max_element(sessions_, {}, [](const auto& each) { return each.second->wire().input_bytes(); });
        largest->second->evict(
            "the node holds too many incomplete or waiting packets, and this client's are the largest");
    }
}

void SessionHost::on_access_changed() {
    ++other_events_;
    has_access_changed_ = true;  // the users are known only a moment later
}

void SessionHost::wake_all() {
    for (const auto& [number, session] : sessions_) session->wake();
}

void SessionHost::close_all(Reason reason) {
    for (const auto& [number, session] : sessions_) session->close(reason);
}

void SessionHost::poll() {
    EngineContext& context = services_.context;
    for (const TaskNumber number : std::exchange(retired_, {})) {
        const auto found = sessions_.find(number);
        by_connection_.erase(found->second->wire().connection());
        sessions_.erase(found);
    }
    if (!sessions_.empty() && is_due(ticks_)) tick();
    offer_turns();
    if (!services_.table.sessions().empty() && !context.is_stopping && is_due(reaping_)) reap();
}

std::uint64_t SessionHost::events() const {
    const EngineContext& context = services_.context;
    return context.tasks.runs() + context.counters.sent_messages + services_.table.tail().position() + other_events_;
}

// A poll for another reason may have changed what no event counts, so it brings a review too.
bool SessionHost::is_due(const Review& review) {
    EngineContext& context = services_.context;
    context.is_due(std::max(review.earliest_ms, review.seen_events == events() ? review.deadline_ms : 0));
    return context.now_ms() >= review.earliest_ms;
}

void SessionHost::set_timers() {
    if (!sessions_.empty()) is_due(ticks_);
    if (!services_.table.sessions().empty()) is_due(reaping_);
}

// Waiting tasks are woken too, so that they notice their deadlines.
void SessionHost::tick() {
    EngineContext& context = services_.context;
    const bool is_awaited = is_memory_awaited();
    const bool is_busy = context.tasks.has_waiting() || is_awaited;
    ticks_ = {context.now_ms() + kTickMs, is_busy ? 0 : kNeverMs, events()};
    context.tasks.wake_waiting();
    slow_client_.clear();
    for (const auto& [number, session] : sessions_) {
        if (is_awaited) disconnect_if_stalled(*session);
        session->on_tick();
        if (slow_client_.empty()) slow_client_ = session->id_if_slow();
        ticks_.deadline_ms = std::min(ticks_.deadline_ms, session->next_tick_ms());
    }
}

// A task that is woken may no longer want its turn, so it is woken once.
void SessionHost::offer_turns() {
    EngineContext& context = services_.context;
    MemoryAccounts& memory = context.memory;
    for (std::optional<ConnectionNumber> asked; memory.uploads.first() && memory.uploads.first() != asked;) {
        asked = memory.uploads.first();
        by_connection_.at(asked.value_or(0))->ask_for_turn();
    }
    const std::optional<TaskNumber> next = memory.is_output_short() ? std::nullopt : memory.downloads.first();
    if (std::exchange(offered_download_, next) != next && next) context.tasks.wake(*next);
}

bool SessionHost::is_memory_awaited() const {
    const MemoryAccounts& memory = services_.context.memory;
    return !memory.uploads.empty() || !memory.downloads.empty() || memory.unsent_bytes >= memory.max_output_bytes();
}

void SessionHost::disconnect_if_stalled(ClientSession& session) {
    const MemoryAccounts& memory = services_.context.memory;
    const bool holds_up_input = !memory.uploads.empty() && session.wire().has_stalled_input();
    if (!holds_up_input && !(memory.is_output_short() && session.wire().has_stalled_output())) return;
    session.evict(holds_up_input ? "the client has stopped within a large packet, and others wait for its memory"
                                 : "the client does not read, and others wait for its memory");
    if (MemoryShare* share = services_.context.options.memory) share->count_disconnect();
}

// A node that is cut off takes all others for dead. It therefore judges only while it is in touch with the log.
void SessionHost::reap() {
    EngineContext& context = services_.context;
    SessionTable& table = services_.table;
    reaping_ = {context.now_ms() + kTickMs + table.sessions().size() / kSessionsReapedPerMs, 0, events()};
    const std::optional<std::uint64_t> in_touch_since_ms = table.tail().in_touch_since_ms();
    if (!in_touch_since_ms) return;
    std::uint64_t rest_ms = context.is_alone && !std::exchange(has_access_changed_, false) ? kLongestReapPauseMs : 0;
    for (const auto& [id, rows] : table.sessions()) {
        if (sessions_.size() - by_connection_.size() >= kMaxReapedAtOnce) return;
        if (services_.writer.find(id) != nullptr) continue;
        if (rest_ms != 0) rest_ms = std::min(rest_ms, table.until_due_ms(id));
        if (!is_due(id, rows.back().header(), *in_touch_since_ms) || services_.owners.is_in_doubt(id)) continue;
        if (!services_.owners.is_orphan(id) && !expired_.may_finish(id)) continue;
        auto session = std::make_unique<ClientSession>(services_, static_cast<SessionOwner&>(*this), id);
        sessions_.emplace(session->number(), std::move(session));
    }
    reaping_.deadline_ms = context.now_ms() + rest_ms;
}

// This node has no lease on the session.
bool SessionHost::is_due(const std::string& id, const SessionHeader& holder, std::uint64_t in_touch_since_ms) {
    const bool is_own = holder.node == services_.context.options.node_name;
    const std::uint64_t grace_ms = is_own ? 0 : kReapGraceMs + kReapStaggerMs * services_.mesh.rank();
    const bool is_slot = id.starts_with(kSlotIdPrefix);
    if (is_slot && services_.shares.may_have_members(share_of_slot_id(id))) return false;
    const bool is_orphan = services_.owners.is_orphan(id);
    if (holder.kind != SessionHeader::Kind::offline) {
        if (services_.sources.has_unstored(id)) return false;
        if (is_own || (is_orphan && holder.kind == SessionHeader::Kind::connected)) return true;
        const std::uint64_t dead_ms = services_.mesh.dead_for_ms(holder.node, in_touch_since_ms);
        if (services_.mesh.has_stopped_serving(holder.node))
            return dead_ms >= grace_ms || services_.mesh.is_alive(holder.node);
        return dead_ms >= grace_ms && dead_ms + kReapGraceMs >= grace_ms + silence_limit_ms(id);
    }
    return is_orphan || services_.table.overdue_ms(id) >= grace_ms;
}

// A node that is silent may only be out of range, with its clients still connected. Their sessions and wills wait as
// long as they would at a single broker that heard nothing.
std::uint64_t SessionHost::silence_limit_ms(std::string_view id) const {
    const SessionTerms terms = services_.table.state(id).value_or(StoredSession()).terms;
    if (!terms.is_connected || id.starts_with(kSlotIdPrefix)) return 0;
    const std::uint64_t silence_ms = std::uint64_t{terms.keep_alive_s} * 1500;
    return silence_ms == 0 ? kLongestSilenceMs : std::min(silence_ms, kLongestSilenceMs);
}

}  // namespace sedge::gateway::mqtt
