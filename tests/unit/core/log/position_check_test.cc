// Every small history of a log, against a reader's position and the leader's check of it.
#include "node/core/requests/fetch/position_check.h"

#include <catch2/catch.hpp>
#include <vector>

#include "schema/topics/log_position.h"

namespace sedge::node {
namespace {

using EpochsOfRecords = std::vector<std::uint32_t>;

// All logs of up to `most` further records that begin with `log`, and go on in the `epochs` above its last one.
void add_continuations(EpochsOfRecords log, const EpochsOfRecords& epochs, std::size_t most,
                       std::vector<EpochsOfRecords>& all) {
    all.push_back(log);
    if (most == 0) return;
    const std::uint32_t last = log.empty() ? 0 : log.back();
    log.push_back(0);
    for (const std::uint32_t epoch : epochs) {
        log.back() = epoch;
        if (epoch >= last) add_continuations(log, epochs, most - 1, all);
    }
}

// Responds as a leader does, with one batch for each record. One of release 0.4 checks only the offset.
LogPosition::Step fetch_once(LogPosition& position, const EpochsOfRecords& log, bool checks) {
    Partition partition({});
    for (const std::uint32_t epoch : log)
        partition.lineage.on_append({epoch}, std::exchange(partition.end, partition.end + 1));
    partition.high_watermark = partition.end;
    FetchRequest request;
    position.name_in(request);
    if (const auto next = checks ? rewound_position(request.known, partition) : std::nullopt)
        return position.on_error(ErrorCode::log_changed, next);
    if (request.offset > partition.end) return position.on_error(ErrorCode::offset_out_of_range, Offset{});
    FetchResponse response{{}, partition.end, partition.end, {}, {}};
    if (checks) response.epochs = epochs_to_tell(*request.known, request.offset, partition);
    if (request.offset == partition.end) return position.on_response(response, nullptr);
    BatchHeader batch;
    batch.base_offset = request.offset;
    batch.count = 1;
    batch.epoch = {log[static_cast<std::size_t>(request.offset.value)]};
    const LogPosition::Step step = position.on_response(response, &batch);
    if (step == LogPosition::Step::records) position.advance({batch.end_offset(), batch.epoch});
    return step;
}

// Reads to the log's end, and returns the lowest offset that the position has had.
std::uint64_t read_to_end(LogPosition& position, const EpochsOfRecords& log, bool checks) {
    std::uint64_t lowest = position.next().value;
    for (std::size_t fetches = 0; fetches < 4 * (log.size() + 1); ++fetches) {
        fetch_once(position, log, checks);
        lowest = std::min(lowest, position.next().value);
    }
    REQUIRE(position.next().value == log.size());
    return lowest;
}

TEST_CASE("A reader goes on exactly where two histories part, also if the epoch falls", "[position_check]") {
    const bool checks = GENERATE(true, false), began_late = GENERATE(false, true);
    std::vector<EpochsOfRecords> firsts;
    add_continuations({}, {10, 20, 30}, 5, firsts);
    std::size_t histories = 0;
    for (const EpochsOfRecords& first : firsts) {
        for (std::size_t kept = 0; kept <= first.size(); ++kept) {
            std::vector<EpochsOfRecords> seconds;
            add_continuations({first.begin(), first.begin() + static_cast<std::ptrdiff_t>(kept)}, {5, 15, 25, 35}, 3,
                              seconds);
            for (const EpochsOfRecords& second : seconds) {
                CAPTURE(first, second);
                ++histories;
                LogPosition position({Offset{began_late && checks ? first.size() : 0}});
                read_to_end(position, first, checks);
                const std::uint64_t lowest = read_to_end(position, second, checks);
                if (checks || kept == first.size()) {
                    REQUIRE(lowest == kept);
                } else if (second.size() != first.size()) {  // otherwise it finds out with the next record
                    REQUIRE(lowest == 0);
                }
            }
        }
    }
    CHECK(histories > 1'000);
}

TEST_CASE("A reader that knows only its last epoch repeats, and never skips", "[position_check]") {
    const EpochsOfRecords log{10, 10, 15, 15, 35};
    LogPosition lost({Offset{4}, Epoch{20}}), kept({Offset{3}, Epoch{10}});
    CHECK(read_to_end(lost, log, true) == 0);
    CHECK(read_to_end(kept, log, true) == 2);
    LogPosition bounded = LogPosition::at_most({Offset{5}, Epoch{20}});
    CHECK(read_to_end(bounded, log, true) == 4);
}

TEST_CASE("A log without replicas remembers its newest epochs, and trusts a reader in the older ones",
          "[position_check]") {
    Partition partition({});
    for (std::uint32_t epoch = 1; epoch <= 100; ++epoch)
        partition.lineage.on_unreplicated_append({epoch}, {epoch - 1}, {});
    partition.end = Offset{100};
    CHECK(partition.lineage.steps().size() == 16);
    const auto rewound = [&](std::uint32_t epoch, std::uint64_t end) {
        return rewound_position(KnownLog{{{{epoch}, {end}}}}, partition);
    };
    CHECK(!rewound(7, 7));
    CHECK(!rewound(99, 99));
    CHECK(rewound(98, 99) == Offset{98});
    CHECK(rewound(101, 90) == Offset{0});
    CHECK(!rewound(101, 50));  // the epoch may have fallen, so the reader must compare
    CHECK(!can_check(KnownLog{{{{101}, {50}}}}, partition));
}

}  // namespace
}  // namespace sedge::node
