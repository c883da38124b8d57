#include "node/core/links/deletion_notes.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

constexpr std::uint64_t kNoteRetryMs = 500;
constexpr std::size_t kMaxNotedLogs = 4'096;  // in one request, beyond its first topic

// A leader has acknowledged records beyond the high watermark to those who ask for no more. The other replicas count
// too, since the partition may have no leader.
DeletedSource last_ends_of(const Topic& topic) {
    DeletedSource source{topic.description.id};
    for (const auto& partition : topic.partitions) {
        const Offset end = partition->open_transactions().empty() ? partition->end : partition->stable_end();
        source.logs.push_back({partition->start, end, is_led_here(*partition)});
    }
    return source;
}

std::vector<DeletedLog> present_ends_of(const TopicInfo& topic) {
    std::vector<DeletedLog> logs;
    logs.reserve(topic.partitions.size());
    for (const PartitionInfo& each : topic.partitions)
        logs.push_back({each.start, each.stable_end.value_or(each.high_watermark)});
    return logs;
}

}  // namespace

// Without a majority the deletion fails, with its own advice.
void DeletionNotes::announce(Now now, const ConnectionId& from, std::uint64_t correlation_id, std::string_view topic,
                             Deletion deletion) {
    const Topic* known = catalogue_.find(topic);
    if (known == nullptr || pushing_links(topic).empty() || !cluster_.has_majority(now)) return deletion(now, topic);
    if (!responder_.accounts().begin_wait(from))
        return responder_.reject(from, correlation_id, {ErrorCode::busy, "too many requests wait; try again"});
    const auto announcement = std::make_shared<Announcement>(Announcement{from, correlation_id, std::move(deletion)});
    // The leaders' present ends stand in for the last ones, should a crash take those.
    const auto on_described = [this, announcement, links = pushing_links(topic), id = known->description.id,
                               name = std::string(topic), partitions = known->partitions.size()](
                                  Now /*later*/, const ResponseBody& response, const auto& /*batches*/) {
        DeletedSource source{.id = id, .topic = name, .logs = std::vector<DeletedLog>(partitions)};
        const auto* described = std::get_if<TopicResponse>(&response);
        if (described != nullptr && described->topic.id == id) source.logs = present_ends_of(described->topic);
        announcement->open_notes = links.size();
        for (const std::string& link : links) notes_.push_back({link, source, announcement});
    };
    requests_.ask(DescribeTopicRequest{topic}, on_described);
}

void DeletionNotes::on_topic_deleted(Topic& topic) {
    const auto is_elsewhere = [](const auto& partition) { return partition->is_elsewhere; };
    if (std::ranges::all_of(topic.partitions, is_elsewhere) || notes_.size() >= limits::kMaxTopics) return;
    for (std::string& link : pushing_links(topic.description.name))
        notes_.push_back({std::move(link), last_ends_of(topic)});
}

std::vector<std::string> DeletionNotes::pushing_links(std::string_view topic) const {
    std::vector<std::string> names;
    for (const StoredLink& each : directory_.all()) {
        const LinkDefinition& link = each.definition;
        if (link_matches(link.push, topic) && topic != link.remote.dead_letter) names.push_back(link.name);
    }
    return names;
}

// One request runs at a time, with the waiting notes of one link.
void DeletionNotes::on_tick(Now now) {
    if (now.monotonic_ms < next_tick_ms()) return;
    const std::string name = notes_.front().link;
    const StoredLink* link = directory_.value().find(name);
    NoteLinkRequest request{name, link == nullptr ? 0 : link->definition.id};
    const auto taken = std::make_shared<std::vector<Note>>();
    std::size_t logs = 0;
    for (Note& each : std::exchange(notes_, {})) {
        if (each.link != name || logs >= kMaxNotedLogs) {
            notes_.push_back(std::move(each));
            continue;
        }
        logs += each.source.logs.size();
        request.memory.deleted.push_back(taken->emplace_back(std::move(each)).source);
    }
    const auto finish = [this, taken](Now later, const Status& status) {
        is_noting_ = false;
        due_ms_ = status.ok() ? 0 : later.monotonic_ms + kNoteRetryMs;
        for (Note& each : *taken) conclude(later, std::move(each), status);
    };
    if (link == nullptr) return finish(now, {});
    is_noting_ = true;
    requests_.ask(request, [finish](Now later, const ResponseBody& response, const auto& /*batches*/) {
        const auto* error = std::get_if<ErrorResponse>(&response);
        // A register without space must not keep a topic from being deleted.
        finish(later, error == nullptr || error->status.code == ErrorCode::invalid_config ? Status{} : error->status);
    });
}

void DeletionNotes::conclude(Now now, Note note, const Status& status) {
    const std::shared_ptr<Announcement> announcement = note.announcement;
    if (announcement == nullptr) return status.ok() ? void() : notes_.push_back(std::move(note));
    if (!status.ok()) {
        announcement->failure = {ErrorCode::busy, "nothing was deleted, because the mesh could not tell link '" +
                                                      note.link + "' first; try again"};
    }
    if (--announcement->open_notes != 0) return;
    responder_.accounts().end_wait(announcement->from);
    // Another request has deleted it meanwhile, and its name may be a new topic's by now.
    if (catalogue_.find(note.source.id) == nullptr)
        return responder_.respond(announcement->from, announcement->correlation_id, DeleteTopicResponse{});
    if (announcement->failure.ok()) return announcement->deletion(now, note.source.topic);
    responder_.reject(announcement->from, announcement->correlation_id, announcement->failure);
}

}  // namespace sedge::node
