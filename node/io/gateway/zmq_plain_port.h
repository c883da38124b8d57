// Runs the [[zmq_in]] and [[zmq_out]] entries (docs/reference/zmq-sockets.md). To the event loop, each entry's bridge
// is a client that sends native requests. Event loop only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/gateway/zmq_plain/bridge.h"
#include "node/io/gateway/entry_report.h"
#include "node/io/gateway/plain_socket.h"
#include "node/io/gateway/request_message.h"
#include "node/io/net/client_port.h"

namespace sedge::node {

struct ZmqPlainOptions {
    std::vector<gateway::ZmqEntry> entries;
    std::string node_name;
    SocketSecurity security;  // the node's
    // The part of each entry's max_peers for which the process has descriptors.
    double share_of_peers = 1;
    UserQuotas* quotas = nullptr;  // for the peers that are users; must outlive the port
};

class ZmqPlainPort final : public ClientPort {
  public:
    // Binds the entries' addresses. Fails with invalid_config and one line that names the entry.
    static Result<std::unique_ptr<ZmqPlainPort>> open(NetworkThread& network, const ZmqPlainOptions& options);
    // For open(); may throw.
    ZmqPlainPort();

    // Before the event loop runs. `broker` must outlive the port.
    void attach(Broker& broker) { broker_ = &broker; }
    // About once a second: logs, and gives the broker the entries' problems and notes.
    void report(std::uint64_t now_ms);
    void add_metrics(std::vector<Metric>& metrics) const;
    void add_limit_uses(std::vector<LimitUse>& uses) const;
    // After the event loop has ended: logs what the last report() has not, and the records that the stop has lost.
    void report_stop();

    bool receive(Request& request) override;
    void release_request() override { message_.clear(); }
    // The bridges bound their own memory, so a response counts as taken at once.
    bool send(Send&& response, std::uint64_t now_ms) override;
    void collect_taken(const Taken& /*taken*/) override {}
    void forget_idle(std::uint64_t /*now_ms*/, const Taken& /*taken*/) override {}
    int fd() const override { return poller_.fd(); }
    bool has_input() override;
    std::vector<int> event_fds() const override { return {}; }
    void maintain() override {}
    void on_access_changed() override;
    void on_turn(Now now) override;
    std::uint64_t next_turn_ms() const override;
    void begin_drain() override;
    bool is_drained() const override;

  private:
    struct Entry {
        Entry(const PlainSocket::Shared& shared, gateway::ZmqEntry configured, const EntrySecurity& security)
            : config(std::move(configured)), socket(shared, config, security), report(config) {}

        const gateway::ZmqEntry config;
        gateway::RequestChannel channel;
        PlainSocket socket;
        std::unique_ptr<gateway::Bridge> bridge;
        EntryReport report;
        std::uint64_t next_poll_ms = 0;
    };

    Status add(NetworkThread& network, gateway::ZmqEntry config, const ZmqPlainOptions& options);
    Admission admission_for(const gateway::ZmqEntry& config, bool node_has_keys);

    Poller poller_;
    zmq::context_t context_;
    ZapHandler zap_;
    std::vector<std::unique_ptr<Entry>> entries_;
    std::optional<Poller::Watch> zap_watch_;  // the handler closes its descriptor with the last entry
    std::vector<HealthProblem> configuration_notes_;
    Broker* broker_ = nullptr;
    Now now_;
    RequestMessage message_;
    std::size_t next_entry_ = 0;
};

}  // namespace sedge::node
