#include "node/core/keys/link_cycles.h"

#include <algorithm>

#include "node/core/log/batch_walk.h"
#include "schema/batch/batch_assembly.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kAskForSettingMs = 1'000;
// A mesh that cannot store the setting, such as on a full disk, must not stop its links for that.
constexpr std::uint32_t kAsksThatHoldLinks = 10;

bool lacks_setting(const Topic* topic) {
    return topic != nullptr && topic->description.config.compacts && !topic->description.config.linked_both_ways;
}

}  // namespace

Status LinkCycles::on_read_for(std::string_view receiver, std::string_view topic,
                               const std::vector<SharedBytes>& batches) {
    const Topic* found = catalogue_.find(topic);
    if (!lacks_setting(found)) return {};
    const bool has_no_echo = for_each_batch(batches, [&](const BatchHeader& header, const SharedBytes& batch) {
        if (header.extension_bytes == 0) return true;
        const auto extension = read_extension(header, batch.view());
        return !extension.ok() || !extension->origin || !extension->is_echo_for(receiver);
    });
    if (has_no_echo) return {};
    const auto [noticed, is_new] = noticed_.try_emplace(found->description.id);
    if (is_new) ask_ms_ = 0;
    if (noticed->second >= kAsksThatHoldLinks) return {};
    return {ErrorCode::busy, "the mesh is noting that the topic is linked both ways; try again"};
}

void LinkCycles::on_tick(Now now) {
    if (now.monotonic_ms < next_tick_ms()) return;
    ask_ms_ = now.monotonic_ms + kAskForSettingMs;
    std::erase_if(noticed_, [this](const auto& each) { return !lacks_setting(catalogue_.find(each.first)); });
    for (auto& [id, asks] : noticed_) asks = std::min(asks + 1, kAsksThatHoldLinks);
    if (!cluster_.has_majority(now)) return;
    for (const auto& [id, asks] : noticed_) {
        const AlterTopicRequest request{catalogue_.find(id)->description.name, {{"linked_both_ways", "true"}}};
        topics_.on_alter(now, ConnectionId::internal(), 0, request);
    }
}

}  // namespace sedge::node
