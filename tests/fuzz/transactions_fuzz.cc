// The transactions' records in the groups' topic, the messages between their coordinator and the leaders, and those
// that fence forwarded requests.
#include "node/core/groups/transactions/transaction_messages.h"
#include "node/core/groups/transactions/transaction_records.h"
#include "node/core/groups/transactions/transaction_table.h"
#include "node/core/requests/forwarding/forward_messages.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;
using namespace sedge::node;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes = fuzz_bytes(data, size);
    if (const auto open = decode_open_transactions(bytes)) {
        fuzz_require(decode_open_transactions(encode_open_transactions(*open)) == open);
    }
    if (const auto orders = decode_marker_orders(bytes)) {
        fuzz_require(decode_marker_orders(encode_marker_orders(*orders)) == orders);
    }
    if (const auto acks = decode_marker_acks(bytes))
        fuzz_require(decode_marker_acks(encode_marker_acks(*acks)) == acks);
    if (const auto header = decode_forward_header(bytes))
        fuzz_require(decode_forward_header(encode_forward_header(*header)) == header);
    if (const auto reading = decode_clock_reading(bytes))
        fuzz_require(decode_clock_reading(encode_clock_reading(*reading)) == reading);

    const auto record = decode_transaction_record(bytes);
    if (!record || !record->state) return 0;
    const Buffer written = encode_transaction_record(*record->state, record->groups);
    const auto again = decode_transaction_record(written);
    fuzz_require(again && again->state && encode_transaction_record(*again->state, again->groups) == written);
    TransactionTable table;
    table.put("id", *record->state);
    fuzz_require(table.list(0, {{}, true}).transactions.size() == 1);
    table.erase("id");
    fuzz_require(table.bytes() == 0 && table.find(record->state->producer.id) == nullptr);
    return 0;
}
