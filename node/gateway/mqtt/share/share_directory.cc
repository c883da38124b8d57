#include "node/gateway/mqtt/share/share_directory.h"

namespace sedge::gateway::mqtt {

void ShareDirectory::join(std::string_view share, ShareMember& member) {
    shares_[std::string(share)].list.push_back(&member);
}

void ShareDirectory::leave(std::string_view share, ShareMember& member) {
    const auto found = shares_.find(share);
    if (found == shares_.end()) return;
    std::erase(found->second.list, &member);
    if (found->second.list.empty()) shares_.erase(found);
}

ShareMember::Outcome ShareDirectory::offer(std::string_view share, const MqttMessage& message,
                                           const ShareReceipt& receipt) {
    const auto found = shares_.find(share);
    if (found == shares_.end()) return ShareMember::Outcome::refused;
    Members& members = found->second;
    auto result = ShareMember::Outcome::unreadable;
    for (std::size_t tried = 0; tried < members.list.size(); ++tried) {
        const auto outcome = members.list[members.next++ % members.list.size()]->offer_shared(share, message, receipt);
        if (outcome == ShareMember::Outcome::unreadable) continue;
        if (outcome != ShareMember::Outcome::refused) return outcome;
        result = outcome;
    }
    return result;
}

void ShareDirectory::settle(const ShareReceipt& receipt, bool is_acknowledged) {
    const auto found = slots_.find(receipt.slot);
    if (found != slots_.end()) found->second->on_settled(receipt.place, is_acknowledged);
}

}  // namespace sedge::gateway::mqtt
