// How a TCP connection detects that the other side is gone.
#pragma once

namespace sedge::node {

struct TcpOptions {
    int keepalive_idle_s = 15;
    int keepalive_interval_s = 5;
    int keepalive_probes = 3;
    int user_timeout_ms = 300'000;  // the kernel closes a connection whose peer accepts no data for this long
};

}  // namespace sedge::node
