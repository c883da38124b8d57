// Any bytes, cut into messages at each '|': they come out of packing as they went in, and do no harm as packed
// messages.
#include <algorithm>

#include "node/io/zmq/message_packing.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    node::MessagePacker packer;
    node::MessageUnpacker unpacker;
    for (ByteView rest = fuzz_bytes(data, size); !rest.empty();) {
        const ByteView message = rest.first(std::min(rest.size(), as_text(rest).find('|')));
        rest = rest.subspan(std::min(rest.size(), message.size() + 1));
        node::MessageUnpacker(unpacker).unpack(message);

        Buffer header(1);
        std::vector<SharedBytes> body{SharedBytes::copy_of(message)};
        packer.pack(0, node::Packing::all_frames, header, body);
        if (!node::is_packed(header)) continue;
        const std::vector<ByteView> frames = unpacker.unpack(header);
        fuzz_require(frames.size() == 2 && std::ranges::equal(frames.back(), message));
    }
    return 0;
}
