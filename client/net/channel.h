// A link to one node, and the requests that it has to answer. Internal to libsedge; used on the connection's thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>
#include <zmq.hpp>

#include "client/net/connection.h"
#include "client/net/link.h"
#include "client/net/never.h"
#include "schema/bytes.h"

namespace sedge {

// A request on its way out.
struct OutgoingRequest {
    std::uint64_t id = 0;
    std::size_t request_index = 0;  // in RequestBody
    Buffer header;
    SharedBytes payload;
    Connection::Route route;
    std::uint32_t timeout_ms = 0;
    std::uint32_t held_ms = 0;      // how long the node may keep it for a good reason: a fetch waits for records
    bool is_strict = false;         // fails after `timeout_ms`, however slow the link
    Connection::Callback done;      // empty: no answer is expected
    std::uint64_t give_up_ms = 0;   // when it waits for a node until then
    std::uint64_t ends_ms = kNever; // its time is over then, however late it was written
};

// Fails a request that has no answer. An empty `done` is left alone.
void fail_request(Connection::Callback& done, Status why, bool maybe_done);

class Channel {
  public:
    Channel(zmq::context_t& context, const std::string& address, std::shared_ptr<const HostLookup> lookup, bool ipv6, const std::optional<ClientKeys>& keys, std::uint64_t now_ms);

    // Takes what has become of the link.
    Link::State update(std::uint64_t now_ms);
    // When update() has something to do though nothing arrives.
    std::uint64_t update_at_ms() const { return link_.lookup() ? link_.lookup()->patience_ends_ms() : kNever; }
    // Counts as lost from here on.
    void abandon(const std::string& why) { link_.lose(why); }
    bool is_connected() const { return link_.state() == Link::State::connected; }
    bool is_lost() const { return link_.state() == Link::State::lost; }
    bool is_ready() const { return is_connected() && is_known; }
    std::string why_lost() const { return is_lost() ? link_.why_lost() : link_.lookup() ? "the name server does not answer" : "it does not answer"; }
    Refusal refusal() const { return link_.refusal(); }
    const std::string& address() const { return link_.address(); }

    // Its owner's: the name of the node that should be there, and whether it is known to be that.
    std::string node;
    bool is_known = false;
    std::uint64_t greet_again_ms = 0;

    // False: the link is lost, and the request is still the caller's.
    bool write(std::uint64_t now_ms, OutgoingRequest& request);

    struct Taken {
        std::size_t answers = 0;
        bool leader_moved = false;  // one of them says that another node leads now
    };
    // Hands over the answers that are there, `most` of them.
    Taken read(std::uint64_t now_ms, std::size_t most);

    // Fails what has no answer in time, unless it only waits for its turn on a slow link. False: the node has not said anything at all meanwhile.
    bool check_deadlines(std::uint64_t now_ms);
    // As of the last check_deadlines(): nothing was heard for a while, though something should have been.
    bool is_quiet() const { return is_quiet_; }
    // The same, though other responses may have come.
    bool is_late() const { return is_late_; }
    bool has_quota() const { return bytes_in_ != 0 || bytes_out_ != 0; }
    bool has_answered() const { return has_answered_; }
    bool has_open() const { return !written_.empty(); }
    std::uint64_t used_ms() const { return used_ms_; }
    std::uint64_t since_ms() const { return since_ms_; }

    // Fails everything that was written and not answered, in the order of writing: nobody knows whether it was done.
    void fail_open(const std::string& why);
    // What was just written may still leave when this ends.
    void linger(int milliseconds) { link_.linger(milliseconds); }
    void add_poll_items(std::vector<zmq_pollitem_t>& items);

  private:
    struct Written {
        std::size_t request_index = 0;
        std::uint64_t written_ms = 0;
        std::uint64_t expected_ms = 0;
        std::uint64_t deadline_ms = 0;
        bool is_strict = false;
        std::size_t payload_bytes = 0;  // with those of the requests before it that get no response
        Connection::Callback done;
    };
    bool is_on_its_way(const Written& request, std::uint64_t now_ms, std::uint64_t delay_ms) const;
    void learn_quotas(const HelloResponse& hello);
    std::uint64_t longest_quota_delay_ms() const;
    bool deliver(std::vector<zmq::message_t>& frames);

    Link link_;
    std::uint64_t since_ms_;     // when it was made
    std::uint64_t used_ms_;      // something was written
    std::uint64_t heard_ms_ = 0; // an answer of any kind
    std::uint64_t newest_answered_ms_ = 0;  // when the newest request that has its answer was written
    std::uint64_t bytes_in_ = 0, bytes_out_ = 0;  // the user's quotas, as of the last response to `hello`
    std::uint64_t newest_payload_id_ = 0;   // of a request with a batch
    std::size_t unanswered_bytes_ = 0;      // of payloads since the last request that gets a response
    bool is_late_ = false;
    bool is_quiet_ = false;
    bool has_answered_ = false;
    std::unordered_map<std::uint64_t, Written> written_;
    std::vector<zmq::message_t> frames_;
};

}  // namespace sedge
