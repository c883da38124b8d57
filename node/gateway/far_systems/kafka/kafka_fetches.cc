#include "node/gateway/far_systems/kafka/kafka_fetches.h"

#include <algorithm>
#include <set>
#include <utility>

#include "node/gateway/far_systems/kafka/fetched_batches.h"

namespace sedge::gateway::link {
namespace {

constexpr std::uint64_t kShortestWatchMs = 50, kRefreshPauseMs = 100;
constexpr std::uint32_t kBulkFetchBytes = 1U << 20U;
constexpr int kFetchByName = 12, kFetchById = 13;

Offset far_offset(std::int64_t number) { return Offset{static_cast<std::uint64_t>(std::max<std::int64_t>(number, 0))}; }

}  // namespace

void KafkaFetches::on_fetch(std::uint64_t correlation_id, const FetchManyRequest& request) {
    Wanted& wanted = wanted_.emplace_back(Wanted{correlation_id, std::nullopt});
    if (request.max_wait_ms != 0) wanted.deadline_ms = client_.now_ms() + request.max_wait_ms;
    std::map<BrokerId, Parts> by_leader;
    for (const FetchPart& each : request.partitions) {
        const auto part = wanted.parts.emplace_back(
            std::make_shared<Part>(Part{std::string(each.topic), each.partition, each.offset, each.max_bytes}));
        // This stands for a long poll that ends before Kafka's first response.
        part->result = {.end = each.offset,
                        .high_watermark = each.offset,
                        .stable_end = each.offset,
                        .topic_id = client_.topic(each.topic).id};
        if (const auto leader = wanted.deadline_ms ? std::nullopt : leader_of(*part))
            by_leader[*leader].push_back(part);
    }
    for (const auto& [leader, parts] : by_leader)
        ask(leader, parts, request.max_bytes / static_cast<std::uint32_t>(by_leader.size()), 0);
}

void KafkaFetches::poll(Moment& moment) {
    start_watches();
    wanted_.remove_if([&](const Wanted& each) {
        const bool is_due =
            each.deadline_ms ? std::ranges::any_of(each.parts, &Part::has_news) || moment.has_reached(*each.deadline_ms)
                             : std::ranges::all_of(each.parts, &Part::has_response);
        if (is_due) respond(each);
        return is_due;
    });
}

void KafkaFetches::respond(const Wanted& wanted) {
    FetchManyResponse response;
    std::vector<SharedBytes> frames;
    for (const auto& part : wanted.parts) {
        response.partitions.push_back(part->result);
        response.partitions.back().size = static_cast<std::uint32_t>(part->batches.size());
        if (!part->batches.empty()) frames.push_back(SharedBytes::take(std::exchange(part->batches, {})));
    }
    answers_.respond(wanted.correlation_id, response, std::move(frames));
}

// --- Asking ---

std::optional<BrokerId> KafkaFetches::leader_of(Part& part) {
    const FarTopic& topic = client_.topic(part.topic);
    const BrokerId leader =
        part.partition.value < topic.partitions.size() ? topic.partitions[part.partition.value].leader : -1;
    if (client_.knows(leader)) return leader;
    const bool has_error = client_.topics().contains(part.topic) && topic.error != KafkaError::none;
    fail(part, has_error ? topic.error : KafkaError::leader_not_available);
    return std::nullopt;
}

void KafkaFetches::start_watches() {
    std::map<BrokerId, Parts> by_leader;
    std::set<std::pair<std::string_view, PartitionIndex>> seen;
    // Of two polls for one partition, the engine has given the older one up.
    for (auto wanted = wanted_.rbegin(); wanted != wanted_.rend(); ++wanted) {
        if (!wanted->deadline_ms || std::ranges::any_of(wanted->parts, &Part::has_news)) continue;
        for (const auto& part : wanted->parts) {
            const auto leader = seen.emplace(part->topic, part->partition).second ? leader_of(*part) : std::nullopt;
            if (leader && !watches_[*leader].is_running) by_leader[*leader].push_back(part);
        }
    }
    for (const auto& [leader, parts] : by_leader) {
        Watch& watch = watches_[leader];
        const bool has_new_part = !std::ranges::all_of(parts, &Part::has_response);
        watch = {true, has_new_part ? kShortestWatchMs
                                    : std::clamp(2 * watch.wait_ms, kShortestWatchMs, context_.tuning.patience_ms)};
        ask(leader, parts, parts.front()->max_bytes, watch.wait_ms);
    }
}

void KafkaFetches::ask(BrokerId leader, const Parts& parts, std::uint32_t max_bytes, std::uint64_t wait_ms) {
    struct Asked {
        TopicId id;
        Parts parts{};
    };
    std::map<std::string, Asked> topics;
    bool is_by_id = client_.version_of(ApiKey::fetch) >= kFetchById;
    for (const auto& part : parts) {
        const FarTopic& topic = client_.topic(part->topic);
        topics.try_emplace(part->topic, Asked{topic.id}).first->second.parts.push_back(part);
        is_by_id = is_by_id && topic.has_id;
    }
    const auto write = [topics, max_bytes, wait_ms](KafkaWriter& out) {
        out.number("replica", -1);
        // Without a least size, a broker may respond with one read of its disk, however long the line is.
        const bool is_bulk = wait_ms == 0 && max_bytes > kBulkFetchBytes;
        out.count("max_wait_ms", is_bulk ? kShortestWatchMs : wait_ms);
        out.number("min_bytes", is_bulk ? max_bytes - max_bytes / 4 : 1);
        out.number("max_bytes", std::max(max_bytes, 1U));
        out.number("isolation", 1);
        out.array("topics", topics, [](KafkaWriter& topic, const auto& each) {
            topic.text("name", each.first);
            topic.bytes("id", std::as_bytes(std::span(each.second.id.bytes)));
            topic.array("partitions", each.second.parts, [](KafkaWriter& partition, const auto& part) {
                partition.number("index", part->partition.value);
                partition.number("leader_epoch", -1);
                partition.count("offset", part->offset.value);
                partition.number("last_epoch", -1);
                partition.number("start", -1);
                partition.number("max_bytes", part->max_bytes);
            });
        });
    };
    const auto on_response = [this, topics, parts, leader, max_bytes, wait_ms](const KafkaFields& response) {
        // A broker that throttles its client responds without partitions. It would do so again for as large a response.
        if (wait_ms == 0 && response.number("throttle_ms") > 0 && response.items("topics").empty())
            return ask(leader, parts, max_bytes / 2, 0);
        if (wait_ms != 0) watches_[leader].is_running = false;
        std::map<std::pair<std::string_view, std::int64_t>, KafkaFields> results;
        for (const KafkaFields& topic : response.items("topics")) {
            const std::string_view name = topic.is_null("name") ? topic.text("id") : topic.text("name");
            for (const KafkaFields& partition : topic.items("partitions"))
                results[{name, partition.number("index")}] = partition;
        }
        for (const auto& [name, asked] : topics) {
            for (const auto& part : asked.parts) {
                auto result = results.find({as_text(std::as_bytes(std::span(asked.id.bytes))), part->partition.value});
                if (result == results.end()) result = results.find({name, part->partition.value});
                if (result == results.end() && wait_ms == 0) fail(*part, KafkaError::request_timed_out);
                if (result != results.end()) take(part, result->second, asked.id);
                if (error_in(response) != KafkaError::none) fail(*part, error_in(response));
                if (part->has_news) watches_[leader].wait_ms = 0;
            }
        }
    };
    client_.start(leader, {ApiKey::fetch, write, on_response, wait_ms, is_by_id ? kFetchById : kFetchByName},
                  wait_ms == 0 ? KafkaClient::Lane::work : KafkaClient::Lane::watch);
}

// --- Responses ---

void KafkaFetches::take(const std::shared_ptr<Part>& part, const KafkaFields& fields, const TopicId& id) {
    if (error_in(fields) == KafkaError::offset_out_of_range) {
        return catalogue_.find_offsets(
            part->topic, {part->partition.value}, KafkaCatalogue::kEarliest, [part](const auto& start) {
                part->has_response = part->has_news = true;
                part->batches.clear();
                if (!start.ok()) return void(part->result = {start.status().code, start.status().message});
                part->result = {ErrorCode::offset_out_of_range,
                                "Kafka's partition has no offset " + std::to_string(part->offset.value),
                                far_offset(start->begin()->second)};
            });
    }
    if (error_in(fields) != KafkaError::none) return fail(*part, error_in(fields));
    Result<Buffer> batches = native_batches_of(fields, part->offset, context_.own_mesh);
    const Offset end =
        far_offset(fields.number("stable_end") < 0 ? fields.number("high_watermark") : fields.number("stable_end"));
    part->result = {.start = far_offset(fields.number("start")),
                    .end = end,
                    .high_watermark = end,
                    .stable_end = end,
                    .topic_id = id};
    if (!batches.ok()) part->result = {batches.status().code, batches.status().message};
    part->batches = batches.ok() ? std::move(batches).value() : Buffer();
    part->has_response = true;
    part->has_news = part->result.error != ErrorCode::ok || end > part->offset || !part->batches.empty();
}

void KafkaFetches::fail(Part& part, KafkaError error) {
    const Status status = far_status(error == KafkaError::corrupt_message ? KafkaError::unknown_server_error : error,
                                     topic_subject(part.topic));
    part.result = {status.code, status.message};
    part.batches.clear();
    part.has_response = part.has_news = true;
    std::uint64_t& refreshed_ms = refreshed_ms_[part.topic];
    if (client_.now_ms() < refreshed_ms + kRefreshPauseMs) return;
    refreshed_ms = client_.now_ms();
    client_.refresh(std::vector{part.topic}, [] {});
}

}  // namespace sedge::gateway::link
