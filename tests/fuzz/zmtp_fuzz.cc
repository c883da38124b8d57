// Any bytes as what a connection sends: where reads end changes neither where messages do, nor what is refused or hidden.
#include "node/io/zmq/zmtp_meter.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes = fuzz_bytes(data, size);
    Buffer whole(bytes.begin(), bytes.end()), single = whole;
    node::ZmtpMeter at_once, by_bytes;
    const std::uint64_t finished_at_once = at_once.on_read(whole);
    std::uint64_t finished_by_bytes = 0;
    for (std::byte& byte : single) finished_by_bytes += by_bytes.on_read({&byte, 1});
    fuzz_require(at_once.is_refused() == by_bytes.is_refused() && whole == single);
    fuzz_require(finished_at_once == finished_by_bytes && at_once.unfinished_bytes() == by_bytes.unfinished_bytes());
    return 0;
}
