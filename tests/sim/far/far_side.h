// Another system at the end of a site's link, with a client of its own that writes what the link pulls.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/far/far_bug.h"
#include "tests/sim/far/far_net.h"

namespace sedge::sim {

// The values of each key in their order. Every value is written once.
using ValuesByKey = std::map<std::string, std::vector<std::string>>;

// A value with so many bytes is too large for the far side.
inline constexpr std::size_t kRefusedValueBytes = 6'000;
inline constexpr std::string_view kPushedTopic = "up";
inline constexpr std::string_view kDroppedFilter = "old/#";

class FarSide {
  public:
    virtual ~FarSide() = default;

    virtual void accept(const std::shared_ptr<FarPeer>& peer) = 0;
    // It pushes kPushedTopic, and pulls into pulled_topic().
    virtual LinkDefinition link() = 0;
    virtual std::string pulled_topic() const = 0;
    virtual bool pushes_once() const = 0;
    virtual bool pulls_once() const = 0;

    virtual void write(const std::string& key, const std::string& value) = 0;
    virtual void disturb(FarNet& net) = 0;
    // Ends what its client has left open.
    virtual void calm(FarNet& net) = 0;
    // While the link is idle, it loses records or subscriptions.
    virtual void lose_state(FarNet& net) = 0;
    virtual bool is_subscribed() const { return true; }
    // A long outage: it forgets what it keeps of an idle link.
    virtual void forget_link() {}

    virtual bool has_dropped_filter() const { return false; }
    virtual ValuesByKey pushed() = 0;
    virtual ValuesByKey to_pull() = 0;
};

std::unique_ptr<FarSide> make_kafka_side(Timeline& time, FarBug bug);
std::unique_ptr<FarSide> make_mqtt_side(Timeline& time, FarBug bug);

}  // namespace sedge::sim
