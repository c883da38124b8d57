// GET /topics/{topic}/records.
//
// A read finds where each partition starts and ends, shares its limit among the partitions that have records, and
// fetches those. Only if none has a record does it wait. The node keeps nothing between reads: the client passes the
// cursor of one to the next.
#include <algorithm>
#include <memory>

#include "node/gateway/http_api/http_limits.h"
#include "node/gateway/http_api/positions.h"
#include "node/gateway/http_api/routes.h"
#include "node/gateway/session/fetching.h"
#include "schema/batch/batch_assembly.h"
#include "schema/util/format.h"

namespace sedge::gateway {
namespace {

// A waiting fetch cannot be cancelled, and outlives a read that another partition has ended. So it waits only briefly,
// and is repeated.
constexpr std::uint32_t kWaitSliceMs = 1'000;
// A node that is busy or stopping responds at once.
constexpr std::uint64_t kMinRefetchMs = 100;
constexpr std::uint64_t kMinFetchBytes = 16U << 10;
// A read gives up on a partition after so many fetches of offsets without records. Its cursor is behind them.
constexpr std::uint32_t kMaxEmptyFetches = 64;

struct ReadOptions {
    TopicPosition position;  // of the partitions for which neither the cursor nor the group has an offset
    std::optional<ReadCursor> cursor;
    std::optional<PartitionIndex> partition;
    std::optional<std::string_view> group;
    std::uint64_t wait_ms = 0, limit = 0, max_bytes = 0;
    bool as_lines = false;
    RecordFilter filter;

    bool covers_topic() const { return !partition && (!cursor || cursor->has_rest); }
};

ReadOptions read_options_of(ApiCall& call) {
    Arguments& arguments = call.arguments();
    ReadOptions options;
    const std::string_view offset = arguments.text("offset").value_or("earliest");
    if (looks_like_cursor(offset)) {
        options.cursor = parse_cursor(call, "offset", offset);
    } else {
        options.position = parse_position(call, "offset", offset);
    }
    options.partition = arguments.partition();
    options.position.isolation = parse_isolation(call);
    options.filter = parse_record_filter(call);
    options.group = arguments.text("group");
    options.wait_ms = arguments.duration_ms("wait", http_limits::kMaxWaitMs).value_or(0);
    options.limit = arguments.number("limit", 1, http_limits::kMaxRecords).value_or(http_limits::kDefaultReadRecords);
    options.max_bytes = std::max<std::uint64_t>(
        1, arguments.size_bytes("max_bytes", http_limits::kMaxReadBytes).value_or(http_limits::kDefaultReadBytes));
    options.as_lines = arguments.choice("format", {"json", "lines"}) == "lines";
    return options;
}

class RecordRead : public std::enable_shared_from_this<RecordRead> {
  public:
    RecordRead(ApiCall& call, ReadOptions options) : call_(call), options_(std::move(options)) {}

    void start();

  private:
    struct Source {
        ReadProgress progress;
        bool has_leader = false;
        bool has_offset = false;
        std::uint64_t quota = 0;  // the most records that it may add
        std::string output{};
        std::optional<Offset> end{};  // where the read's isolation lets it end
        std::uint32_t empty_fetches = 0;
        Offset described_high_watermark{};

        // In offsets, some of which may hold no record.
        std::uint64_t lag() const { return end ? *end - std::min(*end, progress.next) : 0; }
    };

    void on_topic(const TopicInfo& topic, PartitionList partitions);
    void set_offset(PartitionIndex partition, Offset offset);
    void apply_group();
    void apply_position();
    void find_ends();
    void set_end(Source& source, Offset end) const;
    std::vector<Source*> share_limit();
    void read_backlog();
    void fetch(Source& source, const ApiCall::Task& done);
    void await_records(Source& source);
    FetchRequest fetch_request(const Source& source, std::uint32_t wait_ms) const;
    bool skip_missing(Source& source, const ErrorResponse& error);
    void take_records(Source& source, const Reply& reply);
    bool take_record(Source& source, Offset offset, const RecordView& record,
                     const std::optional<RecordOrigins>& origins);
    void note_failure(const Source& source, const Status& status);
    void respond();

    ApiCall& call_;
    const ReadOptions options_;
    TopicId id_;
    std::vector<Source> sources_;  // sorted by partition
    std::vector<SkippedOffsets> skipped_;
    std::uint64_t fetch_bytes_ = 0;
    std::uint64_t output_bytes_ = 0;
    Status failure_;
};

// --- Where each partition starts ---

void RecordRead::start() {
    choose_partitions(call_, call_.name(), Operation::read, options_.partition,
                      [self = shared_from_this()](const TopicInfo& topic, const PartitionList& partitions) {
                          self->on_topic(topic, partitions);
                      });
}

void RecordRead::on_topic(const TopicInfo& topic, PartitionList partitions) {
    id_ = topic.id;
    const OffsetList named = options_.cursor ? options_.cursor->offsets : OffsetList();
    if (!named.empty()) {
        if (const Status status = check_partition(topic, named.back().partition); !status.ok())
            return call_.fail(status);
    }
    if (!options_.partition && !options_.covers_topic()) {
        partitions.clear();
        for (const PartitionOffset& each : named) partitions.push_back(each.partition);
    }
    if (partitions.size() > http_limits::kMaxReadPartitions) {
        return call_.fail(
            {ErrorCode::bad_request, formatted("a read covers at most {} partitions; choose one with 'partition'",
                                               http_limits::kMaxReadPartitions)});
    }
    for (const PartitionIndex each : partitions) {
        const PartitionInfo& described = topic.partitions[each.value];
        sources_.push_back({{each}, described.leader.has_value()});
        sources_.back().described_high_watermark = described.high_watermark;
        sources_.back().progress.stable_end = described.stable_end;
    }
    for (const PartitionOffset& each : named) set_offset(each.partition, each.offset);
    options_.group ? apply_group() : apply_position();
}

// The first offset that a partition is given counts.
void RecordRead::set_offset(PartitionIndex partition, Offset offset) {
    const auto source =
        std::ranges::lower_bound(sources_, partition, {}, [](const Source& each) { return each.progress.partition; });
    if (source == sources_.end() || source->progress.partition != partition) return;
    if (!std::exchange(source->has_offset, true)) source->progress.next = offset;
}

void RecordRead::apply_group() {
    call_.send(DescribeGroupRequest{*options_.group}, [this, self = shared_from_this()](const Reply& reply) {
        if (const ErrorResponse* error = reply.error()) {
            return error->status.code == ErrorCode::unknown_group ? apply_position() : call_.fail(error->status);
        }
        for (const CommittedOffset& each : std::get<DescribeGroupResponse>(reply.body).offsets) {
            if (each.topic == call_.name()) set_offset(each.partition, each.offset);
        }
        apply_position();
    });
}

void RecordRead::apply_position() {
    PartitionList rest;
    for (const Source& source : sources_) {
        if (!source.has_offset) rest.push_back(source.progress.partition);
    }
    find_offsets(call_, call_.name(), rest, options_.position, [self = shared_from_this()](const OffsetList& offsets) {
        for (const PartitionOffset& each : offsets) self->set_offset(each.partition, each.offset);
        self->find_ends();
    });
}

// A partition without a leader does not hold up the others.
void RecordRead::find_ends() {
    const bool has_any_leader = std::ranges::any_of(sources_, &Source::has_leader);
    std::vector<Source*> asked;
    for (Source& source : sources_) {
        if (source.has_leader || !has_any_leader) asked.push_back(&source);
    }
    const auto self = shared_from_this();
    const auto find_end = [self, asked](std::size_t index, const ApiCall::Task& done) {
        Source& source = *asked[index];
        ListOffsetsRequest request{self->call_.name(), source.progress.partition};
        request.isolation = self->options_.position.isolation;
        self->call_.send(request, [self, &source, done](const Reply& reply) {
            if (const ErrorResponse* error = reply.error()) {
                self->note_failure(source, error->status);
            } else {
                self->set_end(source, std::get<ListOffsetsResponse>(reply.body).offset);
            }
            done();
        });
    };
    call_.for_each(asked.size(), find_end, [self] { self->read_backlog(); });
}

void RecordRead::set_end(Source& source, Offset end) const {
    ReadProgress& progress = source.progress;
    source.end = progress.high_watermark = end;
    if (options_.position.isolation != Isolation::committed || !progress.stable_end) return;
    progress.stable_end = end;
    progress.high_watermark = std::max(end, source.described_high_watermark);
}

// --- Reading ---

// Shares the limit equally, and gives what one partition cannot use to the others. Returns the partitions to fetch,
// which include those whose offset is beyond the end: only the leader knows whether that is an error.
std::vector<RecordRead::Source*> RecordRead::share_limit() {
    std::vector<Source*> behind;
    for (Source& source : sources_) {
        if (source.end.value_or(source.progress.next) != source.progress.next) behind.push_back(&source);
    }
    std::ranges::stable_sort(behind, {}, &Source::lag);
    std::uint64_t left = options_.limit;
    for (std::size_t i = 0; i < behind.size(); ++i) {
        behind[i]->quota = std::min<std::uint64_t>(behind[i]->lag(), left / (behind.size() - i));
        left -= behind[i]->quota;
    }
    std::erase_if(behind, [](const Source* source) { return source->quota == 0 && source->lag() != 0; });
    return behind;
}

void RecordRead::read_backlog() {
    const std::vector<Source*> behind = share_limit();
    fetch_bytes_ = options_.max_bytes / std::max<std::size_t>(1, behind.size());
    const auto self = shared_from_this();
    const auto step = [self, behind](std::size_t index, const ApiCall::Task& done) {
        self->fetch(*behind[index], done);
    };
    call_.for_each(behind.size(), step, [this, self] {
        if (output_bytes_ != 0 || !failure_.ok() || !skipped_.empty() || options_.wait_ms == 0) return respond();
        call_.wait(options_.wait_ms, [self] { self->respond(); });
        for (Source& source : sources_) await_records(source);
    });
}

FetchRequest RecordRead::fetch_request(const Source& source, std::uint32_t wait_ms) const {
    const auto max_bytes = static_cast<std::uint32_t>(std::max(fetch_bytes_, kMinFetchBytes));
    FetchRequest request = fetch_of(call_.name(), source.progress.partition, source.progress.next, max_bytes, wait_ms,
                                    options_.position.isolation);
    request.filter = options_.filter;
    return request;
}

void RecordRead::fetch(Source& source, const ApiCall::Task& done) {
    call_.send(fetch_request(source, 0), [this, self = shared_from_this(), &source, done](const Reply& reply) {
        const ErrorResponse* error = reply.error();
        if (error != nullptr && skip_missing(source, *error)) return fetch(source, done);
        const Offset before = source.progress.next;
        error == nullptr ? take_records(source, reply) : note_failure(source, error->status);
        // A filter may leave few records of each fetch.
        const bool has_room = !options_.filter.empty() && source.quota != 0 && output_bytes_ < options_.max_bytes;
        const bool has_passed_hole = (source.output.empty() || has_room) && source.progress.next > before;
        if (has_passed_hole && source.lag() != 0 && ++source.empty_fetches < kMaxEmptyFetches)
            return fetch(source, done);
        done();
    });
}

// The first partition that has records ends the read.
void RecordRead::await_records(Source& source) {
    const std::uint64_t again_ms = call_.now_ms() + kMinRefetchMs;
    const auto on_reply = [this, self = shared_from_this(), &source, again_ms](const Reply& reply) {
        source.quota = options_.limit;
        if (const ErrorResponse* error = reply.error(); error == nullptr) {
            take_records(source, reply);
        } else if (!is_retriable(error->status.code) && !skip_missing(source, *error)) {
            note_failure(source, error->status);
        }
        if (output_bytes_ != 0 || !failure_.ok() || !skipped_.empty()) return respond();
        call_.run_at(again_ms, [self, &source] { self->await_records(source); });
    };
    call_.send(fetch_request(source, kWaitSliceMs), on_reply);
}

// Goes past records that have expired or are lost. The response reports them.
bool RecordRead::skip_missing(Source& source, const ErrorResponse& error) {
    ReadProgress& progress = source.progress;
    const auto end = end_of_gap(error.status.code, error.next_offset, progress.next);
    if (!end) return false;
    skipped_.push_back({progress.partition, progress.next, *end, error.status.message});
    progress.next = *end;
    return true;
}

void RecordRead::take_records(Source& source, const Reply& reply) {
    const auto& fetched = std::get<FetchResponse>(reply.body);
    if (fetched.topic_id != id_ && fetched.topic_id != TopicId{}) {
        return call_.fail({ErrorCode::unknown_topic, "the topic was deleted and created again during the read"});
    }
    source.progress.high_watermark = fetched.high_watermark;
    source.progress.stable_end = fetched.stable_end;
    bool wants_more = true;
    BatchCursor batches(reply.frames);
    while (wants_more && (output_bytes_ <= http_limits::kSmallBytes || call_.environment().has_memory()) &&
           batches.next()) {
        const auto origins = read_origins(batches.header(), batches.bytes());
        const Status status = for_each_record(batches.bytes(), [&](Offset offset, const RecordView& record) {
            wants_more = take_record(source, offset, record, origins);
            return wants_more;
        });
        if (!status.ok()) return note_failure(source, status);
        if (wants_more) source.progress.next = std::max(source.progress.next, batches.header().end_offset());
    }
    if (!batches.status().ok()) note_failure(source, batches.status());
}

bool RecordRead::take_record(Source& source, Offset offset, const RecordView& record,
                             const std::optional<RecordOrigins>& origins) {
    if (offset < source.progress.next) return true;
    if (source.quota == 0 || output_bytes_ >= options_.max_bytes) return false;
    const std::size_t bytes_before = source.output.size();
    if (options_.as_lines) {
        source.output.append(as_text(record.value.value_or(ByteView()))).append("\n");
    } else {
        const auto origin = origins ? std::optional(origins->at(offset)) : std::nullopt;
        source.output.append(record_json(call_.name(), source.progress.partition, offset, record, origin)).append(",");
    }
    output_bytes_ += source.output.size() - bytes_before;
    call_.hold(source.output.size() - bytes_before);
    source.progress.next = offset + 1;
    --source.quota;
    return true;
}

// --- Responding ---

// A lasting error outweighs a passing one.
void RecordRead::note_failure(const Source& source, const Status& status) {
    if (!failure_.ok() && !is_retriable(failure_.code)) return;
    failure_ = {status.code, formatted("partition {}: {}", source.progress.partition.value, status.message)};
}

// After a passing error the other partitions' records are still returned, because the cursor has not moved past any
// record that is missing.
void RecordRead::respond() {
    if (!failure_.ok() && (output_bytes_ == 0 || !is_retriable(failure_.code))) return call_.fail(failure_);
    ReadCursor cursor{{}, options_.covers_topic()};
    std::vector<ReadProgress> progress;
    std::string records;
    for (Source& source : sources_) {
        cursor.offsets.push_back({source.progress.partition, source.progress.next});
        progress.push_back(source.progress);
        records += std::exchange(source.output, {});
    }
    const std::string next = cursor_text(cursor);
    HttpResponse response{200, "text/plain; charset=utf-8", {}, {{"Sedge-Next", next}}};
    if (options_.as_lines) {
        response.body = std::move(records);
    } else {
        if (!records.empty()) records.pop_back();
        response.content_type = "application/json";
        response.body = records_json({call_.name(), id_, next, progress, skipped_}, records);
    }
    call_.respond(std::move(response));
}

void consume(ApiCall& call) { std::make_shared<RecordRead>(call, read_options_of(call))->start(); }

constexpr Route kConsumeRoutes[] = {{"GET", "/topics/{topic}/records", consume}};

}  // namespace

std::span<const Route> consume_routes() { return kConsumeRoutes; }

}  // namespace sedge::gateway
