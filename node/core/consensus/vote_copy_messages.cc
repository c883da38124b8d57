#include "node/core/consensus/vote_copy_messages.h"

#include <utility>

#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::uint32_t kVoteRequestFields = 3;
constexpr std::uint32_t kVotePageFields = 6;

bool read_page_key(MsgpackReader& reader, RegisterKey& key) {
    const auto text = reader.str();
    if (!text || text->size() > register_limits::kMaxKeyBytes) return false;
    key = *text;
    return true;
}

}  // namespace

void encode_vote_request(const VoteRequest& request, Buffer& out) {
    MsgpackWriter writer(out);
    writer.array(kVoteRequestFields);
    writer.uint(request.nonce);
    writer.uint(request.acceptor.value);
    writer.str(request.from);
}

void encode_vote_page(const VotePage& page, Buffer& out) {
    Buffer fence;
    encode_fence_record(page.fence, fence);
    Buffer accepted;
    encode_register_news(page.accepted, accepted);
    Buffer promised;
    encode_register_digest({{}, {}, false, page.promised}, promised);
    MsgpackWriter writer(out);
    writer.array(kVotePageFields);
    writer.uint(page.nonce);
    writer.str(page.from);
    writer.str(page.next);
    writer.bin(fence);
    writer.bin(accepted);
    writer.bin(promised);
}

std::optional<VoteRequest> decode_vote_request(ByteView bytes) {
    MsgpackReader reader(bytes);
    VoteRequest request;
    const bool is_valid = reader.array() == kVoteRequestFields && reader.read_uint(request.nonce) &&
                          reader.read_uint(request.acceptor.value) && read_page_key(reader, request.from);
    return is_valid && reader.at_end() ? std::optional(std::move(request)) : std::nullopt;
}

std::optional<VotePage> decode_vote_page(ByteView bytes) {
    MsgpackReader reader(bytes);
    VotePage page;
    if (reader.array() != kVotePageFields || !reader.read_uint(page.nonce)) return std::nullopt;
    if (!read_page_key(reader, page.from) || !read_page_key(reader, page.next)) return std::nullopt;
    const auto fence_bytes = reader.bin();
    const auto accepted_bytes = reader.bin();
    const auto promised_bytes = reader.bin();
    if (!fence_bytes || !accepted_bytes || !promised_bytes || !reader.at_end()) return std::nullopt;
    auto fence = decode_fence_record(*fence_bytes);
    auto accepted = decode_register_news(*accepted_bytes);
    auto promised = decode_register_digest(*promised_bytes);
    if (!fence || !accepted || !promised) return std::nullopt;
    page.promised = std::move(promised->known);
    page.fence = std::move(*fence);
    page.accepted = std::move(*accepted);
    return page;
}

}  // namespace sedge::node
