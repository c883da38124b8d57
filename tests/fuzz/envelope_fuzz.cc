// Any frames as a client's message. The input is a sequence of frames, each behind a length byte.
#include <algorithm>
#include <string>
#include <vector>

#include "node/io/zmq/reply_envelope.h"
#include "tests/fuzz/fuzz_input.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace sedge;
    std::vector<std::string_view> frames;
    std::string_view rest = as_text(fuzz_bytes(data, size));
    while (!rest.empty() && frames.size() < limits::kMaxFramesPerMessage) {
        frames.push_back(rest.substr(1, static_cast<unsigned char>(rest.front())));
        rest.remove_prefix(1 + frames.back().size());
    }
    if (frames.empty()) return 0;

    // The first frame is the routing id.
    node::ZmqInbound message;
    for (std::size_t i = 1; i < frames.size(); ++i) {
        message.next_slot().rebuild(frames[i].data(), frames[i].size());
        message.accept();
    }
    node::ConnectionId from;
    node::open_envelope(frames.front(), message, from);

    const auto address = node::has_envelope(from) ? node::address_frames(from) : std::vector{std::string_view(from.id)};
    fuzz_require(address.size() + message.frames() == frames.size(), "each frame is in the envelope or in the request");
    fuzz_require(std::equal(address.begin(), address.end(), frames.begin()), "a response repeats the envelope");
    for (std::size_t i = 1; i < message.frames(); ++i) {
        fuzz_require(as_text(message.bytes(i)) == frames[address.size() + i], "the body is unchanged");
    }
    return 0;
}
