// Peers' host names as numbers. libzmq looks a name up on the thread that moves all messages, anew for each attempt to connect; where nobody answers
// for a name any more, that takes up to half a minute, and one node that is switched off silences all others. So libzmq gets numbers only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/io/os/log_pacer.h"

namespace sedge::node {

// The addresses of a host, "10.0.0.3" or "[fe80::1%eth0]", the best first; none if it has none. May take long.
std::vector<std::string> look_up_host(const std::string& host);

class PeerNames {
  public:
    using LookUp = std::function<std::vector<std::string>(const std::string& host)>;
    explicit PeerNames(LookUp look_up = look_up_host) : look_up_(std::move(look_up)) {}

    // An endpoint like "tcp://edge3.local:7702" with a number for the name; as it is, if it has none. nullopt: not known, or not yet. To be asked
    // again while nobody is reached there: a look takes place on a thread of its own, and only the first one is waited for, during some
    // milliseconds. While nobody answers for names, what they were remains the best guess.
    std::optional<std::string> resolve(const std::string& endpoint, std::uint64_t now_ms);
    // `numeric` led nowhere: the name's next number is better, if it has several.
    void pass_over(const std::string& endpoint, const std::string& numeric);

  private:
    struct Host {
        std::vector<std::string> numbers;
        std::string current;                         // one of them; empty: none is known
        std::future<std::vector<std::string>> look;  // valid until its answer is taken
        std::uint64_t look_again_ms = 0;
        LogPacer failures{600'000};
    };
    Host* host_of(const std::string& name);
    void begin_look(const std::string& name, Host& host);
    std::size_t looks_under_way() const;

    const LookUp look_up_;
    std::map<std::string, Host> hosts_;
};

}  // namespace sedge::node
