// An administrative request names topics or other resources, each of which succeeds or fails by itself.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "node/gateway/kafka/session/kafka_call.h"

namespace sedge::gateway::kafka {

struct AdminEntry {
    KafkaFields fields;
    std::string_view name;
    KafkaCall::Task done{};
    KafkaError error = KafkaError::none;
    std::string message{};
    Settings settings{};  // native ones: to be set, or as the node has described them
    TopicId id{};
    std::size_t partitions = 0;
    std::size_t replicas = 0;

    bool is_ok() const { return error == KafkaError::none; }
    // Each of these calls `done`.
    void fail(KafkaError code, std::string text);
    void conclude(const Status& status) { fail(topic_error(status), status.message); }
    void conclude(const Reply& reply);
};

// Serves the elements of the request's array `field`, and responds with an array of that name, or of `response_field`.
void serve_admin_entries(KafkaCall& call, ArrayField field, bool only_validates,
                         std::function<void(KafkaCall&, AdminEntry&, bool only_validates)> step,
                         void (*write)(const KafkaCall&, KafkaWriter&, const AdminEntry&),
                         std::optional<ArrayField> response_field = {});

// Runs `then` with the entry's topic, or concludes the entry with the reason why not.
void with_topic(KafkaCall& call, AdminEntry& entry, std::optional<Operation> operation,
                std::function<void(const TopicInfo&)> then);

}  // namespace sedge::gateway::kafka
