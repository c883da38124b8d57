#include "node/gateway/kafka/apis/topic_lookup.h"

#include <algorithm>
#include <utility>

#include "node/gateway/kafka/apis/offsets_topic.h"

namespace sedge::gateway::kafka {
namespace {

struct TopicListing {
    std::function<void(const TopicInfo&)> visit;
    std::function<void(const Status&)> then;
    std::string after{};
};

void list_next_page(KafkaCall& call, TopicListing& listing) {
    call.send(MetadataRequest{{}, listing.after}, [&call, &listing](const Reply& reply) {
        const auto* const page = std::get_if<MetadataResponse>(&reply.body);
        if (page == nullptr) return listing.then(reply.status());
        for (const TopicInfo& topic : page->topics) {
            if (topic.name == kOffsetsTopic) continue;  // a native topic, which the name of the groups' topic hides
            call.policy().topic_names->add(topic.id, kafka_topic_name(topic.name));
            listing.visit(topic);
        }
        if (!page->more || page->topics.empty()) return listing.then({});
        listing.after = page->topics.back().name;
        list_next_page(call, listing);
    });
}

}  // namespace

TopicId read_topic_id(const KafkaFields& topic) {
    TopicId id;
    std::ranges::copy(topic.bytes("id"), std::as_writable_bytes(std::span(id.bytes)).begin());
    return id;
}

void write_topic_id(KafkaWriter& out, const TopicId& id) { out.bytes("id", std::as_bytes(std::span(id.bytes))); }

void list_topics(KafkaCall& call, std::function<void(const TopicInfo&)> visit,
                 std::function<void(const Status&)> then) {
    list_next_page(call, call.hold(TopicListing{std::move(visit), std::move(then)}));
}

void resolve_topic_ids(KafkaCall& call, ArrayField field, std::function<void(const NamesById&)> then) {
    NamesById& found = call.hold(NamesById{});
    bool is_complete = true;
    for (const KafkaFields& topic : call.request().items(field)) {
        const TopicId id = read_topic_id(topic);
        const std::string& name = found.names[id] = call.policy().topic_names->find(id);
        is_complete = is_complete && (!name.empty() || id == TopicId{});
        call.account(sizeof(*found.names.begin()) + name.size());
    }
    if (is_complete) return then(found);
    list_topics(
        call,
        [&found](const TopicInfo& topic) {
            const auto wanted = found.names.find(topic.id);
            if (wanted != found.names.end()) wanted->second = kafka_topic_name(topic.name);
        },
        [&found, then = std::move(then)](const Status& status) {
            found.status = status;
            then(found);
        });
}

}  // namespace sedge::gateway::kafka
