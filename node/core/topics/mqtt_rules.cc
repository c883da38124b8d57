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
                     const VoterManager& voters)
    : options_(context.options),
      remarks_(context.remarks),
      responder_(responder),
      writes_(writes),
      cluster_(cluster),
      voters_(voters),
      stored_(cluster, kMqttRulesKey, encode_mqtt_rules({})) {}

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

bool MqttRules::stores_in(std::string_view topic) const {
    const auto names_topic = [topic](const MqttRule& rule) { return rule.topic == topic; };
    if (std::ranges::any_of(rules_, names_topic) || std::ranges::any_of(options_.mqtt_file_rules, names_topic))
        return true;
    const auto has_port = [](const Member& each) { return !label_of(each, kMqttLabel).empty(); };
    return topic == mqtt::kDefaultTopic && std::ranges::any_of(cluster_.members(), has_port);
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

void MqttRules::on_request(Now /*now*/, const ConnectionId& from, std::uint64_t correlation_id,
                           const ListMqttRulesRequest& /*request*/) {
    responder_.respond(from, correlation_id, MqttRulesResponse{rules_, options_.mqtt_file_rules});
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
    Status status = cluster_.check_level_3("store MQTT rules");
    if (!cluster_.has_majority(now))
        status = {ErrorCode::unconfirmed, "nothing was changed: " + voters_.advice_without_majority()};
    if (status.ok() && (proposals_.size() >= kMaxProposals || !responder_.accounts().begin_wait(from)))
        status = {ErrorCode::busy, "too many changes of rules wait for the voters; try again"};
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    const auto proposal = proposals_.emplace_back(std::make_shared<Proposal>(
        Proposal{from, correlation_id, now.monotonic_ms + cluster_.request_timeout_ms(), std::move(edit)}));
    cluster_.change_register(
        now, RegisterKey(kMqttRulesKey),
        [proposal](const RegisterValue& current) { return change(*proposal, current); },
        [this, proposal](Now, const RegisterValue&) {
            if (!proposal->is_over) finish(proposal);
        },
        std::shared_ptr<const bool>(proposal, &proposal->is_over));
}

// The registers call it for each attempt, so its last call tells the outcome.
std::optional<RegisterValue> MqttRules::change(Proposal& proposal, const RegisterValue& current) {
    const auto before = decode_mqtt_rules(current);
    std::vector<MqttRule> after = before.value_or(std::vector<MqttRule>());
    proposal.status = before ? proposal.edit(after)
                             : Status{ErrorCode::invalid_config, "this node cannot read the mesh's rules; upgrade it"};
    if (!proposal.status.ok() || after == before) return std::nullopt;
    proposal.has_changed = true;
    return encode_mqtt_rules(after);
}

void MqttRules::finish(const std::shared_ptr<Proposal>& proposal) {
    proposal->is_over = true;
    std::erase(proposals_, proposal);
    const ConnectionId& client = proposal->from;
    responder_.accounts().end_wait(client);
    if (!proposal->status.ok()) return responder_.reject(client, proposal->correlation_id, proposal->status);
    if (proposal->has_changed) {
        remarks_.push_back({.event = "mqtt_rules_changed",
                            .reason = {},
                            .is_warning = false,
                            .fields = {{"rules", std::to_string(rules_.size())}},
                            .client = client});
    }
    writes_.respond_when_durable(client, proposal->correlation_id,
                                 MqttRulesResponse{rules_, options_.mqtt_file_rules, proposal->has_changed});
}

// A change must not take effect hours later, when the voters return.
void MqttRules::on_tick(Now now) {
    stored_.on_tick(now);
    while (!proposals_.empty() && proposals_.front()->deadline_ms <= now.monotonic_ms) {
        const std::shared_ptr<Proposal> overdue = proposals_.front();
        overdue->status = {ErrorCode::unconfirmed,
                           "a majority of the voters does not answer (see: sedge cluster "
                           "health); the rules may still be changed"};
        finish(overdue);
    }
}

std::uint64_t MqttRules::next_tick_ms() const {
    return std::min(stored_.next_tick_ms(), proposals_.empty() ? UINT64_MAX : proposals_.front()->deadline_ms);
}

}  // namespace sedge::node
