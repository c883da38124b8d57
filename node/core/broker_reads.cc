// Reads of records that are no longer in memory: a bounded number under way, the others wait here. Whatever was true when a read was
// asked for is looked at again when it begins and when it ends: meanwhile topics go and logs lose their beginning.
#include <algorithm>

#include "node/core/broker_monitor.h"

namespace sedge::node {
namespace {

// Of one read, so that those under way stay small; a fetch that wants more asks again.
constexpr std::size_t kColdReadBytes = 1u << 20;

const ConnectionId& client_of(const PendingRead& read) {
    return std::visit([](const auto& each) -> const ConnectionId& { return each.from; }, read);
}

std::uint64_t correlation_of(const PendingRead& read) {
    return std::visit([](const auto& each) { return each.correlation_id; }, read);
}

Status disk_failed() { return {ErrorCode::storage_failed, "the disk did not answer; try again"}; }

}  // namespace

void Broker::State::start_read(PendingRead read) {
    const auto refused = [&](Status status) { responder.reject(client_of(read), correlation_of(read), std::move(status)); };
    if (lifecycle.is_shutting_down()) return refused(stopping(options));
    if (!responder.accounts().begin_wait(client_of(read))) return refused({ErrorCode::busy, "too many reads wait for the disk; try again"});
    queued_reads.push_back(std::move(read));
    start_queued_reads();
}

void Broker::State::start_queued_reads() {
    while (!queued_reads.empty() && reads.size() < options.max_cold_reads) {
        PendingRead read = std::move(queued_reads.front());
        queued_reads.pop_front();
        const ConnectionId client = client_of(read);
        const bool started = std::holds_alternative<PendingFetch>(read) ? start_fetch(std::get<PendingFetch>(read))
                                                                        : start_lookup(std::get<TimeLookup>(read));
        if (!started) responder.accounts().end_wait(client);
    }
}

// False: it was answered at once.
bool Broker::State::start_fetch(PendingFetch& fetch) {
    const Partition* partition = check_range(fetch);
    if (partition == nullptr) return false;
    const std::size_t allowance = responder.accounts().allowance(fetch.from);
    if (allowance == 0) {
        responder.reject(fetch.from, fetch.correlation_id, unread_answers());
        return false;
    }
    const std::size_t max_bytes = std::min({fetch.max_bytes, allowance, kColdReadBytes});
    const Offset end = std::min(partition->high_watermark, partition->next_lost(fetch.offset));
    const std::uint64_t id = disk.start(ReadRecords{0, fetch.partition, fetch.offset, end, max_bytes}, *this);
    responder.accounts().on_sent(fetch.from, max_bytes);
    reads.emplace(id, ReadUnderWay{std::move(fetch), max_bytes});
    ++counters.cold_reads;
    return true;
}

bool Broker::State::start_lookup(TimeLookup& lookup) {
    const Partition* partition = catalogue.find(lookup.partition);
    if (partition == nullptr) {
        responder.reject(lookup.from, lookup.correlation_id, topic_deleted());
        return false;
    }
    const std::uint64_t id = disk.start(FindTime{0, lookup.partition, partition->start, partition->high_watermark, lookup.timestamp_ms}, *this);
    reads.emplace(id, ReadUnderWay{std::move(lookup), 0});
    ++counters.cold_reads;
    return true;
}

void Broker::on_read(Now now, std::uint64_t read_id, ReadResult result) { state_->disk.on_read(now, read_id, result); }

void Broker::State::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    State& s = *this;
    if (read_id == s.groups.read_id) return s.on_groups_read(now, result);
    if (s.monitor->on_read(now, read_id, result)) return;
    const auto found = s.reads.find(read_id);
    if (found == s.reads.end()) return;
    const ReadUnderWay done = std::move(found->second);
    s.reads.erase(found);
    s.responder.accounts().on_taken(client_of(done.read), done.reserved_bytes);
    s.responder.accounts().end_wait(client_of(done.read));
    if (const auto* fetch = std::get_if<PendingFetch>(&done.read))
        s.finish(now, *fetch, result);
    else
        s.finish(std::get<TimeLookup>(done.read), result);
    s.start_queued_reads();
}

void Broker::State::finish(Now now, const PendingFetch& fetch, ReadResult& result) {
    Partition* partition = check_range(fetch);
    if (partition == nullptr) return;
    if (result.outcome == ReadResult::Outcome::damaged && partition->role != nullptr)
        return responder.reject(fetch.from, fetch.correlation_id, replicas.on_damaged_fetch(now, *partition, fetch.offset));
    if (result.outcome == ReadResult::Outcome::damaged) {
        const Offset next = std::max(result.next_offset, fetch.offset + 1);
        monitor->on_damage(now, *partition, fetch.offset, next);
        return responder.reject(fetch.from, fetch.correlation_id,
                      {ErrorCode::damaged, "the records from offset " + std::to_string(fetch.offset.value) + " to " +
                                               std::to_string(next.value - 1) + " are damaged on the disk and quarantined"},
                      next);
    }
    if (result.outcome == ReadResult::Outcome::failed || result.batches.empty())
        return responder.reject(fetch.from, fetch.correlation_id, disk_failed());
    serve_batches(fetch, *partition, std::move(result.batches));
}

void Broker::State::finish(const TimeLookup& lookup, const ReadResult& result) {
    const Partition* partition = catalogue.find(lookup.partition);
    if (partition == nullptr)
        return responder.reject(lookup.from, lookup.correlation_id, topic_deleted());
    if (result.outcome == ReadResult::Outcome::failed) return responder.reject(lookup.from, lookup.correlation_id, disk_failed());
    const Offset found = result.outcome == ReadResult::Outcome::damaged ? result.next_offset : result.offset;
    // What was found has expired meanwhile: the next one of that time need not be the new start.
    if (found < partition->start) return start_read(lookup);
    responder.respond(lookup.from, lookup.correlation_id,
           ListOffsetsResponse{std::min(found, partition->high_watermark)});
}

}  // namespace sedge::node
