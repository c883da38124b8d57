#include "tests/sim/link/site_world.h"

#include <optional>

#include "tests/sim/violation.h"

namespace sedge::sim {

void SiteWorld::step() {
    std::uint64_t next_us = time.events.empty() ? kNever : time.events.next_us();
    const std::optional<std::size_t> node = site.next_node(next_us);
    time.clock.advance_to(next_us);
    node ? site.turn(*node) : time.events.take().second();
}

bool SiteWorld::until(const std::function<bool()>& condition, std::uint64_t limit_ms) {
    const std::uint64_t end_us = time.clock.now_us() + limit_ms * 1000;
    time.events.schedule(end_us, [] {});
    while (!condition()) {
        if (time.clock.now_us() >= end_us) return false;
        step();
    }
    return true;
}

void SiteWorld::pass(std::uint64_t time_ms) {
    until([] { return false; }, time_ms);
}

gateway::Reply SiteWorld::ask(const RequestBody& request, const Buffer& body) {
    std::string cause = "silence";
    for (std::size_t attempt = 0; attempt < 200; ++attempt) {
        const std::size_t node = attempt % site.size();
        if (!site.node(node).running()) continue;
        std::optional<gateway::Reply> reply;
        const std::string connection = site.connect(node, [&](const Buffer& header, Buffer frame) {
            const auto response = decode_response(header, request.index());
            if (response.ok()) reply = gateway::Reply{0, response->body, {SharedBytes::take(std::move(frame))}};
        });
        Buffer header;
        encode_request(1, request, header);
        site.send(node, site.node(node).nonce(), connection, std::move(header), body);
        until([&] { return reply.has_value(); }, 5'000);
        site.disconnect(connection);
        if (reply && (reply->error() == nullptr || !is_retriable(reply->error()->status.code))) return *reply;
        if (reply) cause = reply->error()->status.message;
        pass(100);
    }
    violated("the mesh does not respond to " + std::string(api_name(request)) + ": " + cause);
}

std::vector<LoggedRecord> SiteWorld::read_all(std::string_view topic) {
    std::vector<LoggedRecord> records;
    const gateway::Reply described = ask(DescribeTopicRequest{topic});
    if (described.error() != nullptr) return records;
    for (const PartitionInfo& partition : std::get<TopicResponse>(described.body).topic.partitions) {
        FetchRequest fetch{topic, partition.partition, Offset{}};
        fetch.plain = true;
        fetch.isolation = Isolation::committed;
        for (;;) {
            const gateway::Reply reply = ask(fetch);
            require(reply.error() == nullptr, "a topic can be read");
            const auto& fetched = std::get<FetchResponse>(reply.body);
            for (const PlainRecord& each : fetched.records) {
                records.push_back({std::string(as_text(each.key.value_or(Buffer()))),
                                   std::string(as_text(each.value.value_or(Buffer())))});
                records.back().partition = partition.partition.value;
                records.back().offset = each.offset.value;
                records.back().timestamp_ms = each.timestamp_ms;
                records.back().is_tombstone = !each.value;
                for (const auto& [name, value] : each.headers)
                    records.back().headers.emplace_back(name, as_text(value));
            }
            const Offset before = std::exchange(fetch.offset, fetched.next_offset.value_or(fetch.offset));
            if (fetch.offset == before) break;
        }
    }
    return records;
}

}  // namespace sedge::sim
