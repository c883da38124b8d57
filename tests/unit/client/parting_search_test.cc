#include "client/consume/parting_search.h"

#include <catch2/catch.hpp>
#include <random>
#include <vector>

namespace sedge {
namespace {

// A log whose batches have these epochs, in order, and a random number of records each. One may be damaged.
struct Log {
    struct Batch {
        std::uint64_t base = 0, end = 0;
        std::uint32_t epoch = 0;
        bool is_damaged = false;
    };
    std::vector<Batch> batches;
    std::uint64_t start = 0;

    std::uint64_t end() const { return batches.empty() ? start : batches.back().end; }

    void append(std::uint32_t epoch, std::mt19937& random) {
        const std::uint64_t base = end();
        batches.push_back({base, base + 1 + random() % 5, epoch, random() % 8 == 0});
    }
    void cut(std::size_t kept) { batches.resize(std::min(kept, batches.size())); }

    FetchAnswer fetch(Offset offset) const {
        FetchAnswer answer;
        answer.start = Offset{start};
        answer.end = Offset{end()};
        if (offset.value < start || offset.value > end()) {
            answer.status.code = ErrorCode::offset_out_of_range;
            answer.next_offset = answer.start;
        }
        for (const Batch& each : batches) {
            if (offset.value < each.base || offset.value >= each.end) continue;
            if (each.is_damaged) {
                answer.status.code = ErrorCode::damaged;
                answer.next_offset = Offset{each.end};
                break;
            }
            FetchedBatch batch;
            batch.header.base_offset = Offset{each.base};
            batch.header.count = static_cast<std::uint32_t>(each.end - each.base);
            batch.header.epoch = Epoch{each.epoch};
            answer.batches.push_back(batch);
        }
        return answer;
    }
};

Offset search(const Log& log, const auto& read) {
    PartingSearch search(read, Offset{log.start});
    for (int asked = 0; asked < 100; ++asked)
        if (const auto found = search.on_answer(log.fetch(search.asks()))) return *found;
    FAIL("it does not come to an end");
    return {};
}

// One that was read to its end, over some starts of its node.
Log old_log(std::mt19937& random) {
    Log log;
    for (std::uint32_t epoch = 100; epoch < 103; ++epoch)
        for (std::size_t batches = 1 + random() % 5; batches > 0; --batches) log.append(epoch, random);
    return log;
}

void append_some(Log& log, std::uint32_t epoch, std::mt19937& random) {
    for (std::size_t batches = random() % 12; batches > 0; --batches) log.append(epoch, random);
}

}  // namespace

TEST_CASE("a log parts where its end was cut off", "[parting_search]") {
    for (std::uint32_t seed = 0; seed < 2'000; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        Log log = old_log(random);
        const ReadPosition read{Offset{log.end()}, Epoch{log.batches.back().epoch}};
        log.cut(1 + random() % (log.batches.size() - 1));
        const std::uint64_t parting = log.end();
        append_some(log, 103, random);
        const Offset found = search(log, read);
        // Nothing is passed over but damage, which nobody can read. Nothing is read twice, if what was read last has left a trace.
        for (const Log::Batch& each : log.batches)
            if (each.end > parting && each.end <= found.value) CHECK(each.is_damaged);
        const auto is_telling = [&](const Log::Batch& each) { return !each.is_damaged && each.base < read.next.value && each.epoch >= read.last_epoch.value; };
        if (std::any_of(log.batches.begin(), log.batches.end(), is_telling))
            for (const Log::Batch& each : log.batches)
                if (each.end <= parting && each.base >= found.value) CHECK(each.is_damaged);
    }
}

TEST_CASE("an older copy parts at its end, whatever epochs follow", "[parting_search]") {
    for (std::uint32_t seed = 0; seed < 2'000; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        Log log = old_log(random);
        ReadEpochs read;
        for (Log::Batch& each : log.batches) {
            each.epoch *= 10;
            read.on_read({Offset{each.end}, Epoch{each.epoch}});
        }
        log.cut(1 + random() % (log.batches.size() - 1));
        const std::uint64_t parting = log.end();
        append_some(log, log.batches.back().epoch + 1, random);
        append_some(log, 5'000, random);
        for (Log::Batch& each : log.batches) each.is_damaged = false;
        CHECK(search(log, read).value == parting);
    }
}

TEST_CASE("a log on another disk parts at its beginning, whatever epochs it has", "[parting_search]") {
    for (std::uint32_t seed = 0; seed < 2'000; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        const Log before = old_log(random);
        const ReadPosition read{Offset{before.end()}, Epoch{before.batches.back().epoch}};
        Log log;
        log.start = random() % 2 == 0 ? 0 : random() % (2 * before.end());  // retention may have been there
        append_some(log, random() % 2 == 0 ? 7 : 60'000, random);
        const Offset found = search(log, read);
        for (const Log::Batch& each : log.batches)
            if (each.end <= found.value) CHECK(each.is_damaged);
    }
}

}  // namespace sedge
