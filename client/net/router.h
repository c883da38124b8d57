// The nodes that a client is connected to, and which of them gets a request. Internal to libsedge; used on the connection's thread only.
//
// One node is home: any that answers will do, since every node sends on what it cannot answer itself. Requests for a partition go straight to
// the node that answers them, once the mesh has told which that is and a link to it stands; until then, when the link breaks, and when the
// address cannot be reached from here, they go through home. So going direct saves a hop, and nothing ever waits for it.
//
// An address that the mesh told of may belong to somebody else in the network of this client, even to another mesh (127.0.0.1 behind a forwarded
// port): no request goes there before the node has said that it is the right one.
//
// The mesh is asked again when an answer says that a leader has moved; when a node is quiet (then another one is asked, and who is called dead
// is left at once); and every few seconds, since a node that no longer leads sends requests on without a word, and topics grow. An idle
// client asks too, less often: the nodes that it knows may all be removed in time.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>
#include <zmq.hpp>

#include "client/net/address_book.h"
#include "client/net/channel.h"
#include "client/connect_options.h"
#include "client/net/connection.h"
#include "client/net/mesh_map.h"
#include "client/net/refusals.h"

namespace sedge {

class Router {
  public:
    // Its own requests take their ids from `next_id`, as all others do.
    Router(const ConnectOptions& options, std::atomic<std::uint64_t>& next_id);

    void add(OutgoingRequest request) { waiting_.push_back(std::move(request)); }
    // Hands over the answers that are there, up to 256 of each link, and fails what has none in time. True if there were any. Callbacks may take
    // long, but what had come by `now_ms` is not late.
    bool take_answers(std::uint64_t now_ms);
    // One round of everything else; true if there may be more to do at once.
    bool turn(std::uint64_t now_ms);
    // Writes what can leave; true if anything did.
    bool write_waiting(std::uint64_t now_ms);
    // When turn() has something to do though nothing arrives.
    std::uint64_t wake_at_ms(std::uint64_t now_ms) const;
    void add_poll_items(std::vector<zmq_pollitem_t>& items);
    // Fails all that is open. What was just written may still leave.
    void close(const std::string& why);

    // See Connection.
    void want(std::string_view topic);
    bool is_missing(std::string_view topic) const { return map_.is_missing(topic); }
    TopicShape shape_of(std::string_view topic);
    Connection::Route to_leader(std::string_view topic, PartitionIndex partition);
    Connection::Route to_nearest(std::string_view topic, PartitionIndex partition, const Labels& labels);
    std::uint64_t routes_version() const { return routes_version_; }
    bool has_quota() const { return has_quota_.load(std::memory_order_relaxed); }

  private:
    using ChannelPtr = std::unique_ptr<Channel>;

    ChannelPtr open(const std::string& address);
    bool keep_up(Channel& channel);
    void keep_home();
    void keep_direct();
    bool read(Channel& channel);
    void look_after(Channel& channel);
    void give_up_waiting();
    Status why_no_node() const;

    Connection::Route route_to(const MeshMap::Node* node);
    Channel* direct_to(const MeshMap::Node& node);
    Channel* channel_for(const Connection::Route& route);

    std::uint64_t ask_at_ms() const;
    void ask_mesh();
    void greet(Channel& channel);
    void on_greeted(Channel& channel, const HelloResponse& hello);
    Channel* whom_to_ask();
    void ask(Channel& channel, const RequestBody& request, Connection::Callback done);
    void review_home();
    void learn_nodes(Channel& channel);
    void on_metadata(const Reply& reply);

    const ConnectOptions options_;
    const Result<std::optional<ClientKeys>> keys_;
    std::atomic<std::uint64_t>& next_id_;
    zmq::context_t context_{1};
    AddressBook addresses_;
    HostNames names_;
    Refusals refusals_;
    MeshMap map_;
    std::string mesh_id_;       // empty: not known yet
    std::uint64_t now_ms_ = 0;  // of this turn

    std::vector<OutgoingRequest> waiting_;  // not yet written
    std::vector<OutgoingRequest> writing_;  // empty: keeps its memory
    ChannelPtr home_;
    std::uint64_t home_lasts_ms_;           // without a majority
    std::string next_home_;                 // if not empty: the next one, which can be reached
    std::uint64_t connect_at_ms_ = 0;       // the next attempt, when there is no home
    std::uint64_t attempt_ms_;              // how long one may take; more where links are slow
    std::string last_failure_;
    std::map<std::string, ChannelPtr, std::less<>> direct_;  // by address

    std::atomic<bool> has_quota_{false};  // read by any thread
    std::uint64_t routes_version_ = 1;
    std::uint64_t routes_again_ms_ = UINT64_MAX;  // an address that failed may be tried again
    std::uint64_t next_scan_ms_ = 0;              // of deadlines
    // About the mesh: when it was asked, when it answered, and when there was reason to ask again; and when a request was written.
    bool is_asking_ = false;
    std::uint64_t asked_ms_ = 0, learned_ms_ = 0, doubted_ms_ = 0, used_ms_ = 0;
    std::uint64_t listed_ms_ = 0;  // when a client that wants no topic last asked for the nodes
};

}  // namespace sedge
