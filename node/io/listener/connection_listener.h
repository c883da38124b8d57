// A listener with one StreamConnection for each client, as HTTP and Kafka have. It accepts them, evicts one at the
// limit, and waits for them when the node stops. Only on the listener's thread, unless a method says otherwise.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "node/io/listener/stream_listener.h"
#include "node/io/os/limit_log.h"

namespace sedge::node {

class StreamConnection;

class ConnectionListener : public StreamListener {
  public:
    void on_closed(std::uint64_t client);
    // Call it when a connection may have ceased to hold up the stop.
    void check_drained();

  protected:
    using Connections = std::map<std::uint64_t, std::shared_ptr<StreamConnection>>;  // the oldest first

    ConnectionListener(const char* thread_name, const ListenerSurroundings& surroundings, std::size_t max_connections,
                       LimitLog connection_limit);

    virtual std::shared_ptr<StreamConnection> make_connection(std::uint64_t client, StreamSocket socket) = 0;
    const Connections& connections() const { return connections_; }
    // Any thread.
    std::uint64_t connection_count() const { return connection_count_.load(std::memory_order_relaxed); }
    std::size_t max_connections() const { return max_connections_; }
    bool is_draining() const { return is_draining_; }
    // Closes the connections, other than `asking`, that hold memory for a client which neither sends nor reads.
    void close_hoarding(const StreamConnection& asking);
    void on_drain() override;
    virtual void on_connection_gone() {}

  private:
    void on_accepted(StreamSocket socket, std::string_view socket_name) override;
    void on_response(std::uint64_t client, Send& response) override;
    void on_revoked(std::uint64_t client) override;
    void on_over_quota(std::uint64_t client) override;
    void on_stop() override;
    bool evict_one();
    std::shared_ptr<StreamConnection> find(std::uint64_t client) const;

    const std::size_t max_connections_;
    LimitLog connection_limit_;
    Connections connections_;
    std::atomic<std::uint64_t> connection_count_{0};
    std::uint64_t last_client_ = 0;
    bool is_draining_ = false;
};

}  // namespace sedge::node
