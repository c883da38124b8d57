#include "node/core/access/barred_members.h"

namespace sedge::node {

void BarredMembers::add(const Principal& client, std::string_view group, std::string_view member,
                        std::string_view topic) {
    const auto [entry, is_new] = topics_.insert_or_assign({client, std::string(group), std::string(member)}, topic);
    if (is_new) oldest_first_.push_back(entry);
    if (oldest_first_.size() <= kMaxEntries) return;
    topics_.erase(oldest_first_.front());
    oldest_first_.pop_front();
}

std::optional<std::string_view> BarredMembers::find(const Principal& client, std::string_view group,
                                                    std::string_view member) const {
    const auto found = topics_.find({client, std::string(group), std::string(member)});
    if (found == topics_.end()) return std::nullopt;
    return found->second;
}

void BarredMembers::remove(const Principal& client, std::string_view group, std::string_view member) {
    const auto found = topics_.find({client, std::string(group), std::string(member)});
    if (found == topics_.end()) return;
    std::erase(oldest_first_, found);
    topics_.erase(found);
}

}  // namespace sedge::node
