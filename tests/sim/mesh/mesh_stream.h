// The stream ports of a simulated mesh. A connection delivers in order, like TCP, but independently of the peer lane:
// either lane may overtake the other. Ports get blocked, subscriptions vanish, and each subscriber has its own losses.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "tests/sim/event_queue.h"
#include "tests/sim/mesh/mesh_node.h"
#include "tests/sim/random.h"
#include "tests/sim/virtual_clock.h"

namespace sedge::sim {

class MeshStream {
  public:
    using Link = std::pair<std::size_t, std::size_t>;  // the places of the publisher and the subscriber

    // The rest of the simulated world.
    struct World {
        std::function<MeshNode*(std::size_t place)> running_node;  // nullptr: no process runs there
        std::function<bool(const Link&)> is_cut;
        std::function<bool(const Link&)> loses_message;
        std::function<void(std::string_view)> mark;
        std::function<void(const std::string&)> note;
    };

    MeshStream(const MeshOptions& options, std::size_t nodes, const VirtualClock& clock, EventQueue& events,
               World world);

    void on_start(std::size_t place);
    void on_end(std::size_t place);
    void carry_out(std::size_t place, node::StreamEffect effect);
    // The delay of a message with chunks on the peer lane, which would otherwise take `delay_us`.
    std::uint64_t delay_on_peer_lane(const Link& link, std::uint64_t delay_us);

    // --- Faults ---
    void break_something();
    void delay_a_lane();
    void end_faults();

  private:
    struct Connection {
        Link link;
        node::NodeId leader;
        std::uint64_t subscriber_nonce = 0;
        std::uint64_t publisher_nonce = 0;  // 0: not connected
        std::set<Buffer> topics;
        bool has_topics = true;        // false: the publisher has lost them, and nobody has noticed
        std::uint64_t generation = 0;  // counts disconnects, which discard what is on its way
        std::uint64_t busy_until_us = 0;
    };
    struct LaneTimes {
        std::uint64_t extra_delay_us = 0;
        std::uint64_t last_arrival_us = 0;
    };

    void subscribe(std::size_t place, const node::Subscribe& effect);
    void publish(std::size_t place, const node::Publish& effect);
    void deliver(std::uint64_t id, Connection& connection, Frames frames);
    void connect_later(std::uint64_t id, std::uint64_t delay_us);
    void connect(std::uint64_t id);
    void disconnect(Connection& connection);
    void notify(std::size_t place, Buffer topic, bool is_subscribed);
    void acknowledge_falsely(const Connection& connection, const node::Publish& effect);
    MeshNode* process(std::size_t place, std::uint64_t nonce) const;
    bool passes(const Link& link) const;

    void block_port();
    void lose_subscription();
    void lose_publications();
    void subscribe_as_stranger();
    std::set<Link> links_of_one_publisher();
    void later(std::uint64_t delay_us, EventQueue::Action action);

    const MeshOptions& options_;
    const std::size_t nodes_;
    const VirtualClock& clock_;
    EventQueue& events_;
    const World world_;
    Random random_;
    std::map<std::uint64_t, Connection> connections_;
    std::uint64_t last_connection_ = 0;
    std::set<std::size_t> unbound_;
    std::set<Link> blocked_;
    std::map<Link, std::uint64_t> loss_per_mille_;
    std::map<Link, LaneTimes> stream_lane_, peer_lane_;
    bool is_calm_ = false;
};

}  // namespace sedge::sim
