// The routes about links.
#include <charconv>
#include <string>
#include <vector>

#include "node/gateway/http/api_call.h"
#include "node/gateway/http/routes.h"
#include "schema/support/text/link_json.h"

namespace sedge::gateway {
namespace {

void list_links(ApiCall& call) {
    call.ask<ListLinksResponse>(ListLinksRequest{},
                                [&call](const ListLinksResponse& list) { call.respond(links_json(list) + "\n"); });
}

void describe_link(ApiCall& call) {
    call.ask<ListLinksResponse>(ListLinksRequest{call.name()}, [&call](const ListLinksResponse& list) {
        if (list.links.empty()) return call.fail({ErrorCode::unknown_link, "there is no such link"});
        call.respond(link_json(list.links.front()) + "\n");
    });
}

void change_link(ApiCall& call, const RequestBody& request, int status_if_changed = 200) {
    call.ask<LinkResponse>(request, [&call, status_if_changed](const LinkResponse& change) {
        call.respond(link_change_json(change) + "\n", change.changed ? status_if_changed : 200);
    });
}

std::vector<std::string> read_link_texts(Arguments& arguments, std::string_view name) {
    const std::vector<std::string_view> texts = arguments.texts(name);
    return {texts.begin(), texts.end()};
}

std::optional<std::uint32_t> read_link_priority(Arguments& arguments) {
    const auto priority = arguments.number("priority", 0, limits::kMaxLinkPriority);
    return priority ? std::optional(static_cast<std::uint32_t>(*priority)) : std::nullopt;
}

std::vector<TopicPriority> read_topic_priorities(Arguments& arguments) {
    std::vector<TopicPriority> priorities;
    for (const auto& [pattern, text] : arguments.pairs("topic_priorities")) {
        TopicPriority& added = priorities.emplace_back(TopicPriority{std::string(pattern)});
        const char* const end = text.data() + text.size();
        const auto [stop, error] = std::from_chars(text.data(), end, added.priority);
        if (error != std::errc{} || stop != end)
            arguments.refuse("topic_priorities", "must give each pattern a whole number, as in {\"alarms\": 9}");
    }
    return priorities;
}

RemoteOptions read_remote_options(Arguments& arguments) {
    arguments.flatten("remote_options");
    const auto text = [&arguments](const std::string& field) {
        return std::string(arguments.text("remote_options." + field).value_or(""));
    };
    const auto message_rate = arguments.number("remote_options.message_rate", 0, UINT32_MAX);
    return {.user = text("user"),
            .client_id = text("client_id"),
            .mechanism = text("mechanism"),
            .mqtt_version = text("mqtt_version"),
            .profile = text("profile"),
            .message_rate = static_cast<std::uint32_t>(message_rate.value_or(0)),
            .dead_letter = text("dead_letter"),
            .proxy = text("proxy"),
            .proxy_user = text("proxy_user")};
}

std::string_view read_link_secret(ApiCall& call, const std::string& name) {
    const std::string_view secret = call.arguments().secret(name).value_or("");
    if (!secret.empty() && !call.request().peer.is_private())
        call.arguments().refuse(name, "came in clear text from another machine; make another, and send it over TLS");
    return secret;
}

LinkCredentials read_link_credentials(ApiCall& call) {
    Arguments& arguments = call.arguments();
    arguments.flatten("credentials");
    return {.password = std::string(read_link_secret(call, "credentials.password")),
            .ca = std::string(arguments.text("credentials.ca").value_or("")),
            .certificate = std::string(arguments.text("credentials.certificate").value_or("")),
            .key = std::string(read_link_secret(call, "credentials.key")),
            .proxy_password = std::string(read_link_secret(call, "credentials.proxy_password")),
            .invitation_key = std::string(read_link_secret(call, "credentials.invitation_key"))};
}

void create_link(ApiCall& call) {
    Arguments& arguments = call.arguments();
    CreateLinkRequest request{{std::string(arguments.required_text("link"))}};
    LinkDefinition& link = request.link;
    link.remotes = read_link_texts(arguments, "remotes");
    link.push = read_link_texts(arguments, "push");
    link.pull = read_link_texts(arguments, "pull");
    link.keys = read_link_texts(arguments, "keys");
    link.as = arguments.text("as").value_or("");
    link.pull_as = arguments.text("pull_as").value_or("");
    link.key_prefix = arguments.text("key_prefix").value_or("");
    link.rate = arguments.size_bytes("rate_limit").value_or(0);
    link.priority = read_link_priority(arguments).value_or(0);
    link.topic_priorities = read_topic_priorities(arguments);
    link.keep_until_sent = arguments.flag("keep_until_sent");
    link.from_end = arguments.flag("from_end");
    link.from_ms = arguments.number("from_ms", 1, INT64_MAX).value_or(0);
    link.compression = arguments.choice("compression", {"zstd", "lz4", "none"});
    link.keep_alive_ms =
        arguments.number("keep_alive_ms", limits::kMinLinkKeepAliveMs, limits::kMaxLinkKeepAliveMs).value_or(0);
    link.every_ms = arguments.number("every_ms", limits::kMinLinkEveryMs, limits::kMaxLinkEveryMs).value_or(0);
    link.paused = arguments.flag("paused");
    link.remote_mesh_key = arguments.text("remote_mesh_key").value_or("");
    link.public_key = arguments.text("public_key").value_or("");
    link.remote = read_remote_options(arguments);
    request.secret_key = read_link_secret(call, "secret_key");
    request.credentials = read_link_credentials(call);
    request.replace = arguments.flag("replace");
    change_link(call, request, 201);
}

void alter_link(ApiCall& call) {
    Arguments& arguments = call.arguments();
    change_link(call, AlterLinkRequest{.link = call.name(),
                                       .rate = arguments.size_bytes("rate_limit"),
                                       .priority = read_link_priority(arguments)});
}

template <bool kPaused>
void set_link_paused(ApiCall& call) {
    change_link(call, AlterLinkRequest{.link = call.name(), .paused = kPaused});
}

void delete_link(ApiCall& call) { change_link(call, DeleteLinkRequest{call.name()}); }

constexpr Route kLinkRoutes[] = {
    {"GET", "/links", list_links},
    {"POST", "/links", create_link},
    {"GET", "/links/{link}", describe_link},
    {"PATCH", "/links/{link}", alter_link},
    {"DELETE", "/links/{link}", delete_link},
    {"POST", "/links/{link}/pause", set_link_paused<true>},
    {"POST", "/links/{link}/resume", set_link_paused<false>},
};

}  // namespace

std::span<const Route> link_routes() { return kLinkRoutes; }

}  // namespace sedge::gateway
