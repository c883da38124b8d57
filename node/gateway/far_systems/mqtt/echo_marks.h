// The user property by which a mesh knows a message that has been in it. Pure.
//
// No Local is not enough: it spares retained messages and other links, and some brokers ignore it. The value is a
// checksum of the topic and the payload, and then the meshes. A reply that repeats its request's properties is thus no
// echo.
#pragma once

#include <string>

#include "node/gateway/mqtt/codec/packets.h"

namespace sedge::gateway::link {

inline constexpr std::string_view kEchoProperty = "sedge.seen";

class EchoMarks {
  public:
    // Takes the property out of the message.
    explicit EchoMarks(mqtt::Publish& publish);

    bool empty() const { return meshes_.empty(); }
    bool has(std::string_view mesh_id) const;
    void add(std::string_view mesh_id);
    // Adds the property if there are marks. The message then refers to `value`.
    void put(mqtt::Publish& publish, std::string& value) const;

  private:
    std::string meshes_;  // each behind a space
};

}  // namespace sedge::gateway::link
