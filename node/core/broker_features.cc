// How the broker learns and raises the feature level of its mesh; see feature_level.h.
#include <algorithm>

#include "node/core/base/log_entries.h"
#include "node/core/broker_state.h"

namespace sedge::node {

void Broker::State::restore_feature_level() {
    if (const RegisterValue* stored = mesh.registers->remembered(RegisterKey(kFeatureLevelKey))) {
        apply_feature_level(*stored);
    }
    // A mesh of one has nobody to agree with. The register is written when a second node joins.
    if (mesh.registers->is_only_voter() && mesh.membership->known() <= 1) {
        mesh.feature_level = std::max(mesh.feature_level, options.feature_level);
    }
}

void Broker::State::apply_feature_level(ByteView value) {
    const std::uint64_t level = decode_number(value).value_or(kFirstFeatureLevel);
    if (level <= mesh.feature_level) return;
    mesh.feature_level = static_cast<std::uint32_t>(std::min<std::uint64_t>(level, options.feature_level));
}

void Broker::State::raise_feature_level(Now now) {
    const RegisterKey key(kFeatureLevelKey);
    const ChosenValue* known = mesh.registers->known(key);
    const std::uint64_t agreed = known == nullptr ? kFirstFeatureLevel : decode_number(known->value).value_or(0);
    if (agreed >= options.feature_level || mesh.membership->known() <= 1 || mesh.registers->is_changing(key)) return;
    // Until its startup is over, this node may not have heard of every member.
    if (!mesh.life.knows_all_topics()) return;
    const std::vector<Member> members = mesh.membership->members();
    const std::uint32_t wanted = lowest_feature_level(members);
    // Only the living member with the lowest id proposes, so that proposals do not abort each other.
    const auto proposer = std::ranges::find_if(members, &Member::is_living);
    if (wanted <= agreed || proposer == members.end() || proposer->id != options.node_id) return;
    mesh.registers->change(
        now.monotonic_ms, key,
        [wanted](const RegisterValue& current) -> std::optional<RegisterValue> {
            if (decode_number(current).value_or(kFirstFeatureLevel) >= wanted) return std::nullopt;
            const SharedBytes value = encode_number(wanted);
            return RegisterValue(value.view().begin(), value.view().end());
        },
        [this, wanted](const Registers::Outcome& outcome) {
            if (!outcome.changed) return;
            effects.remarks.push_back({"feature_level", "every node understands feature level " +
                                                            std::to_string(wanted) + ", and the mesh uses it now"});
        });
}

// A node can be too old only if it joined at the moment when the level rose.
void Broker::State::add_feature_level_problems(std::vector<HealthProblem>& all) const {
    for (const Member& each : mesh.membership->members()) {
        const ChosenValue* life = mesh.registers->known(life_key(each.id));
        const auto current = life == nullptr ? std::nullopt : decode_node_life(life->value);
        // Facts that this node restored from its own disk may describe the member before its upgrade.
        const bool is_current = each.is_living() && current && current->nonce == each.facts.start_nonce;
        if (is_current && feature_level_of(each) < feature_level()) {
            all.push_back({"node_too_old", each.facts.name, too_old_for_mesh(each, feature_level())});
        }
    }
}

}  // namespace sedge::node
