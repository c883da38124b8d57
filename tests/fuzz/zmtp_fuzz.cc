// Any bytes as what a connection sends: where reads end changes neither where messages do, nor what is rejected.
#include "node/io/zmq/gate/frame_scanner.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes = fuzz_bytes(data, size);
    for (const node::FrameRules rules : {node::FrameRules{}, {.is_send_only = true}}) {
        node::FrameScanner at_once(rules), by_bytes(rules);
        const std::uint64_t finished_at_once = at_once.scan(bytes);
        std::uint64_t finished_by_bytes = 0;
        for (const std::byte& byte : bytes) finished_by_bytes += by_bytes.opaque_bytes() > 0 ? by_bytes.skip(1) : by_bytes.scan({&byte, 1});
        fuzz_require(at_once.violation() == by_bytes.violation() && finished_at_once == finished_by_bytes);
        fuzz_require(!at_once.violation().empty() || at_once.unfinished_cost() == by_bytes.unfinished_cost());
    }
    return 0;
}
