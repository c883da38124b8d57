#include "node/gateway/links/source_reader.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::link {
namespace {

constexpr std::size_t kMaxProbes = 8;
constexpr std::size_t kMaxBacklogParts = 256;
constexpr std::size_t kMaxFarBacklogFetches = 4;
// Copies that have caught up share about kWatchGroups long polls. Those that catch up later get further ones; the last
// of kMaxWatches takes all that are left, and waits only briefly.
constexpr std::size_t kMinWatchParts = 8, kWatchGroups = 16, kMaxWatches = 32;
constexpr std::uint64_t kBriefWatchMs = 500;
// A cancelled poll keeps waiting at its node, so those at the own node are short.
constexpr std::uint64_t kLocalWatchMs = 10'000;
constexpr std::uint64_t kMaxRegroupMs = 1'000;
constexpr std::uint64_t kMinLocalFetchBytes = 64U << 10, kMaxLocalFetchBytes = 1U << 20;
constexpr std::uint64_t kPiecesPerLocalFetch = 32;
constexpr std::uint64_t kFetchedPartBytes = 100;

// Another system cannot cut its batches, so two ranges would bring the same ones.
bool reads_ahead(const LinkRoute& route, PartitionCopy& copy, std::uint64_t max_bytes) {
    return route.source.side == Side::far &&
           copy.read_ahead().is_useful(copy.end() - std::min(copy.end(), copy.fetch_offset()), max_bytes);
}

// Hands out the bytes of a response's frames in order.
class FrameReader {
  public:
    explicit FrameReader(const std::vector<SharedBytes>& frames) : frames_(frames) {}

    // A copy, because a share would keep the other parts' bytes in memory. Shorter at the end of the frames.
    Buffer take(std::size_t size) {
        Buffer bytes;
        bytes.reserve(std::min(size, limits::kMaxFrameBytes));
        while (bytes.size() < size && frame_ < frames_.size()) {
            const ByteView rest = frames_[frame_].view().subspan(at_);
            const ByteView part = rest.first(std::min(rest.size(), size - bytes.size()));
            bytes.insert(bytes.end(), part.begin(), part.end());
            at_ += part.size();
            if (part.size() < rest.size()) break;
            ++frame_;
            at_ = 0;
        }
        return bytes;
    }

  private:
    const std::vector<SharedBytes>& frames_;
    std::size_t frame_ = 0, at_ = 0;
};

}  // namespace

void SourceReader::cancel_all() {
    calls_.cancel_all();
    backlog_fetches_ = probes_ = 0;
    watch_deadlines_ms_.clear();
}

void SourceReader::poll(Moment& moment, const PartitionCopies& copies, std::uint32_t top_priority) {
    PartitionCopies loaded, behind, idle;
    std::uint64_t buffered_bytes = 0, ahead_bytes = 0;
    for (const auto& copy : copies) {
        take_read_ahead(moment, *copy);
        ahead_bytes += copy->read_ahead().buffered_bytes();
        const bool may_act = copy->may_act(moment) && !is_gathering(copy->need());
        if (!copy->is_behind() || !may_act) queue_.on_idle(*copy);
        if (may_act && !copy->is_asking() && probes_ < kMaxProbes) ask_question(copy);
        if (copy->buffered_bytes() != 0) {
            buffered_bytes += copy->buffered_bytes();
            loaded.push_back(copy);
        } else if (!may_act || copy->is_asking()) {
            continue;
        } else if (copy->stage() == PartitionCopy::Stage::records) {
            (copy->need() == CopyNeed::long_poll ? idle : behind).push_back(copy);
        } else if (copy->stage() == PartitionCopy::Stage::probe && probes_ < kMaxProbes) {
            ++probes_;
            start({Kind::probe, 1, moment.now_ms(), moment.now_ms(), {copy}});
        }
    }
    if (!route_.is_pull()) {
        read_local_backlog(moment, behind, loaded);
    } else {
        // What has come over the line is not dropped: the reader waits until this mesh has taken it.
        if (buffered_bytes >= kMaxBufferedBytes || !moment.has_reached(pacer_.due_ms())) return;
        std::erase_if(behind, [&](const auto& copy) { return copy->pair().priority < top_priority; });
        read_far_backlog(moment, behind, ahead_bytes < kMaxBufferedBytes);
    }
    watch(moment, idle, copies.size());
}

void SourceReader::ask_question(const std::shared_ptr<PartitionCopy>& copy) {
    const std::optional<RequestBody> request = copy->question();
    if (!request) return;
    ++probes_;
    copy->on_ask();
    calls_.start(*request, [this, copy, round = copy->round()](const Reply& reply) {
        --probes_;
        if (copy->round() == round) copy->on_answer(reply);
    });
}

void SourceReader::read_local_backlog(Moment& moment, PartitionCopies& behind, PartitionCopies& loaded) {
    const std::uint64_t piece_bytes = pacer_.transfer_bytes(2);
    FairQueue::sort(loaded, piece_bytes);
    FairQueue::sort(behind, piece_bytes);
    // Only what would be sent earlier keeps a copy from being read, and that is never dropped for it.
    std::uint64_t kept_bytes = 0, earlier_bytes = 0;
    for (const auto& copy : loaded) {
        if (kept_bytes >= kMaxBufferedBytes) copy->drop_batches();
        kept_bytes += copy->buffered_bytes();
        if (!behind.empty() && FairQueue::rank(*copy, piece_bytes) <= FairQueue::rank(*behind.front(), piece_bytes))
            earlier_bytes += copy->buffered_bytes();
    }
    if (behind.empty() || backlog_fetches_ != 0 || earlier_bytes >= kMaxBufferedBytes / 2) return;
    read_backlog(moment.now_ms(), behind,
                 route_.link.every_ms != 0
                     ? kMaxLocalFetchBytes
                     : std::clamp(kPiecesPerLocalFetch * piece_bytes, kMinLocalFetchBytes, kMaxLocalFetchBytes));
}

void SourceReader::take_read_ahead(Moment& moment, PartitionCopy& copy) {
    if (!copy.is_behind()) copy.read_ahead().clear();
    if (copy.buffered_bytes() != 0 || copy.is_asking()) return;
    auto fetched = copy.read_ahead().take(copy.fetch_offset());
    if (!fetched) return;
    copy.on_fetched(moment.now_ms(), fetched->part, std::move(fetched->batches));
    moment.wake_at(moment.now_ms());  // for the writer
}

void SourceReader::read_far_backlog(Moment& moment, PartitionCopies& behind, bool may_extend) {
    // Another system serves one fetch of a partition at a time, so a single backlog gets the whole window.
    const bool is_single = route_.source.side == Side::system && behind.size() == 1 && backlog_fetches_ == 0;
    const std::uint64_t max_bytes = pacer_.transfer_bytes(is_single ? 1 : 2);
    // The rate limit counts a fetch only when it has ended.
    const std::size_t most_fetches = route_.link.rate != 0 ? 2 : kMaxFarBacklogFetches;
    while (!behind.empty() && backlog_fetches_ < most_fetches && pacer_.has_room(max_bytes)) {
        FairQueue::sort(behind, max_bytes);
        std::size_t done = 1;
        if (!reads_ahead(route_, *behind.front(), max_bytes)) {
            pacer_.on_start(moment.now_ms(), max_bytes);
            done = read_backlog(moment.now_ms(), behind, max_bytes);
        } else if (read_range(moment.now_ms(), behind.front(), max_bytes, may_extend)) {
            done = 0;
        }
        behind.erase(behind.begin(), behind.begin() + static_cast<std::ptrdiff_t>(done));
    }
}

bool SourceReader::read_range(std::uint64_t now_ms, const std::shared_ptr<PartitionCopy>& copy, std::uint64_t max_bytes,
                              bool may_extend) {
    const auto range = copy->read_ahead().reserve(copy->fetch_offset(), copy->end(), max_bytes, may_extend);
    if (!range) return false;
    pacer_.on_start(now_ms, range->bytes);
    queue_.on_served(*copy, range->bytes);
    ++backlog_fetches_;
    start({Kind::backlog, range->bytes, now_ms, now_ms, {copy}, {}, range});
    return true;
}

std::size_t SourceReader::read_backlog(std::uint64_t now_ms, const PartitionCopies& behind, std::uint64_t max_bytes) {
    Fetch fetch{Kind::backlog, max_bytes, now_ms, now_ms};
    std::uint64_t wanted_bytes = 0;
    for (std::size_t i = 0; i < behind.size() && fetch.copies.size() < kMaxBacklogParts; ++i) {
        // The node fills a response in a random order, so a further part must leave room for the earlier ones.
        wanted_bytes += behind[i]->unsent_bytes() + kFetchedPartBytes;
        if (i != 0 && (wanted_bytes > max_bytes || reads_ahead(route_, *behind[i], max_bytes))) break;
        fetch.copies.push_back(behind[i]);
    }
    const std::size_t count = fetch.copies.size();
    ++backlog_fetches_;
    start(std::move(fetch));
    return count;
}

void SourceReader::watch(Moment& moment, const PartitionCopies& idle, std::size_t all_copies) {
    if (idle.empty()) return;
    const std::uint64_t now_ms = moment.now_ms();
    const std::uint64_t period_ms = route_.is_pull()
                                        ? route_.tuning.long_poll_ms
                                        : std::min<std::uint64_t>(route_.tuning.long_poll_ms, kLocalWatchMs);
    // The other polls of the last period are about to end.
    const std::uint64_t period_start_ms = now_ms - now_ms % period_ms;
    if (watch_deadlines_ms_.contains(period_start_ms) &&
        !moment.has_reached(period_start_ms + std::min(kMaxRegroupMs, period_ms / 4)))
        return;
    const std::size_t group_size = std::max(kMinWatchParts, all_copies / kWatchGroups + 1);
    // Many polls may end together, and must not flood the line then.
    const std::uint64_t max_bytes = route_.is_pull() ? pacer_.transfer_bytes(8) : kMinLocalFetchBytes;
    for (auto first = idle.begin(); first != idle.end() && watch_deadlines_ms_.size() < kMaxWatches;) {
        const bool is_last = watch_deadlines_ms_.size() + 1 == kMaxWatches;
        const auto end =
            is_last ? idle.end() : std::ranges::next(first, static_cast<std::ptrdiff_t>(group_size), idle.end());
        // A far mesh keeps such a poll for as long as it is watched. Half of the polls stay short, so that they can
        // regroup.
        const bool may_last =
            route_.is_pull() && route_.source.is_watched && watch_deadlines_ms_.size() < kMaxWatches / 2;
        const std::uint64_t deadline_ms =
            may_last ? now_ms + std::max(period_ms, route_.tuning.audit_ms)
                     : std::min(period_start_ms + period_ms, is_last ? now_ms + kBriefWatchMs : kNeverMs);
        watch_deadlines_ms_.insert(deadline_ms);
        start({Kind::watch, max_bytes, now_ms, deadline_ms, {std::exchange(first, end), end}});
    }
}

void SourceReader::start(Fetch fetch) {
    FetchManyRequest request;
    // A range may take somewhat more than expected.
    request.max_bytes =
        static_cast<std::uint32_t>(fetch.max_bytes + (fetch.range ? fetch.max_bytes / 2 + kFetchedPartBytes : 0));
    request.max_wait_ms = static_cast<std::uint32_t>(fetch.deadline_ms - fetch.started_ms);
    // A probe needs only a batch's epoch, also beyond the last stable offset.
    request.isolation = fetch.kind == Kind::probe ? Isolation::uncommitted : Isolation::committed;
    request.as_stored = true;
    if (route_.is_pull()) request.cut = route_.link.compression;
    request.skip_mesh = route_.receiver.mesh_id;
    if (fetch.kind != Kind::probe && route_.does_source_filter()) request.filter.keys = route_.keys();
    for (const auto& copy : fetch.copies) {
        request.partitions.push_back({copy->pair().source, copy->index(), copy->fetch_offset(), request.max_bytes});
        fetch.rounds.push_back(copy->round());
        if (!fetch.range) copy->on_ask();
    }
    if (fetch.range) {
        request.partitions.front().offset = fetch.range->from;
        request.partitions.front().until = fetch.range->until;
    }
    calls_.start(request, [this, sent = std::move(fetch)](const Reply& reply) { on_reply(sent, reply); });
}

void SourceReader::on_reply(const Fetch& fetch, const Reply& reply) {
    account(fetch, reply);
    const auto* response = std::get_if<FetchManyResponse>(&reply.body);
    Status failure{ErrorCode::bad_request, "the response to a fetch does not match its request"};
    if (response == nullptr) failure = reply.error()->status;
    const bool is_usable = response != nullptr && response->partitions.size() == fetch.copies.size();
    FrameReader frames(reply.frames);
    for (std::size_t i = 0; i < fetch.copies.size(); ++i) {
        PartitionCopy& copy = *fetch.copies[i];
        const FetchedPart part = is_usable ? response->partitions[i] : FetchedPart{failure.code, failure.message};
        Buffer batches = frames.take(part.size);
        if (copy.round() != fetch.rounds[i]) continue;
        if (fetch.range) {
            const auto run = batches.empty() ? Result<BatchRun>(failure) : verify_run(batches, fetch.range->from);
            copy.read_ahead().on_response(*fetch.range, {part, std::move(batches)},
                                          run.ok() ? std::optional(run->end) : std::nullopt);
            continue;
        }
        if (route_.is_pull()) queue_.on_served(copy, batches.size());
        copy.on_fetched(reply.now_ms, part, std::move(batches));
    }
}

void SourceReader::account(const Fetch& fetch, const Reply& reply) {
    if (fetch.kind == Kind::watch)
        watch_deadlines_ms_.erase(watch_deadlines_ms_.find(fetch.deadline_ms));
    else
        --(fetch.kind == Kind::probe ? probes_ : backlog_fetches_);
    if (!route_.is_pull()) return;
    std::uint64_t bytes = 0;
    for (const SharedBytes& frame : reply.frames) bytes += frame.size();
    if (fetch.kind == Kind::backlog)
        pacer_.on_finish(fetch.started_ms, reply.now_ms, fetch.max_bytes, bytes >= fetch.max_bytes / 2);
    if (bytes == 0) return;
    pacer_.charge(fetch.kind == Kind::watch ? reply.now_ms : fetch.started_ms,
                  bytes + kMessageOverheadBytes + fetch.copies.size() * kFetchedPartBytes);
}

}  // namespace sedge::gateway::link
