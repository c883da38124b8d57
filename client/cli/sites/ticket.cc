#include "client/cli/sites/ticket.h"

#include <algorithm>
#include <set>

#include "client/cli/input_file.h"
#include "client/net/key_file.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/topic_names.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/z85.h"

namespace sedge::cli {
namespace {

// Adds those that store messages of the filters, and sorts them.
std::vector<std::string> topics_with(const std::vector<MqttRule>& rules, const std::vector<std::string>& filters,
                                     std::vector<std::string> topics) {
    for (const std::string& filter : filters) {
        for (const std::string_view topic : mqtt::topics_for_filter(rules, filter)) topics.emplace_back(topic);
    }
    const std::set<std::string> sorted(topics.begin(), topics.end());
    return {sorted.begin(), sorted.end()};
}

}  // namespace

std::vector<Permission> site_permissions(const std::string& site) {
    return {{Operation::read, ResourceKind::topic, std::string(kDownTopic), site + "/#"},
            {Operation::write, ResourceKind::topic, std::string(kUpTopic), site + "/#"}};
}

bool has_ticket(const UserInfo& user) {
    return std::ranges::all_of(site_permissions(user.name), [&user](const Permission& each) {
        return std::ranges::contains(user.permissions, each);
    });
}

Status check_ticket(const InvitationFile& ticket) {
    if (!check_user_name(ticket.site).ok() || !check_link_name(ticket.site).ok())
        return mistake(
            "a site's name has 1 to 64 of the characters a-z A-Z 0-9 . _ - and starts with a letter or a digit");
    const std::size_t count = ticket.up.size() + ticket.down.size();
    if (count == 0 || count > limits::kMaxKeyFilters)
        return mistake(formatted("give 1 to {} filters, as in --up 'plant/#' --down 'cmd/#'", limits::kMaxKeyFilters));
    for (const auto* filters : {&ticket.up, &ticket.down}) {
        for (const std::string& each : *filters) {
            const std::string_view problem =
                mqtt::topic_filter_problem(each).value_or(each.starts_with('$')   ? "names with '$' stay in their mesh"
                                                          : each != trimmed(each) ? "it begins or ends with a space"
                                                                                  : "");
            if (!problem.empty())
                return mistake(formatted("the filter '{}' cannot be used: {}", excerpt(each), problem));
        }
    }
    for (const std::string& up : ticket.up) {
        for (const std::string& down : ticket.down) {
            // The narrower rule counts first, so a part of what goes up may come down.
            if (mqtt::overlaps(up, down) && (mqtt::covers(down, up) || !mqtt::covers(up, down)))
                return mistake(formatted("'{}' and '{}' overlap, but an MQTT topic goes either up or down", up, down));
        }
    }
    return {};
}

Result<InvitationFile> read_ticket(const std::string& path) {
    constexpr std::size_t kMaxBytes = 1U << 20;
    const Result<std::string> text = read_option_text("the ticket", path, kMaxBytes);
    Result<InvitationFile> ticket = text.ok() ? parse_invitation(*text) : text.status();
    if (ticket.ok() && ticket->site.empty())
        return mistake(path + " is an invitation, and no ticket; use `sedge link create --invitation`");
    const Status status = ticket.ok() ? check_ticket(*ticket) : ticket.status();
    if (!status.ok()) return mistake(path + ": " + status.message);
    return ticket;
}

ClientKeys keys_of(const InvitationFile& ticket) {
    const CurveKey secret = key_from_z85(ticket.secret_key).value_or(CurveKey{});
    return {key_from_z85(ticket.mesh_key).value_or(CurveKey{}), public_key_of(secret).value_or(CurveKey{}), secret};
}

std::vector<std::string> topics_to_push(const LinkDefinition& uplink, const std::vector<MqttRule>& rules) {
    if (uplink.push.empty()) return {};
    std::vector<std::string> topics = topics_with(rules, uplink.keys, uplink.push);
    if (!std::ranges::contains(uplink.push, uplink.pull_as)) std::erase(topics, uplink.pull_as);
    return topics;
}

Result<Settings> uplink_settings(const InvitationFile& ticket, const std::vector<MqttRule>& rules,
                                 const LinkDefinition* old) {
    const std::string prefix = ticket.site + "/";
    if (old != nullptr && old->key_prefix != prefix) {
        const std::string_view site = std::string_view(old->key_prefix).substr(0, old->key_prefix.size() - 1);
        return mistake(formatted(
            "the ticket is that of '{}', but this mesh {}; if you mean it, run `sedge link delete hub` first",
            ticket.site, site.empty() ? "has another link named 'hub'" : formatted("is the site '{}'", site)));
    }
    const std::vector<std::string> commands = topics_with(rules, ticket.down, {});
    if (commands.size() > 1)
        return mistake("commands arrive in one topic, but the rules store them in " + join(commands, " and ") +
                       "; remove a rule");
    std::vector<std::string> pushed =
        topics_with(rules, ticket.up, old != nullptr && !ticket.up.empty() ? old->push : std::vector<std::string>());
    std::erase(pushed, kDownTopic);
    std::vector<std::string> keys = ticket.up;
    keys.append_range(ticket.down);
    return Settings{{"remote", ticket.remotes},
                    {"push", std::move(pushed)},
                    {"pull", std::vector(commands.size(), std::string(kDownTopic))},
                    {"as", {std::string(kUpTopic)}},
                    {"pull_as", commands},
                    {"key", std::move(keys)},
                    {"key_prefix", {prefix}}};
}

}  // namespace sedge::cli
