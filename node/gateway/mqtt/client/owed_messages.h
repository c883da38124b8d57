// The MQTT topics whose retained messages a session has not got with its scans, although they have one. Pure.
//
// The next retained record of such a topic settles it, and mostly comes at once. But a copy may be stored without its
// record. So a topic that stays gets a cut of its own, and its message is sent when the reader has passed that.
// The reader need not stop there, since any later retained record settles the topic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/client/subscription_start.h"
#include "node/gateway/mqtt/feed/feed_reader.h"

namespace sedge::gateway::mqtt {

class OwedMessages {
  public:
    enum class Record : std::uint8_t { expected, not_expected };

    explicit OwedMessages(SessionCore& core) : core_(core) {}

    void add(std::string_view name, Record record);
    void settle(std::string_view name);
    bool empty() const { return names_.empty(); }
    // Then a scan must add no more.
    bool is_full() const;
    std::vector<std::string> names() const { return {names_.begin(), names_.end()}; }

    // The next message that may be sent. It stays owed until settle(). The task is woken when there may be another.
    std::optional<MqttMessage> next(FeedReader& reader);
    // The session has no reader any more.
    void suspend();

  private:
    bool has_passed_cut(FeedReader& reader);

    SessionCore& core_;
    std::set<std::string, std::less<>> names_;
    std::size_t bytes_ = 0;
    std::vector<std::string> round_;  // the names for which start_ finds a cut
    std::unique_ptr<SubscriptionStart> start_;
    std::shared_ptr<RetainedCut> cut_;
    std::uint64_t due_ms_ = UINT64_MAX;  // of the next round
};

}  // namespace sedge::gateway::mqtt
