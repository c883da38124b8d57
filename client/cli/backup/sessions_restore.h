// Turns the log of a backup's MQTT sessions into the records that a restore appends to the mesh's. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "client/cli/backup/seam_restore.h"
#include "schema/mqtt/layout_record.h"
#include "schema/mqtt/session_rows.h"
#include "schema/record_batch.h"

namespace sedge::cli::backup {

class SessionsRestore {
  public:
    using OnRecord = std::function<void(const std::string& key, const Buffer& value)>;

    explicit SessionsRestore(const Manifest& manifest) : seams_(manifest) {}

    // Takes the records in their log's order.
    void add(const RecordView& record);
    // Leaves out the sessions whose users are not among `users`, except those of the `restored` ones. Returns their
    // client ids.
    std::set<std::string> drop_orphans(const UserIds& users, const std::set<std::string>& restored = {});
    // Where `present` still has one of these sessions for the same user, and that user is no longer among `users`,
    // takes it out of `present`. Returns the keys of its records, which would outrank the restored one.
    std::vector<std::string> displace_orphans(SessionsRestore& present, const UserIds& users) const;
    // For the mesh of the backup, which has published or dropped these wills already, or still has them.
    void drop_wills() { has_wills_ = false; }
    // `backup_ms` tells the seams from those of another backup.
    void for_each_record(std::uint64_t backup_ms, const OnRecord& on_record) const;
    // The client ids and the shares that have a place in some log here, and a newer session in `present`.
    std::set<std::string> queues_outranked_by(const SessionsRestore& present) const;

  private:
    mqtt::SessionRows rows_;
    mqtt::LayoutLog layouts_;  // only to leave out the void seams: the restored mesh makes its own layout
    SeamRestore seams_;
    bool has_wills_ = true;
};

}  // namespace sedge::cli::backup
