// Merges a backup's MQTT sessions, retained messages and rules into a mesh, whose devices may be connected already.
// What the mesh has is newer, and stays.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "client/cli/backup/directory.h"
#include "client/cli/backup/mesh_calls.h"
#include "client/cli/backup/session_users.h"

namespace sedge::cli::backup {

bool is_mqtt_state(const TopicCopy& copy);

class MqttRestore {
  public:
    MqttRestore(const Directory& directory, const Manifest& manifest, Admin& admin, MeshCalls& mesh)
        : directory_(directory), manifest_(manifest), admin_(admin), mesh_(mesh) {}

    Status restore_rules();
    // Requires is_mqtt_state(), and that the topics of the messages are restored. `replicas` is for a missing topic.
    Status restore_state(std::size_t copy, std::uint32_t replicas, const std::vector<UserInfo>& restored_users);
    // For a restore of some topics: the retained messages whose records they have.
    Status restore_retained_of(const std::vector<std::size_t>& copies, std::uint32_t replicas);
    // The clients and shares that restore_state() has left as the mesh had them, so that they miss the backup's queue.
    const std::set<std::string>& kept_sessions() const { return kept_sessions_; }
    // The clients that restore_state() has left out, because their users are not in the mesh.
    const std::set<std::string>& orphans() const { return orphans_; }
    // The clients whose sessions go to whichever user has the name.
    const std::set<std::string>& matched_by_name() const { return matched_by_name_; }

  private:
    using Messages = std::map<std::string, Buffer, std::less<>>;

    Status create_if_missing(const PartitionAddress& to, std::uint32_t replicas);
    Status read_retained(std::size_t copy, bool with_ended, Messages& messages) const;
    Status read(std::size_t copy, const std::function<void(const RecordView&)>& on_record) const;
    Status append(const PartitionAddress& to, BatchBuilder& batch, std::optional<Offset> at);
    Status restore_sessions(std::size_t copy, const PartitionAddress& to, const std::vector<UserInfo>& restored_users);
    Result<SessionUsers> users_of_sessions(const std::vector<UserInfo>& restored, bool is_own_mesh);
    Status restore_retained(Messages messages, const PartitionAddress& to);
    // The value of kStoredInHeader for the mesh's topic of this name; empty if it has none.
    const std::string& place_in(std::string_view topic);
    void name_new_topic(RecordView& record);
    bool is_newer(const RecordView& present);

    const Directory& directory_;
    const Manifest& manifest_;
    Admin& admin_;
    MeshCalls& mesh_;
    std::map<std::string, std::string, std::less<>> places_;  // by topic; see kStoredInHeader
    std::set<std::string> kept_sessions_, orphans_, matched_by_name_;
};

}  // namespace sedge::cli::backup
