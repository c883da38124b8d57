// The daemon's one thread: feeds the broker with what happens and carries out what it asks for.
//
// A turn: receive some messages, collect what the journal and the clients have finished, tick, carry out the effects. Then it sleeps in poll(),
// unless there was more to receive than a turn takes. A record alone is answered sooner the fewer system calls are made for it.
#pragma once

#include <poll.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <vector>

#include "node/core/broker.h"
#include "node/io/loop_standby.h"
#include "node/io/net/client_port.h"
#include "node/io/os/busy_poll.h"
#include "node/io/storage/journal.h"
#include "node/io/zmq/peer_transport.h"
#include "node/io/zmq/stream_transport.h"
#include "node/io/os/waker.h"
#include "node/io/os/wall_clock.h"

namespace sedge::node {

struct EventLoopOptions {
    std::size_t max_turn_messages = 1024;
    std::size_t max_turn_bytes = 1u << 20;
    // A turn ends at so many if the journal waits for work, or has just done some: the disk should not rest while messages gather.
    std::size_t max_turn_messages_if_journal_waits = 256;
    std::size_t max_turn_peer_messages = 256;
    std::size_t max_turn_peer_bytes = 4u << 20;
    // A turn of so little is committed on the loop's own thread if nothing else is under way: it saves two thread switches.
    std::size_t inline_commit_messages = 4;
    std::size_t inline_commit_bytes = 64u << 10;
    // Between such commits, see busy_poll.h. Null: the loop always sleeps.
    BusyPoll* busy_poll = nullptr;
    std::uint64_t housekeeping_interval_ms = 1'000;
    std::uint64_t drain_limit_ms = 5'000;  // see ClientPort::begin_drain()
    std::uint64_t shutdown_limit_ms = 30'000;
};

// All called on the loop's thread, or on its standby's while that runs the loop (loop_standby.h).
struct EventLoopHooks {
    std::function<void()> ready = [] {};                // once: the broker answers and its first write is stored
    std::function<void()> stopping = [] {};             // once: a clean end has begun
    std::function<void(Now)> drained = [](Now) {};  // the ports have finished, and the core is about to stop
    std::function<void(Now)> housekeeping = [](Now) {};  // each housekeeping_interval_ms
    // Before each housekeeping, unless the last call has not returned. It may block, and runs beside the other hooks meanwhile.
    std::function<void()> look_at_disk = [] {};
    std::function<void()> access_changed = [] {};        // users, permissions or quotas; after the ports were told
    std::function<void(const Remark&)> remark = [](const Remark&) {};  // does not return from the last one
};

class EventLoop {
  public:
    // What is referred to outlives the loop. `waker` is the one that the journal wakes. `peers` and `stream` may be null.
    // The position of a port in `ports` is its ClientPortId.
    EventLoop(EventLoopOptions options, EventLoopHooks hooks, Broker& broker, Journal& journal, std::vector<ClientPort*> ports,
              Waker& waker, WallClock& clock, PeerTransport* peers = nullptr, StreamTransport* stream = nullptr);

    // Until it was asked to stop and everything accepted is stored. False if that took longer than shutdown_limit_ms.
    bool run();
    // Any thread.
    void request_stop();

    struct Statistics {
        std::uint64_t turns = 0, sleeps = 0, inline_commits = 0, busy_polls = 0, writes = 0;
    };
    const Statistics& statistics() const { return counts_; }
    const AgeClock& age_clock() const { return effects_.age_clock; }

  private:
    bool turn();
    bool receive();
    bool receive_request();
    bool clients_have_input();
    bool receive_peers();
    bool receive_stream();
    void collect();
    void tick();
    void look_aside();
    void carry_out();
    void on_inline_work(BusyPoll::Clock::time_point begun);
    bool commit_inline(JournalWrite& write);
    bool read_inline();
    void call_disk(const auto& call);
    void append(JournalWrite write);
    void report_peer_backlogs();
    void report_durable(WriteToken token);
    void send(Send&& answer);
    void report(Remark& remark);
    void sleep();
    int sleep_ms();
    void begin_drain();
    void begin_stop();

    const EventLoopOptions options_;
    const EventLoopHooks hooks_;
    Broker& broker_;
    Journal& journal_;
    const std::vector<ClientPort*> ports_;
    Waker& waker_;
    WallClock& clock_;
    PeerTransport* const peers_;
    StreamTransport* const stream_;
    const ClientPort::Taken taken_;

    Now now_;
    ClientPort::Request request_;
    std::size_t next_port_ = 0;
    ZmqInbound message_;
    Effects effects_;
    std::vector<pollfd> polled_;  // the waker, the peers, the client ports, then the descriptors for look_aside()
    std::size_t fixed_polled_ = 0;  // the rest changes with the links to peers
    std::size_t turn_messages_ = 0;
    std::uint64_t access_version_ = 0;
    std::uint64_t mesh_version_ = 0;
    WriteToken appended_;
    WriteToken durable_;
    bool is_at_disk_ = false;         // the loop's thread; only the standby sees it true
    bool is_committing_ = false;      // the same, for an inline commit
    bool had_standby_ = false;        // in this turn, which then does not know what is left to receive
    std::vector<JournalWrite> held_;  // the standby's writes, which must not overtake the inline one
    bool has_peer_backlog_ = false;
    bool ready_ = false;
    bool has_answered_ = false;      // a client, since the last inline commit
    bool peers_are_silent_ = false;  // as the last poll said
    bool must_ask_peers_ = false;    // their descriptor may not report input
    std::uint64_t no_inline_before_ms_ = 0, no_inline_read_before_ms_ = 0;
    bool draining_ = false;
    bool stopping_ = false;
    std::uint64_t drain_ends_ms_ = 0;
    std::uint64_t stop_began_ms_ = 0;
    std::uint64_t next_aside_ms_ = 0;
    std::uint64_t next_housekeeping_ms_ = 0;
    std::atomic<bool> stop_requested_{false};
    Statistics counts_;
    LoopStandby standby_{[this] { if (!turn()) sleep(); }, [this] { waker_.wake(); }};
};

}  // namespace sedge::node
