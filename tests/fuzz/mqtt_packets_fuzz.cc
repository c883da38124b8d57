// Any bytes as one direction of an MQTT connection. The first byte chooses the sender and the size of the pieces.
#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/codec/packet_decoder.h"
#include "node/gateway/mqtt/codec/packet_encoder.h"
#include "schema/mqtt/topic_names.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;
using namespace sedge::gateway::mqtt;

namespace {

struct Outcome {
    Buffer packets;  // those that were accepted, encoded again
    Reason error = Reason::success;

    bool operator==(const Outcome&) const = default;
};

void check_filters(const Subscribe& subscribe) {
    std::string_view previous = "#";
    for (const SubscribeEntry& entry : subscribe.entries) {
        const auto parsed = parse_subscription(entry.filter);
        if (!parsed) continue;
        const std::string_view filter = parsed->filter;
        fuzz_require(covers(filter, filter), "a filter covers itself");
        fuzz_require(overlaps(previous, filter) == overlaps(filter, previous), "overlap is symmetric");
        fuzz_require(!covers(previous, filter) || overlaps(previous, filter), "a covered filter overlaps");
        fuzz_require(has_wildcard(filter) || matches(previous, filter) == covers(previous, filter), "a name matches");
        previous = filter;
    }
}

Outcome decode_all(PacketDecoder decoder, ByteView input, std::size_t piece_bytes) {
    Outcome outcome;
    while (!input.empty()) {
        ByteView piece = input.first(std::min(piece_bytes, input.size()));
        input = input.subspan(piece.size());
        for (Decoded each = decoder.next(piece); !std::holds_alternative<NeedMore>(each); each = decoder.next(piece)) {
            if (const auto* error = std::get_if<DecodeError>(&each)) {
                fuzz_require(is_failure(error->reason) && !error->cause.empty(), "an error has a reason and a cause");
                outcome.error = error->reason;
                return outcome;
            }
            const Packet& packet = std::get<Packet>(each);
            if (const auto* subscribe = std::get_if<Subscribe>(&packet)) check_filters(*subscribe);
            encode_packet(outcome.packets, decoder.version().value(), packet);
        }
        fuzz_require(piece.empty(), "the decoder takes all input before it needs more");
    }
    return outcome;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) return 0;
    const PacketDecoder decoder = (data[0] & 1) == 0
                                      ? PacketDecoder()
                                      : PacketDecoder::of_server((data[0] & 2) == 0 ? Version::v311 : Version::v5);
    const ByteView input = fuzz_bytes(data + 1, size - 1);
    const Outcome whole = decode_all(decoder, input, SIZE_MAX);
    fuzz_require(decode_all(decoder, input, 1U + (data[0] >> 2U)) == whole, "the pieces do not matter");
    fuzz_require(whole.packets.size() <= 2 * input.size(), "a packet does not swell");
    fuzz_require(decode_all(decoder, whole.packets, SIZE_MAX) == Outcome{whole.packets}, "an encoded packet is valid");
    return 0;
}
