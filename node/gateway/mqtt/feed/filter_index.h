// Finds the readers whose filters match an MQTT topic. Pure.
//
// The filters lie in one sorted map, which serves as a trie: those that share their first levels are neighbours. A
// subscription thus costs one node, however many levels it has.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/engine_context.h"

namespace sedge::gateway::mqtt {

class FeedReader;

class FilterIndex {
  public:
    using Match = std::pair<TaskNumber, FeedReader*>;

    // `filter` must stay valid until it is removed.
    void add(std::string_view filter, TaskNumber task, FeedReader* reader) {
        filters_.insert({{filter, task}, reader});
    }
    void remove(std::string_view filter, TaskNumber task) { filters_.erase({filter, task}); }
    bool has_prefix(std::string_view prefix) const {
        const auto first = filters_.lower_bound({prefix, 0});
        return first != filters_.end() && first->first.first.starts_with(prefix);
    }
    // Once for each of its filters.
    void for_each_reader(const auto& visit) const {
        for (const auto& [filter, reader] : filters_) visit(*reader);
    }
    // Each reader once, by its task's number. Valid until the next call.
    const std::vector<Match>& find(std::string_view name);

  private:
    void descend(std::string_view rest, bool allows_wildcards);
    void descend_into(std::string_view level, std::string_view rest, bool is_last);
    void collect();

    std::map<std::pair<std::string_view, TaskNumber>, FeedReader*> filters_;
    std::string path_;
    std::vector<Match> matches_;
};

}  // namespace sedge::gateway::mqtt
