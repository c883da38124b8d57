#include "node/gateway/mqtt/base/routes.h"

#include <algorithm>
#include <utility>

#include "schema/mqtt/stored_client.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {
namespace {

bool is_restored_seam(const Routes::StoredSeam& seam) { return seam.node.starts_with(sedge::mqtt::kRestoredSeamMark); }

}  // namespace

bool names_topic(std::span<const MqttRule> rules, std::string_view topic) {
    return topic == kDefaultTopic || std::ranges::count(rules, topic, &MqttRule::topic) > 0;
}

// A record that belongs to no rule has the MQTT topic TOPIC/KEY.
bool may_hold(std::span<const MqttRule> rules, std::string_view topic, std::string_view filter) {
    if (!names_topic(rules, topic)) return false;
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

void Routes::set_listed_writers(Names writers) {
    if (writers == listed_) return;
    listed_ = std::move(writers);
    rebuild();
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
        if (!std::ranges::is_partitioned(seams_, is_restored_seam)) {
            std::stable_partition(seams_.begin(), seams_.end(), is_restored_seam);
            for (StoredSeam& each : seams_) each.number = ++version_;
        }
    } else {
        seams_.erase(known);
    }
    rebuild();
}

void Routes::expire(const std::function<bool(const Seam&)>& is_too_old) {
    bool has_changed = false;
    for (StoredSeam& each : seams_) {
        const bool has_expired = is_too_old(each.seam);
        has_changed = std::exchange(each.has_expired, has_expired) != has_expired || has_changed;
    }
    if (has_changed) rebuild();
}

void Routes::rebuild() {
    const auto add = [this](std::vector<Rules>& lists, const Rules& rules) {
        if (rules != rules_ && std::ranges::count(lists, rules) == 0) lists.push_back(rules);
    };
    indexes_.reset();
    writers_ = listed_;
    in_use_.clear();
    if (listed_.empty()) {
        add(in_use_, Rules());  // the first seam will say so
        for (const StoredSeam& each : seams_) {
            if (!is_restored_seam(each)) writers_.insert(each.node);
        }
    }
    for (const std::string& node : writers_) {
        if (const StoredSeam* last = last_seam_of(node)) add(in_use_, last->seam.rules);
    }
    others_ = in_use_;
    for (const StoredSeam& each : seams_) {
        if (each.has_expired) continue;
        add(others_, each.seam.former_rules);
        add(others_, each.seam.rules);
    }
    ++version_;
}

const Routes::Indexes& Routes::indexes() const {
    if (indexes_) return *indexes_;
    Indexes& made = indexes_.emplace();
    for (const Rules& rules : others_) made.others.add(rules);
    for (const StoredSeam& each : seams_) {
        for (SeamRules* list : {&made.own_seams, &made.all_seams}) {
            if (each.has_expired || (list == &made.own_seams && is_restored_seam(each))) continue;
            list->rules.add(each.seam.rules);
            list->seams.push_back(&each.seam);
        }
    }
    return made;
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
        return !writers_.contains(each.node) && is_before(seams_.back().seam.ends);
    });
}

bool Routes::has_moved_from(std::string_view topic, std::string_view name) const {
    const auto leads = [&](const Rules& rules) { return topic_for(rules, name) == topic; };
    return std::ranges::any_of(others_, leads) && std::ranges::any_of(seams_, [&](const StoredSeam& each) {
               return !each.has_expired && leads(each.seam.former_rules);
           });
}

const std::vector<TopicOffsets>* Routes::first_ends_for(std::string_view topic,
                                                        std::span<const std::string_view> filters,
                                                        bool with_restored) const {
    const SeamRules& list = with_restored ? indexes().all_seams : indexes().own_seams;
    auto first = list.seams.end();
    for (const std::string_view filter : filters) {
        for (const auto& [name, number] : list.rules.topics_for(filter)) {
            if (name == topic) first = std::min(first, list.seams.begin() + static_cast<std::ptrdiff_t>(number));
        }
        if (!overlaps(filter, std::string(topic) + "/#")) continue;
        first =
            std::find_if(list.seams.begin(), first, [&](const Seam* each) { return names_topic(each->rules, topic); });
    }
    return first == list.seams.end() ? nullptr : &(*first)->ends;
}

}  // namespace sedge::gateway::mqtt
