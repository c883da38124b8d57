// The value of the links' register, as a node reads it from a peer or from its disk, and the definitions in it. Also
// the setting `restored_from`, and the journal's entry of what links have sent.
#include "node/core/broker.h"
#include "node/core/links/link_register.h"
#include "schema/request.h"
#include "schema/topics/topic_ancestors.h"
#include "tests/fuzz/fuzz_input.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace sedge;
    using namespace sedge::node;
    if (const auto ancestors = parse_ancestors(as_text(fuzz_bytes(data, size))); ancestors && !ancestors->empty())
        fuzz_require(parse_ancestors(format_ancestors(*ancestors)) == ancestors, "ancestors survive encoding");
    (void)Broker(BrokerOptions{}).restore_entry({EntryType::links_sent, {}, {}, {}}, fuzz_bytes(data, size));
    const auto value = decode_link_register(fuzz_bytes(data, size));
    if (!value) return 0;
    fuzz_require(decode_link_register(encode_link_register(*value)) == value, "a value survives encoding");
    for (const StoredLink& link : value->links) {
        fuzz_require(value->find(link.definition.name) == &link, "each name has one link");
        const std::string target = link_target_topic(link.definition, "t", "5eed");
        fuzz_require(check_topic_name(target).ok(), "a template that was accepted gives a topic's name");
        fuzz_require(link_priority(link.definition, target) <= limits::kMaxLinkPriority, "priorities are in range");
    }
    return 0;
}
