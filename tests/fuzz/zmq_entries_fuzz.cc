// Any bytes as the register of plain sockets: it survives a round trip, and so does each valid entry.
#include "node/core/plain_sockets/zmq_register.h"
#include "node/io/config/zmq_definitions.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const auto value = node::decode_zmq_register(fuzz_bytes(data, size));
    if (!value) return 0;
    fuzz_require(node::decode_zmq_register(node::encode_zmq_register(*value)) == value);
    for (const node::StoredEntry& each : value->entries) {
        const auto entry = node::entry_of(each.definition);
        if (!entry.ok()) continue;
        fuzz_require(!entry->endpoint.is_ipc() && entry->secret_key.empty());
        const ZmqDefinition usual = node::definition_of(*entry, each.definition.name, {});
        const auto again = node::entry_of(usual);
        fuzz_require(again.ok() && node::definition_of(*again, usual.name, {}) == usual);
    }
    return 0;
}
