// Records of the consumer groups' topic, as a new coordinator reads them.
#include <algorithm>

#include "node/core/access/consumer_protocol.h"
#include "node/core/groups/group_snapshot.h"
#include "node/core/groups/group_views.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    // The same bytes as a Kafka consumer's subscription and assignment.
    if (const auto topics = node::read_consumer_subscription(fuzz_bytes(data, size))) fuzz_require(topics->size() < size);
    if (const auto partitions = node::read_consumer_assignment(fuzz_bytes(data, size))) fuzz_require(partitions->size() < size);
    const auto is_hidden = [](std::string_view topic) { return topic.size() % 2 == 0; };
    Buffer subscription(fuzz_bytes(data, size).begin(), fuzz_bytes(data, size).end()), assignment = subscription;
    node::hide_in_subscription(subscription, is_hidden);
    node::hide_in_assignment(assignment, is_hidden);
    if (const auto topics = node::read_consumer_subscription(subscription)) fuzz_require(std::ranges::none_of(*topics, is_hidden));
    if (const auto partitions = node::read_consumer_assignment(assignment))
        fuzz_require(std::ranges::none_of(*partitions, is_hidden, [](const auto& each) -> std::string_view { return each.first; }));

    constexpr std::string_view kName = "group";
    const node::Catalogue catalogue;
    node::GroupStore store(catalogue, {});
    const bool makes_sense = store.apply(kName, fuzz_bytes(data, size));
    if (store.groups().empty()) return 0;
    fuzz_require(makes_sense, "what makes no sense changes nothing");
    const node::ConsumerGroup& group = store.group(kName);
    fuzz_require(node::describe_group(store, group).members.size() == store.usage().members);
    fuzz_require(node::describe_members(store, group.members).members.size() == group.members.by_id.size());

    // What was read and is written again says the same.
    node::GroupStore again(catalogue, {});
    node::GroupSnapshotCursor cursor;
    while (const auto record = node::next_snapshot_record(store, cursor)) fuzz_require(again.apply(record->group, record->value));
    const node::ConsumerGroup& copy = again.group(kName);
    fuzz_require(again.groups().size() == 1 && copy.members == group.members && copy.committed == group.committed);
    fuzz_require(copy.metadata == group.metadata && copy.classic == group.classic);
    fuzz_require(again.usage().metadata_bytes == store.usage().metadata_bytes);
    return 0;
}
