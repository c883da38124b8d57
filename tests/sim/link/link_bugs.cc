#include "tests/sim/link/link_bugs.h"

#include <array>
#include <utility>

#include "schema/batch/batch_assembly.h"
#include "schema/request.h"
#include "schema/response.h"

namespace sedge::sim {
namespace {

Buffer with_extension(const BatchHeader& header, ByteView batch, const BatchExtension& extension) {
    return assemble_batch(header, encode_extension(extension), batch.subspan(header.body_at()));
}

Buffer fetched_with_bug(LinkBug bug, BatchHeader header, ByteView batch) {
    if (bug == LinkBug::skip_batch && header.base_offset.value % 16 == 7) return emptied_batch(header);
    if (bug == LinkBug::forget_origin) return with_extension(header, batch, {});
    Buffer copy(batch.begin(), batch.end());
    if (bug == LinkBug::ignore_epochs) stamp_batch(copy, header.base_offset, header.append_time_ms, Epoch{1});
    return copy;
}

}  // namespace

std::span<const LinkBugName> link_bugs() {
    static constexpr std::array<LinkBugName, 11> kAll = {{{LinkBug::forget_cursors, "forget_cursors"},
                                                          {LinkBug::read_uncommitted, "read_uncommitted"},
                                                          {LinkBug::skip_batch, "skip_batch"},
                                                          {LinkBug::hide_gaps, "hide_gaps"},
                                                          {LinkBug::forget_origin, "forget_origin"},
                                                          {LinkBug::ignore_epochs, "ignore_epochs"},
                                                          {LinkBug::release_early, "release_early"},
                                                          {LinkBug::trust_dead_line, "trust_dead_line"},
                                                          {LinkBug::hide_partial, "hide_partial"},
                                                          {LinkBug::forget_keys, "forget_keys"},
                                                          {LinkBug::forget_starts, "forget_starts"}}};
    return kAll;
}

void plant_in_request(LinkBug bug, Buffer& header, Buffer& body) {
    if (bug == LinkBug::read_uncommitted) {
        auto request = std::get<Request>(decode_request(header));
        if (auto* fetch = std::get_if<FetchManyRequest>(&request.body)) fetch->isolation = Isolation::uncommitted;
        Buffer changed;
        encode_request(request.correlation_id, request.body, changed);
        header = std::move(changed);
    }
    if ((bug != LinkBug::hide_gaps && bug != LinkBug::hide_partial && bug != LinkBug::forget_keys) || body.empty())
        return;
    const BatchHeader batch = read_batch_header(body).value();
    BatchExtension extension = read_extension(batch, body).value();
    if (bug == LinkBug::hide_partial) extension.is_partial = false;
    if (bug == LinkBug::forget_keys && extension.origin && !extension.origin->keys.empty())
        extension.origin->source = 0;
    if (bug == LinkBug::hide_gaps && extension.step) extension.step->from.missed = extension.step->to.missed = 0;
    body = with_extension(batch, body, extension);
}

void plant_in_response(LinkBug bug, Buffer& header, Buffer& body) {
    if (body.empty() || (bug != LinkBug::skip_batch && bug != LinkBug::forget_origin && bug != LinkBug::ignore_epochs))
        return;
    auto decoded = decode_response(header, RequestBody(FetchManyRequest{}).index());
    if (!decoded.ok()) return;  // a plain fetch, for the tombstone horizon
    Response response = std::move(decoded).value();
    Buffer changed;
    ByteView rest = body;
    for (FetchedPart& part : std::get<FetchManyResponse>(response.body).partitions) {
        const std::size_t before = changed.size();
        for (const std::size_t after = rest.size() - part.size; rest.size() > after;) {
            const BatchHeader stored = read_batch_header(rest).value();
            const Buffer batch = fetched_with_bug(bug, stored, rest.first(stored.size_bytes));
            changed.insert(changed.end(), batch.begin(), batch.end());
            rest = rest.subspan(stored.size_bytes);
        }
        part.size = static_cast<std::uint32_t>(changed.size() - before);
    }
    body = std::move(changed);
    header.clear();
    encode_response(response.correlation_id, response.body, header);
}

}  // namespace sedge::sim
