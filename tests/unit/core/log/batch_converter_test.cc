#include "node/core/log/conversion/batch_converter.h"

#include "node/core/log/batch_walk.h"
#include "node/core/requests/fetch/fetch_presenter.h"
#include "tests/unit/schema/random_batches.h"

namespace sedge::node {
namespace {

using test::ModelRecord;

// A log in memory, and readers of each kind that fetch all of it.
class ConvertedLog {
  public:
    void append(Buffer batch) {
        partition_.end = partition_.high_watermark = read_batch_header(batch).value().end_offset();
        batches_.push_back(SharedBytes::take(std::move(batch)));
    }
    Offset end() const { return partition_.end; }

    Presentation fetch(const PendingFetch& request) {
        if (auto kept = presenter.present_kept({}, request, partition_)) return std::move(*kept);
        ++reads;
        const auto first = std::ranges::find_if(batches_, [&](const SharedBytes& each) {
            return read_batch_header(each.view())->end_offset() > request.offset;
        });
        return presenter.present({}, request, partition_, {first, batches_.end()});
    }

    // Checks that each response is what a strict client expects.
    std::vector<ModelRecord> read_all(std::optional<Isolation> isolation, Offset from, std::size_t max_bytes) {
        std::vector<ModelRecord> records;
        PendingFetch request;
        request.isolation = isolation;
        request.max_bytes = max_bytes;
        for (request.offset = from; request.offset < end(); presenter.end_iteration()) {
            const Presentation got = fetch(request);
            if (!got.status.ok()) {
                REQUIRE((!isolation && got.status.code == ErrorCode::damaged && got.next > request.offset));
                REQUIRE(got.status.message.starts_with("nothing is lost"));
                request.offset = got.next.value();
                continue;
            }
            std::size_t count = 0, bytes = 0;
            REQUIRE(for_each_batch(got.frames, [&](const BatchHeader& header, const SharedBytes& batch) {
                REQUIRE(check_appended_batch(batch.view()).ok());
                REQUIRE((count++ == 0 ? header.base_offset <= request.offset : header.base_offset == request.offset));
                REQUIRE(((isolation || header.version == 1) && header.epoch == Epoch{7}));
                REQUIRE((!header.has_kafka_records && header.codec <= Codec::lz4));
                for (ModelRecord& each : test::model_of(batch.view()))
                    if (each.offset >= request.offset.value) records.push_back(std::move(each));
                request.offset = header.end_offset();
                bytes += batch.size();
                return true;
            }));
            REQUIRE(count > 0);
            largest_response = std::max(largest_response, count > 1 ? bytes : 0);
        }
        return records;
    }

    FetchPresenter presenter;
    std::size_t reads = 0;
    std::size_t largest_response = 0;  // of those with several batches

  private:
    Partition partition_{{}};
    std::vector<SharedBytes> batches_;
};

std::vector<ModelRecord> as_seen_by(RecordForm form, std::vector<ModelRecord> records, Offset from) {
    std::erase_if(records, [from](const ModelRecord& each) { return each.offset < from.value; });
    for (ModelRecord& record : records) {
        if (form == RecordForm::version_1 && record.headers.size() > 64) record.headers.resize(64);
        for (auto& [name, value] : record.headers) {
            std::ranges::replace(name, '\xFF', '?');
            if (form == RecordForm::version_1 && !value) value = "";
        }
    }
    return records;
}

BatchHeader header_to_convert(std::uint32_t count, Codec codec, bool is_kafka) {
    BatchHeader header;
    header.epoch = Epoch{7};
    header.count = count;
    header.codec = codec;
    header.has_kafka_records = is_kafka;
    return header;
}

}  // namespace

TEST_CASE("readers of both versions get the records of a random log at their offsets", "[batch_converter]") {
    for (std::uint64_t seed = 0; seed < 60; ++seed) {
        INFO("seed " << seed);
        test::RandomBatches random(seed);
        ConvertedLog log;
        std::vector<ModelRecord> model;
        for (int i = 0; i < 10; ++i) log.append(random.batch(log.end(), model));
        const Offset from{random.below(10)};
        const std::size_t max_bytes = random.one_in(2) ? 1U << 20U : static_cast<std::uint32_t>(random.below(2'000));
        REQUIRE(log.read_all(std::nullopt, from, max_bytes) == as_seen_by(RecordForm::version_1, model, from));
        REQUIRE(log.read_all(Isolation::committed, from, max_bytes) == as_seen_by(RecordForm::native, model, from));

        PendingFetch plain;
        plain.plain = true;
        plain.max_bytes = max_bytes;
        std::vector<std::uint64_t> offsets, expected;
        for (plain.offset = from; plain.offset < log.end();) {
            const Presentation got = log.fetch(plain);
            REQUIRE((got.status.ok() && got.next > plain.offset));
            for (const PlainRecord& each : got.records) offsets.push_back(each.offset.value);
            plain.offset = got.next.value();
        }
        for (const ModelRecord& each : as_seen_by(RecordForm::version_1, model, from)) expected.push_back(each.offset);
        REQUIRE(offsets == expected);
    }
}

TEST_CASE("a batch that outgrows 4 MiB in its conversion arrives as several", "[batch_converter]") {
    // A header takes more bytes in the native encoding than in Kafka's.
    std::mt19937_64 random(1);
    std::vector<ModelRecord> model;
    for (std::uint64_t offset = 0; offset < 1'017; ++offset) {
        std::string value(4'096, ' ');
        for (char& each : value) each = static_cast<char>(random());
        model.push_back({offset, 1'700'000'000'000 + offset % 2, std::nullopt, value});
        model.back().headers.assign(6, {"", ""});
    }
    ConvertedLog log;
    log.append(test::batch_of_model(header_to_convert(1'017, Codec::none, true), model));
    BatchBuilder whole;
    for (const ModelRecord& each : model) whole.add(each.timestamp_ms, {}, each.view().value, each.view().headers);
    REQUIRE(whole.size_bytes() > limits::kMaxBatchBytes);
    CHECK((log.read_all(std::nullopt, {}, limits::kMaxFetchBytes) == model));
    CHECK((log.read_all(Isolation::committed, {}, limits::kMaxFetchBytes) == model));
    CHECK(log.largest_response <= limits::kMaxFetchBytes);
}

TEST_CASE("a reader of version 1 does not cost a read for each hole of a compacted log", "[batch_converter]") {
    std::vector<ModelRecord> model;
    for (std::uint64_t offset = 0; offset < 4'000; offset += 2) model.push_back({offset, 1, "key", "value"});
    ConvertedLog log;
    log.append(test::batch_of_model(header_to_convert(4'000, Codec::zstd, false), model));
    CHECK((log.read_all(std::nullopt, {}, 1U << 20U) == model));
    CHECK(log.reads <= 4);
    CHECK(log.presenter.next_tick_ms() == UINT64_MAX);
}

TEST_CASE("conversions get busy once an iteration has done enough, and unused results expire", "[batch_converter]") {
    ConvertedLog log;
    const std::vector<ModelRecord> model{{0, 1, "a", std::string(3U << 20U, 'v')}, {2, 1, "b", "w"}};
    log.append(test::batch_of_model(header_to_convert(3, Codec::snappy, true), model));
    PendingFetch request;
    request.max_bytes = 1U << 20U;
    std::size_t served = 0;
    while (served < 100 && log.fetch(request).status.ok()) ++served;
    CHECK(served == BatchConverter::kWorkPerIterationBytes / (3U << 20U) + 1);
    CHECK(log.fetch(request).status.code == ErrorCode::busy);
    log.presenter.end_iteration();
    CHECK(log.fetch(request).status.ok());
    REQUIRE(log.presenter.next_tick_ms() == Version1Cache::kKeepMs);
    log.presenter.on_tick({Version1Cache::kKeepMs, 0});
    CHECK(log.presenter.next_tick_ms() == UINT64_MAX);
}

TEST_CASE("the pieces of a converted batch keep their sequences, origin and append time", "[batch_converter]") {
    BatchHeader header = header_to_convert(3, Codec::gzip, true);
    header.producer_id = ProducerId{9};
    header.base_sequence = kSequenceModulus - 1;
    header.is_transactional = header.has_append_time = true;
    const Buffer origin = encode_extension({BatchOrigin{"mesh", "t", {}, Offset{100}}});
    const std::vector batches{SharedBytes::take(test::batch_of_model(header, {{0, 5}, {1, 9}, {2, 7}}, origin))};
    const auto converted = BatchConverter().convert(batches, Offset{2}, RecordForm::native, 1);
    const ByteView piece = converted.value().frames.at(0).view();
    const BatchHeader got = check_appended_batch(piece).value();
    CHECK((got.base_offset == Offset{2} && got.base_sequence == 1 && got.is_transactional && got.has_append_time));
    CHECK(read_extension(got, piece).value().origin.value().base_offset == Offset{102});
    CHECK(test::model_of(piece).at(0).timestamp_ms == 9);
}

}  // namespace sedge::node
