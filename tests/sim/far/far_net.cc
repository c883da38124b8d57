#include "tests/sim/far/far_net.h"

#include <algorithm>
#include <utility>

namespace sedge::sim {

class FarNet::Stream final : public gateway::link::FarStream {
  public:
    Stream(FarNet& net, Shared connection) : net_(net), connection_(std::move(connection)) {}
    ~Stream() override {
        connection_->wake = nullptr;
        if (net_.time_.random.one_in(2)) connection_->is_dead = true;
    }
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;

    void send(Buffer bytes) override { net_.carry(connection_, Line::up, std::move(bytes)); }
    Buffer receive() override { return std::exchange(connection_->inbox, {}); }
    std::uint64_t bytes_moved() override { return connection_->moved_bytes; }
    std::optional<gateway::link::StreamEnd> end() override {
        if (!connection_->has_ended || !connection_->inbox.empty()) return std::nullopt;
        return gateway::link::StreamEnd{{"unreachable", "the connection has ended"}, true};
    }

  private:
    FarNet& net_;
    const Shared connection_;
};

class FarNet::World final : public gateway::link::FarWorld {
  public:
    World(FarNet& net, std::function<void()> wake, std::vector<std::string> dropped_filters)
        : net_(net), wake_(std::move(wake)), dropped_filters_(std::move(dropped_filters)) {}

    std::unique_ptr<gateway::link::FarStream> connect(const std::string& endpoint) override {
        return std::make_unique<Stream>(net_, net_.connect(endpoint, wake_));
    }
    const std::string& password() const override { return password_; }
    const std::vector<std::string>& dropped_filters() const override { return dropped_filters_; }
    std::unique_ptr<gateway::link::ScramLogin> begin_scram(ScramMechanism /*mechanism*/,
                                                           std::string_view /*user*/) override {
        return nullptr;
    }
    std::uint64_t wall_ms() const override { return net_.time_.clock.wall_ms(); }
    sedge::mqtt::Moment age_clocks() const override { return {.wall_ms = wall_ms()}; }

  private:
    FarNet& net_;
    const std::function<void()> wake_;
    const std::vector<std::string> dropped_filters_;
    const std::string password_;
};

// A server's handler refers to its peer.
FarNet::~FarNet() {
    for (const Shared& each : connections_) *each->peer = {};
}

std::unique_ptr<gateway::link::FarWorld> FarNet::make_world(std::function<void()> wake,
                                                            std::vector<std::string> dropped_filters) {
    return std::make_unique<World>(*this, std::move(wake), std::move(dropped_filters));
}

FarNet::Shared FarNet::connect(const std::string& endpoint, std::function<void()> wake) {
    auto connection =
        std::make_shared<Connection>(Connection{std::make_shared<FarPeer>(FarPeer{endpoint}), std::move(wake)});
    connection->is_dead = time_.clock.now_us() < down_until_us_;
    connection->arrival_us[Line::up] = time_.clock.now_us() + shape_.round_trip_us;
    connection->peer->send = [this, connection](Buffer bytes) {
        if (!bytes.empty() && time_.random.per_mille(garbled_per_mille_))
            bytes[time_.random.index(bytes.size())] =
                static_cast<std::byte>(time_.random.one_in(2) ? 0xFF : time_.random.below(256));
        if (!connection->peer->is_closed) carry(connection, Line::down, std::move(bytes));
    };
    connection->peer->close = [this, connection] {
        connection->peer->is_closed = true;
        // A reset may overtake what was written before it.
        const std::uint64_t soonest_us = time_.clock.now_us() + shape_.round_trip_us / 2;
        time_.events.schedule(
            time_.random.one_in(2) ? soonest_us : std::max(soonest_us, connection->arrival_us[Line::down] + 1),
            [connection] {
                if (!connection->is_dead) end(*connection);
            });
    };
    accept_(connection->peer);
    return connections_.emplace_back(connection);
}

void FarNet::carry(const Shared& connection, Line::Direction direction, Buffer bytes) {
    for (ByteView rest = bytes; !rest.empty() && !connection->is_dead;) {
        const ByteView part =
            rest.first(std::min<std::size_t>(rest.size(), time_.random.one_in(8) ? 1 + time_.random.index(40) : 4'000));
        rest = rest.subspan(part.size());
        std::uint64_t& busy_us = busy_until_us_.at(direction);
        busy_us = std::max(busy_us, time_.clock.now_us()) + part.size() * 1'000'000 / shape_.bytes_per_second;
        std::uint64_t& arrival_us = connection->arrival_us.at(direction);
        arrival_us = std::max(arrival_us + 1, busy_us + shape_.round_trip_us / 2);
        time_.events.schedule(arrival_us, [connection, direction, arrived = Buffer(part.begin(), part.end())] {
            if (connection->is_dead) return;
            connection->moved_bytes += arrived.size();
            if (direction == Line::up)
                return connection->peer->is_closed ? void() : connection->peer->on_bytes(arrived);
            connection->inbox.insert(connection->inbox.end(), arrived.begin(), arrived.end());
            if (connection->wake) connection->wake();
        });
    }
}

void FarNet::end(Connection& connection) {
    connection.is_dead = connection.has_ended = connection.peer->is_closed = true;
    if (connection.wake) connection.wake();
}

bool FarNet::is_idle() const {
    const auto is_open = [](const Shared& each) { return each->wake && !each->is_dead; };
    const auto is_busy = [&](const Shared& each) {
        const std::uint64_t response_us = each->arrival_us[Line::down];
        return is_open(each) && (response_us < each->arrival_us[Line::up] || response_us >= time_.clock.now_us());
    };
    return std::ranges::any_of(connections_, is_open) && std::ranges::none_of(connections_, is_busy);
}

void FarNet::go_down(std::uint64_t duration_us) {
    time_.note("the line is silent for " + std::to_string(duration_us / 1'000) + " ms");
    time_.mark("silent lines");
    down_until_us_ = time_.clock.now_us() + duration_us;
    for (const Shared& each : connections_) each->is_dead = true;
}

void FarNet::reset_connections(const std::string& endpoint) {
    time_.note("connections are reset " + endpoint);
    for (const Shared& each : connections_) {
        if (endpoint.empty() || each->peer->endpoint == endpoint) end(*each);
    }
}

void FarNet::stall_one() {
    std::vector<Connection*> open;
    for (const Shared& each : connections_) {
        if (each->wake && !each->is_dead) open.push_back(each.get());
    }
    if (open.empty()) return;
    time_.note("one connection falls silent");
    open[time_.random.index(open.size())]->is_dead = true;
}

}  // namespace sedge::sim
