#include "node/io/http/health_probe.h"

#include <asio/ip/tcp.hpp>
#include <chrono>

namespace sedge::node {

Status probe_health(const NodeConfig& config, const std::string& path) {
    constexpr std::chrono::seconds kProbePatience{4};
    if (!config.http) return invalid_config("--ready or --probe needs the HTTP port, which --http false turns off");
    HostPort address = config.http_address();
    if (is_wildcard(address)) address.host = "127.0.0.1";
    asio::ip::tcp::iostream node;
    node.expires_after(kProbePatience);
    node.connect(address.host, std::to_string(address.port));
    std::string version;
    int status = 0;
    node << "GET " << path << " HTTP/1.0\r\n\r\n" << std::flush;
    node >> version >> status;
    if (status == 200) return {};
    for (std::string line; status != 0 && std::getline(node, line);) {
        if (line.starts_with("not ready: ")) return {ErrorCode::busy, line};
    }
    const std::string cause = status != 0    ? "status " + std::to_string(status)
                              : node.error() ? node.error().message()
                                             : "no HTTP response";
    return {ErrorCode::unreachable, "http://" + to_string(address) + path + ": " + cause};
}

}  // namespace sedge::node
