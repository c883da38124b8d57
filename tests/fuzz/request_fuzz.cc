// A request's first frame from a stranger.
#include <algorithm>

#include "schema/limits.h"
#include "schema/request.h"
#include "schema/codec/usual_produce.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

namespace {

bool inside(std::string_view part, ByteView whole) {
    const ByteView bytes = as_bytes(part);
    return bytes.data() >= whole.data() && bytes.data() + bytes.size() <= whole.data() + whole.size();
}

// The fast path takes only a request that starts with a one-byte array header. The longer header goes to msgpack-c.
void compare_fast_path(ByteView frame) {
    Request fast;
    if (!decode_usual_produce(frame, fast) || fast.header_bytes + 2 > limits::kMaxHeaderBytes) return;
    Buffer longer(frame.size() + 2);
    longer[0] = std::byte{0xDC};
    longer[2] = std::byte{4};
    std::copy(frame.begin() + 1, frame.end(), longer.begin() + 3);
    const auto decoded = decode_request(longer);
    const auto* general = std::get_if<Request>(&decoded);
    fuzz_require(general != nullptr && general->header_bytes == fast.header_bytes + 2, "both paths accept the same bytes");
    Buffer from_fast;
    Buffer from_general;
    encode_request(fast.correlation_id, fast.body, from_fast);
    encode_request(general->correlation_id, general->body, from_general);
    fuzz_require(from_fast == from_general, "both paths decode the same request");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView frame = fuzz_bytes(data, size);
    compare_fast_path(frame);
    auto decoded = decode_request(frame);
    if (const auto* error = std::get_if<RequestError>(&decoded)) {
        fuzz_require(!error->status.ok() && !error->status.message.empty(), "an error says what was wrong");
        fuzz_require(error->status.message.size() < 1024, "an error does not repeat all that was sent");
        return 0;
    }
    auto& request = std::get<Request>(decoded);
    fuzz_require(request.header_bytes <= size && request.header_bytes <= limits::kMaxHeaderBytes, "a header ends within its frame");
    if (const auto* produce = std::get_if<ProduceRequest>(&request.body))
        fuzz_require(inside(produce->topic, frame), "views point into the frame");
    // The writer omits an empty text, and this one has another default. Programs of 0.2 and 0.3 get "zstd" that way.
    if (auto* create = std::get_if<CreateLinkRequest>(&request.body); create != nullptr && create->link.compression.empty())
        create->link.compression = LinkDefinition{}.compression;

    Buffer once;
    encode_request(request.correlation_id, request.body, once);
    const auto again = decode_request(once);
    fuzz_require(std::holds_alternative<Request>(again), "what was decoded can be encoded and decoded");
    Buffer twice;
    encode_request(request.correlation_id, std::get<Request>(again).body, twice);
    fuzz_require(once == twice, "decoding and encoding changes nothing");
    fuzz_require(std::get<Request>(again).header_bytes == once.size(), "the header is all that was encoded");
    return 0;
}
