#include "tests/sim/mesh/transactions/transaction_client.h"

#include <algorithm>

#include "schema/record_batch.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

void TransactionClient::retry(std::uint64_t now_us, const Status& status) {
    // Damage is repaired, because no fault takes the last copy of these topics' records.
    const bool passes = is_passing(status.code) || status.code == ErrorCode::transaction_pending ||
                        status.code == ErrorCode::damaged || status.code == ErrorCode::storage_failed;
    if (!passes) violated(name_ + " is refused: " + status.message);
    if (random_.one_in(2)) node_ = random_.index(world_.nodes);
    again_in(now_us, random_.between(10'000, 150'000));
}

TransactionClient::Fetched TransactionClient::read_response(const FetchResponse& response, std::uint64_t position,
                                                            std::uint64_t limit) const {
    Fetched fetched{{}, response.next_offset ? response.next_offset->value : position};
    const auto add = [&](Offset offset, ByteView value) {
        if (offset.value >= position && offset.value < limit)
            fetched.records.emplace_back(offset.value, as_text(value));
        fetched.next = std::max(fetched.next, offset.value + 1);
    };
    for (const PlainRecord& record : response.records) add(record.offset, record.value.value());
    for (ByteView rest = body_; !rest.empty();) {
        const auto header = check_appended_batch(rest);
        require(header.ok(), "a committed reader is given a batch that does not verify");
        require(header->version == 1 || response.stable_end, "a reader of version 1 is given a batch of version 2");
        const Status status =
            for_each_record(rest.first(header->size_bytes), [&](Offset offset, const RecordView& record) {
                add(offset, record.value.value());
                return true;
            });
        require(status.ok(), "a committed reader is given a batch that does not parse");
        fetched.next = std::max(fetched.next, header->end_offset().value);
        rest = rest.subspan(header->size_bytes);
    }
    fetched.next = std::max(position, std::min(fetched.next, limit));
    return fetched;
}

}  // namespace sedge::sim
