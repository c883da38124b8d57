#include "node/core/topics/mqtt_rules.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "node/core/base/health_text.h"
#include "schema/codec/mqtt_messages.h"
#include "schema/mqtt/mqtt_limits.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/topics/mqtt_topics.h"

namespace sedge::node {

Buffer encode_mqtt_rules(const std::vector<MqttRule>& rules) {
    Buffer bytes;
    MsgpackWriter writer(bytes);
    codec::write_value(writer, rules);
    return bytes;
}

std::optional<std::vector<MqttRule>> decode_mqtt_rules(ByteView bytes) {
    std::vector<MqttRule> rules;
    if (bytes.empty()) return rules;
    MsgpackReader reader(bytes);
    const auto is_valid = [](const MqttRule& rule) { return mqtt::check_rule(rule).ok(); };
    if (!codec::read_value(reader, rules) || !std::ranges::all_of(rules, is_valid)) return std::nullopt;
    return rules;
}

MqttRules::MqttRules(const CoreContext& context, Responder& responder, WriteQueue& writes, Cluster& cluster,
                     const VoterManager& voters, VoterLookups& lookups)
    : options_(context.options),
      remarks_(context.remarks),
      responder_(responder),
      writes_(writes),
      cluster_(cluster),
      lookups_(lookups),
      stored_(cluster, kMqttRulesKey, encode_mqtt_rules({})),
      editor_(responder, cluster, voters, kMqttRulesKey, "MQTT rules") {}

// --- The register ---

void MqttRules::load(Now now) {
    if (const RegisterValue* value = stored_.load(now)) apply(*value);
}

void MqttRules::on_register(ByteView value) {
    apply(value);
    stored_.on_applied();
}

void MqttRules::apply(ByteView value) {
    auto rules = decode_mqtt_rules(value);
    if (!rules || *rules == rules_) return;
    rules_ = std::move(*rules);
    ++version_;
}

std::set<std::string, std::less<>> MqttRules::topics() const {
    std::set<std::string, std::less<>> names;
    for (const MqttRule& rule : all()) names.insert(rule.topic);
    if (has_port()) names.emplace(mqtt::kDefaultTopic);
    return names;
}

bool MqttRules::has_port() const {
    return std::ranges::any_of(cluster_.members(),
                               [](const Member& each) { return !label_of(each, kMqttLabel).empty(); });
}

std::vector<MqttRule> MqttRules::all() const {
    std::vector<MqttRule> rules = rules_;
    rules.insert(rules.end(), options_.mqtt_file_rules.begin(), options_.mqtt_file_rules.end());
    return rules;
}

void MqttRules::add_problems(Now /*now*/, std::vector<HealthProblem>& all) const {
    std::map<std::string, std::vector<std::string>> names_by_rules;
    for (const Member& each : cluster_.members()) {
        const std::string rules(label_of(each, kMqttLabel));
        if (each.is_living() && !rules.empty()) names_by_rules[rules].push_back(each.facts.name);
    }
    if (names_by_rules.size() <= 1) return;
    std::string groups;
    for (const auto& [rules, names] : names_by_rules) groups += (groups.empty() ? "" : "; ") + listed(names);
    all.push_back({HealthKind("mqtt_rules_differ"), "mesh",
                   "these nodes have different MQTT rules in their files, so a message's topic and permissions depend "
                   "on its node: " +
                       groups +
                       ". Give all the same file, or move the rules into the mesh with "
                       "`sedge mqtt rule add`"});
}

// --- Requests ---

void MqttRules::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                           const ListMqttRulesRequest& /*request*/) {
    if (!from.stamp.asks_voters || cluster_.decides_alone())
        return responder_.respond(from, correlation_id, MqttRulesResponse{rules_, options_.mqtt_file_rules});
    lookups_.look_up(now, RegisterKey(kMqttRulesKey), [this, from, correlation_id](Now, const RegisterValue* newest) {
        if (newest == nullptr)
            return responder_.reject(from, correlation_id, no_answer_from_voters("which MQTT rules the mesh has"));
        auto rules = newest->empty() ? std::nullopt : decode_mqtt_rules(*newest);
        responder_.respond(from, correlation_id, MqttRulesResponse{rules.value_or(rules_), options_.mqtt_file_rules});
    });
}

void MqttRules::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                           const AddMqttRuleRequest& request) {
    MqttRule rule{std::string(request.filter), std::string(request.topic)};
    Status status = mqtt::check_rule(rule);
    // On a full disk, the rest of the segment is kept for votes that matter more.
    if (status.ok()) status = writes_.ensure_capacity(now, kEmptyEntryBytes, RoomFor::records);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    propose(now, from, correlation_id,
            [added = std::move(rule)](std::vector<MqttRule>& rules) { return mqtt::add_rule(rules, added); });
}

void MqttRules::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                           const RemoveMqttRuleRequest& request) {
    propose(now, from, correlation_id,
            [filter = std::string(request.filter.substr(0, mqtt::kMaxRuleBytes))](std::vector<MqttRule>& rules) {
                std::erase_if(rules, [&](const MqttRule& each) { return each.filter == filter; });
                return Status{};
            });
}

void MqttRules::propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, Edit edit) {
    auto change = [edit = std::move(edit)](const RegisterValue& current) -> Result<std::optional<RegisterValue>> {
        const auto before = decode_mqtt_rules(current);
        if (!before) return Status{ErrorCode::invalid_config, "this node cannot read the mesh's rules; upgrade it"};
        std::vector<MqttRule> after = *before;
        if (Status status = edit(after); !status.ok()) return status;
        return after == *before ? std::nullopt : std::optional(encode_mqtt_rules(after));
    };
    auto respond = [this, from, correlation_id](Now, bool has_changed) {
        if (has_changed) {
            remarks_.push_back({.event = "mqtt_rules_changed",
                                .reason = {},
                                .is_warning = false,
                                .fields = {{"rules", std::to_string(rules_.size())}},
                                .client = from});
        }
        writes_.respond_when_durable(from, correlation_id,
                                     MqttRulesResponse{rules_, options_.mqtt_file_rules, has_changed});
    };
    editor_.propose(now, from, correlation_id, std::move(change), std::move(respond));
}

void MqttRules::on_tick(Now now) {
    stored_.on_tick(now);
    editor_.on_tick(now);
}

std::uint64_t MqttRules::next_tick_ms() const { return std::min(stored_.next_tick_ms(), editor_.next_tick_ms()); }

}  // namespace sedge::node
