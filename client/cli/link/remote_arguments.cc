#include "client/cli/link/remote_arguments.h"

#include <array>
#include <charconv>
#include <filesystem>
#include <tuple>

#include "client/cli/command_builder.h"
#include "client/cli/input_file.h"
#include "client/cli/link/invitation_file.h"
#include "client/cli/output/complaint.h"
#include "schema/remote/remote_rules.h"
#include "schema/support/pem/pem_texts.h"
#include "schema/support/text/ascii.h"

namespace sedge::cli {
namespace {

constexpr std::size_t kMaxOptionFileBytes = 1U << 20U;

Status remote_mistake(std::string message) { return {ErrorCode::invalid_config, std::move(message)}; }

std::string url_decoded(std::string_view text) {
    std::string plain;
    for (std::size_t at = 0; at < text.size(); ++at) {
        unsigned byte = 0;
        const std::string_view digits = text.substr(at + 1, 2);
        const bool is_escape =
            text[at] == '%' && std::from_chars(digits.begin(), digits.end(), byte, 16).ptr - digits.begin() == 2;
        plain += is_escape ? static_cast<char>(byte) : text[at];
        at += is_escape ? 2 : 0;
    }
    return plain;
}

Status read_proxy(std::string_view url, NewLink& link) {
    constexpr std::string_view kScheme = "http://";
    if (url.starts_with(kScheme)) url.remove_prefix(kScheme.size());
    if (url.ends_with('/')) url.remove_suffix(1);
    if (url.empty() || url.find("://") != std::string_view::npos)
        return remote_mistake("--proxy must be http://HOST:PORT");
    if (const std::size_t at = url.rfind('@'); at != std::string_view::npos) {
        const std::size_t colon = std::min(url.find(':'), at);
        link.definition.remote.proxy_user = url_decoded(url.substr(0, colon));
        if (colon < at) {
            link.credentials.proxy_password = url_decoded(url.substr(colon + 1, at - colon - 1));
            complain("warning: others on this machine can see a password in --proxy; prefer --proxy-password-file");
        }
        url.remove_prefix(at + 1);
    }
    link.definition.remote.proxy = url;
    return {};
}

// Spaces are part of a password; line ends are not.
Status read_secret_line(const std::string& option, const std::string& path, std::string& out) {
    const Result<std::string> text = read_option_text(option, path, kMaxOptionFileBytes);
    if (!text.ok()) return text.status();
    out = text->substr(0, text->find_last_not_of("\r\n") + 1);
    if (out.empty()) return remote_mistake(option + ": the file is empty");
    return out.find_first_of(std::string_view("\r\n\0", 3)) == std::string::npos
               ? Status{}
               : remote_mistake(option + ": the file must have one line of text");
}

Status read_credential_files(const RemoteArguments& arguments, LinkCredentials& out) {
    if (Status status = arguments.password
                            ? read_secret_line("--remote-password-file", *arguments.password, out.password)
                            : Status{};
        !status.ok())
        return status;
    if (Status status = arguments.proxy_password
                            ? read_secret_line("--proxy-password-file", *arguments.proxy_password, out.proxy_password)
                            : Status{};
        !status.ok())
        return status;
    // One file may hold both the certificate and its key.
    const std::optional<std::string>& key = arguments.key ? arguments.key : arguments.certificate;
    for (const auto& [option, path, pem] : {std::tuple{"--remote-ca", &arguments.ca, &out.ca},
                                            std::tuple{"--remote-cert", &arguments.certificate, &out.certificate},
                                            std::tuple{"--remote-key", &key, &out.key}}) {
        if (!path->has_value()) continue;
        const Result<std::string> text = read_option_text(option, path->value_or(""), kMaxOptionFileBytes);
        if (!text.ok()) return text.status();
        if (text->empty()) return remote_mistake(std::string(option) + ": the file is empty");
        *pem = *text;
    }
    const Result<pem::Identity> identity = pem::load_identity(out);
    if (!identity.ok()) return identity.status();
    std::error_code error;
    const std::filesystem::path bundle = std::filesystem::absolute(arguments.ca.value_or("-"), error);
    if (out.ca.size() > limits::kMaxLinkCredentialBytes && std::filesystem::is_regular_file(bundle, error)) {
        out.ca = std::string(kCaFilePrefix) + bundle.string();
        complain("note: --remote-ca is too large to store, so each node that runs the link reads its own " +
                 bundle.string());
    }
    return {};
}

Status read_invitation(const std::string& path, NewLink& link) {
    const Result<std::string> text = read_option_text("--invitation", path, kMaxOptionFileBytes);
    const Result<InvitationFile> invitation = text.ok() ? parse_invitation(*text) : text.status();
    if (!invitation.ok()) return remote_mistake((text.ok() ? "--invitation: " : "") + invitation.status().message);
    if (!invitation->site.empty())
        return remote_mistake("--invitation: the file is a site's ticket; use `sedge site join`");
    if (link.definition.remotes.empty()) link.definition.remotes = invitation->remotes;
    link.definition.remote_mesh_key = invitation->mesh_key;
    link.credentials.invitation_key = invitation->secret_key;
    return {};
}

void complete_address(std::string& remote) {
    constexpr std::string_view kScheme = "tcp://";  // as `sedge cluster info` prints addresses
    if (remote.starts_with(kScheme)) remote.erase(0, kScheme.size());
    if (split_remote(remote).kind != RemoteKind::sedge && remote.ends_with('/')) remote.pop_back();
    const RemoteAddress address = split_remote(remote);
    const bool has_port = address.endpoint.find(':') != std::string_view::npos && !address.endpoint.ends_with(']');
    if (address.kind == RemoteKind::mqtt && !has_port) remote += address.uses_tls ? ":8883" : ":1883";
    if (address.kind == RemoteKind::kafka && !has_port) remote += address.uses_tls ? ":9093" : ":9092";
}

}  // namespace

void add_remote_options(CLI::App& command, RemoteArguments& arguments) {
    const auto add_option = [&command](const char* group, const char* name, auto& value, const char* type,
                                       const char* help) {
        return command.add_option(name, value, help)->type_name(type)->group(group);
    };
    const char* const mesh = "Another mesh";
    auto* key = add_option(mesh, "--remote-mesh-key", arguments.mesh_key, "FILE", "The far mesh's mesh.key");
    auto* identity = add_option(mesh, "--remote-identity", arguments.identity, "FILE",
                                "NAME.key_secret of a user of the far mesh; sealed under this mesh's secret");
    auto* invitation = add_option(mesh, "--invitation", arguments.invitation, "FILE",
                                  "Of `sedge invite create`, instead of --remote and the keys");
    auto* user = add_option(mesh, "--user", arguments.invited_user, "NAME", "The name that this site gets at the hub");
    key->needs(identity);
    identity->needs(key);
    invitation->needs(user)->excludes(key);
    user->needs(invitation);

    const char* const system = "Kafka and MQTT";
    RemoteOptions& options = arguments.options;
    add_option(system, "--remote-user", options.user, "NAME", "The user at the far side")->excludes(user);
    add_option(system, "--remote-password-file", arguments.password, "FILE", "Its password; - is standard input");
    add_option(system, "--remote-ca", arguments.ca, "FILE",
               "The CA of the far side's certificate (default: the node's system's)");
    add_option(system, "--remote-cert", arguments.certificate, "FILE", "A client certificate");
    add_option(system, "--remote-key", arguments.key, "FILE", "Its key");
    add_option(system, "--remote-profile", options.profile, "aws-iot|azure-iot|event-hubs",
               "Keep to the limits of this service");
    add_option(system, "--remote-client-id", options.client_id, "ID", "MQTT's client id, or Kafka's transactional id");
    add_option(system, "--remote-mechanism", options.mechanism, "NAME",
               "Kafka's PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: each in turn, but PLAIN only over TLS)");
    add_option(system, "--mqtt-version", options.mqtt_version, "3.1.1|5", "Default: 5 if the broker speaks it");
    add_option(system, "--message-rate", options.message_rate, "N", "The most MQTT messages to push in a second")
        ->transform(whole_number());
    add_option(system, "--dead-letter", options.dead_letter, "TOPIC",
               "For records that the far side will never take; without it they stall the link");

    const char* const proxy = "Through a proxy";
    add_option(proxy, "--proxy", arguments.proxy, "http://HOST:PORT", "An HTTP proxy that allows CONNECT");
    add_option(proxy, "--proxy-user", options.proxy_user, "NAME", "The user at the proxy");
    add_option(proxy, "--proxy-password-file", arguments.proxy_password, "FILE", "Its password");
}

Status read_remote(const RemoteArguments& arguments, NewLink& link) {
    LinkDefinition& definition = link.definition;
    definition.remote = arguments.options;
    if (arguments.invited_user == "") return remote_mistake("--user is empty");
    definition.remote.user = arguments.invited_user.value_or(definition.remote.user);
    if (Status status = arguments.invitation ? read_invitation(*arguments.invitation, link) : Status{}; !status.ok())
        return status;
    if (definition.remotes.empty()) return remote_mistake("--remote is required, or --invitation");
    for (std::string& remote : definition.remotes) {
        // Kafka's lists of brokers name no scheme.
        const std::string& first = definition.remotes.front();
        if (&remote != &first && remote.find("://") == std::string::npos)
            remote.insert(0, first, 0, first.size() - split_remote(first).endpoint.size());
        complete_address(remote);
    }
    if (Status status = arguments.proxy ? read_proxy(*arguments.proxy, link) : Status{}; !status.ok()) return status;
    if (Status status = read_credential_files(arguments, link.credentials); !status.ok()) return status;
    if (!arguments.mesh_key && !arguments.identity) return {};
    if (!arguments.mesh_key || !arguments.identity)
        return remote_mistake("give both --remote-mesh-key and --remote-identity");
    const Result<ClientKeys> keys = read_client_keys(*arguments.mesh_key, *arguments.identity);
    if (!keys.ok()) return remote_mistake("the keys for the far mesh: " + keys.status().message);
    link.remote_keys = *keys;
    return {};
}

}  // namespace sedge::cli
