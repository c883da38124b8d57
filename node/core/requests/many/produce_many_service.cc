#include "node/core/requests/many/produce_many_service.h"

#include <cassert>
#include <string>
#include <utility>
#include <vector>

#include "node/core/base/errors.h"
#include "node/core/requests/many/parts.h"

namespace sedge::node {
namespace {

// About the memory of a ProducedPart; a constant, so that all machines account alike.
constexpr std::size_t kBytesPerPart = 64;

Request single_produce(PartId id, const ProducePart& part, Acks acks) {
    ProduceRequest produce;
    produce.topic = part.topic;
    produce.partition = part.partition;
    produce.acks = acks;
    return {id.correlation_id(), produce, 0};
}

std::uint64_t bytes_of_all_frames(InboundMessage& message) {
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < message.frames(); ++i) bytes += message.bytes(i).size();
    return bytes;
}

}  // namespace

void ProduceManyService::on_request(Now now, const ConnectionId& from, const Request& request,
                                    InboundMessage& message) {
    const auto& [parts, acks, direct_label] = std::get<ProduceManyRequest>(request.body);
    const std::uint64_t id = request.correlation_id;
    if (parts.size() > limits::kMaxPartsPerRequest) return reject(from, id, acks, too_many_parts());
    if (!responder_.accounts().may_ask(from)) return reject(from, id, acks, unread_answers());
    const auto places = locate_batches(parts, message, request.header_bytes);
    if (!places.ok()) return reject(from, id, acks, places.status());

    const std::uint64_t number = next_number_++;
    if (acks != Acks::none) {
        if (parts.empty()) return responder_.respond(from, id, ProduceManyResponse{});
        gatherings_.emplace(number, Gathering{from, id, {std::vector<ProducedPart>(parts.size())}, parts.size()});
    }
    const ConnectionId sender = from.as_part_of(PartOf::produce_many);
    std::uint64_t kept_here_bytes = 0, kept_for_peers_bytes = 0, accepted_bytes = 0;
    for (std::size_t i = 0; i < parts.size(); ++i) {
        PartMessage batch(message, (*places)[i], sharing_.may_share());
        const auto owner =
            may_be_copy(batch.bytes(0)) ? authorizer_.with_cursor_owner(sender, parts[i].topic) : std::nullopt;
        Request part = single_produce({number, i}, parts[i], acks);
        facts_.add_to(sender, part.body);
        const bool is_local = hand_on(now, owner ? *owner : sender, part, batch, direct_label);
        (is_local ? kept_here_bytes : kept_for_peers_bytes) += batch.shared_bytes();
        accepted_bytes += batch.kept_bytes();
    }
    // The cache keeps a frame much longer than the queue to a peer does.
    sharing_.on_message(bytes_of_all_frames(message), kept_here_bytes != 0 ? kept_here_bytes : kept_for_peers_bytes,
                        accepted_bytes);

    if (const auto waiting = gatherings_.find(number); waiting != gatherings_.end()) {
        waiting->second.charged_bytes = parts.size() * kBytesPerPart;
        responder_.accounts().on_sent(from, waiting->second.charged_bytes);
    }
}

bool ProduceManyService::hand_on(Now now, const ConnectionId& from, const Request& part, PartMessage& batch,
                                 std::string_view direct_label) {
    const auto& produce = std::get<ProduceRequest>(part.body);
    Status status = authorizer_.check_write(from, "produce_many", produce, batch.bytes(0));
    if (status.ok()) {
        RequestRouter::Route route = router_.route_part(now, from, part.body, direct_label);
        if (route.is_here()) {
            produce_.on_produce(now, from, part, batch);
            return true;
        }
        status = std::move(route.error);
        if (route.leader) {
            // As a single produce, which a leader of any version understands.
            Buffer header;
            encode_request(part.correlation_id, part.body, header);
            const auto sent =
                forwarder_.forward(now, from, part, {SharedBytes::take(std::move(header)), batch.share(0)},
                                   {*route.leader, 0, true, produce.acks != Acks::none});
            if (sent.ok()) return false;
            status = sent.status();
        }
    }
    reject(from, part.correlation_id, produce.acks, std::move(status));
    return false;
}

void ProduceManyService::reject(const ConnectionId& from, std::uint64_t correlation_id, Acks acks, Status status) {
    if (acks == Acks::none) return responder_.count_error(status.code);
    responder_.reject(from, correlation_id, std::move(status));
}

void ProduceManyService::on_part(std::uint64_t correlation_id, const ResponseBody& response) {
    const PartId id = PartId::of(correlation_id);
    const auto found = gatherings_.find(id.request);
    assert(found != gatherings_.end());
    Gathering& gathering = found->second;
    ProducedPart& part = gathering.response.partitions.at(id.place);
    if (const auto* stored = std::get_if<ProduceResponse>(&response)) {
        part = {ErrorCode::ok, {}, stored->offset, stored->durable_copies, stored->duplicate, stored->append_time_ms};
    } else {
        const Status& status = std::get<ErrorResponse>(response).status;
        part.error = status.code;
        if (++gathering.messages <= kMaxPartMessages) part.message = status.message;
    }
    if (--gathering.missing_parts != 0) return;
    responder_.accounts().on_taken(gathering.from, gathering.charged_bytes);
    responder_.respond(gathering.from, gathering.correlation_id, std::move(gathering.response));
    gatherings_.erase(found);
}

void ProduceManyService::on_encoded_part(Send response) {
    on_part(response_correlation_id(response.header).value_or(0), decode_part(response.header, ProduceRequest{}));
}

}  // namespace sedge::node
