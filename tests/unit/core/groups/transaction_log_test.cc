// A log's transactions against a model that remembers everything.
#include <catch2/catch.hpp>
#include <functional>
#include <random>
#include <set>

#include "node/core/log/batch_walk.h"
#include "node/core/log/checkpoint.h"
#include "node/core/log/replica_log.h"
#include "node/core/log/transactions/committed_reads.h"
#include "node/core/log/transactions/markers.h"
#include "schema/batch/batch_assembly.h"

namespace sedge::node {
namespace {

// One replicated log, its batches, and a disk that serves a few of them at a time.
class TransactionRig final : ReadOwner {
  public:
    TransactionRig() {
        catalogue.add({TopicId{{1}}, "t", 1, 1, {}});
        log().begin_log(LogId{1}, {}, known_producers_);
    }
    Partition& log() { return *catalogue.find(PartitionId{TopicId{{1}}, {}}); }

    // Appends the batch unless the producer table rejects it. Without a sequence it takes the next one.
    ErrorCode produce(std::uint64_t producer, std::uint32_t epoch, std::optional<std::uint32_t> sequence = {}) {
        const ProducerTable::Producer* known = log().producers.find(ProducerId{producer});
        const bool continues = known != nullptr && known->epoch == epoch && known->known > 0;
        BatchBuilder builder;
        builder.set_producer(ProducerId{producer}, epoch,
                             sequence.value_or(continues ? known->batches().back().base_sequence + 2 : 0));
        if (producer != 0) builder.set_transactional();
        for (int i = 0; i < 2; ++i) builder.add(1, std::nullopt, as_bytes("v"));
        Buffer batch = builder.finish();
        std::optional<ProducerTable::Batch> original;
        const Status status = producer == 0 ? Status{} : log().producers.check(*read_batch_header(batch), original);
        if (status.ok() && !original) append(std::move(batch));
        return status.code;
    }
    // Appends the marker if it is new.
    bool mark(const TransactionEnd& end) {
        if (!is_new_marker(log(), end)) return false;
        BatchHeader header;
        header.count = 1;
        header.producer_id = end.producer;
        header.producer_epoch = end.epoch;
        header.base_sequence = end.number;
        header.marker = end.marker;
        header.keeps_epoch = end.keeps_epoch;
        header.is_transactional = true;
        append(emptied_batch(header));
        return true;
    }
    bool mark(std::uint64_t producer, std::uint32_t epoch, Marker marker) {
        return mark({ProducerId{producer}, epoch, marker});
    }
    void append(Buffer batch) {
        stamp_batch(batch, log().end, 1'000, Epoch{1});
        log().on_append(*parse_batch_header(batch), {}, limits, known_producers_);
        headers.push_back(*read_batch_header(batch));
        batches_.push_back(SharedBytes::take(std::move(batch)));
    }
    void commit_all() { log().on_watermark_stored(log().high_watermark = log().end); }
    void truncate(std::size_t kept) {
        REQUIRE(log().cut_off(headers.at(kept).base_offset, known_producers_));
        headers.resize(kept);
        batches_.resize(kept);
    }
    void restart() {
        const Buffer checkpoint = encode_checkpoint(catalogue);
        const auto producers = log().producers.producers();
        catalogue.clear();
        REQUIRE(decode_checkpoint(checkpoint, catalogue).ok());
        REQUIRE(encode_checkpoint(catalogue) == checkpoint);
        REQUIRE(log().producers.producers() == producers);
    }

    // The model: the marker that ends the transaction of a batch, or null.
    const BatchHeader* marker_of(const BatchHeader& batch) const {
        for (const BatchHeader* each = &batch; each != headers.data() + headers.size(); ++each) {
            if (each->marker != Marker::none && each->producer_id == batch.producer_id &&
                each->producer_epoch == batch.producer_epoch)
                return each;
        }
        return nullptr;
    }
    Offset model_stable_end() {
        for (const BatchHeader& each : headers) {
            if (each.base_offset < log().start || !has_transactional_records(each)) continue;
            const BatchHeader* marker = marker_of(each);
            if (marker == nullptr || marker->base_offset >= log().high_watermark)
                return std::min(each.base_offset, log().high_watermark);
        }
        return log().high_watermark;
    }
    std::vector<std::uint64_t> model_visible(Offset from, Offset to) const {
        std::vector<std::uint64_t> bases;
        for (const BatchHeader& each : headers) {
            if (each.base_offset < from || each.base_offset >= to || each.is_empty) continue;
            if (!each.is_transactional || marker_of(each)->marker == Marker::commit)
                bases.push_back(each.base_offset.value);
        }
        return bases;
    }

    ReadResult read(Offset from, const std::function<void()>& meanwhile = [] {}) {
        result_.reset();
        reads_.start({0, log().id, from, log().stable_end(), 1}, *this);
        while (!effects_.empty()) {
            const auto wanted = std::get<ReadRecords>(std::exchange(effects_, {}).at(0));
            ReadResult found = read_disk(wanted);
            meanwhile();
            disk_.on_read({}, wanted.read_id, found);
        }
        return result_.value();
    }
    // The first offsets of the batches with records that a reader gets from `from` on; of lost batches, in `lost`.
    std::vector<std::uint64_t> read_visible(Offset from) {
        std::vector<std::uint64_t> bases;
        for (int failures = 0; from < log().stable_end();) {
            const ReadResult result = read(from);
            if (result.outcome == ReadResult::Outcome::failed) REQUIRE(++failures < 100);
            if (result.outcome == ReadResult::Outcome::damaged) from = result.next_offset;
            for_each_batch(result.batches, [&](const BatchHeader& header, const SharedBytes&) {
                REQUIRE(header.base_offset == std::exchange(from, header.end_offset()));
                if (header.records > 0) bases.push_back(header.base_offset.value);
                if (header.is_lost) lost.push_back(header.base_offset.value);
                return true;
            });
        }
        return bases;
    }

    Catalogue catalogue;
    ProducerLimits limits{100, 1'000, 1'000'000};
    std::vector<BatchHeader> headers;
    std::size_t batches_per_read = 4, disk_reads = 0;
    std::set<Offset> damaged;
    std::vector<std::uint64_t> lost;

  private:
    void on_read(Now, std::uint64_t, ReadResult& result) override { result_ = result; }
    ReadResult read_disk(const ReadRecords& wanted) {
        ++disk_reads;
        REQUIRE((wanted.offset < wanted.end && wanted.end <= log().high_watermark));
        ReadResult found;
        auto each = std::ranges::upper_bound(headers, wanted.offset, {}, &BatchHeader::end_offset);
        if (damaged.contains(each->base_offset)) return {ReadResult::Outcome::damaged, {}, each->end_offset(), {}};
        for (; each != headers.end() && each->base_offset < wanted.end && !damaged.contains(each->base_offset);
             ++each) {
            if (found.batches.size() == batches_per_read) break;
            found.batches.push_back(batches_[static_cast<std::size_t>(each - headers.begin())]);
        }
        return found;
    }

    std::size_t known_producers_ = 0;
    std::vector<SharedBytes> batches_;
    std::vector<ReadEffect> effects_;
    DiskReads disk_{effects_};
    CommittedReads reads_{catalogue, disk_};
    std::optional<ReadResult> result_;
};

// Producers 1 and 2 keep their epoch. The others begin their next transaction while markers are outstanding.
void take_random_step(TransactionRig& rig, std::mt19937_64& random) {
    Partition& log = rig.log();
    const std::uint64_t producer = random() % 6;
    const ProducerTable::Producer* known = log.producers.find(ProducerId{producer});
    const auto open = log.open_transactions();
    const std::uint64_t choice = random() % 100;
    const BatchHeader* some =
        rig.headers.empty()
            ? nullptr
            : &rig.headers[rig.headers.size() - 1 -
                           static_cast<std::size_t>(random() % std::min<std::size_t>(rig.headers.size(), 6))];
    if (choice < 45) {
        const bool is_next = known != nullptr && producer > 2 && (known->ended_by != Marker::none || choice < 10);
        REQUIRE(rig.produce(producer, known == nullptr ? 0 : known->epoch + (is_next ? 1 : 0)) == ErrorCode::ok);
    } else if (choice < 80 && !open.empty()) {
        const OpenTransaction chosen = open[static_cast<std::uint32_t>(random() % open.size())];
        const bool keeps = chosen.producer.value <= 2;
        const std::uint32_t number = keeps ? log.producers.find(chosen.producer)->marker_number + 1 : 0;
        const TransactionEnd end{chosen.producer, chosen.epoch, choice < 67 ? Marker::abort : Marker::commit, keeps,
                                 number};
        REQUIRE(rig.mark(end));
        REQUIRE(!rig.mark(end));
    } else if (choice < 92 && some != nullptr) {
        log.high_watermark = std::max(log.high_watermark, some->end_offset());
        if (choice % 3 == 0) log.on_watermark_stored(log.high_watermark);
    } else if (choice < 97 && some != nullptr && some->base_offset >= log.high_watermark) {
        rig.truncate(static_cast<std::size_t>(some - rig.headers.data()));
    } else if (choice == 97) {
        rig.restart();
    }
}

// Enough aborts that the exact ranges of all earlier ones are dropped, unless they are longer.
void abort_many(TransactionRig& rig, std::uint32_t count, int filler = 0) {
    for (std::uint32_t epoch = 0; epoch < count; ++epoch) {
        rig.produce(99, epoch);
        for (int i = 0; i < filler; ++i) rig.produce(0, 0);
        rig.mark(99, epoch, Marker::abort);
    }
    rig.commit_all();
}

}  // namespace

TEST_CASE("readers get what the model has committed, across truncations and restarts", "[transaction_log]") {
    int with_summary = 0;
    for (std::uint64_t seed = 0; seed < 25; ++seed) {
        INFO("seed " << seed);
        std::mt19937_64 random(seed);
        TransactionRig rig;
        rig.batches_per_read = static_cast<std::uint32_t>(1 + seed % 7);
        Offset stable;
        for (int step = 1; step <= 600; ++step) {
            take_random_step(rig, random);
            REQUIRE(rig.log().stable_end() >= std::exchange(stable, rig.log().stable_end()));
            if (step % 10 == 0) REQUIRE(stable == rig.model_stable_end());
            if (step % 100 != 0) continue;
            Offset from = rig.headers.at(static_cast<std::uint32_t>(random() % rig.headers.size())).base_offset;
            from = std::clamp(from, rig.log().start, stable);
            REQUIRE(rig.read_visible(from) == rig.model_visible(from, stable));
            if (step == 200) rig.log().move_start(from);
        }
        REQUIRE(rig.read_visible(rig.log().start) == rig.model_visible(rig.log().start, stable));
        with_summary += rig.log().transactions->aborted().summary().reach > 0 ? 1 : 0;
    }
    CHECK(with_summary > 20);
}

TEST_CASE("aborts take constant space, and none once their records are gone", "[transaction_log]") {
    TransactionRig rig;
    abort_many(rig, 5'000);
    CHECK(encode_checkpoint(rig.catalogue).size() < 600);
    CHECK(rig.read_visible({}).empty());
    rig.log().move_start(rig.log().end);
    CHECK(rig.log().transactions == nullptr);
}

TEST_CASE("a reader of long, overlapping aborts reads the log about twice", "[transaction_log]") {
    TransactionRig rig;
    for (std::uint32_t turn = 0; turn < 400; ++turn) {
        rig.mark(1 + turn % 40, turn / 40, Marker::abort);
        rig.produce(1 + turn % 40, turn / 40 + 1);
    }
    rig.commit_all();
    CHECK(rig.read_visible({}).empty());
    CHECK(rig.disk_reads <= 2 * rig.headers.size() / rig.batches_per_read);
}

TEST_CASE("a search for a distant marker goes on over several reads", "[transaction_log]") {
    TransactionRig rig;
    rig.batches_per_read = 1;
    abort_many(rig, 33, 100);
    CHECK(rig.read({}).outcome == ReadResult::Outcome::failed);
    const std::size_t before = rig.disk_reads;
    CHECK(read_batch_header(rig.read({}).batches.at(0).view())->is_empty);
    CHECK(rig.disk_reads - before < 45);
}

TEST_CASE("records whose marker is unreadable are not served", "[transaction_log]") {
    TransactionRig rig;
    abort_many(rig, 40);
    rig.damaged.insert(rig.headers.at(1).base_offset);
    CHECK(rig.read_visible({}).empty());
    CHECK(rig.lost == std::vector<std::uint64_t>{0});
}

TEST_CASE("a read that began before a compaction is repeated", "[transaction_log]") {
    TransactionRig rig;
    abort_many(rig, 1);
    CHECK(rig.read({}, [&] { rig.log().forget_aborted_below(rig.log().end); }).outcome == ReadResult::Outcome::failed);
}

TEST_CASE("a marker ends its epoch, also where the transaction has no batch yet", "[transaction_log]") {
    TransactionRig rig;
    REQUIRE(rig.produce(1, 0) == ErrorCode::ok);
    REQUIRE(rig.mark(1, 0, Marker::commit));
    const Offset end = rig.log().end;
    CHECK(rig.produce(1, 0, 0) == ErrorCode::ok);  // a retry
    CHECK(rig.produce(1, 0, 2) == ErrorCode::stale_producer_epoch);
    CHECK(rig.log().end == end);
    REQUIRE(rig.mark(1, 1, Marker::abort));
    rig.restart();
    CHECK(rig.produce(1, 1) == ErrorCode::transaction_aborted);
    CHECK(!rig.mark(1, 0, Marker::abort));
    CHECK(rig.produce(1, 2) == ErrorCode::ok);
    CHECK(rig.produce(1, 3) == ErrorCode::ok);
    CHECK(rig.mark(1, 2, Marker::abort));
    CHECK(rig.produce(1, 3, 2) == ErrorCode::ok);
    CHECK(rig.log().open_transactions().size() == 1);
}

TEST_CASE("a delayed marker does not end the next transaction of the same epoch", "[transaction_log]") {
    TransactionRig rig;
    const TransactionEnd first{ProducerId{1}, 0, Marker::commit, true, 1};
    rig.produce(1, 0);
    REQUIRE(rig.mark(first));
    REQUIRE(rig.produce(1, 0, 2) == ErrorCode::ok);
    CHECK(!rig.mark(first));
    TransactionEnd stray{ProducerId{1}, 0, Marker::abort, true, 0, rig.log().open_transactions()[0].end};
    rig.produce(1, 0);
    CHECK(!rig.mark(stray));
    stray.if_ends_at = rig.log().end;
    CHECK(rig.mark(stray));
    CHECK(!rig.mark(first));
    CHECK(rig.mark({ProducerId{1}, 0, Marker::commit, true, 2}));
}

TEST_CASE("a producer with an open transaction is not forgotten", "[transaction_log]") {
    TransactionRig rig;
    rig.limits.per_partition = 2;
    rig.produce(1, 5);
    for (std::uint64_t other = 2; other < 10; ++other) {
        rig.produce(other, 0);
        rig.mark(other, 0, Marker::commit);
    }
    rig.restart();
    CHECK(rig.log().producers.size() == 2);
    CHECK(rig.produce(1, 4) == ErrorCode::stale_producer_epoch);
}

TEST_CASE("a new follower learns of the markers below its start, and of no later ones", "[transaction_log]") {
    TransactionRig rig;
    rig.mark(1, 3, Marker::abort);
    rig.produce(2, 0);
    const Offset start = rig.log().end;
    rig.mark(2, 0, Marker::commit);
    const ProducerTable copy = decode_producers(encode_producers_below(rig.log().producers, start)).value();
    CHECK(copy.find(ProducerId{1})->ended_by == Marker::abort);
    CHECK(copy.find(ProducerId{2})->ended_by == Marker::none);
}

TEST_CASE("open transactions are limited for a partition and for the node", "[transaction_log]") {
    const bool has_small_segments = GENERATE(false, true);
    OpenTransactions open(has_small_segments ? 1U << 20U : 1U << 30U);
    TransactionRig rig;
    BatchHeader next;
    next.is_transactional = true;
    for (next.producer_id.value = 1; open.admit(rig.log(), next).ok(); ++next.producer_id.value) {
        rig.produce(next.producer_id.value, 0);
        open.update(rig.log());
    }
    CHECK(open.size() == (has_small_segments ? 409 : OpenTransactions::kMaxPerPartition));
    CHECK(open.admit(rig.log(), rig.headers.front()).ok());
    rig.mark(1, 0, Marker::abort);
    open.update(rig.log());
    CHECK(open.admit(rig.log(), next).ok());
    open.remove(rig.log().id);
    CHECK((open.size() == 0 && open.partitions().empty()));
}

}  // namespace sedge::node
