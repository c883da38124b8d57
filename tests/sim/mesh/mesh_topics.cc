#include "tests/sim/mesh/mesh_topics.h"

#include <algorithm>
#include <utility>

#include "node/core/log/topic/topic_register.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

using node::EntryType;

void MeshTopics::on_written(const node::JournalEntry& entry) {
    if (entry.type != EntryType::topic_created) return;
    const auto description = node::decode_topic(entry.payload.view());
    require(description.has_value(), "the description of a topic does not parse");
    if (names_.emplace(description->id, description->name).second) made_[description->name].push_back(description->id);
}

void MeshTopics::on_stored(const std::string& node, std::uint64_t node_id, const node::JournalEntry& entry) {
    const TopicId& topic = entry.partition.topic;
    if (entry.type == EntryType::topic_deleted && deleted_.emplace(node_id, topic).second) {
        ++deletions_;
        check_deletion(node, topic);
    }
    if (entry.type == EntryType::topic_created && deleted_.contains({node_id, topic}))
        violated("the deleted topic '" + names_.at(topic) + "' comes back to " + node);
}

void MeshTopics::on_old_disk(std::uint64_t node_id) {
    std::erase_if(deleted_, [node_id](const auto& each) { return each.first == node_id; });
}

// Was it agreed that the topic is gone, or that another one has its name?
void MeshTopics::check_deletion(const std::string& node, const TopicId& topic) const {
    const std::string& name = names_.at(topic);
    bool was_there = false;
    for (const node::RegisterValue& value : ledger_.history(node::topic_key(name))) {
        const auto agreed = node::decode_topic_register(value);
        if (!agreed) continue;
        was_there = was_there || agreed->topic.id == topic;
        if (was_there && (agreed->deleted || agreed->topic.id != topic)) return;
    }
    violated(node + " deletes the topic '" + name + "' although nobody agreed to it");
}

std::optional<TopicId> MeshTopics::id_of(const std::string& name) const {
    const node::RegisterValue* value = ledger_.chosen(node::topic_key(name));
    if (value == nullptr) return std::nullopt;
    auto& [known, id] = meanings_[name];
    if (known == *value) return id;
    const auto agreed = node::decode_topic_register(*value);
    known = *value;
    return id = !agreed || agreed->deleted ? std::nullopt : std::optional(agreed->topic.id);
}

// The successor may be agreed before any node has made it.
bool MeshTopics::may_be_another(const std::string& name) const {
    const auto& all = made(name);
    if (all.size() != 1) return all.size() > 1;
    const auto agreed = id_of(name);
    return agreed && *agreed != all.front();
}

bool MeshTopics::is_deleted(const TopicId& topic) const {
    if (std::exchange(choices_seen_, ledger_.choices()) != ledger_.choices()) is_deleted_.clear();
    const auto known = is_deleted_.find(topic);
    if (known != is_deleted_.end()) return known->second;
    const auto name = names_.find(topic);
    if (name == names_.end()) return false;
    return is_deleted_[topic] = id_of(name->second) != topic;
}

const std::vector<TopicId>& MeshTopics::made(const std::string& name) const {
    static const std::vector<TopicId> kNone;
    const auto found = made_.find(name);
    return found == made_.end() ? kNone : found->second;
}

}  // namespace sedge::sim
