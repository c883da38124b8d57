// Turns the log of a backup's MQTT sessions into the records that a restore appends to the mesh's. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "client/cli/backup/seam_restore.h"
#include "client/cli/backup/session_users.h"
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
    // The client ids of the sessions with that verdict.
    std::set<std::string> clients_with(SessionUsers::Verdict verdict, const SessionUsers& users) const;
    // Leaves out the sessions whose names now belong to other users, or to none.
    void drop_orphans(const SessionUsers& users);
    // Where `present` still has one of these sessions for the same user, and that user is no longer among `users`,
    // takes it out of `present`. Returns the keys of its records, which would outrank the restored one.
    std::vector<std::string> displace_orphans(SessionsRestore& present, const UserIds& users) const;
    // Leaves out the wills of the clients that the mesh has seen: it has published or dropped those, or still has them.
    // The backup's own mesh has seen all.
    void drop_wills(const SessionsRestore& present, bool is_own_mesh);
    // `backup_ms` tells the seams from those of another backup.
    void for_each_record(std::uint64_t backup_ms, const OnRecord& on_record) const;
    // The client ids and the shares that have a place in some log here, and a newer session in `present`.
    std::set<std::string> queues_outranked_by(const SessionsRestore& present) const;

  private:
    mqtt::SessionRows rows_;
    mqtt::LayoutLog layouts_;  // only to leave out the void seams: the restored mesh makes its own layout
    SeamRestore seams_;
    std::set<std::string> visitors_;  // the ids of sessions, as are the following
    std::set<std::string> without_will_;
};

}  // namespace sedge::cli::backup
