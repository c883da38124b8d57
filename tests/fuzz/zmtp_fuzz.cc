// Any bytes as what a connection sends: where reads end changes neither where messages do, nor what is refused.
#include "node/io/zmtp_meter.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes = fuzz_bytes(data, size);
    node::ZmtpMeter at_once, by_bytes;
    const std::uint64_t finished_at_once = at_once.on_read(bytes);
    std::uint64_t finished_by_bytes = 0;
    for (std::size_t i = 0; i < size; ++i) finished_by_bytes += by_bytes.on_read(bytes.subspan(i, 1));
    const auto differ_by_reads = [](std::uint64_t less, std::uint64_t more) {
        return less <= more && (more - less) % node::ZmtpMeter::kReadCostBytes == 0;
    };
    fuzz_require(at_once.is_refused() == by_bytes.is_refused());
    fuzz_require(differ_by_reads(finished_at_once, finished_by_bytes) && differ_by_reads(at_once.unfinished_bytes(), by_bytes.unfinished_bytes()));
    constexpr std::size_t kGreetingBytes = 64;
    fuzz_require(at_once.is_refused() || kGreetingBytes + finished_at_once + at_once.unfinished_bytes() >= size, "every byte is counted");
    return 0;
}
