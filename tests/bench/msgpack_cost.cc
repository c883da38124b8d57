// Prints the processor time of parsing with msgpack-c and with the inline cursor, in the two places that use the
// cursor.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <string>

#include "schema/msgpack.h"
#include "schema/record_batch.h"
#include "schema/request.h"

using namespace sedge;

namespace {

constexpr int kRounds = 100;
constexpr int kItemsPerRound = 2000;

double thread_time_ns() {
    timespec now{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return static_cast<double>(now.tv_sec) * 1e9 + static_cast<double>(now.tv_nsec);
}

// `round` parses kItemsPerRound items and returns whether all were valid. Prints the fastest round's time per item.
template <class Round>
bool measure(const char* name, Round round) {
    double best_ns = 1e18;
    for (int i = 0; i < kRounds; ++i) {
        const double start_ns = thread_time_ns();
        if (!round()) return false;
        best_ns = std::min(best_ns, thread_time_ns() - start_ns);
    }
    std::printf("%-28s %6.1f ns\n", name, best_ns / kItemsPerRound);
    return true;
}

bool decode_requests(ByteView frame) {
    for (int i = 0; i < kItemsPerRound; ++i) {
        if (!std::holds_alternative<Request>(decode_request(frame))) return false;
    }
    return true;
}

bool read_records_with_library(ByteView batch) {
    MsgpackReader reader(batch.subspan(kBatchHeaderBytes));
    std::uint32_t size = 0;
    std::int64_t delta_ms = 0;
    ByteView value;
    while (!reader.at_end()) {
        if (!reader.read_array(size) || !reader.read_sint(delta_ms) || !reader.nil() || !reader.read_blob(value)) {
            return false;
        }
    }
    return true;
}

}  // namespace

int main() {
    const std::string value(100, 'x');
    ProduceRequest produce;  // as benchmark P1 sends it
    produce.topic = "bench";
    produce.partition = PartitionIndex{0};
    produce.merge_answers = true;
    produce.value = as_bytes(value);
    Buffer usual;
    encode_request(1'000'000, produce, usual);
    // The same request with a three-byte array header, which the fast path leaves to msgpack-c.
    Buffer general(usual.size() + 2);
    general[0] = std::byte{0xDC};
    general[2] = std::byte{4};
    std::copy(usual.begin() + 1, usual.end(), general.begin() + 3);

    BatchBuilder builder;
    for (int i = 0; i < kItemsPerRound; ++i) builder.add(1000, std::nullopt, as_bytes(value));
    const Buffer batch = builder.finish();
    const auto visit = [](Offset, const RecordView&) { return true; };

    const bool is_valid = measure("produce header, msgpack-c", [&] { return decode_requests(general); }) &&
                          measure("produce header, cursor", [&] { return decode_requests(usual); }) &&
                          measure("record, msgpack-c", [&] { return read_records_with_library(batch); }) &&
                          measure("record, cursor", [&] { return for_each_record(batch, visit).ok(); });
    return is_valid ? 0 : 1;
}
