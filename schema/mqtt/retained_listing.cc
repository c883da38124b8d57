#include "schema/mqtt/retained_listing.h"

namespace sedge::mqtt {
namespace {

std::size_t listed_bytes(const MqttRetainedChange& message) {
    return sizeof message + 2 * message.mqtt_topic.size() + message.value.size();
}

}  // namespace

void RetainedListing::add(const MqttRetainedResponse& page) {
    position_ = page.next;
    for (const MqttRetainedChange& change : page.changes) {
        erase(change.mqtt_topic);
        if (change.value.empty() || change.mqtt_topic < first_ || (!beyond_.empty() && change.mqtt_topic >= beyond_))
            continue;
        messages_.emplace(change.mqtt_topic, change);
        bytes_ += listed_bytes(change);
        while (bytes_ > max_bytes_ && messages_.size() > 1) {
            beyond_ = messages_.rbegin()->first;
            erase(beyond_);
        }
    }
}

void RetainedListing::erase(const std::string& name) {
    if (const auto erased = messages_.extract(name)) bytes_ -= listed_bytes(erased.mapped());
}

}  // namespace sedge::mqtt
