// The changes that make a mesh match a file of definitions. All are found and checked before the first is made.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/cli/definitions/definition_file.h"
#include "client/cli/definitions/mesh_state.h"
#include "client/cli/link/invitation_file.h"

namespace sedge::cli::definitions {

struct PlannedChange {
    std::string action;  // "add", "change" or "remove"
    std::string kind, name;
    std::string detail;  // never has a secret
    std::function<Status()> make;
};

struct Plan {
    MeshState& mesh;
    const Definitions& wanted;
    bool prunes = false, accepts_loss = false;
    std::optional<InvitationFile> ticket{};  // adds the uplink and its rules
    bool resumes_uplink = false;             // if a restore has paused it
    bool issues_ticket = false;              // only then does a site's key change

    std::vector<PlannedChange> changes{};
    std::vector<std::pair<std::uint32_t, std::string>> mistakes{};  // by line; 0: of none
    std::vector<std::string> warnings{};
    Status failure{};  // of a request that checks something

    // As they will be. The rules are known once plan_rules() has run.
    std::vector<MqttRule> rules{};
    std::vector<std::string> pushed_up{};  // by the uplink
    std::set<std::string> used_topics{};   // by rules, entries and links

    void refuse(std::uint32_t line, std::string message) { mistakes.emplace_back(line, std::move(message)); }
    // At the line of the setting that the message names, or else at the section's.
    void refuse(const Section& section, const Status& status);
    void refuse_key(const Setting& setting, const std::vector<std::string>& known);
    // False, with a mistake, for a list.
    bool is_single(const Setting& setting);
};

// In the order in which they must be called.
void plan_topics(Plan& plan);
void plan_rules(Plan& plan);
void plan_users(Plan& plan);
void plan_entries(Plan& plan);
void plan_links(Plan& plan);
void plan_expectations(Plan& plan);
void plan_topic_removals(Plan& plan);
void plan_all(Plan& plan);
// Asks the hub whether it admits a ticket that the uplink does not use yet. A hub that is out of reach is a warning.
void check_new_ticket(Plan& plan);
// The same for its number of partitions, which a site may not raise.
void check_hub_partitions(Plan& plan);
// Requires a plan without mistakes.
void add_doubts(Plan& plan);

// What `sedge export` prints of each. plan_all() finds no change in it.
Settings settings_of(const TopicInfo& topic);
Settings settings_of(const UserInfo& user);
Settings settings_of(const ZmqDefinition& entry);

// "retention=60d, no linger"
std::string difference_text(const Settings& before, const Settings& after);

// Says what is wrong with the plan, or else prints its changes and makes them. Returns an ExitCode. `path` names the
// file in messages.
int carry_out(const Context& context, Plan& plan, const std::string& path, bool is_check = false);

}  // namespace sedge::cli::definitions
