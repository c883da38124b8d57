// Runs the plain sockets of the node's file, and the stored ones that the core assigns (docs/reference/zmq-sockets.md).
// To the event loop, each entry's bridge is a client that sends native requests. Event loop only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/core/plain_sockets/zmq_board.h"
#include "node/io/config/config.h"
#include "node/io/net/client_port.h"
#include "node/io/net/request_message.h"
#include "node/io/plain_sockets/open_entry.h"

namespace sedge::node {

struct ZmqPlainOptions {
    const NodeConfig& config;  // must outlive the port
    std::string node_name;
    SharedFiles files;
    std::uint64_t max_message_bytes = 0;  // that this node can hold
    UserQuotas* quotas = nullptr;         // for the peers that are users; must outlive the port
    // See ZmqEntry. They must outlive the network thread.
    gateway::MemoryShare* input_memory = nullptr;
    gateway::MemoryShare* output_memory = nullptr;
};

class ZmqPlainPort final : public ClientPort {
  public:
    // Binds the addresses of the file's entries. Fails with invalid_config and one line that names the entry.
    static Result<std::unique_ptr<ZmqPlainPort>> open(NetworkThread& network, const ZmqPlainOptions& options);
    // For open(); may throw.
    ZmqPlainPort(NetworkThread& network, ZmqPlainOptions options);

    // Before the event loop runs. `broker` must outlive the port.
    void attach(Broker& broker);
    // About once a second: logs, and gives the broker the entries' problems and notes.
    void report(Now now);
    void add_metrics(std::vector<Metric>& metrics) const;
    // Of the open entries, but for those that stay plain on a secured node.
    ConnectionTable::Statistics handshakes() const;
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
    struct Skip {
        std::string message;
        std::uint64_t shown_until_ms = 0;
    };

    Status add(gateway::ZmqEntry config, ZmqDefinition definition, std::uint64_t term);
    Status add_stored(const AssignedEntry& assigned);
    Admission admission_for(const gateway::ZmqEntry& config);
    void follow_board();
    bool close_stopped();
    void watch_zap();
    void note_skip(const std::string& name, std::string message);
    void note_takeover(const OpenEntry& entry);
    void publish();

    NetworkThread& network_;
    const ZmqPlainOptions options_;
    Poller poller_;
    zmq::context_t context_;
    ZapHandler zap_;
    std::map<std::string, std::unique_ptr<OpenEntry>> entries_;  // by connection id, which is never reused
    std::optional<Poller::Watch> zap_watch_;  // the handler closes its descriptor with the last entry
    std::vector<ZmqEntryInfo> failed_;        // assigned, but not open
    std::map<std::string, Skip> skips_;       // by the name of a stored entry
    Broker* broker_ = nullptr;
    ZmqBoard* board_ = nullptr;
    Now now_;
    RequestMessage message_;
    std::string last_served_;
    std::uint64_t opened_ = 0, board_version_ = 0;
    bool is_draining_ = false;
};

}  // namespace sedge::node
