#include "client/net/address_book.h"

#include <algorithm>
#include <tuple>

#include "schema/limits.h"

namespace sedge {
namespace {

// Of addresses that only the mesh told of.
constexpr std::uint32_t kToldFirstPauseMs = 500;
constexpr std::uint32_t kToldLongestPauseMs = 60'000;

}  // namespace

std::string without_scheme(std::string_view address) {
    constexpr std::string_view kScheme = "tcp://";
    if (address.starts_with(kScheme)) address.remove_prefix(kScheme.size());
    return std::string(address);
}

AddressBook::AddressBook(const std::vector<std::string>& given, std::uint32_t first_pause_ms, std::uint32_t longest_pause_ms)
    : first_pause_ms_(std::max(first_pause_ms, 1u)), longest_pause_ms_(std::max(longest_pause_ms, first_pause_ms_)) {
    for (const auto& address : given)
        if (find(address) == nullptr) entries_.push_back({address, true, false, 0, 0});
    given_ = entries_.size();
}

AddressBook::Entry* AddressBook::find(const std::string& address) {
    const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& each) { return each.address == address; });
    return found == entries_.end() ? nullptr : &*found;
}

void AddressBook::learn(const std::string& address, bool is_down) {
    auto* entry = find(address);
    if (entry == nullptr) {
        // Nodes move: the address that has been known for the longest gives way.
        if (entries_.size() - given_ >= limits::kMaxNodes) entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(given_));
        entry = &entries_.emplace_back(Entry{address, false, false, 0, 0});
    }
    entry->is_down = is_down;
}

std::optional<AddressBook::Next> AddressBook::next(std::uint64_t now_ms) const {
    if (entries_.empty()) return std::nullopt;
    const auto best = std::min_element(entries_.begin(), entries_.end(), [now_ms](const Entry& a, const Entry& b) {
        // Of those that may be tried now, the one that has waited for longest: an attempt may take longer than any pause.
        const auto order = [now_ms](const Entry& each) { return std::tuple(std::max(each.try_at_ms, now_ms), each.is_down, !each.is_given, each.try_at_ms); };
        return order(a) < order(b);
    });
    return Next{best->address, best->try_at_ms, best->is_given};
}

bool AddressBook::is_tried_with_ipv6(const std::string& address) const {
    if (address.starts_with('[')) return true;
    const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& each) { return each.address == address; });
    return found == entries_.end() || found->prefers_ipv6;
}

std::uint64_t AddressBook::try_at_ms(const std::string& address) const {
    const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& each) { return each.address == address; });
    return found == entries_.end() ? 0 : found->try_at_ms;
}

void AddressBook::on_failure(std::uint64_t now_ms, const std::string& address) {
    auto* entry = find(address);
    if (entry == nullptr) return;
    if (!entry->is_proven) entry->prefers_ipv6 = !entry->prefers_ipv6;
    const auto first = entry->is_given ? first_pause_ms_ : kToldFirstPauseMs;
    const auto longest = entry->is_given ? longest_pause_ms_ : kToldLongestPauseMs;
    const auto pause = std::max(entry->pause_ms, first);
    entry->try_at_ms = now_ms + pause;
    entry->pause_ms = std::min(pause * 2, longest);
}

void AddressBook::on_answer(const std::string& address) {
    auto* entry = find(address);
    if (entry == nullptr) return;
    entry->pause_ms = 0;
    entry->try_at_ms = 0;
    entry->is_proven = true;
}

}  // namespace sedge
