// Any bytes at the WebSocket port, as an upgrade request and as frames. The first byte is the size of the pieces.
#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/codec/websocket_frames.h"
#include "node/io/mqtt/websocket_upgrade.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;
using namespace sedge::gateway::mqtt;

namespace {

struct Frames {
    Buffer data;
    std::optional<Buffer> last_ping;
    std::optional<CloseCode> close;

    bool operator==(const Frames&) const = default;
};

Frames read_frames(ByteView input, std::size_t piece_bytes) {
    Frames frames;
    WebSocketReader reader;
    while (!input.empty() && !frames.close) {
        const ByteView next = input.first(std::min(piece_bytes, input.size()));
        input = input.subspan(next.size());
        Buffer piece(next.begin(), next.end());
        WebSocketReader::Outcome outcome = reader.read(piece);
        fuzz_require(!outcome.ping || outcome.ping->size() <= 125, "a ping is short");
        frames.data.insert(frames.data.end(), outcome.data.begin(), outcome.data.end());
        if (outcome.ping) frames.last_ping = std::move(outcome.ping);
        frames.close = outcome.close;
    }
    return frames;
}

// A server's frame becomes a client's with a mask of zeros.
void check_round_trip(ByteView payload) {
    Buffer sent;
    append_frame(sent, Opcode::binary, payload);
    sent[1] |= std::byte{0x80};
    sent.insert(sent.end() - std::ssize(payload), 4, std::byte{0});
    fuzz_require(std::ranges::equal(read_frames(sent, SIZE_MAX).data, payload), "a frame holds its payload");
}

void read_upgrade(std::string_view input, std::size_t piece_bytes) {
    node::WebSocketUpgrade upgrade;
    for (std::size_t at = 0; at < input.size(); at += piece_bytes) {
        const auto response = upgrade.on_bytes(input.substr(at, piece_bytes), {}, {});
        if (!response) continue;
        fuzz_require(response->bytes.starts_with("HTTP/1.1 101") == !response->refusal, "only 101 opens a connection");
        return fuzz_require(!response->is_foreign, "a node without keys admits no foreign page");
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) return 0;
    const ByteView input = fuzz_bytes(data + 1, size - 1);
    const std::size_t piece_bytes = 1U + data[0];
    fuzz_require(read_frames(input, piece_bytes) == read_frames(input, SIZE_MAX), "the pieces do not matter");
    check_round_trip(input);
    read_upgrade(as_text(input), piece_bytes);
    return 0;
}
