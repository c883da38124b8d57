#include "node/gateway/mqtt/base/routes.h"

#include <algorithm>
#include <utility>

#include "schema/mqtt/stored_client.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {

// A record that belongs to no rule has the MQTT topic TOPIC/KEY.
bool may_hold(std::span<const MqttRule> rules, std::string_view topic, std::string_view filter) {
    if (topic != kDefaultTopic && std::ranges::count(rules, topic, &MqttRule::topic) == 0) return false;
    return std::ranges::count(topics_for_filter(rules, filter), topic) > 0 ||
           overlaps(filter, std::string(topic) + "/#");
}

const Routes::StoredSeam* Routes::last_seam_of(std::string_view node) const {
    const StoredSeam* last = nullptr;
    for (const StoredSeam& each : seams_) {
        if (each.node == node && (last == nullptr || each.ballot > last->ballot)) last = &each;
    }
    return last;
}

void Routes::set_rules(Rules rules) {
    if (std::exchange(rules_, std::move(rules)) != rules_) rebuild();
}

void Routes::set_writers(Names nodes, Names unheard, std::string_view own) {
    own_node_ = own;
    if (nodes == listening_ && unheard == unheard_) return;
    writers_ = listening_ = std::move(nodes);
    unheard_ = std::move(unheard);
    if (!seams_.empty()) rebuild();
}

// A write that was repeated keeps its first place.
void Routes::on_record(const SessionKey& key, std::optional<ByteView> value) {
    const std::string_view node = key.id.substr(kSeamIdPrefix.size());
    const auto known = std::ranges::find_if(
        seams_, [&](const StoredSeam& each) { return each.node == node && each.ballot == key.ballot; });
    std::optional<Seam> seam = value ? decode_seam(*value) : std::nullopt;
    if (seam.has_value() == (known != seams_.end())) return;
    if (seam && value) {
        seams_.push_back({std::string(node), key.ballot, version_ + 1, value->size(), std::move(*seam)});
        const auto is_restored = [](const StoredSeam& each) {
            return each.node.starts_with(sedge::mqtt::kRestoredSeamMark);
        };
        if (!std::ranges::is_partitioned(seams_, is_restored)) {
            std::stable_partition(seams_.begin(), seams_.end(), is_restored);
            for (StoredSeam& each : seams_) each.number = ++version_;
        }
    } else {
        seams_.erase(known);
    }
    rebuild();
}

void Routes::expire_before(std::uint64_t wall_ms) {
    bool has_changed = false;
    for (StoredSeam& each : seams_) {
        const bool has_expired = each.seam.wall_ms < wall_ms;
        has_changed = std::exchange(each.has_expired, has_expired) != has_expired || has_changed;
    }
    if (has_changed) rebuild();
}

void Routes::rebuild() {
    const auto add = [this](std::vector<Rules>& lists, const Rules& rules) {
        if (rules != rules_ && std::ranges::count(lists, rules) == 0) lists.push_back(rules);
    };
    writers_ = listening_;
    for (const std::string& node : unheard_) {
        if (last_seam_of(node) != nullptr) writers_.insert(node);
    }
    in_use_.clear();
    if (seams_.empty()) add(in_use_, Rules());  // the first seam will say so
    for (const std::string& node : writers_) {
        const StoredSeam* last = last_seam_of(node);
        if (node != own_node_ && !seams_.empty()) add(in_use_, last != nullptr ? last->seam.rules : Rules());
    }
    others_ = in_use_;
    for (const StoredSeam& each : seams_) {
        if (each.has_expired) continue;
        add(others_, each.seam.former_rules);
        add(others_, each.seam.rules);
    }
    ++version_;
}

bool Routes::has_other_layout(std::string_view topic, std::uint32_t partitions) const {
    const auto has_fewer = [&](const std::string& node) {
        const StoredSeam* last = last_seam_of(node);
        const TopicOffsets* ends = last != nullptr ? find_offsets(last->seam.ends, topic) : nullptr;
        return ends == nullptr || ends->offsets.size() < partitions;
    };
    return !in_use_.empty() || (partitions > 1 && std::ranges::any_of(writers_, has_fewer));
}

// The last rules of a node that has gone count up to the newest seam.
bool Routes::has_led_to(std::string_view topic, std::string_view name, const IsBefore& is_before) const {
    const auto leads = [&](const Rules& rules) { return topic_for(rules, name) == topic; };
    if (leads(rules_) || std::ranges::any_of(in_use_, leads)) return true;
    if (std::ranges::none_of(others_, leads)) return false;
    return std::ranges::any_of(seams_, [&](const StoredSeam& each) {
        if (each.has_expired) return false;
        if (leads(each.seam.former_rules) && is_before(each.seam.ends)) return true;
        if (!leads(each.seam.rules) || last_seam_of(each.node) != &each) return false;
        return each.node == own_node_ || (!has_mqtt_port(each.node) && is_before(seams_.back().seam.ends));
    });
}

const std::vector<TopicOffsets>* Routes::first_ends_for(std::string_view topic,
                                                        std::span<const std::string_view> filters) const {
    const auto first = std::ranges::find_if(seams_, [&](const StoredSeam& each) {
        return !each.has_expired && std::ranges::any_of(filters, [&](std::string_view filter) {
            return may_hold(each.seam.rules, topic, filter);
        });
    });
    return first == seams_.end() ? nullptr : &first->seam.ends;
}

}  // namespace sedge::gateway::mqtt
