#include "node/gateway/kafka/apis/admin_entries.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/gateway/kafka/apis/offsets_topic.h"
#include "node/gateway/kafka/kafka_limits.h"

namespace sedge::gateway::kafka {
namespace {

constexpr std::size_t kAdminEntryBytes = 2U << 10;  // about, with a topic's settings and their response

}  // namespace

void AdminEntry::fail(KafkaError code, std::string text) {
    error = code;
    message = std::move(text);
    done();
}

void AdminEntry::conclude(const Reply& reply) {
    if (const auto* const response = std::get_if<TopicResponse>(&reply.body)) {
        const TopicInfo& topic = response->topic;
        id = topic.id;
        settings = topic.config;
        partitions = topic.partitions.size();
        replicas = topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size();
    }
    conclude(reply.status());
}

void serve_admin_entries(KafkaCall& call, ArrayField field, bool only_validates,
                         std::function<void(KafkaCall&, AdminEntry&, bool only_validates)> step,
                         void (*write)(const KafkaCall&, KafkaWriter&, const AdminEntry&),
                         std::optional<ArrayField> response_field) {
    auto& entries = call.hold(std::vector<AdminEntry>());
    for (const KafkaFields& fields : call.request().items(field)) entries.push_back({fields, fields.text("name")});
    call.account(std::min(entries.size(), kafka_limits::kMaxAdminEntries) * kAdminEntryBytes);
    const auto begin = [&call, &entries, step = std::move(step), only_validates](std::size_t index,
                                                                                 const KafkaCall::Task& done) {
        entries[index].done = done;
        if (index < kafka_limits::kMaxAdminEntries) return step(call, entries[index], only_validates);
        entries[index].fail(KafkaError::invalid_request, "a request names at most 10,000 resources");
    };
    call.for_each(entries.size(), begin, [&call, &entries, name = response_field.value_or(field), write] {
        call.respond([&](KafkaWriter& out) {
            out.array(name, entries, [&](KafkaWriter& item, const AdminEntry& entry) { write(call, item, entry); });
        });
    });
}

void with_topic(KafkaCall& call, AdminEntry& entry, std::optional<Operation> operation,
                std::function<void(const TopicInfo&)> then) {
    if (const Status status = check_topic_name(entry.name); !status.ok()) return entry.conclude(status);
    call.send(DescribeTopicRequest{native_topic_name(entry.name), operation},
              [&entry, then = std::move(then)](const Reply& reply) {
                  const auto* const response = std::get_if<TopicResponse>(&reply.body);
                  response == nullptr ? entry.conclude(reply) : then(response->topic);
              });
}

}  // namespace sedge::gateway::kafka
