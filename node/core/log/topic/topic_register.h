// The register of a topic's name: what is agreed about the topic of that name. A deleted topic is a value that says so, so that no old
// rumour brings it back (docs/design/replication.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "node/core/log/catalogue.h"
#include "node/core/consensus/registers.h"

namespace sedge::node {

struct TopicRegister {
    bool deleted = false;
    TopicDescription topic;
    bool operator==(const TopicRegister&) const = default;
};

// Makes a topic of a name that is free; nullopt: the register stays as it is. `at_first` is what the first attempt of this very change found: one
// that was thought to have failed may have made the topic, and others may have deleted it and used the name since. Then it must not come back.
std::optional<TopicRegister> make_topic(const std::optional<TopicRegister>& current, const std::optional<TopicRegister>& at_first,
                                        const TopicRegister& wanted);

RegisterKey topic_key(std::string_view name);
RegisterKey partition_key(const PartitionId& partition);
// What a key is about; nullopt if it is neither.
bool is_topic_key(std::string_view key);
std::optional<PartitionId> partition_of_register(std::string_view key);

RegisterValue encode_topic_register(const TopicRegister& value);
std::optional<TopicRegister> decode_topic_register(ByteView bytes);

}  // namespace sedge::node
