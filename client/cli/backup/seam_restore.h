// Turns the seams in a backup's MQTT sessions into those that the restored sessions need to find their messages.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/cli/backup/manifest.h"
#include "schema/mqtt/session_record.h"

namespace sedge::cli::backup {

class SeamRestore {
  public:
    explicit SeamRestore(const Manifest& manifest) : manifest_(manifest) {}

    // Takes the seams' records in their log's order.
    void add(const mqtt::SessionKey& key, std::optional<ByteView> value);
    // Keys and values. `backup_ms` tells them from those of another backup.
    std::vector<std::pair<std::string, Buffer>> records(std::uint64_t backup_ms) const;
    // Makes each place in a former topic of the same name mean in the restored one what it meant in the backup's.
    void translate(mqtt::DeliveryState& delivery) const;

  private:
    struct Found {
        std::string node;
        mqtt::SessionBallot ballot;
        mqtt::Seam seam;
    };

    static void name_all_topics(mqtt::Seam& seam);
    void translate(mqtt::TopicOffsets& offsets) const;
    void translate(mqtt::InFlightMessage& message) const;

    const Manifest& manifest_;
    std::vector<Found> seams_;
};

}  // namespace sedge::cli::backup
