// What the I/O layer provides to one link that leads to another system.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/access.h"
#include "schema/links.h"
#include "schema/mqtt/session_record.h"

namespace sedge::gateway::link {

struct StreamEnd {
    LinkStall stall;
    bool was_connected = false;  // the proxy and TLS have passed, and then the connection has ended
};

// One connection, through the link's proxy and over TLS if it has them. No method blocks. Destroying it discards what
// is unsent.
class FarStream {
  public:
    virtual ~FarStream() = default;

    // Also before the connection is made. The caller bounds the queue.
    virtual void send(Buffer bytes) = 0;
    // What has arrived since the last call. The stream stops reading while much is not taken.
    virtual Buffer receive() = 0;
    // See FarSocket::bytes_moved().
    virtual std::uint64_t bytes_moved() = 0;
    // Set once receive() has returned all that there will be.
    virtual std::optional<StreamEnd> end() = 0;
};

// The client's side of one SCRAM exchange (RFC 5802).
class ScramLogin {
  public:
    virtual ~ScramLogin() = default;

    virtual std::string first_token() = 0;
    // nullopt if the challenge is malformed, or asks for too much work.
    virtual std::optional<std::string> final_token(std::string_view challenge) = 0;
    // True if the server's last token proves that it knows the password.
    virtual bool accepts(std::string_view proof) = 0;
};

class FarWorld {
  public:
    virtual ~FarWorld() = default;

    // `endpoint` is "HOST:PORT". Never null.
    virtual std::unique_ptr<FarStream> connect(const std::string& endpoint) = 0;
    virtual const std::string& password() const = 0;
    // What earlier links have subscribed to in this one's MQTT session.
    virtual const std::vector<std::string>& dropped_filters() const = 0;
    virtual std::unique_ptr<ScramLogin> begin_scram(ScramMechanism mechanism, std::string_view user) = 0;
    virtual std::uint64_t wall_ms() const = 0;
    // The present, by the clocks that age messages.
    virtual sedge::mqtt::Moment age_clocks() const = 0;
};

}  // namespace sedge::gateway::link
