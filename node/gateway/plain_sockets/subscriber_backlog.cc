#include "node/gateway/plain_sockets/subscriber_backlog.h"

#include <algorithm>

namespace sedge::gateway {

SubscriberBacklog::SubscriberBacklog(RequestChannel& channel, const ZmqEntry& entry)
    : consumer_(
          channel,
          {.topic = entry.topic, .max_buffered_bytes = 1U << 20, .filter = {entry.keys}, .memory = entry.output_memory},
          [this](const TopicLayout&) {
              for (const auto& [partition, range] : ranges_) assign(partition, range);
          }) {}

void SubscriberBacklog::add(const RecordTicket& ticket, std::size_t cost_bytes) {
    const auto [range, is_new] = ranges_.try_emplace(ticket.partition, Range{ticket.offset, {}});
    range->second.end = ticket.offset + 1;
    if (is_new) assign(ticket.partition, range->second);
    ++records_;
    bytes_ += cost_bytes;
}

// A record behind its range shows that the log has lost the rest of the range. The socket has yet to publish it.
std::optional<OutgoingMessage> SubscriberBacklog::take() {
    while (const ConsumedRecord* consumed = consumer_.next()) {
        const RecordTicket ticket = consumed->ticket;
        const Offset end = ranges_.at(ticket.partition).end;
        auto message = ticket.offset < end ? std::optional(message_of({}, consumed->record)) : std::nullopt;
        consumer_.acknowledge(ticket);
        if (ticket.offset + 1 >= end) {
            ranges_.erase(ticket.partition);
            consumer_.unassign(ticket.partition);
        }
        if (!message) continue;
        records_ -= std::min<std::uint64_t>(records_, 1);
        bytes_ -= std::min<std::uint64_t>(bytes_, message->cost_bytes());
        return message;
    }
    return std::nullopt;
}

}  // namespace sedge::gateway
