// Serves fetch_many. The parts that another node leads go there as one fetch_many for each leader. For the others this
// class waits by itself, and has FetchService read those that have records.
//
// A request first waits, then collects. The wait ends with records or an error in any part, with any leader's response,
// or at the deadline. The leaders that still wait are then told to respond, so no wait outlives the response.
//
// Invariants:
//  - Each request gets one response, and counts as one waiting request on its client's account until then.
//  - The batches that a request holds are charged to that account.
//  - The permissions are checked again before the response leaves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/keys/link_cycles.h"
#include "node/core/requests/fetch/fetch_service.h"
#include "node/core/requests/forwarding/request_router.h"
#include "node/core/requests/many/gathered_fetch.h"
#include "node/core/requests/many/partition_watches.h"
#include "node/core/requests/many/parts.h"

namespace sedge::node {

class FetchManyService final : public PartListener, public HighWatermarkListener, public TopicListener, public Part {
  public:
    // The parts of all unanswered requests; each takes about 300 bytes.
    static constexpr std::size_t kMaxParts = 100'000, kMaxPartsPerClient = 2 * limits::kMaxPartsPerRequest;

    FetchManyService(const CoreContext& context, Responder& responder, Authorizer& authorizer, Forwarder& forwarder,
                     const RequestRouter& router, FetchService& fetch, LinkCycles& cycles);

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const FetchManyRequest& request);
    // Continues the requests that the calls below have marked. Once in each loop iteration, so that records which are
    // committed together leave in one response. Also passes the call on to FetchService.
    void resume(Now now);
    std::uint64_t next_tick_ms() const override;

    void on_part(std::uint64_t correlation_id, const ResponseBody& response) override;
    void on_encoded_part(Send response) override;
    // Also passes the call on to FetchService.
    void on_high_watermark(Now now, Partition& partition) override;
    void on_topic_deleted(Topic& topic) override;
    void on_revoked(const std::set<Principal>& principals);
    void begin_shutdown();
    // A client may wait for longer than kMaxFetchWaitMs while it has a watch_topics, which shows that it is still
    // there.
    void begin_watch(const ConnectionId& client) { watchers_.insert(client); }
    void end_watch(const ConnectionId& client) { watchers_.erase(watchers_.find(client)); }

    std::size_t waiting_fetches() const { return gatherings_.size(); }

  private:
    using Place = GatheredFetch::Place;
    // The parts that one other node leads.
    struct RemoteParts {
        NodeId leader;
        std::vector<Place> places{};
        std::uint64_t ticket = 0;
        bool is_answered = false;
    };
    struct Gathering {
        std::uint64_t number = 0;
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        GatheredFetch parts;
        std::size_t max_bytes = 0;
        std::size_t share_bytes = 0;  // of max_bytes, for this node and for each other leader
        std::uint64_t deadline_ms = 0;
        std::uint64_t check_ms = 0;  // its entry in checks_
        bool is_waiting = true;
        bool must_respond = false;
        std::vector<RemoteParts> remote{};
        std::vector<Place> local{};
        std::vector<Place> unread{};             // local parts that have records
        std::map<Place, std::size_t> reading{};  // parts at FetchService, and the bytes that each may return
        std::size_t read_bytes = 0;
        std::size_t largest_batch_bytes = 0;
        std::size_t charged_bytes = 0;
        Buffer sequel{};  // the request for the time behind the deadline, if it has asked for more
    };
    struct Client {
        std::set<std::uint64_t> requests;
        std::size_t parts = 0;
    };

    Status admit(const ConnectionId& from, std::size_t parts);
    void distribute(Now now, Gathering& gathering, std::string_view direct_label);
    void ask_leaders(Now now, Gathering& gathering);
    // Notes the offsets of the local parts, and which have records. True if any has records or an error.
    bool survey(Now now, Gathering& gathering);
    void advance(Now now, Gathering& gathering);
    void watch(Now now, Gathering& gathering);
    void end_wait(Now now, Gathering& gathering);
    void read_within_share(Now now, Gathering& gathering);
    void read(Now now, Gathering& gathering, Place place, std::size_t max_bytes);
    void on_response(PartId id, ResponseBody response, std::vector<SharedBytes> body);
    void on_leader_response(Gathering& gathering, RemoteParts& remote, ResponseBody response,
                            const std::vector<SharedBytes>& body);
    // Rejects the parts that the client may not read. True if there are new ones.
    bool authorize(Gathering& gathering);
    void reject(Gathering& gathering, Place place, Status status);
    void force_response(std::uint64_t number);
    void finish(Now now, Gathering& gathering);
    void respond(Gathering& gathering);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    Responder& responder_;
    Authorizer& authorizer_;
    Forwarder& forwarder_;
    const RequestRouter& router_;
    FetchService& fetch_;
    LinkCycles& cycles_;

    Random random_;
    std::map<std::uint64_t, Gathering> gatherings_;  // by PartId::request
    std::map<ConnectionId, Client> clients_;
    std::multiset<ConnectionId> watchers_;
    std::size_t parts_ = 0;
    std::size_t cut_work_bytes_ = 0;  // in this loop iteration
    std::uint64_t next_number_ = 1;
    PartitionWatches watches_;
    std::set<std::pair<std::uint64_t, std::uint64_t>> checks_;  // (time, request) of those that wait
    std::set<std::uint64_t> marked_;
};

}  // namespace sedge::node
