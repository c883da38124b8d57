#include "client/consume/tail_search.h"

#include <catch2/catch.hpp>
#include <random>
#include <utility>

#include "schema/batch/batch_assembly.h"

namespace sedge {
namespace {

// Dense, sparse and empty batches.
struct LogWithHoles {
    std::vector<FetchedBatch> batches;
    std::vector<Offset> records;
    Offset end;

    explicit LogWithHoles(std::mt19937& random) {
        const auto draw = [&random](std::uint32_t bound) { return static_cast<std::uint32_t>(random() % bound); };
        for (std::uint32_t left = draw(20); left > 0; --left) {
            const std::uint32_t kind = draw(3);
            BatchBuilder builder;
            Offset next = end;
            for (std::uint32_t count = kind == 0 ? 0 : 1 + draw(5); count > 0; --count) {
                const std::uint32_t skipped = kind == 1 ? 0 : draw(4);
                builder.skip(skipped);
                builder.add(1, std::nullopt, as_bytes("v"));
                records.push_back(next + skipped);
                next = records.back() + 1;
            }
            Buffer bytes = builder.empty() ? make_hole(end, 1 + draw(50), Epoch{1}) : builder.finish();
            stamp_batch(bytes, end, 1, Epoch{1});
            const BatchHeader header = *read_batch_header(bytes);
            batches.push_back({nullptr, {}, header, SharedBytes::take(std::move(bytes)), {}});
            end = header.end_offset();
        }
    }

    FetchAnswer fetch(Offset offset, std::size_t most) const {
        FetchAnswer answer;
        for (const FetchedBatch& batch : batches) {
            if (batch.header.end_offset() > offset && answer.batches.size() < most) answer.batches.push_back(batch);
        }
        return answer;
    }
};

TEST_CASE("the tail has the wanted number of records, whatever holes the log has", "[tail_search]") {
    for (unsigned seed = 0; seed < 500; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        const LogWithHoles log(random);
        const Offset start{random() % (log.end.value / 2 + 1)};
        const Offset end{log.end.value - random() % (log.end.value / 4 + 1)};
        const std::uint64_t wanted = random() % 30;
        TailSearch search(start, end, wanted);
        for (int fetches = 0; !search.is_done(); ++fetches) {
            REQUIRE(fetches < 50);
            search.on_answer(log.fetch(search.asks(), 1 + random() % 4));
        }
        const auto count_from = [&](Offset from) {
            const auto is_in = [&](Offset each) { return each >= from && each < end; };
            return static_cast<std::uint64_t>(std::ranges::count_if(log.records, is_in));
        };
        REQUIRE(search.result() >= start);
        REQUIRE(count_from(search.result()) == std::min(wanted, count_from(start)));
    }
}

TEST_CASE("offsets that cannot be read count as records", "[tail_search]") {
    TailSearch search(Offset{10}, Offset{100}, 7);
    FetchAnswer refused;
    refused.status = {ErrorCode::not_authorized, ""};
    search.on_answer(refused);
    CHECK(search.is_done());
    CHECK(search.result() == Offset{93});
    CHECK(TailSearch(Offset{10}, Offset{100}, UINT64_MAX).result() == Offset{10});
}

}  // namespace
}  // namespace sedge
