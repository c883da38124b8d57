// Lists the node's topics, and finds those that a request names by their ids.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "node/gateway/kafka/session/kafka_call.h"

namespace sedge::gateway::kafka {

// The field "id". All zeros mean that the topic is given by its name.
TopicId read_topic_id(const KafkaFields& topic);
void write_topic_id(KafkaWriter& out, const TopicId& id);

// Calls `visit` for each topic that the user may see, and then `then`, with the node's error if the list is incomplete.
void list_topics(KafkaCall& call, std::function<void(const TopicInfo&)> visit, std::function<void(const Status&)> then);

// Kafka's names. An id that the node does not know has an empty one.
struct NamesById {
    std::map<TopicId, std::string> names{};
    Status status{};  // of the lookup; after an error, an empty name says nothing
};

// Resolves the ids of the elements of the request's array `field`. The call holds the result. A topic may have been
// deleted, so the caller compares its id with that in the node's response.
void resolve_topic_ids(KafkaCall& call, ArrayField field, std::function<void(const NamesById&)> then);

}  // namespace sedge::gateway::kafka
