// Forgetting deleted topics in a simulated mesh. RegisterLedger checks at the end that only dead values fell below a
// floor, and MeshTopics at every step that no node deletes a living topic or makes a deleted one again.
#include <algorithm>

#include "node/core/access/user_forgetting.h"
#include "node/core/log/topic/topic_register.h"
#include "tests/sim/mesh/mesh_checks.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

bool MeshChecks::may_forget(const node::RegisterKey& key, const node::RegisterValue& value) const {
    // UserLedger::check_claims() finds a claim that was needed.
    if (node::is_user_or_claim(key)) return !node::user_of_register(key) || node::is_removed_user(key, value);
    if (const auto partition = node::partition_of_register(key))
        return world_.known_topics.is_deleted(partition->topic);
    const auto agreed = node::decode_topic_register(value);
    return value.empty() || (agreed && agreed->deleted);
}

void MeshChecks::observe_forgetting(const node::JournalEntry& entry) {
    if (entry.type != node::EntryType::topic_deleted || world_.ledger.floors().empty()) return;
    const node::RegisterValue* value =
        world_.ledger.chosen(node::topic_key(world_.known_topics.name_of(entry.partition.topic)));
    if (value != nullptr && value->empty()) world_.mark("topics removed after their names were forgotten");
}

void MeshChecks::check_forgetting() {
    if (world_.ledger.floors().empty()) return;
    world_.mark("rounds of forgetting", world_.ledger.floors().size());
    for (const MeshTopic& topic : world_.topics) {
        std::set<TopicId> deleted;
        for (const node::RegisterValue& value : world_.ledger.history(node::topic_key(topic.name))) {
            const auto agreed = node::decode_topic_register(value);
            if (!agreed) continue;
            if (agreed->deleted) deleted.insert(agreed->topic.id);
            if (!agreed->deleted && deleted.contains(agreed->topic.id)) {
                violated("the voters choose the deleted topic '" + topic.name + "' again");
            }
        }
    }
}

// --- Planted bugs ---

std::optional<Buffer> MeshChecks::payload_with_forgetting_bug(const node::PeerEnvelope& envelope) const {
    Buffer payload;
    if (world_.options.bug == MeshBug::revive_forgotten && envelope.kind == node::PeerKind::register_news) {
        if (world_.ledger.floors().empty()) return std::nullopt;
        const std::uint64_t floor = *world_.ledger.floors().rbegin();
        node::RegisterNews news = node::decode_register_news(envelope.payload).value_or(node::RegisterNews{});
        // Old gossip about a forgotten topic arrives with this message, and passes for a value above the floor.
        for (const MeshTopic& topic : world_.topics) {
            const node::RegisterKey key = node::topic_key(topic.name);
            const node::RegisterValue* last = world_.ledger.chosen(key);
            auto old = last == nullptr ? std::nullopt : node::decode_topic_register(*last);
            if (!old || !old->deleted || world_.ledger.chosen_ballot(key).counter > floor) continue;
            old->deleted = false;
            news.emplace_back(key, node::ChosenValue{{floor + 1, {}, 0}, node::encode_topic_register(*old)});
        }
        node::encode_register_news(news, payload);
        return payload;
    }
    const bool overlooks_users = world_.options.bug == MeshBug::forget_living_users;
    if ((world_.options.bug != MeshBug::forget_living && !overlooks_users) ||
        envelope.kind != node::PeerKind::register_reply)
        return std::nullopt;
    auto answer = node::decode_acceptor_answer(envelope.payload);
    auto* fenced = answer ? std::get_if<node::Fenced>(&answer->reply) : nullptr;
    if (!answer || fenced == nullptr || world_.ledger.floors().empty()) return std::nullopt;
    std::erase_if(fenced->keys, [&](const node::RegisterKey& key) {
        return overlooks_users ? node::is_user_or_claim(key) : node::is_topic_key(key);
    });
    node::encode_acceptor_answer(*answer, payload);
    return payload;
}

}  // namespace sedge::sim
