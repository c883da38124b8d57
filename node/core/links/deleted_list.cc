#include "node/core/links/deleted_list.h"

#include <algorithm>
#include <utility>

namespace sedge::node {

void note_deleted(const DeletedSource& note, std::vector<DeletedSource>& list) {
    const auto known = std::ranges::find_if(
        list, [&note](const DeletedSource& each) { return each.id == note.id && each.is_pull == note.is_pull; });
    if (known == list.end()) {
        if (note.unsent != 0U && !note.topic.empty()) list.push_back(note);
        return;
    }
    if (note.unsent == 0U) return void(list.erase(known));
    if (known->unsent) return;
    if (note.unsent) return void(*known = note);
    known->logs.resize(std::max(known->logs.size(), note.logs.size()));
    for (std::size_t i = 0; i < note.logs.size(); ++i) {
        DeletedLog& log = known->logs[i];
        const DeletedLog& told = note.logs[i];
        log = {std::max(log.start, told.start), std::max(log.end, told.end), log.is_final || told.is_final};
    }
}

bool fold_deleted(std::vector<DeletedSource>& list) {
    const auto size_of = [](const DeletedSource& each) { return each.topic.empty() ? 0 : 1 + each.logs.size(); };
    const auto largest = std::ranges::max_element(list, {}, size_of);
    if (largest == list.end() || largest->topic.empty()) return false;
    const DeletedSource folded = std::move(*largest);
    list.erase(largest);
    auto sum = std::ranges::find_if(
        list, [&folded](const DeletedSource& each) { return each.topic.empty() && each.is_pull == folded.is_pull; });
    if (sum == list.end()) sum = list.insert(list.begin(), {.is_pull = folded.is_pull});
    sum->unsent = sum->unsent.value_or(0) + folded.unsent.value_or(1);
    sum->noted_ms = std::max(sum->noted_ms, folded.noted_ms);
    return true;
}

}  // namespace sedge::node
