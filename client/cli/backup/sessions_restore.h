// Turns the log of a backup's MQTT sessions into the records that a restore appends to the mesh's. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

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
    // `backup_ms` tells the seams from those of another backup.
    void for_each_record(std::uint64_t backup_ms, const OnRecord& on_record) const;
    // The client ids and the shares that have a place in some log here, and a newer session in `present`.
    std::set<std::string> queues_outranked_by(const SessionsRestore& present) const;

  private:
    mqtt::SessionRows rows_;
    mqtt::LayoutLog layouts_;  // only to leave out the void seams: the restored mesh makes its own layout
    SeamRestore seams_;
};

}  // namespace sedge::cli::backup
