// Recognises the messages that a broker sends a link a second time although nobody has published them again. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "node/gateway/mqtt/codec/packets.h"

namespace sedge::gateway::link {

class RepeatedMessages {
  public:
    // Takes every message that the link keeps or acknowledges, in order.
    bool is_repeat(const mqtt::Publish& publish, mqtt::Version version) {
        return version == mqtt::Version::v311 ? repeats_retained(publish) : repeats_neighbour(publish);
    }
    // A broker of 3.1.1 flags only what it had retained before the subscription. That value must not outlast newer
    // ones.
    bool was_retained(std::string_view topic) const { return retained_.contains(topic); }

  private:
    // Hashes of payloads.
    struct Retained {
        std::uint64_t flagged = 0, newest = 0;
    };
    struct Neighbour {
        std::uint64_t hash = 0;
        bool is_own = false;
    };

    // Version 3.1.1 repeats the retained messages at each SUBSCRIBE.
    bool repeats_retained(const mqtt::Publish& publish);
    // Version 5 may send a copy for each subscription, also for those of the session's former client.
    bool repeats_neighbour(const mqtt::Publish& publish);

    std::map<std::string, Retained, std::less<>> retained_;
    std::size_t retained_bytes_ = 0;
    std::optional<Neighbour> last_;  // unless it has had its copy
    bool has_seen_own_ = false;
};

}  // namespace sedge::gateway::link
