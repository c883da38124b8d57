// `sedge security tls`.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <thread>

#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/security/certificates.h"
#include "client/cli/security/commands.h"
#include "client/cli/security/json.h"
#include "client/cli/security/new_key_files.h"
#include "schema/support/printable.h"
#include "schema/support/text/ascii.h"

namespace sedge::cli {
namespace {

using CertificateOrders = std::map<std::string, CertificateOrder>;  // by the files' name

Status tls_mistake(std::string message) { return {ErrorCode::invalid_config, std::move(message)}; }

Result<CertificateOrders> orders_of(const TlsArguments& arguments) {
    CertificateOrders orders;
    for (const std::string& host : arguments.hosts) {
        if (host == "0.0.0.0" || host == "::")
            return tls_mistake("--host " + host + " is for listening; name the addresses that clients connect to");
        if (!is_certificate_host(host))
            return tls_mistake("--host '" + host + "' is no DNS name or IP address; give it without a port or scheme");
    }
    if (!arguments.hosts.empty()) {
        std::vector<std::string> hosts = arguments.hosts;
        for (const std::string local : {"localhost", "127.0.0.1"}) {
            if (std::ranges::count(hosts, local) == 0) hosts.push_back(local);
        }
        orders["node"] = {.hosts = std::move(hosts), .days = arguments.days};
    }
    for (const std::string& user : arguments.clients) {
        if (const Status name = user == "admin" ? Status{} : check_user_name(user); !name.ok()) return name;
        if (lower_case(user) == "ca" || lower_case(user) == "node")
            return tls_mistake("--client " + user +
                               " would replace the files of the CA or the nodes; choose another name");
        orders[user] = {.user = user, .days = arguments.days};
    }
    if (orders.empty()) return tls_mistake("name the nodes' addresses with --host, or a user with --client");
    return orders;
}

// Empty if there is no such file.
Result<std::string> read_pem_file(const std::filesystem::path& path) {
    constexpr std::streamsize kMaxBytes = 1 << 20;
    std::ifstream file(path, std::ios::binary);
    if (!file && errno == ENOENT) return std::string();
    if (!file) return tls_mistake("cannot read " + path.string() + ": " + std::strerror(errno));
    std::string text(kMaxBytes, '\0');
    text.resize(static_cast<std::size_t>(file.read(text.data(), kMaxBytes).gcount()));
    if (text.find("-----BEGIN ") != std::string::npos) return text;
    // `sedge security init` and `sedge user add` also write NAME.key.
    return tls_mistake(path.string() + " exists and is no PEM file; give the TLS files a directory of their own");
}

Result<PemPair> read_pem_pair(const std::filesystem::path& directory, const std::string& name) {
    const auto certificate = read_pem_file(directory / (name + ".pem")),
               key = read_pem_file(directory / (name + ".key"));
    if (!certificate.ok() || !key.ok()) return (key.ok() ? certificate : key).status();
    return PemPair{*certificate, *key};
}

// Writes nothing unless all certificates can be made.
Result<std::vector<WrittenCertificate>> write_certificates(const std::filesystem::path& directory,
                                                           const CertificateOrders& orders) {
    auto authority = read_pem_pair(directory, "ca");
    if (!authority.ok()) return authority.status();
    const bool is_new = authority->key.empty();
    if (is_new != authority->certificate.empty())
        return tls_mistake((directory / (is_new ? "ca.key" : "ca.pem")).string() +
                           " is missing; restore it, or make a new CA in another directory");
    if (is_new) authority = make_authority();
    if (!authority.ok()) return authority.status();

    NewKeyFiles files(directory);
    std::vector<WrittenCertificate> written;
    const auto stage = [&](const std::string& name, const PemPair& pair) {
        written.push_back({name, directory / (name + ".pem"), directory / (name + ".key"), pair.expires});
        const Status key = files.stage(name + ".key", pair.key, 0600);
        return key.ok() ? files.stage(name + ".pem", pair.certificate, 0644) : key;
    };
    if (const Status status = is_new ? stage("ca", *authority) : Status{}; !status.ok()) return status;
    for (const auto& [name, order] : orders) {
        const auto old = read_pem_pair(directory, name);
        if (!old.ok()) return old.status();
        if (is_new && !old->key.empty())
            return tls_mistake((directory / (name + ".key")).string() +
                               " exists without its CA; restore ca.pem and ca.key, or use another directory");
        const auto pair = issue_certificate(*authority, order);
        if (const Status status = pair.ok() ? stage(name, *pair) : pair.status(); !status.ok()) return status;
    }
    if (const Status status = files.install_staged(); !status.ok()) return status;
    return written;
}

std::string describe_certificates(const std::filesystem::path& directory,
                                  const std::vector<WrittenCertificate>& written,
                                  const std::vector<std::string>& hosts) {
    std::string text, steps, nodes = "for the nodes at ";
    for (const std::string& host : hosts)
        if (host != "localhost") nodes += host + ", ";
    nodes += "localhost, and no other host";
    for (const WrittenCertificate& each : written) {
        const std::string purpose = each.name == "ca"     ? "the CA; keep its key off the nodes"
                                    : each.name == "node" ? nodes
                                                          : "for the user " + each.name;
        text += printable("wrote " + each.certificate_file + " and " + each.key_file) + " (" + purpose +
                "; valid until " + each.expires + ")\n";
        if (each.name != "node") continue;
        steps = "Start every node with:\n  sedged --tls-cert " + key_path_word(each.certificate_file) + " --tls-key " +
                key_path_word(each.key_file) + "\n";
    }
    const std::string authority = key_path_word(directory / "ca.pem");
    return text + "\n" + steps + "Clients and browsers must trust " + authority +
           "\nTo let users sign in with their certificates, give sedged --tls-client-ca " + authority + "\n";
}

}  // namespace

Result<std::vector<WrittenCertificate>> write_tls_files(const TlsArguments& arguments) {
    const auto orders = orders_of(arguments);
    return orders.ok() ? write_certificates(arguments.directory, *orders) : orders.status();
}

int security_tls(const Context& context, const TlsArguments& arguments) {
    // A certificate's start has whole seconds, and must follow a revocation that was made a moment ago.
    if (!arguments.clients.empty())
        std::this_thread::sleep_until(std::chrono::ceil<std::chrono::seconds>(std::chrono::system_clock::now()) +
                                      std::chrono::milliseconds(20));
    const auto written = write_tls_files(arguments);
    if (!written.ok()) return refuse_usage("security tls: " + written.status().message);
    return print(context.json ? json_of_certificates(*written)
                              : describe_certificates(arguments.directory, *written, arguments.hosts))
               ? kDone
               : kLeftUndone;
}

}  // namespace sedge::cli
