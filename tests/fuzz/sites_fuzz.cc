// Any bytes as a register of sites, and as an announcement.
#include "node/core/sites/site_table.h"
#include "node/io/net/announcement.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    fuzz_require(!node::decode_announcement(fuzz_bytes(data, size), "10.0.0.1", {"ab12"}));
    const auto shard = node::decode_site_shard(fuzz_bytes(data, size));
    if (!shard) return 0;
    node::SiteTable table;
    table.apply(0, *shard);
    for (const SiteInfo& site : shard->sites) {
        fuzz_require(table.merge(1, site));
        if (const auto report = node::checked_report(site.report); report.ok())
            fuzz_require(node::encode_site_shard({{{{}, *report}}}).size() < 640);
    }
    fuzz_require(table.list({1, 1}).size() >= table.size());
    return 0;
}
