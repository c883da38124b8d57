// One node: a broker with its journal, its ports and its event loop. Several nodes can run in one process. They share
// only the process's log; signals, the allocator's settings and the exit status are left to the program.
#pragma once

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "node/io/config/config.h"
#include "node/io/diagnostics/diagnostics.h"
#include "node/io/event_loop.h"
#include "node/io/http/snapshot_board.h"
#include "node/io/listener/certificate_watch.h"
#include "node/io/listener/stream_listener.h"
#include "node/io/node_memory.h"
#include "node/io/os/problem_log.h"
#include "node/io/os/shared_files.h"
#include "node/io/quota/fetch_pacer.h"
#include "node/io/quota/user_quotas.h"
#include "node/io/segment_wait.h"
#include "node/io/storage/data_directory.h"
#include "node/io/transport_limits.h"
#include "node/io/wear_watch.h"
#include "node/io/zmq/client_listener.h"

namespace sedge::node {

class Discovery;
class LinkPort;
class OwnHost;
class TrustedTimeFile;
class ZmqPlainPort;

// Called on the thread that runs the node, except for `fatal`.
struct NodeHooks {
    enum class Fatal : std::uint8_t {
        storage_failed,  // the journal cannot be trusted any more
        broker_failed,   // the core has logged why it must not continue
    };

    // The node is about to read its journal, which can take long after damage.
    std::function<void()> recovering = [] {};
    // The node serves clients at this endpoint.
    std::function<void(const std::string& name, const std::string& endpoint)> ready = [](const auto&, const auto&) {};
    // The event loop is running. Called every second, or every five on a node whose housekeeping is slow.
    std::function<void(Now)> progress = [](Now) {};
    std::function<void()> stopping = [] {};
    // Any thread. Must end the process without running destructors, which could write to the journal.
    std::function<void(Fatal)> fatal = [](Fatal) { std::abort(); };
};

struct NodeOptions {
    NodeConfig config;
    NodeHooks hooks;
};

class Node {
  public:
    explicit Node(NodeOptions options);
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    // Locks the data directory, binds the ports, creates or joins a mesh, and recovers the journal. Joining lasts
    // until a member responds; request_stop() ends it with `shutting_down`.
    Status open();
    // After open(): serves until request_stop(), then closes the ports and the journal. Returns false if the accepted
    // writes did not finish in time; the destructor may then block on the disk.
    bool run();
    // Any thread, at any time.
    void request_stop();
    // True if the node has stopped by itself because its IP address has changed. The caller then makes a new Node.
    bool wants_restart() const { return wants_restart_; }
    // Any thread, at any time. New connections get this certificate; false if that would turn TLS on or off.
    bool replace_tls(std::shared_ptr<const TlsContext> tls) { return tls_.replace(std::move(tls)); }

    // Between open() and run(): the bound addresses, with the real port if 0 was configured.
    const HostPort& client_address() const { return clients_->address(); }
    const HostPort& peer_address() const { return peers_->address(); }

  private:
    Status open_directory();
    void choose_own_host();
    void restart_if_address_changed();
    Status open_ports();
    Admission client_admission();
    Status open_listeners(const ConnectionLimits& limits, const SharedFiles& files);
    Status open_plain_port(const SharedFiles& files);
    std::optional<UserQuotas::Profile> quota_profile(const Principal& principal) const;
    ClientPort* pace_clients();
    std::string listener_address(std::string_view name) const;
    Status find_mesh(BrokerOptions& broker);
    Status open_journal(const BrokerOptions& broker);
    void create_loop();
    void on_ready();
    void housekeeping(Now now);
    void add_listener_metrics(Now now, std::vector<Metric>& metrics) const;
    void report_key_mismatches();
    void report_limits(Now now, std::vector<LimitUse> uses);
    void report_losses(Now now);
    void report_segment_wait(Now now);

    NodeConfig config_;  // constant once the ports are open
    const NodeHooks hooks_;
    WallClock clock_;
    Waker waker_;
    SnapshotBoard board_;
    CurrentTls tls_{config_.tls};
    CertificateWatch certificates_{tls_};
    PasswordChecker passwords_;
    ProblemLog problem_log_;
    Diagnostics diagnostics_{config_};
    TransportLimits transport_limits_;
    SegmentWait segment_wait_;
    WearWatch wear_;
    NodeMemory memory_{MemoryPlan::of(config_.max_memory)};
    std::unique_ptr<DataDirectory> directory_;  // its lock covers everything below
    std::unique_ptr<TrustedTimeFile> trusted_time_;
    std::unique_ptr<OwnHost> own_host_;     // null if the options name the advertised host
    std::unique_ptr<Discovery> discovery_;  // null if it is off
    std::unique_ptr<Broker> broker_;
    std::unique_ptr<Journal> journal_;
    NetworkThread network_;
    UserQuotas quotas_{network_, [this](const Principal& principal) { return quota_profile(principal); }};
    std::unique_ptr<ClientListener> clients_;
    std::unique_ptr<FetchPacer> paced_clients_;  // only on a node with keys
    std::unique_ptr<PeerTransport> peers_;
    std::unique_ptr<StreamTransport> stream_;
    std::unique_ptr<ZmqPlainPort> plain_;
    std::unique_ptr<LinkPort> links_;
    std::vector<StreamListener::Handle> listeners_;  // of HTTP, Kafka and MQTT, as far as they are on
    std::mutex loop_mutex_;                          // orders request_stop() with the creation of the loop
    std::unique_ptr<EventLoop> loop_;
    std::atomic<bool> is_stop_requested_{false};
    std::atomic<bool> wants_restart_{false};
    std::atomic<bool> has_peers_{false};
    std::atomic<std::uint64_t> disk_free_bytes_{UINT64_MAX};  // UINT64_MAX: unknown
    std::atomic<std::uint64_t> disk_used_bytes_{0};
    bool is_stopping_ = false;
    bool is_removed_ = false;
};

}  // namespace sedge::node
