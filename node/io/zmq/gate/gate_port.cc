#include "node/io/zmq/gate/gate_port.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/io/os/wall_clock.h"

namespace sedge::node {
namespace {

constexpr std::chrono::milliseconds kGateProbeInterval{10};
constexpr std::chrono::milliseconds kHeldPongInterval{100};
// While a port is full, a peer may hold up each step of its handshake for kStalledChecks of these intervals.
constexpr std::chrono::milliseconds kEvictionInterval{100};
constexpr int kStalledChecks = 5;
constexpr std::string_view kNotAdmitted = "the ZAP handler has not admitted the peer";
// A frame from the heap may reuse resident memory for its whole size; a mapped frame costs only the bytes received.
constexpr std::uint64_t kMaxAnnouncedInHeapBytes = 24u << 20;

}  // namespace

GatePort::GatePort(NetworkThread& network, const GateOptions& options, std::shared_ptr<GateMailbox> mailbox)
    : context_(network.context()),
      options_(options),
      files_(options.files),
      mailbox_(std::move(mailbox)),
      budget_(options.limits),
      pumps_{network.pump_buffers()},
      probe_timer_(context_),
      eviction_timer_(context_),
      pong_timer_(context_) {}

// --- Opening and closing ---

void GatePort::listen(std::shared_ptr<SocketAcceptor> acceptor) {
    acceptor->start([this](StreamSocket outer) { on_accepted(std::move(outer)); });
    acceptors_.push_back(std::move(acceptor));
    on_connections_changed();
}

void GatePort::dial(std::shared_ptr<GateDialer> dialer) {
    dialer_ = std::move(dialer);
    dialer_->start([this](StreamSocket outer, StreamSocket inner) {
        on_inner_closed(kDialedConnection);  // libzmq reconnects only after it has closed the previous connection
        add(kDialedConnection, std::move(outer)).connection->attach(std::move(inner));
    });
}

void GatePort::delay_dial(std::chrono::milliseconds delay) {
    if (dialer_) dialer_->delay_next(delay);
}

void GatePort::on_accepted(StreamSocket outer) {
    add(++statistics_.accepted, std::move(outer)).connection->greet(options_);
}

void GatePort::adopt(StreamSocket outer) {
    const ConnectionNumber number = ++statistics_.accepted;
    add(number, std::move(outer));
    on_greeted(number, Protection::plain);
}

void GatePort::end_output() {
    for (const auto& [number, entry] : entries_) entry.connection->shut_down_outer();
}

void GatePort::cork_output() {
    for (const auto& [number, entry] : entries_) entry.connection->cork_outer();
}

void GatePort::on_greeted(ConnectionNumber number, std::optional<Protection> protection) {
    Entry& entry = entries_.at(number);
    if (protection) entry.listener = InnerListener::open(context_);
    if (!protection || !entry.listener) {
        ++statistics_.greetings_failed;
        statistics_.last_failed_greeting_address = entry.connection->address();
        return on_inner_closed(number);
    }
    entry.listener->start([this, number](StreamSocket inner) {
        Entry& attached = entries_.at(number);
        attached.listener.reset();
        attached.connection->attach(std::move(inner));
    });
    entry.stalled_checks = 0;
    if (protection != Protection::plain) entry.admission = std::make_shared<std::atomic<AdmissionState>>();
    const auto wake = [mailbox = mailbox_] { mailbox->wake_event_loop(); };
    mailbox_->add_arrival(
        {number, entry.listener->endpoint(), entry.connection->address(), *protection, entry.admission,
         options_.measures_delivery ? entry.connection->measure_delivery(wake) : nullptr, entry.has_old_handshake,
         options_.takes_lent_frames && protection == Protection::plain ? entry.connection->take_lent_frames() : nullptr,
         entry.connection->has_greeted_in_version_2()});
}

GatePort::Entry& GatePort::add(ConnectionNumber number, StreamSocket outer) {
    auto connection = std::make_shared<GateConnection>(*this, number, std::move(outer), pumps_, options_);
    Entry& entry = entries_.emplace(number, Entry{std::move(connection)}).first->second;
    budget_.on_opened(number);
    on_connections_changed();
    return entry;
}

void GatePort::cut_off(ConnectionNumber number, std::string_view reason) {
    const auto found = entries_.find(number);
    if (found == entries_.end() || std::exchange(found->second.is_cut_off, true)) return;
    ++statistics_.cut_off;
    statistics_.last_cut_off_address = found->second.connection->address();
    statistics_.last_cut_off_reason = reason;
    mailbox_->publish(statistics_);
    found->second.connection->cut_off();
}

void GatePort::find_silent(bool cuts_off) {
    std::vector<ConnectionNumber> silent;
    for (const auto& [number, entry] : entries_) {
        if (entry.connection->is_silent()) silent.push_back(number);
    }
    statistics_.silent = cuts_off ? 0 : silent.size();
    mailbox_->publish(statistics_);
    if (!cuts_off) return;
    for (const ConnectionNumber number : silent) cut_off(number, "the peer's machine has not answered for 30 s");
}

void GatePort::cut_off_if_not_reading(ConnectionNumber number) {
    constexpr std::chrono::seconds kReaderPatience{5};
    const auto found = entries_.find(number);
    if (found != entries_.end() && found->second.connection->measure_output_stall() >= kReaderPatience)
        cut_off(number, "the peer does not read its responses, and other clients wait for their memory");
}

void GatePort::on_subscriptions(ConnectionNumber number, std::uint64_t frames) {
    if (const auto found = entries_.find(number); found != entries_.end())
        found->second.connection->on_subscriptions(frames);
}

void GatePort::expect_silence(ConnectionNumber number, std::uint32_t silence_ms) {
    TcpOptions tcp = options_.tcp;
    tcp.keepalive_idle_s += static_cast<int>(silence_ms / 1000);
    if (const auto found = entries_.find(number); found != entries_.end()) found->second.connection->set_options(tcp);
}

void GatePort::hang_up(ConnectionNumber number) {
    const auto found = entries_.find(number);
    if (found != entries_.end() && !std::exchange(found->second.is_cut_off, true)) found->second.connection->cut_off();
}

// The unread messages of a connection are lost when it is removed from the zmq socket, so libzmq learns of its end
// only after the event loop has taken them.
void GatePort::on_input_ended(ConnectionNumber number) {
    if (dialer_) {
        const FrameScanner& input = budget_.scanner(number);
        if (input.is_in_greeting() && input.violation().empty()) {
            ++statistics_.hang_ups_in_greeting;
        } else if (input.is_encrypted() && input.frames_begun() == 0) {
            ++statistics_.hang_ups_after_hello;
        }
        mailbox_->publish(statistics_);
    }
    ending_.insert(number);
    settle();
}

void GatePort::on_dropped(ConnectionNumber number) {
    const auto found = entries_.find(number);
    if (found == entries_.end()) return;
    const std::shared_ptr<GateConnection> connection = found->second.connection;  // the call may erase the entry
    connection->on_dropped();
}

void GatePort::on_inner_closed(ConnectionNumber number) {
    const auto removed = entries_.extract(number);
    if (removed.empty()) return;
    removed.mapped().connection->close();
    paused_.erase(number);
    ending_.erase(number);
    budget_.on_closed(number);
    choose_frame_allocation();
    on_connections_changed();
    settle();
}

void GatePort::stop_listening() {
    for (const auto& acceptor : std::exchange(acceptors_, {})) acceptor->close();
    std::vector<ConnectionNumber> unattached;
    for (const auto& [number, entry] : entries_) {
        if (!entry.connection->is_attached()) unattached.push_back(number);
    }
    for (const ConnectionNumber number : unattached) on_inner_closed(number);
}

void GatePort::close() {
    stop_listening();
    if (dialer_) std::exchange(dialer_, nullptr)->close();
    while (!entries_.empty()) on_inner_closed(entries_.begin()->first);
    probe_timer_.cancel();
    eviction_timer_.cancel();
    pong_timer_.cancel();
}

void GatePort::on_connections_changed() {
    statistics_.open = entries_.size();
    files_.hold(entries_.size() * options_.files_per_connection);
    statistics_.is_holding =
        entries_.size() >= options_.max_connections || !files_.has_free(options_.files_per_connection);
    for (const auto& acceptor : acceptors_) acceptor->set_paused(statistics_.is_holding);
    mailbox_->publish(statistics_);
    schedule_eviction();
}

// --- Keeping half-open connections from filling the port ---

void GatePort::schedule_eviction() {
    if (!statistics_.is_holding || acceptors_.empty() || std::exchange(is_eviction_scheduled_, true)) return;
    eviction_timer_.expires_after(kEvictionInterval);
    eviction_timer_.async_wait([self = shared_from_this()](asio::error_code) { self->evict_stalled(); });
}

void GatePort::evict_stalled() {
    is_eviction_scheduled_ = false;
    std::vector<ConnectionNumber> stalled;
    for (auto& [number, entry] : entries_) {
        if (waits_for_peer(number, entry) && ++entry.stalled_checks >= kStalledChecks) stalled.push_back(number);
    }
    for (const ConnectionNumber number : stalled) {
        if (entries_.at(number).connection->is_attached()) {
            hang_up(number);
        } else {
            on_greeted(number, std::nullopt);
        }
    }
    on_connections_changed();  // another port may have freed files
}

// False if the handshake is complete, or if the node has the next move.
bool GatePort::waits_for_peer(ConnectionNumber number, const Entry& entry) const {
    if (!entry.connection->is_attached()) return !entry.listener;
    if (entry.admission && *entry.admission == AdmissionState::refused) return true;
    const FrameScanner& input = budget_.scanner(number);
    return input.frames_ended() < input.handshake_frames() &&
           input.frames_ended() <= entry.connection->output_frames().frames_begun();
}

// --- Input ---

std::size_t GatePort::allowance(ConnectionNumber number) {
    const std::uint64_t now_ms = coarse_monotonic_ms();
    paused_.erase(number);
    settle();
    const std::size_t bytes = budget_.allowance(number, now_ms);
    if (bytes != 0) return bytes;
    paused_.insert(number);
    schedule_pongs();
    settle();  // asks to be woken by the next credit
    return 0;
}

// Only for peers that expect them: output to a peer that has closed its socket resets the connection, with its
// messages.
void GatePort::schedule_pongs() {
    const bool is_needed = options_.answers_held_peers || options_.limits.turn_cost != 0;
    if (!is_needed || paused_.empty() || are_pongs_scheduled_) return;
    are_pongs_scheduled_ = true;
    pong_timer_.expires_after(kHeldPongInterval);
    pong_timer_.async_wait([self = shared_from_this()](asio::error_code error) {
        self->are_pongs_scheduled_ = false;
        if (error) return;
        self->settle();  // a sender may have stalled in its turn
        for (const ConnectionNumber number : self->paused_) {
            if (self->options_.answers_held_peers && self->budget_.scanner(number).has_heartbeats())
                self->answer_held_peer(self->entries_.at(number));
        }
        self->schedule_pongs();
    });
}

void GatePort::answer_held_peer(Entry& entry) {
    if (entry.is_reset || entry.is_cut_off) return;
    entry.is_reset = entry.connection->is_reset();
    if (!entry.is_reset) return entry.connection->send_pong();
    ++statistics_.reset_while_held;
    mailbox_->publish(statistics_);
}

bool GatePort::on_input(ConnectionNumber number, ByteView bytes) {
    if (!after_input(number, budget_.on_read(number, bytes, coarse_monotonic_ms()))) return false;
    const std::vector<std::size_t>& places = budget_.scanner(number).ttl_places();
    if (places.empty() || !options_.answers_held_peers) return true;
    Buffer changed(bytes.begin(), bytes.end());
    for (const std::size_t place : places) changed[place] = std::byte{0};
    entries_.at(number).connection->forward_input(changed);
    return false;
}

bool GatePort::on_opaque_input(ConnectionNumber number, std::size_t size) {
    return after_input(number, budget_.on_skipped(number, size, coarse_monotonic_ms()));
}

bool GatePort::after_input(ConnectionNumber number, const std::vector<ReceiveBudget::Rejection>& rejections) {
    for (const auto& rejection : rejections) cut_off(rejection.connection, rejection.reason);
    choose_frame_allocation();
    Entry& entry = entries_.at(number);
    const FrameScanner& input = budget_.scanner(number);
    if (input.is_version_2() && input.frames_ended() != 0 && !entry.has_old_handshake->exchange(true))
        mailbox_->wake_event_loop();
    const bool has_message = input.frames_begun() > input.handshake_frames();
    if (has_message && entry.admission && *entry.admission != AdmissionState::admitted) cut_off(number, kNotAdmitted);
    if (has_message && input.is_encrypted()) schedule_probes();
    if (input.is_ping_sized() && entry.heartbeats.is_paused() && entry.connection->is_output_drained())
        entry.heartbeats.on_output_drained();
    return !entry.is_cut_off;
}

void GatePort::apply_credits() {
    mailbox_->take_credits(credits_, !paused_.empty() || !ending_.empty());
    for (const auto& [number, cost] : credits_) {
        budget_.on_taken(number, cost);
        const auto found = entries_.find(number);
        if (found == entries_.end()) continue;
        found->second.probe.reset();
        found->second.heartbeats.on_message_taken();
    }
}

void GatePort::settle() {
    apply_credits();
    std::erase_if(paused_, [this](ConnectionNumber number) {
        if (budget_.allowance(number, coarse_monotonic_ms()) == 0) return false;
        entries_.at(number).connection->resume();
        return true;
    });
    std::erase_if(ending_, [this](ConnectionNumber number) {
        if (budget_.queued_cost(number) != 0) return false;
        entries_.at(number).connection->shut_down_inner();
        return true;
    });
}

void GatePort::choose_frame_allocation() {
    if (budget_.announced_bytes() <= kMaxAnnouncedInHeapBytes) {
        large_blocks_mapped_.reset();
    } else if (!large_blocks_mapped_) {
        large_blocks_mapped_.emplace();
    }
}

// --- Finding the unfinished messages of encrypted connections ---

void GatePort::schedule_probes() {
    if (std::exchange(are_probes_scheduled_, true)) return;
    probe_timer_.expires_after(kGateProbeInterval);
    probe_timer_.async_wait([self = shared_from_this()](asio::error_code) { self->run_probes(); });
}

// If libzmq has read a connection's frames and a whole round of the event loop then finds no message from it, those
// frames were not a complete message. The round that is under way when the probe starts does not count.
void GatePort::run_probes() {
    are_probes_scheduled_ = false;
    const std::uint64_t round = mailbox_->rounds();  // before the credits, which the event loop reports first
    apply_credits();
    std::vector<ReceiveBudget::Rejection> rejections;
    for (auto& [number, entry] : entries_) {
        if (entry.probe && round >= entry.probe->round + 2) {
            const auto more = budget_.on_undelivered(number, entry.probe->cost, coarse_monotonic_ms());
            rejections.insert(rejections.end(), more.begin(), more.end());
            entry.probe.reset();
        }
        const std::uint64_t cost = budget_.queued_cost(number);
        if (cost == 0 || !budget_.scanner(number).is_encrypted()) continue;
        if (!entry.probe && entry.connection->is_input_consumed()) entry.probe = Probe{cost, mailbox_->rounds()};
        if (entry.probe) mailbox_->wake_event_loop();
        schedule_probes();
    }
    for (const auto& rejection : rejections) cut_off(rejection.connection, rejection.reason);
    settle();
}

// --- Output ---

// The second frame of a CURVE server is READY or ERROR.
bool GatePort::on_output(ConnectionNumber number, const FrameScanner& output) {
    Entry& entry = entries_.at(number);
    entry.stalled_checks = 0;
    if (entry.admission && output.frames_begun() > 1 && *entry.admission == AdmissionState::unchecked)
        cut_off(number, kNotAdmitted);
    const std::uint64_t pings = entry.heartbeats.take(output.pong_sized_frames());
    if (pings != 0 && options_.credits_heartbeats) budget_.on_heartbeats(number, pings);
    limit_unsent();
    return !entry.is_cut_off;
}

void GatePort::limit_unsent() {
    if (options_.max_unsent_bytes == 0 || pumps_.backlog_bytes <= options_.max_unsent_bytes) return;
    std::size_t total_bytes = 0;
    std::pair<std::size_t, ConnectionNumber> slowest;
    for (const auto& [number, entry] : entries_) {
        total_bytes += entry.connection->unsent_bytes();
        slowest = std::max(slowest, {entry.connection->unsent_bytes(), number});
    }
    if (total_bytes > options_.max_unsent_bytes) cut_off(slowest.second, "the peer does not read fast enough");
}

void GatePort::exempt(ConnectionNumber number) {
    const auto found = entries_.find(number);
    if (found != entries_.end()) found->second.connection->leave_output_to_libzmq();
}

void GatePort::on_lookalike_sent(ConnectionNumber number) {
    const auto found = entries_.find(number);
    if (found != entries_.end()) found->second.heartbeats.on_lookalike_sent();
}

void GatePort::throttle(ConnectionNumber number, const UserThrottles& throttles) {
    const auto found = entries_.find(number);
    if (found != entries_.end()) found->second.connection->throttle(throttles);
}

void GatePort::hold(ConnectionNumber number, std::uint64_t large_frames, std::shared_ptr<void> receipt) {
    const auto found = entries_.find(number);
    if (found != entries_.end()) found->second.connection->hold(large_frames, std::move(receipt));
}

}  // namespace sedge::node
