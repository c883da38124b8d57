#include "client/consume/fetch_answer.h"

#include <utility>

#include "client/net/connection.h"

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
    answer.start = fetched->start;
    answer.end = fetched->end;
    answer.topic_id = fetched->topic_id;
    if (isolation == Isolation::committed && fetched->stable_end && *fetched->stable_end < fetched->high_watermark)
        answer.held_from = fetched->stable_end;
    for (const auto& frame : reply.frames) {
        for (std::size_t at = 0; at < frame.size();) {
            const auto header = check_appended_batch(frame.view().subspan(at));
            if (!header.ok()) {
                answer.status = header.status();
                answer.status.code = ErrorCode::corrupt_batch;
                return answer;
            }
            answer.batches.push_back({topic, partition, *header, frame.part(at, header->size_bytes), Offset{}});
            at += header->size_bytes;
        }
    }
    return answer;
}

}  // namespace sedge
