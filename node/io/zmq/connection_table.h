// The connections of a ListeningSocket, and who is at the other end of each. It is their judge for the ZAP handler,
// and counts those that it or libzmq refuses. Event loop only.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "node/io/config/socket_security.h"
#include "node/io/zmq/admission.h"
#include "node/io/zmq/gate/gate.h"
#include "node/io/zmq/message_packing.h"
#include "node/io/zmq/refusals.h"

namespace sedge::node {

class ConnectionTable {
  public:
    struct Connection : GateMailbox::Arrival {
        std::uint64_t started_ms = 0;
        int fd = -1;  // libzmq's end of the inner socket; -1 until it has connected
        std::uint64_t large_frames_sent = 0;
        std::optional<CurveKey> key = {};  // once it is admitted
        Identity identity = {};
        std::shared_ptr<void> quota_place = {};  // see UserQuotas::Ticket
        bool is_established = false;             // the handshake has succeeded
        bool is_refused = false;
        MessageUnpacker unpacker = {};
        std::optional<MessagePacker> packer = {};  // once the peer has sent a packed message

        bool is_encrypted() const { return protection != Protection::plain; }
        bool has_handshake() const { return is_established || (is_version_2 && !is_encrypted() && *has_old_handshake); }
        bool may_send() const { return !is_refused && (!is_encrypted() || key); }
    };
    struct Statistics {
        std::uint64_t handshakes_failed = 0;
        RefusalCounts refused{};
        std::array<std::size_t, 3> established{};  // by Protection
    };

    // `security` and `gate` must outlive the table. Throws like ZapHandler::add().
    ConnectionTable(const SocketSecurity& security, Gate& gate, Admission admission);
    ~ConnectionTable();
    ConnectionTable(const ConnectionTable&) = delete;
    ConnectionTable& operator=(const ConnectionTable&) = delete;

    Connection& add(GateMailbox::Arrival arrival, std::uint64_t now_ms);
    void remove(ConnectionNumber number);
    // nullptr if there is none.
    Connection* find(ConnectionNumber number);
    Connection* find_by_endpoint(const std::string& endpoint);
    Connection* find_by_fd(int fd);
    std::vector<ConnectionNumber> all() const;
    // Those that were added before `added_ms`, and that libzmq has not connected to or has no timer for.
    std::vector<ConnectionNumber> unconnected(std::uint64_t added_ms) const;

    // nullptr if the socket has no keys.
    ZapHandler* zap() const { return security_.keys ? admission_.zap : nullptr; }
    std::string zap_domain(ConnectionNumber number) const { return ZapHandler::domain_of(judge_, number); }

    // An event of libzmq's monitor.
    void on_event(Connection& connection, int kind, int value);
    // These connections ended in the gate, before they were added.
    void on_greetings_failed(std::uint64_t connections, const std::string& last_address);
    // Returns the connections whose keys no longer authenticate as the same principal. They may not send any more.
    std::vector<ConnectionNumber> revoke_invalid();

    void log_refusals(std::uint16_t port, std::uint64_t now_ms) { refusals_.flush(port, now_ms); }
    Statistics statistics() const;

  private:
    ZapHandler::Verdict judge(ConnectionNumber number, const std::optional<CurveKey>& key);
    ZapHandler::Verdict admit(Connection& connection, const CurveKey& key);
    bool apply_quotas(Connection& connection);
    std::optional<Identity> authenticate(const CurveKey& key) const;
    void refuse(Connection& connection, Refusal reason, const std::optional<CurveKey>& key = {});

    const SocketSecurity& security_;
    Gate& gate_;
    const Admission admission_;
    ZapHandler::JudgeId judge_ = 0;
    std::unordered_map<ConnectionNumber, Connection> connections_;
    std::map<std::string, ConnectionNumber> by_endpoint_;
    std::unordered_map<int, ConnectionNumber> by_fd_;
    RefusalLog refusals_;
    std::uint64_t handshakes_failed_ = 0;
};

}  // namespace sedge::node
