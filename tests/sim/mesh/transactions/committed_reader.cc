#include "tests/sim/mesh/transactions/committed_reader.h"

#include "tests/sim/violation.h"

namespace sedge::sim {

void CommittedReader::read_all(std::uint64_t end) {
    stage_ = Stage::all_in_version_2;
    is_version_1_ = false;
    position_ = 0;
    end_ = end;
    again_in(0, 0);
}

void CommittedReader::ask(std::uint64_t now_us) {
    if (stage_ == Stage::all_in_version_2 && position_ >= end_) {
        stage_ = Stage::all_in_version_1;
        is_version_1_ = true;
        position_ = 0;
        end_ = ledger_.committed_end(place_);
    }
    if (stage_ == Stage::all_in_version_1 && position_ >= end_) stage_ = Stage::done;
    if (stage_ == Stage::done) return again_in(now_us, UINT64_MAX - now_us);
    if (stage_ == Stage::following) {
        if (random_.one_in(10)) is_version_1_ = !is_version_1_;
        if (random_.one_in(30)) position_ = random_.below(position_);
    }
    FetchRequest request{place_.first, PartitionIndex{place_.second}, Offset{position_}};
    if (random_.one_in(4)) request.max_bytes = static_cast<std::uint32_t>(random_.magnitude(100, 2'000));
    request.max_wait_ms = 150;
    request.plain = random_.one_in(2);
    request.any_replica = random_.one_in(3);
    if (!is_version_1_) request.isolation = gets_aborted_ ? Isolation::uncommitted : Isolation::committed;
    send(now_us, request);
}

void CommittedReader::on_response(std::uint64_t now_us, const Response& response) {
    if (const auto* failure = std::get_if<ErrorResponse>(&response.body)) {
        if (!is_version_1_ || failure->status.code != ErrorCode::damaged || !failure->next_offset) {
            return retry(now_us, failure->status);
        }
        world_.mark("holes shown to readers of version 1");
        ledger_.on_read(place_, position_, failure->next_offset->value, {});
        position_ = failure->next_offset->value;
        return again_in(now_us, 1'000);
    }
    const auto& fetch = std::get<FetchResponse>(response.body);
    const std::uint64_t stable_end = fetch.stable_end.value_or(fetch.high_watermark).value;
    const Fetched fetched = read_response(fetch, position_, gets_aborted_ ? stable_end : UINT64_MAX);
    ledger_.on_read(place_, position_, fetched.next, fetched.records);
    require(fetched.records.empty() || fetched.records.back().first < stable_end,
            "a committed reader is shown a record beyond the stable end");
    if (stable_end < fetch.high_watermark.value) world_.mark("readers held at the stable end");
    position_ = fetched.next;
    if (random_.one_in(4)) node_ = random_.index(world_.nodes);
    again_in(now_us, stage_ == Stage::following ? random_.magnitude(20'000, 600'000) : 1'000);
}

}  // namespace sedge::sim
