#include "tests/sim/mesh/mesh_restorer.h"

#include <algorithm>

#include "schema/record_batch.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

MeshRestorer::MeshRestorer(std::string name, Random random, ClientWorld& world, MeshTopic topic,
                           std::uint32_t partition, bool omits_at_offset)
    : MeshClient(std::move(name), random, world),
      topic_(std::move(topic)),
      omits_at_offset_(omits_at_offset),
      partition_{{}, PartitionIndex{partition}} {}

void MeshRestorer::ask(std::uint64_t now_us) {
    if (winding_down) {
        next_us_ = UINT64_MAX;
        return;
    }
    const auto id = world_.topics->id_of(topic_.name);
    if (!id || world_.topics->may_be_gone(topic_)) return again_in(now_us, 50'000);
    partition_.topic = *id;
    if (next_ == Next::append) return append(now_us);
    if (next_ == Next::locate) return send(now_us, ListOffsetsRequest{topic_.name, partition_.partition});
    read_ = stored_[random_.one_in(2) ? stored_.size() - 1 : random_.index(stored_.size())];
    read_.from = random_.between(read_.from, read_.to - 1);
    FetchRequest request{topic_.name, partition_.partition, Offset{read_.from}};
    request.plain = random_.one_in(2);
    request.any_replica = random_.one_in(2);
    send(now_us, request);
}

void MeshRestorer::append(std::uint64_t now_us) {
    if (open_.from == open_.to) {
        const bool is_gap = random_.one_in(stored_.empty() ? 2 : 8);
        const std::uint64_t most = is_gap && random_.one_in(3) ? UINT32_MAX : 4;
        open_ = {stored_end(), stored_end() + random_.between(1, most), is_gap};
        if (is_gap) world_.history->given_up(partition_, open_.from, open_.to);
    }
    if (open_.is_gap)
        return send(now_us, SkipOffsetsRequest{topic_.name, partition_.partition, {open_.from}, {open_.to}});
    BatchBuilder builder;
    for (std::uint64_t offset = open_.from; offset < open_.to; ++offset)
        builder.add(1'000, std::nullopt, as_bytes(value_at(offset)));
    ProduceRequest request;
    request.topic = topic_.name;
    request.partition = partition_.partition;
    if (!omits_at_offset_) request.at_offset = Offset{open_.from};
    send(now_us, request, builder.finish());
}

void MeshRestorer::on_response(std::uint64_t now_us, const Response& response) {
    again_in(now_us, random_.magnitude(500, 100'000));
    if (world_.topics->may_be_gone(topic_)) return;
    if (const auto* error = std::get_if<ErrorResponse>(&response.body)) return on_error(*error);
    const Next asked = std::exchange(next_, Next::append);
    if (asked == Next::read_back) return check_read(std::get<FetchResponse>(response.body));
    if (asked == Next::locate) return on_located(std::get<ListOffsetsResponse>(response.body).offset.value);
    if (open_.is_gap) {
        require(std::get<ListOffsetsResponse>(response.body).offset.value == open_.to, "a skip ends at another offset");
    } else {
        require(std::get<ProduceResponse>(response.body).offset.value == open_.from,
                "a restored batch is stored at another offset than its own");
    }
    on_stored();
}

void MeshRestorer::on_error(const ErrorResponse& error) {
    const ErrorCode code = error.status.code;
    if (next_ == Next::append && code == ErrorCode::offset_out_of_range) {
        next_ = Next::locate;
    } else if (next_ == Next::read_back && code == ErrorCode::damaged && error.next_offset) {
        require(read_.is_gap && error.next_offset == Offset{read_.to}, "a fetch reports a gap that was not skipped");
        world_.mark(topic_.replicas == 1 ? "gaps read without replicas" : "gaps read with replicas");
        next_ = Next::append;
    } else if (is_passing(code) || code == ErrorCode::damaged) {  // a replica that is away may repair them
        node_ = random_.index(world_.nodes);
    } else {
        violated(name_ + " is refused: " + error.status.message);
    }
}

void MeshRestorer::on_located(std::uint64_t end) {
    // An earlier attempt is not committed yet, or was truncated. The end is even lower at a replaced leader, and at a
    // new one with too few replicas in sync.
    if (end <= open_.from) return;
    if (end != open_.to)
        violated(name_ + " has stored up to " + std::to_string(open_.from) + ", and the log ends at " +
                 std::to_string(end));
    world_.mark("repeated batches of a restore rejected");
    on_stored();
}

void MeshRestorer::on_stored() {
    for (std::uint64_t offset = open_.from; !open_.is_gap && offset < open_.to; ++offset)
        world_.history->fixed(partition_, offset, value_at(offset), "restored");
    world_.history->shown_watermark(partition_, open_.to);
    if (open_.is_gap) world_.mark("offsets skipped");
    stored_.push_back(std::exchange(open_, {}));
    next_ = random_.one_in(3) ? Next::read_back : Next::append;
}

// A follower may have no records yet. Those that come are the restorer's own, and end before the next gap.
void MeshRestorer::check_read(const FetchResponse& fetched) const {
    std::uint64_t expected = read_.from;
    for (const auto& [offset, value] : records_of(fetched, read_.from)) {
        require(!read_.is_gap, "a fetch in a gap returns records");
        require(offset == expected++ && value == value_at(offset), "a restored record is at another offset");
    }
}

}  // namespace sedge::sim
