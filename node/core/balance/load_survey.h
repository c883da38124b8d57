// Asks all living nodes how large their replicas are, and what they know of the retiring nodes. Responds to the same
// question of other nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "node/core/balance/load_messages.h"
#include "node/core/balance/move_starter.h"
#include "node/core/balance/retirement_keeper.h"
#include "node/core/base/tickets.h"
#include "node/core/log/retention/disk_use.h"
#include "node/core/planning/mesh_layout.h"
#include "node/core/topics/topic_proposer.h"

namespace sedge::node {

class LoadSurvey {
  public:
    struct Findings {
        std::map<NodeId, LoadReport> reports;  // this node's too
        std::vector<std::string> silent;       // the living nodes that did not report in time
        MeshSizes sizes;

        // The members that any reporter knows by this retiring name.
        std::vector<NodeId> ids_of(std::string_view name) const;
    };

    LoadSurvey(const BrokerOptions& options, const Lifecycle& lifecycle, const Catalogue& catalogue, Tickets& tickets,
               const Cluster& cluster, PeerSender& peers, const TopicProposer& topics,
               const RetirementKeeper& retirements, const MoveStarter& starter);

    // `then` runs in a later on_tick(), unless `*is_over` is true by then.
    void begin(Now now, bool wants_sizes, std::shared_ptr<const bool> is_over,
               std::function<void(Now, const Findings&)> then);
    // False if the message does not decode.
    bool on_question(Now now, const PeerEnvelope& envelope);
    bool on_report(const PeerEnvelope& envelope);
    void on_file_system(FileSystemSpace space) { file_system_ = space; }
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const;

  private:
    struct Pending {
        LoadQuestion question;
        std::shared_ptr<const bool> is_over;
        std::function<void(Now, const Findings&)> then;
        std::uint64_t deadline_ms = 0;
        std::uint64_t next_ms = 0;  // of the next questions
        std::map<NodeId, LoadReport> reports{};
    };

    std::vector<NodeId> awaited(const Pending& survey) const;
    void finish(Now now, Pending survey);
    LoadReport own_report(Now now, const LoadQuestion& question) const;
    void add_sizes(LoadReport& report) const;

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Tickets& tickets_;
    const Cluster& cluster_;
    PeerSender& peers_;
    const TopicProposer& topics_;
    const RetirementKeeper& retirements_;
    const MoveStarter& starter_;

    std::map<std::uint64_t, Pending> pending_;  // by ticket
    std::optional<FileSystemSpace> file_system_;
};

}  // namespace sedge::node
