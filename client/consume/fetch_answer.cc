#include "client/consume/fetch_answer.h"

#include <utility>

#include "client/net/connection.h"
#include "schema/batch/batch_cursor.h"

namespace sedge {

FetchAnswer read_fetch_answer(Reply& reply, const std::shared_ptr<const std::string>& topic, PartitionIndex partition,
                              Isolation isolation) {
    FetchAnswer answer;
    answer.status = std::move(reply.status);
    if (const auto* refused = std::get_if<ErrorResponse>(&reply.body)) answer.next_offset = refused->next_offset;
    if (!answer.status.ok()) return answer;
    const auto* fetched = std::get_if<FetchResponse>(&reply.body);
    if (fetched == nullptr) {
        answer.status = {ErrorCode::corrupt_batch, "the node's answer makes no sense"};
        return answer;
    }
    answer.log = *fetched;
    if (isolation == Isolation::committed && fetched->stable_end && *fetched->stable_end < fetched->high_watermark)
        answer.held_from = fetched->stable_end;
    BatchCursor batches(reply.frames);
    while (batches.next())
        answer.batches.push_back({topic, partition, batches.header(), batches.shared_bytes(), Offset{}});
    if (!batches.status().ok()) answer.status = {ErrorCode::corrupt_batch, batches.status().message};
    return answer;
}

}  // namespace sedge
