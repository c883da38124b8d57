// The reader of each partition of a topic that has read least, gathered from the readers of several kinds. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "node/core/log/catalogue.h"
#include "schema/links.h"
#include "schema/losses.h"
#include "schema/mqtt/session_record.h"

namespace sedge::node {

struct ReaderPosition {
    Offset next;
    // For health: who it is, and how to release the records. Empty for a reader that is known to be reading.
    std::string name{}, remedy{};
};

class SlowestReaders {
  public:
    explicit SlowestReaders(const TopicDescription& topic)
        : name_(topic.name), id_(topic.id), partitions_(topic.partitions), ancestors_(topic.config.ancestors) {}

    void add_groups(const SlowestGroupsResponse& groups);
    // Of a link that pushes the topic. One that has not told how far it is with a partition needs all of that.
    void add_link(const std::string& link, const LinkStatus& status);
    // A session of a client, or a slot of a shared subscription.
    void add_session(const std::string& name, const std::string& remedy, const mqtt::StoredSession& session);
    // Some kind of reader could not be asked, so nothing may go.
    void add_unknown() { add_to_all({}); }

    const std::string& topic() const { return name_; }
    // nullopt if nobody reads it.
    std::optional<ReaderPosition> of(PartitionIndex partition) const;

  private:
    void add(PartitionIndex partition, const ReaderPosition& reader);
    void add_to_all(const ReaderPosition& reader);

    std::string name_;
    TopicId id_;
    std::uint32_t partitions_;
    TopicAncestors ancestors_;
    std::map<PartitionIndex, ReaderPosition> slowest_;
};

}  // namespace sedge::node
