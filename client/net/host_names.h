// Looks up host names for a client's links. Internal to libsedge; used on the connection's thread only.
//
// libzmq would look a name up on the thread that moves all messages, so a silent name server would stop every link, and
// the client's shutdown too. Here each lookup has a thread of its own, which nobody waits for, and libzmq gets numbers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "schema/status.h"

namespace sedge {

// One lookup of one name. Links to the same host share it.
class HostLookup {
  public:
    // Starts the thread. `earlier`: the numbers that an earlier lookup has found.
    HostLookup(const std::string& host, std::vector<std::string> earlier, std::uint64_t now_ms);

    // `address` with a number for its host: of the wanted family, if the name has one. nullopt: no answer yet. The
    // earlier numbers stand in when the name server fails, and from patience_ends_ms() on.
    std::optional<Result<std::string>> resolve(const std::string& address, bool ipv6, std::uint64_t now_ms) const;
    std::uint64_t patience_ends_ms() const { return patience_ends_ms_; }
    // Readable once the lookup has ended.
    int descriptor() const;

    bool has_ended() const;
    // The newest that are known, such as "10.0.0.3" or "[fe80::1%eth0]".
    const std::vector<std::string>& numbers() const;

  private:
    struct Outcome;

    std::shared_ptr<Outcome> outcome_;  // shared with the thread
    std::vector<std::string> earlier_;
    std::uint64_t patience_ends_ms_;
};

class HostNames {
  public:
    // A lookup for the host of "host:port": a new one, unless one is under way. Null if the address has no name.
    std::shared_ptr<const HostLookup> look_up(const std::string& address, std::uint64_t now_ms);

  private:
    std::map<std::string, std::shared_ptr<const HostLookup>> newest_;  // by host
};

}  // namespace sedge
