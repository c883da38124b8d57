// The plain sockets that the mesh stores: their register, and the requests that change it. The sockets themselves are
// a gateway, node/gateway/plain_sockets/.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "node/core/base/part.h"
#include "node/core/cluster/register_editor.h"
#include "node/core/cluster/stored_register.h"
#include "node/core/journal/write_queue.h"
#include "node/core/plain_sockets/zmq_placement.h"
#include "node/core/plain_sockets/zmq_survey.h"

namespace sedge::node {

class ZmqEntries final : public Part, public ProblemSource, public ZmqBoard {
  public:
    ZmqEntries(const CoreContext& context, Responder& responder, WriteQueue& writes, Cluster& cluster,
               const VoterManager& voters, RegisterLookups& lookups, Forwarder& forwarder);

    void on_start(const Startup& startup) override { load(startup.now); }
    // Again after a forced quorum.
    void load(Now now);
    void on_register(Now now, ByteView value);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;
    // The groups of the stored outputs that begin at this topic's start.
    std::vector<std::string> groups_reading(std::string_view topic) const;

    // zmq_no_node, zmq_not_resumed
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const AddZmqEntryRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                    const RestoreZmqEntryRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                    const ResumeZmqEntryRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                    const RemoveZmqEntryRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                    const ListZmqEntriesRequest& request) {
        survey_.on_list(now, from, correlation_id, request);
    }

    void use_check(Check check) override { check_ = std::move(check); }
    std::uint64_t version() const override { return placement_.version(); }
    const std::vector<AssignedEntry>& assigned() const override { return placement_.assigned(); }
    std::uint64_t lease_end_ms(std::uint64_t term) const override { return placement_.lease_end_ms(term); }
    void report(Now now, std::vector<ZmqEntryInfo> sockets) override;
    void begin_drain(Now now) override;
    bool is_drained() const override { return placement_.is_drained(); }

  private:
    using Edit = std::function<Status(ZmqRegister&)>;

    void apply(Now now, ByteView value);
    Status check_nodes(const ZmqDefinition& entry) const;
    void add(Now now, const ConnectionId& from, std::uint64_t correlation_id, const AddZmqEntryRequest& request,
             bool is_restore);
    void propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, Remark remark, Edit edit,
                 bool is_check = false);

    const BrokerOptions& options_;
    std::vector<Remark>& remarks_;
    Responder& responder_;
    WriteQueue& writes_;
    Cluster& cluster_;
    Check check_ = [](const ZmqDefinition& entry, const std::vector<ZmqDefinition>&) { return entry; };
    ZmqRegister value_;
    std::vector<ZmqEntryInfo> sockets_;  // this node's
    StoredRegister stored_;
    RegisterEditor editor_;
    ZmqPlacement placement_;
    ZmqSurvey survey_;
};

}  // namespace sedge::node
