#include "node/gateway/plain_sockets/job_results.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "schema/support/format.h"

namespace sedge::gateway {
namespace {

// Any writer can give a job this header.
constexpr std::size_t kMaxCallerBytes = 64;

}  // namespace

std::string job_place(std::string_view topic, PartitionIndex partition, Offset offset) {
    return formatted("{}/{}/{}", topic, partition.value, offset.value);
}

bool has_caller(const JobQueue::Job& job) { return header_named(job.record(), kCallerHeader).has_value(); }

JobResults::JobResults(RequestChannel& channel, const JobQueue& queue, std::string jobs_topic,
                       ProducerSession::Options results, OnOutcome on_outcome)
    : queue_(queue),
      jobs_topic_(std::move(jobs_topic)),
      on_outcome_(std::move(on_outcome)),
      producer_(channel, std::move(results),
                [this](std::uint64_t tag, const Status& outcome, ProducerSession::Place) { report(tag, outcome); }) {}

void JobResults::add_failure(std::uint64_t wall_ms, JobId id, std::string_view cause) {
    const std::string reply = "ERROR " + std::string(cause);
    add(wall_ms, 2 * id, std::array{as_bytes(reply)});
}

void JobResults::add(std::uint64_t wall_ms, std::uint64_t tag, std::span<const ByteView> frames) {
    // A DEALER may send nothing behind the envelope.
    const std::array<ByteView, 1> empty{};
    if (frames.empty()) frames = empty;
    if (has_capacity()) return store(wall_ms, tag, frames);
    waiting_.push_back({wall_ms, tag, OutgoingMessage(frames)});
    waiting_bytes_ += waiting_.back().message.cost_bytes();
}

void JobResults::store(std::uint64_t wall_ms, std::uint64_t tag, std::span<const ByteView> frames) {
    RecordView result;
    result.timestamp_ms = wall_ms;
    if (const Status status = reader_.read(frames, result); !status.ok()) return report(tag, status);
    const JobQueue::Job& job = queue_.jobs().at(tag / 2);
    const std::string place = job_place(jobs_topic_, job.ticket.partition, job.ticket.offset);
    result.headers.push_back({kJobHeader, as_bytes(place)});
    if (const auto caller = header_named(job.record(), kCallerHeader))
        result.headers.push_back({kCallerHeader, caller->first(std::min(caller->size(), kMaxCallerBytes))});
    producer_.add(result, {}, tag);
}

std::uint64_t JobResults::poll(std::uint64_t now_ms) {
    while (!waiting_.empty() && producer_.has_capacity()) {
        const Waiting next = std::move(waiting_.front());
        waiting_.pop_front();
        waiting_bytes_ -= next.message.cost_bytes();
        std::vector<ByteView> frames(next.message.frames());
        for (std::size_t i = 0; i < frames.size(); ++i) frames[i] = next.message.frame(i);
        store(next.wall_ms, next.tag, frames);
    }
    return producer_.poll(now_ms);
}

}  // namespace sedge::gateway
