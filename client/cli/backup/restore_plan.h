// Decides what a restore will do, and finds every reason to refuse it. Nothing here changes the mesh.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/cli/backup/commands.h"
#include "client/cli/backup/directory.h"
#include "client/cli/backup/mesh_calls.h"
#include "client/cli/backup/report.h"

namespace sedge::cli::backup {

struct TopicPlan {
    enum class Stage : std::uint8_t {
        missing,
        empty,     // it exists, and has no records
        begun,     // an earlier run has given it restoring_config()
        finished,  // by an earlier run that left other topics unfinished
    };

    std::size_t copy = 0;
    Stage stage = Stage::missing;
    TopicId id{};  // in the mesh, once the topic exists
    std::uint32_t replicas = 1;
    TopicConfig config{};         // for when the topic is restored
    std::string restored_from{};  // empty: links and MQTT sessions take it for a new topic
    bool must_grow = false;
};

struct RestorePlan {
    std::vector<TopicPlan> topics;
    std::vector<TopicPlan> mqtt_state;  // merged into what the mesh has
    std::vector<UserInfo> users;        // as they are to become; without the permissions that the mesh has already
    std::vector<std::string> returning_users{};  // those of them that the mesh lacks, or that gain a permission
};

// The settings of a topic while it is restored: nothing expires or is compacted, every batch fits, and an
// acknowledgement survives a power cut. Its retention_bytes, far above any disk, is derived from the copy, and so marks
// the unfinished restore.
TopicConfig restoring_config(const Manifest& manifest, std::size_t copy);

// Empty if the key is not set.
std::string setting_of(const TopicConfig& config, std::string_view key);

// The copy's committed offsets, by group.
std::map<std::string, std::vector<CommittedOffset>> group_offsets_of(const TopicCopy& copy);

// The copies that the arguments name, by index and in the order of their topics' names.
Result<std::vector<std::size_t>> select_copies(const Manifest& manifest, const Arguments& arguments, Report& report);

// Gives the selected copies the names that `as` makes of theirs, and leaves out MQTT's state.
Status rename_copies(Manifest& manifest, std::vector<std::size_t>& copies, std::string_view as);

class RestorePlanner {
  public:
    RestorePlanner(const Arguments& arguments, const Directory& directory, const Manifest& manifest, Admin& admin,
                   MeshCalls& mesh, Report& report)
        : arguments_(arguments),
          directory_(directory),
          manifest_(manifest),
          admin_(admin),
          mesh_(mesh),
          report_(report) {}

    Result<RestorePlan> plan(const std::vector<std::size_t>& copies, const ClusterInfoResponse& cluster);
    // Refuses if retention would at once delete records that the backup has gathered over several runs.
    Status check_retention(const TopicPlan& topic, std::uint64_t largest_batch_bytes) const;

  private:
    Result<std::vector<TopicPlan>> plan_topics(const std::vector<std::size_t>& copies, std::uint32_t nodes);
    Status find_stage(TopicPlan& topic, const TopicInfo& existing, bool is_resumed);
    Status choose_replicas(TopicPlan& topic, std::uint32_t nodes);
    Status choose_config(TopicPlan& topic);
    void name_ancestors(TopicPlan& topic);
    Status check_groups(const std::vector<TopicPlan>& topics);
    Status plan_users(RestorePlan& plan);

    const Arguments& arguments_;
    const Directory& directory_;
    const Manifest& manifest_;
    Admin& admin_;
    MeshCalls& mesh_;
    Report& report_;
};

}  // namespace sedge::cli::backup
