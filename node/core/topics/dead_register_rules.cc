#include "node/core/topics/dead_register_rules.h"

#include "node/core/access/user_forgetting.h"
#include "node/core/log/topic/topic_register.h"

namespace sedge::node {

bool DeadRegisterRules::is_forgettable(const RegisterKey& key) const {
    return is_topic_key(key) || partition_of_register(key).has_value() || is_user_or_claim(key);
}

bool DeadRegisterRules::is_tombstone(const RegisterKey& key, const RegisterValue& value) const {
    const auto agreed = is_topic_key(key) ? decode_topic_register(value) : std::nullopt;
    return (agreed && agreed->deleted) || is_removed_user(key, value);
}

std::string DeadRegisterRules::owner_of(const RegisterKey& key) const {
    const auto partition = partition_of_register(key);
    return partition ? to_string(partition->topic) : "";
}

// A tombstone that was copied keeps its partitions for that round, because a node may still hold a live value of the
// topic above the floor.
std::string DeadRegisterRules::owner_in(const RegisterKey& key, const RegisterValue& value) const {
    const auto agreed = is_topic_key(key) ? decode_topic_register(value) : std::nullopt;
    return agreed ? to_string(agreed->topic.id) : "";
}

// A node that has missed a deletion would otherwise found the topic's partitions again, and lead them.
bool DeadRegisterRules::may_create(const RegisterKey& key) const {
    const auto partition = partition_of_register(key);
    if (!partition) return true;
    const Topic* topic = catalogue_.find(partition->topic);
    if (topic == nullptr) return false;
    const ChosenValue* known = cluster_.registers().known(topic_key(topic->description.name));
    const auto agreed = known == nullptr ? std::nullopt : decode_topic_register(known->value);
    return agreed && !agreed->deleted && agreed->topic.id == partition->topic;
}

bool DeadRegisterRules::is_in_use(const RegisterKey& key) const {
    if (is_user_or_claim(key)) return stores_user(cluster_.registers(), key);
    return is_topic_key(key) && catalogue_.find(std::string_view(key).substr(topic_key("").size())) != nullptr;
}

bool DeadRegisterRules::is_of_users(const RegisterKey& key) const { return is_user_or_claim(key); }

RegisterKey DeadRegisterRules::claimant_in(const RegisterKey& key, const RegisterValue& value) const {
    return claimant_register(key, value);
}

RegisterKey DeadRegisterRules::claim_in(const RegisterKey& key, const RegisterValue& value) const {
    return held_claim_register(key, value);
}

}  // namespace sedge::node
