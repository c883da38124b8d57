#include "tests/sim/link/line.h"

#include <algorithm>
#include <utility>

namespace sedge::sim {
namespace {

constexpr std::uint64_t kFramingBytes = 80, kPacketPayloadBytes = 1'448, kPacketHeaderBytes = 52;

}  // namespace

class Line::Socket final : public gateway::link::FarSocket {
  public:
    Socket(Line& line, Shared connection) : line_(line), connection_(std::move(connection)) {}
    ~Socket() override {
        connection_->wake = nullptr;
        connection_->far->disconnect(connection_->name);
        connection_->closed_us = line_.time_.clock.now_us();
        std::erase(line_.connections_, connection_);
        if (line_.connections_.empty()) line_.busy_until_us_ = {};
    }

    void send(gateway::EncodedRequest request) override { line_.send_request(connection_, std::move(request)); }
    std::optional<gateway::link::FarResponse> receive() override {
        if (connection_->inbox.empty()) return std::nullopt;
        gateway::link::FarResponse response = std::move(connection_->inbox.front());
        connection_->inbox.pop_front();
        return response;
    }
    // The time stands in for a count that rises while a message is on the line.
    std::uint64_t bytes_moved() override {
        const std::uint64_t now_us = line_.time_.clock.now_us();
        return line_.bug_ == LinkBug::trust_dead_line ? now_us : std::min(now_us, connection_->moving_until_us);
    }
    std::optional<LinkStall> failure() override { return connection_->failure; }

  private:
    Line& line_;
    const Shared connection_;
};

std::unique_ptr<gateway::link::FarSocket> Line::dial(Site& far, std::size_t node, std::function<void()> wake) {
    ++dials_;
    const Shared connection = connections_.emplace_back(std::make_shared<Connection>(Connection{&far, node}));
    connection->wake = std::move(wake);
    connection->is_dead = time_.clock.now_us() < down_until_us_;
    connection->arrival_us[up] = time_.clock.now_us() + 2 * shape_.round_trip_us;  // the handshakes
    if (far.node(node).running()) {
        connection->nonce = far.node(node).nonce();
        connection->name = far.connect(node, [this, connection](Buffer header, Buffer body) {
            send_response(connection, std::move(header), std::move(body));
        });
    } else {
        carry(connection, down, 0, [connection] { fail(*connection, "the connection is refused"); });
    }
    return std::make_unique<Socket>(*this, connection);
}

void Line::carry(const Shared& connection, Direction direction, std::uint64_t payload_bytes,
                 EventQueue::Action arrive) {
    if (connection->is_dead) return;
    const std::uint64_t framed_bytes = payload_bytes + kFramingBytes;
    const std::uint64_t bytes = framed_bytes + (framed_bytes / kPacketPayloadBytes + 1) * kPacketHeaderBytes;
    bytes_[direction] += bytes;
    std::uint64_t& busy_until_us = busy_until_us_[direction];
    busy_until_us = std::max(busy_until_us, time_.clock.now_us()) + bytes * 1'000'000 / shape_.bytes_per_second;
    const std::uint64_t resend_us =
        time_.random.per_mille(shape_.loss_per_mille) ? shape_.round_trip_us * time_.random.between(1, 4) : 0;
    std::uint64_t& arrival_us = connection->arrival_us[direction];
    arrival_us = std::max(arrival_us, busy_until_us + shape_.round_trip_us / 2 + resend_us);
    connection->moving_until_us = std::max(connection->moving_until_us, busy_until_us);
    time_.events.schedule(arrival_us, [connection, sent_us = busy_until_us, action = std::move(arrive)] {
        if (!connection->is_dead && sent_us <= connection->closed_us) action();
    });
}

void Line::send_request(const Shared& connection, gateway::EncodedRequest request) {
    plant_in_request(bug_, request.header, request.body);
    const std::uint64_t bytes = request.header.size() + request.body.size();
    carry(connection, up, bytes, [this, connection, sent = std::move(request)]() mutable {
        if (!connection->wake && !sent.body.empty()) time_.mark("pieces that arrive after their connection is closed");
        connection->far->send(connection->node, connection->nonce, connection->name, std::move(sent.header),
                              std::move(sent.body));
    });
}

void Line::send_response(const Shared& connection, Buffer header, Buffer body) {
    if (header.empty()) return carry(connection, down, 0, [connection] { fail(*connection, "the node has ended"); });
    plant_in_response(bug_, header, body);
    if (on_response) on_response(header);
    const std::uint64_t bytes = header.size() + body.size();
    gateway::link::FarResponse response{SharedBytes::take(std::move(header))};
    if (!body.empty()) response.frames.push_back(SharedBytes::take(std::move(body)));
    carry(connection, down, bytes, [connection, response] {
        if (!connection->wake || connection->failure) return;
        connection->inbox.push_back(response);
        connection->wake();
    });
}

void Line::fail(Connection& connection, const char* cause) {
    connection.failure = LinkStall{"unreachable", cause};
    if (connection.wake) connection.wake();
}

void Line::reshape(const LineShape& shape) {
    time_.note("a line has " + std::to_string(shape.bytes_per_second) + " bytes/s and a round trip of " +
               std::to_string(shape.round_trip_us) + " us");
    shape_ = shape;
}

void Line::go_down(std::uint64_t duration_us) {
    time_.note("a line is silent for " + std::to_string(duration_us / 1000) + " ms");
    down_until_us_ = time_.clock.now_us() + duration_us;
    busy_until_us_ = {};
    for (const Shared& connection : connections_) {
        connection->is_dead = true;
        connection->moving_until_us = std::min(connection->moving_until_us, time_.clock.now_us());
    }
}

void Line::reset_connections() {
    time_.note("a line resets its connections");
    for (const Shared& connection : connections_)
        if (!connection->is_dead) fail(*connection, "the connection is reset");
}

}  // namespace sedge::sim
