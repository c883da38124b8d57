#include "tests/sim/mesh/keys/key_history.h"

#include <algorithm>
#include <set>
#include <utility>

#include "tests/sim/mesh/compaction/mesh_records.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

void KeyHistory::on_write_called(const std::string& label, const KeyCondition& condition, std::uint64_t now_us) {
    writes_[label] = {condition, now_us};
}

void KeyHistory::on_stored(const std::string& key, const std::string& label, Offset offset, Span span) {
    operations_[key].push_back({span, offset, label, true});
}

void KeyHistory::on_seen(const std::string& key, std::optional<Offset> value, const std::string& label, Span span) {
    operations_[key].push_back({span, value, label, false});
}

void KeyHistory::on_fetched(const std::string& key, Offset from, Offset to, std::vector<Offset> offsets) {
    fetches_[key].push_back({from, to, std::move(offsets)});
}

void KeyHistory::check(const std::string& key, const MeshLog& log) const {
    const std::vector<State> states = states_of(key, log);
    if (operations_.contains(key)) check_order(key, states);
    if (fetches_.contains(key)) check_fetches(key, states);
}

std::vector<KeyHistory::State> KeyHistory::states_of(const std::string& key, const MeshLog& log) const {
    std::vector<State> states(1);
    std::set<std::string> stored;
    const auto add = [&](Offset offset, const RecordView& record) {
        if (as_text(record.key.value_or(ByteView())) != key) return true;
        const std::string label = label_of(record);
        const Write& write = writes_.at(label);
        if (!stored.insert(label).second) violated("the write " + label + " is stored twice");
        if (write.is_refused) violated("the write " + label + " was refused, and is stored");
        if (!write.condition.holds_for(states.back().has_value ? std::optional(KeyVersion{states.back().offset})
                                                               : std::nullopt))
            violated("the write " + label + " is stored although its condition failed");
        states.push_back({offset, label, record.value.has_value()});
        return true;
    };
    for (const auto& [base, batch] : log) require(for_each_record(batch.view(), add).ok(), "a stored batch parses");
    return states;
}

// Each operation takes the earliest state that it fits, which leaves the most room for later ones.
void KeyHistory::check_order(const std::string& key, const std::vector<State>& states) const {
    std::map<std::uint64_t, std::size_t> reached{{0, 0}};  // the newest state that had been returned, by time
    for (const Operation& operation : operations_.at(key)) {
        const auto fits = [&](const State& state) {
            if (!operation.offset) return !state.has_value;
            return !state.label.empty() && state.offset == operation.offset &&
                   (operation.is_write || state.has_value) &&
                   (operation.label.empty() || operation.label == state.label);
        };
        const std::size_t least = std::prev(reached.lower_bound(operation.span.called_us))->second;
        const auto first = states.begin() + static_cast<std::ptrdiff_t>(least + (operation.is_write ? 1 : 0));
        const auto state = std::find_if(first, states.end(), fits);
        if (state == states.end() ||
            (!state->label.empty() && writes_.at(state->label).called_us > operation.span.returned_us)) {
            violated("not linearizable: at " + std::to_string(operation.span.returned_us) + " us, " + key +
                     (operation.is_write ? " is written at " : " is shown at ") +
                     (operation.offset ? std::to_string(operation.offset->value) : "no offset") +
                     ", and an earlier response had " + std::to_string(states[least].offset.value));
        }
        const std::size_t newest = std::max(reached.rbegin()->second, static_cast<std::size_t>(state - states.begin()));
        reached[operation.span.returned_us] = newest;
    }
}

// Compaction may have removed any record but the key's last value.
void KeyHistory::check_fetches(const std::string& key, const std::vector<State>& states) const {
    const State& last = states.back();
    for (const Fetch& fetch : fetches_.at(key)) {
        for (const Offset offset : fetch.offsets) {
            if (std::ranges::find(states.begin() + 1, states.end(), offset, &State::offset) == states.end())
                violated("a fetch of " + key + " returns offset " + std::to_string(offset.value));
        }
        if (last.has_value && last.offset >= fetch.from && last.offset < fetch.to &&
            std::ranges::count(fetch.offsets, last.offset) != 1)
            violated("a fetch of " + key + " passes over offset " + std::to_string(last.offset.value));
    }
}

}  // namespace sedge::sim
