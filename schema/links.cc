#include "schema/links.h"

#include <algorithm>
#include <array>
#include <utility>

#include "schema/mqtt/topic_names.h"
#include "schema/record_filter.h"
#include "schema/remote/remote_rules.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/support/utf8.h"
#include "schema/topics/topic_pattern.h"
#include "schema/z85.h"

namespace sedge {
namespace {

constexpr std::string_view kTopicPlaceholder = "{topic}", kLinkPlaceholder = "{link}", kMeshPlaceholder = "{mesh}";
constexpr std::string_view kSampleMeshId = "0123456789abcdef0123456789abcdef";

Status bad_link(std::string message) { return {ErrorCode::invalid_config, std::move(message)}; }

// A text of a key's length is not repeated, because it may be a secret key in the wrong place.
std::string link_quote(std::string_view text) {
    return key_from_z85(text) && !check_topic_name(text).ok() ? "the value" : "'" + printable(excerpt(text)) + "'";
}

Status check_link_remotes(const std::vector<std::string>& remotes) {
    if (remotes.empty() || remotes.size() > limits::kMaxLinkRemotes)
        return bad_link(formatted("a link needs 1 to {} remote addresses", limits::kMaxLinkRemotes));
    const RemoteAddress first = split_remote(remotes.front());
    for (const std::string_view remote : remotes) {
        const RemoteAddress address = split_remote(remote);
        if (remote.find('@') != std::string_view::npos)
            return bad_link("remote: an address has no user or password; they have options of their own");
        if (!is_link_endpoint(address.endpoint)) {
            return bad_link("remote: " + link_quote(remote) +
                            " is not HOST:PORT, such as hub.example.org:7701 or [2001:db8::1]:7701; another system has "
                            "kafka://, kafkas://, mqtt:// or mqtts:// before it");
        }
        if (address.kind != first.kind || address.uses_tls != first.uses_tls)
            return bad_link("remote: all addresses of a link need the same scheme");
    }
    return {};
}

Status check_link_patterns(const LinkDefinition& link) {
    const std::size_t count = link.push.size() + link.pull.size();
    if (count == 0 || count > limits::kMaxLinkPatterns) {
        return bad_link(
            formatted("a link needs 1 to {} topics or patterns to push or to pull", limits::kMaxLinkPatterns));
    }
    for (const auto* patterns : {&link.push, &link.pull}) {
        if (patterns == &link.pull && remote_kind_of(link) == RemoteKind::mqtt) break;
        for (const std::string& each : *patterns) {
            const std::string subject = (patterns == &link.push ? "push: " : "pull: ") + link_quote(each);
            if (const Status status = check_subscription(each); !status.ok())
                return bad_link(subject + " is not valid: " + status.message);
            if (each.starts_with("__")) return bad_link(subject + " is internal; a link cannot copy such topics");
        }
    }
    return {};
}

Status check_link_template(const LinkDefinition& link, bool is_pull) {
    const bool has_own = is_pull && !link.pull_as.empty();
    const std::string &text = has_own ? link.pull_as : link.as, option = has_own ? "pull-as: " : "as: ";
    if (has_own && remote_kind_of(link) == RemoteKind::mqtt)
        return bad_link("pull-as: the rules choose the topics for what a link pulls from MQTT");
    if (text.empty() || remote_kind_of(link) == RemoteKind::mqtt) return {};
    const std::string shortest = link_target_topic(link, "t", kSampleMeshId, is_pull);
    if (text.size() > limits::kMaxTopicNameBytes || !check_topic_name(shortest).ok()) {
        return bad_link(option + link_quote(text) +
                        " does not give a topic's name; it may have the characters a-z A-Z 0-9 . _ - and the "
                        "placeholders {topic}, {link} and {mesh}, as in 'oslo.{topic}'");
    }
    if (shortest.starts_with("__")) return bad_link(option + "names that begin with '__' are for internal topics");
    for (const std::string& each : is_pull ? link.pull : link.push) {
        if (link_target_topic(link, each, kSampleMeshId, is_pull).size() > limits::kMaxTopicNameBytes)
            return bad_link(option + "the new name of " + link_quote(each) + " has more than 249 characters");
    }
    return {};
}

Status check_key_prefix(const LinkDefinition& link) {
    const std::string& prefix = link.key_prefix;
    if (prefix.empty()) return {};
    if (remote_kind_of(link) != RemoteKind::sedge)
        return bad_link("key-prefix: only a link to another mesh has one; for MQTT, --as is the prefix");
    if (!prefix.ends_with('/') || prefix.size() > limits::kMaxKeyPrefixBytes || !mqtt::is_topic_name(prefix) ||
        prefix.starts_with('$'))
        return bad_link(
            formatted("key-prefix: {} must end with '/', as in 'oslo/', and have at most {} bytes, no "
                      "wildcard and no '$' at its start",
                      link_quote(prefix), limits::kMaxKeyPrefixBytes));
    const Status status = check_key_filters(link_source_keys(link, true));
    return status.ok() ? status : bad_link("keys: " + status.message);
}

// A template that renames in both directions would make a new topic of each copy, without end.
Status check_link_loop(const LinkDefinition& link) {
    const std::string round_trip =
        link_target_topic(link, link_target_topic(link, "*", kSampleMeshId), kSampleMeshId, true);
    if (!round_trip.contains('*') || round_trip == "*") return {};
    for (const std::string& pattern : link.push) {
        std::string name = pattern;
        std::ranges::replace(name, '*', 't');
        bool comes_back = true;
        for (const auto* next : {&link.pull, &link.push, &link.pull}) {
            name =
                link_target_topic(link, name.substr(0, limits::kMaxTopicNameBytes), kSampleMeshId, next == &link.push);
            comes_back = comes_back && link_matches(*next, name);
        }
        if (comes_back) {
            return bad_link(
                "as: the link would pull the topics that it has pushed, and push them again under ever "
                "longer names; narrow its patterns");
        }
    }
    return {};
}

Status check_link_priorities(const LinkDefinition& link) {
    if (link.topic_priorities.size() > limits::kMaxLinkPatterns)
        return bad_link(formatted("priority: at most {} patterns may have their own", limits::kMaxLinkPatterns));
    std::uint32_t highest = link.priority;
    for (const TopicPriority& each : link.topic_priorities) {
        if (const Status status = check_subscription(each.pattern); !status.ok())
            return bad_link("priority: " + link_quote(each.pattern) + " is not valid: " + status.message);
        highest = std::max(highest, each.priority);
    }
    if (highest <= limits::kMaxLinkPriority) return {};
    return bad_link("priority: must be 0 to " + std::to_string(limits::kMaxLinkPriority));
}

Status check_link_keys(const LinkDefinition& link) {
    const bool awaits_identity = !link.remote.user.empty() && link.public_key.empty();
    if (link.remote_mesh_key.empty() != link.public_key.empty() && !awaits_identity)
        return bad_link("a link to a secured mesh needs both that mesh's key and an identity");
    if (link.remote_mesh_key.empty()) return {};
    if (!key_from_z85(link.remote_mesh_key)) return bad_link("remote_mesh_key must be 40 characters of Z85");
    if (!awaits_identity && !key_from_z85(link.public_key)) return bad_link("public_key must be 40 characters of Z85");
    if (link.public_key != link.remote_mesh_key) return {};
    return bad_link("the identity is the far mesh's own key; add a user there, and give its key to the link");
}

}  // namespace

Status check_link_name(std::string_view name) {
    if (name.size() <= limits::kMaxLinkNameBytes && check_topic_name(name).ok()) return {};
    return bad_link("a link's name has 1 to 64 of the characters a-z A-Z 0-9 . _ - and is not '.' or '..'");
}

Status check_link(const LinkDefinition& link) {
    for (const Status& status :
         {check_link_name(link.name), check_link_remotes(link.remotes), check_link_patterns(link),
          check_link_template(link, false), check_link_template(link, true), check_key_prefix(link),
          check_link_loop(link), check_link_priorities(link), check_link_keys(link)}) {
        if (!status.ok()) return status;
    }
    if (link.rate != 0 && link.rate < limits::kMinLinkRate) {
        return bad_link(formatted("rate: the least is {} bytes per second; write a unit, as in 50KB, or 0 for no limit",
                                  limits::kMinLinkRate));
    }
    if (link.compression != "zstd" && link.compression != "lz4" && link.compression != "none")
        return bad_link("compression: must be zstd, lz4 or none");
    if (const Status status = check_key_filters(link.keys); !status.ok()) return bad_link("keys: " + status.message);
    if (!std::ranges::all_of(link.keys, [](std::string_view each) { return is_utf8(as_bytes(each)); }))
        return bad_link("keys: the key filter of a link must be UTF-8");
    if (Status status = check_remote_options(link); !status.ok()) return status;
    if (link.keep_alive_ms != 0 &&
        (link.keep_alive_ms < limits::kMinLinkKeepAliveMs || link.keep_alive_ms > limits::kMaxLinkKeepAliveMs))
        return bad_link("keep-alive: must be 1s to 12h");
    if (link.every_ms != 0 && (link.every_ms < limits::kMinLinkEveryMs || link.every_ms > limits::kMaxLinkEveryMs))
        return bad_link("every: must be 100ms to 1d");
    if (link.from_end && link.from_ms != 0) return bad_link("a link starts at the end or at a time, not at both");
    if (link.keep_until_sent && link.push.empty())
        return bad_link("keep_until_sent holds back this mesh's retention, so it needs topics to push");
    return {};
}

std::string link_target_topic(const LinkDefinition& link, std::string_view source, std::string_view source_mesh_id,
                              bool is_pull) {
    const std::string& text = is_pull && !link.pull_as.empty() ? link.pull_as : link.as;
    if (text.empty() || remote_kind_of(link) == RemoteKind::mqtt) return std::string(source);
    std::string target;
    for (std::string_view rest = text; !rest.empty();) {
        if (rest.starts_with(kTopicPlaceholder)) {
            target += source;
            rest.remove_prefix(kTopicPlaceholder.size());
        } else if (rest.starts_with(kLinkPlaceholder)) {
            target += link.name;
            rest.remove_prefix(kLinkPlaceholder.size());
        } else if (rest.starts_with(kMeshPlaceholder)) {
            target += source_mesh_id;
            rest.remove_prefix(kMeshPlaceholder.size());
        } else {
            target += rest.front();
            rest.remove_prefix(1);
        }
    }
    return target;
}

std::vector<std::string> link_source_keys(const LinkDefinition& link, bool is_pull) {
    if (!is_pull || link.key_prefix.empty()) return link.keys;
    std::vector<std::string> keys = link.keys.empty() ? std::vector<std::string>{"#"} : link.keys;
    for (std::string& each : keys) each.insert(0, link.key_prefix);
    return keys;
}

std::uint32_t link_priority(const LinkDefinition& link, std::string_view source) {
    for (const TopicPriority& each : link.topic_priorities) {
        if (subscription_matches(each.pattern, source)) return each.priority;
    }
    return link.priority;
}

bool link_matches(const std::vector<std::string>& patterns, std::string_view topic) {
    return std::ranges::any_of(patterns, [&](const std::string& each) { return subscription_matches(each, topic); });
}

std::string_view to_string(LinkState state) {
    constexpr std::array<std::string_view, 5> kStates{"connecting", "catching_up", "caught_up", "stalled", "paused"};
    return kStates[static_cast<std::size_t>(state)];
}

}  // namespace sedge
