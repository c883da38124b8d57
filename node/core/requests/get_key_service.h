// Serves get_key for a whole topic. It asks the leader of every partition, because a key moves when its topic gains
// partitions, and because some clients choose partitions in their own way. schema/keys/key_order.h picks the result.
//
// Without an index, the key's own partition is searched first. The others then need only records that are not older.
//
// This node may have missed that the topic has grown, so it first asks the voters.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/core/keys/key_lookups.h"
#include "node/core/keys/stray_keys.h"
#include "node/core/requests/forwarding/request_router.h"
#include "node/core/topics/voter_lookups.h"

namespace sedge::node {

class GetKeyService final : public PartListener, public Part {
  public:
    GetKeyService(const CoreContext& context, Responder& responder, const Cluster& cluster, VoterLookups& voters,
                  Authorizer& authorizer, Forwarder& forwarder, const RequestRouter& router, KeyLookups& lookups,
                  StrayKeys& strays);

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const GetKeyRequest& request);
    // Asks further partitions for the requests that have had responses.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

    void on_part(std::uint64_t correlation_id, const ResponseBody& response) override;
    void on_encoded_part(Send response) override;

  private:
    struct Gathering {
        Now began;
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::string topic;
        TopicId topic_id;
        Buffer key;
        bool has_index = false;
        PartitionHistory counts;
        GetKeyResponse response{};
        std::vector<KeyRecord> rivals{};          // of the response's record
        std::optional<KeyRecord> last_by_time{};  // the result if a leader reports stray keys
        Status incomplete{};                      // of a search that has ended early
        std::uint32_t asked = 0;                  // partitions, counted from the key's own
        std::uint32_t answered = 0;
    };

    // A request that waits for the voters.
    struct Held {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::string topic;
        Buffer key;
    };

    void release(Now now, Held& held, const RegisterValue* newest);
    void reject(Held& held, Status status);
    void gather(Now now, Held& held, const TopicDescription& description, std::string_view grown_from);
    void ask_more(Now now, std::uint64_t number);
    void ask(Now now, std::uint64_t number, const ConnectionId& from, const GetKeyRequest& part);
    void take(Gathering& gathering, const GetKeyResponse& part);
    void finish(std::uint64_t number, Status status);

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    Responder& responder_;
    const Cluster& cluster_;
    VoterLookups& voters_;
    Authorizer& authorizer_;
    Forwarder& forwarder_;
    const RequestRouter& router_;
    KeyLookups& lookups_;
    StrayKeys& strays_;

    std::map<std::uint64_t, Gathering> gatherings_;  // by PartId::request
    std::vector<std::uint64_t> marked_;
    std::uint64_t next_number_ = 1;
};

}  // namespace sedge::node
