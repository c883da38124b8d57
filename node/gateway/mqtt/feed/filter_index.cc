#include "node/gateway/mqtt/feed/filter_index.h"

#include <algorithm>

namespace sedge::gateway::mqtt {

const std::vector<FilterIndex::Match>& FilterIndex::find(std::string_view name) {
    matches_.clear();
    path_.clear();
    descend(name, !name.starts_with('$'));
    std::ranges::sort(matches_, {}, &Match::first);
    matches_.erase(std::unique(matches_.begin(), matches_.end()), matches_.end());
    return matches_;
}

// `path_` holds the filter's levels so far, each with its slash. `rest` has at least one level.
void FilterIndex::descend(std::string_view rest, bool allows_wildcards) {
    const auto first = filters_.lower_bound({path_, 0});
    if (first == filters_.end() || !first->first.first.starts_with(path_)) return;
    const std::size_t slash = rest.find('/');
    const bool is_last = slash == std::string_view::npos;
    const std::string_view below = is_last ? std::string_view() : rest.substr(slash + 1);
    descend_into(rest.substr(0, slash), below, is_last);
    if (!allows_wildcards) return;
    descend_into("+", below, is_last);
    path_ += '#';
    collect();
    path_.pop_back();
}

void FilterIndex::descend_into(std::string_view level, std::string_view rest, bool is_last) {
    const std::size_t size = path_.size();
    path_ += level;
    if (is_last) {
        collect();
        path_ += "/#";
        collect();
    } else {
        path_ += '/';
        descend(rest, true);
    }
    path_.resize(size);
}

void FilterIndex::collect() {
    for (auto each = filters_.lower_bound({path_, 0}); each != filters_.end() && each->first.first == path_; ++each) {
        matches_.emplace_back(each->first.second, each->second);
    }
}

}  // namespace sedge::gateway::mqtt
