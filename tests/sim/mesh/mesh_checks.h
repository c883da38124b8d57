// What must hold in a simulated mesh at each step, and at the end.
#pragma once

#include "tests/sim/mesh/mesh_state.h"

namespace sedge::sim {

class MeshScaling;
class MeshUsers;

class MeshChecks {
  public:
    MeshChecks(MeshState& world, MeshScaling& scaling, MeshUsers& user_checks)
        : world_(world), scaling_(scaling), user_checks_(user_checks) {}

    void observe_idle_traffic(node::PeerKind kind);
    bool may_forget(const node::RegisterKey& key, const node::RegisterValue& value) const;
    void check_forgetting();
    std::optional<Buffer> payload_with_forgetting_bug(const node::PeerEnvelope& envelope) const;
    void make_budgets();
    void check_log_start(std::size_t index, const node::JournalEntry& entry);
    void on_written(std::size_t index, const node::JournalEntry& entry);
    void on_stored(std::size_t index, const node::JournalEntry& entry);
    void check_leaders(MeshNode& node);
    void check_feature_level(std::string_view what) const;
    void check_promise(const MeshNode& node, const MeshClient& client, const Buffer& answer);
    bool is_healthy(std::string& why);
    bool is_healthy(const MeshTopic& topic, std::string& why) const;
    void check_stream_costs() const;
    void check_end();
    std::optional<TopicId> topic_of(const std::string& topic, std::uint32_t partition, std::uint64_t offset,
                                    const std::string& value) const;
    std::map<TopicId, Epoch> leading_epochs(const std::string& topic, std::uint32_t partition) const;
    std::string view_of_all();

  private:
    void observe_forgetting(const node::JournalEntry& entry);
    void check_purge(const MeshPurger::Target& target, Offset start);
    void check_retention(const MeshNode& node, const MeshTopic& topic, const node::JournalEntry& entry);
    void note_change(const MeshNode& node, const node::Broker::PartitionView& view);
    bool streams_deliver(std::string& why);
    bool has_its_voters(std::string& why) const;
    std::string voters_text() const;

    MeshState& world_;
    MeshScaling& scaling_;
    MeshUsers& user_checks_;
    std::vector<node::Broker::PartitionView> views_;  // of check_leaders()
    std::map<std::pair<PartitionId, std::uint32_t>, std::pair<std::uint64_t, std::uint64_t>>
        leaders_;  // by epoch: node, start
    std::map<std::string, std::string> shown_;
};

}  // namespace sedge::sim
