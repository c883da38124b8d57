// Makes a list of retained messages from the responses to read_mqtt_retained.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "schema/mqtt_retained.h"

namespace sedge::mqtt {

class RetainedListing {
  public:
    using Messages = std::map<std::string, MqttRetainedChange, std::less<>>;

    // It keeps the MQTT topics from `first` on. The range shrinks so that they fit `max_bytes`.
    explicit RetainedListing(std::string first = {}, std::size_t max_bytes = SIZE_MAX)
        : first_(std::move(first)), max_bytes_(max_bytes) {}

    // For the next request.
    Offset position() const { return position_; }
    void add(const MqttRetainedResponse& page);
    const Messages& messages() const { return messages_; }
    // The first MQTT topic behind the range; empty if the range has no end.
    const std::string& beyond() const { return beyond_; }

  private:
    void erase(const std::string& name);

    std::string first_, beyond_;
    std::size_t max_bytes_, bytes_ = 0;
    Messages messages_;
    Offset position_;
};

}  // namespace sedge::mqtt
