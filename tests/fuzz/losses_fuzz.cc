// Any bytes as the register of losses.
#include "node/core/losses/loss_list.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    auto list = node::decode_loss_list(fuzz_bytes(data, size));
    if (!list) return 0;
    fuzz_require(node::decode_loss_list(node::encode_loss_list(*list)).has_value());
    const LossReport report{{"group_gap", "t"}, 7, 0, 20};
    list->add(report);
    fuzz_require(list->counted_to(7) >= 20);
    const node::LossList once = *list;
    list->add(report);
    fuzz_require(*list == once);
    return 0;
}
