#include "node/gateway/plain_sockets/callers.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/gateway/plain_sockets/bridge.h"
#include "node/gateway/plain_sockets/job_results.h"
#include "schema/support/format.h"
#include "schema/support/quantity.h"

namespace sedge::gateway {
namespace {

constexpr std::size_t kUncountedReplyBytes = 16U << 10;
constexpr std::uint64_t kUnreadLookMs = 5;  // a socket does not report that a reply has left

}  // namespace

Callers::Callers(RequestChannel& channel, PendingReplies& replies, const ZmqEntry& entry, std::uint64_t random_id)
    : replies_(replies),
      jobs_topic_(entry.topic),
      prefix_(formatted("{:x}.", random_id)),
      results_(channel, {.topic = entry.results, .memory = entry.output_memory},
               [this](const TopicLayout& layout) {
                   for (std::uint32_t i = 0; i < layout.partitions; ++i)
                       results_.assign(PartitionIndex{i}, std::nullopt);
               }),
      description_(channel),
      unread_(entry.output_memory) {}

void Callers::add_request(std::uint64_t request, RecordView& job) {
    jobs_.emplace_hint(jobs_.end(), request, Job{});
    header_ = prefix_ + std::to_string(request);
    job.headers.push_back({kCallerHeader, as_bytes(header_)});
}

void Callers::on_outcome(std::uint64_t request, const Status& outcome, TopicId topic, ProducerSession::Place place) {
    const auto found = jobs_.find(request);
    if (found == jobs_.end()) return;
    if (outcome.ok()) {
        found->second = {place, topic};
        return;
    }
    jobs_.erase(found);
    replies_.on_outcome(request, outcome);
}

void Callers::fail_stored(const Status& cause) {
    std::erase_if(jobs_, [&](const auto& each) {
        if (each.second.place) replies_.on_outcome(each.first, cause);
        return each.second.place.has_value();
    });
}

std::uint64_t Callers::look_for_deleted_jobs(std::uint64_t now_ms) {
    constexpr std::uint64_t kDescribeEveryMs = 1'000;
    if (jobs_.empty() || description_.is_pending()) return kNeverMs;
    if (now_ms < next_description_ms_) return next_description_ms_;
    next_description_ms_ = now_ms + kDescribeEveryMs;
    description_.start(DescribeTopicRequest{jobs_topic_}, [this](const Reply& reply) {
        if (const auto* described = std::get_if<TopicResponse>(&reply.body)) fail_deleted(described->topic);
        if (reply.status().code == ErrorCode::unknown_topic) fail_deleted({});
    });
    return kNeverMs;
}

// Only at the second look, since a job's result may be on its way.
void Callers::fail_deleted(const TopicInfo& topic) {
    for (auto each = jobs_.begin(); each != jobs_.end();) {
        Job& job = each->second;
        const bool is_deleted = job.place && (job.topic != topic.id ||
                                              (job.place->partition.value < topic.partitions.size() &&
                                               job.place->offset < topic.partitions[job.place->partition.value].start));
        if (!std::exchange(job.seems_deleted, is_deleted) || !is_deleted) {
            ++each;
            continue;
        }
        replies_.on_outcome(each->first,
                            {ErrorCode::offset_out_of_range,
                             "retention, a purge or the topic's deletion has removed the job before it had a result"});
        each = jobs_.erase(each);
    }
}

std::optional<Callers::Result> Callers::own_result(const RecordView& record) const {
    const std::string_view caller = as_text(header_named(record, kCallerHeader).value_or(ByteView()));
    const auto request = caller.starts_with(prefix_) ? parse_whole_number(caller.substr(prefix_.size())) : std::nullopt;
    if (!request || !jobs_.contains(*request)) return std::nullopt;
    return Result{*request, std::string(as_text(header_named(record, kJobHeader).value_or(ByteView()))),
                  message_of(replies_.envelope_of(*request), record)};
}

bool Callers::has_turn(const Result& result, std::uint64_t now_ms) {
    if (result.reply.cost_bytes() <= kUncountedReplyBytes) return true;
    has_large_unread_ = true;
    const std::size_t bytes = replies_.unread_bytes();
    unread_.set_used(bytes);
    if (jobs_.contains(result.request) && bytes >= unread_.limit_bytes(SIZE_MAX) && !unread_.has_turn(now_ms))
        return false;
    unread_.leave_line();
    return true;
}

bool Callers::settle(const Result& result) {
    const auto found = jobs_.find(result.request);
    if (found == jobs_.end()) return true;
    const std::optional<ProducerSession::Place>& place = found->second.place;
    if (!place) return false;
    if (job_place(jobs_topic_, place->partition, place->offset) != result.place) return true;
    jobs_.erase(found);
    replies_.on_result(result.request, result.reply);
    return true;
}

std::uint64_t Callers::poll(std::uint64_t now_ms) {
    if (!is_ready_) {
        const std::vector<PartitionIndex> partitions = results_.assignment();
        const auto has_start = [this](PartitionIndex each) { return results_.progress(each).has_value(); };
        is_ready_ = !partitions.empty() && std::ranges::all_of(partitions, has_start);
    }
    if (std::exchange(known_discontinuities_, counters().discontinuities) != counters().discontinuities)
        fail_stored({ErrorCode::offset_out_of_range, "results are lost, perhaps also this job's"});
    std::size_t records = 0;
    for (; records < kMaxRecordsPerPoll && (!early_ || (has_turn(*early_, now_ms) && settle(*early_))); ++records) {
        early_.reset();
        const ConsumedRecord* consumed = results_.next();
        if (consumed == nullptr) break;
        early_ = own_result(consumed->record);
        results_.acknowledge(consumed->ticket);
    }
    if (has_large_unread_) {
        const std::size_t bytes = replies_.unread_bytes();
        has_large_unread_ = early_ || bytes > kUncountedReplyBytes;
        unread_.set_used(has_large_unread_ ? bytes : 0);
    }
    const std::uint64_t look_ms =
        !has_large_unread_ ? kNeverMs : now_ms + (early_ ? kUnreadLookMs : 20 * kUnreadLookMs);
    return std::min({look_ms, results_.poll(now_ms), look_for_deleted_jobs(now_ms),
                     records == kMaxRecordsPerPoll ? now_ms : kNeverMs});
}

}  // namespace sedge::gateway
