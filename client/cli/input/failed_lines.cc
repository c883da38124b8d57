#include "client/cli/input/failed_lines.h"

#include <algorithm>
#include <iterator>

#include "schema/support/counted.h"

namespace sedge::cli {

void FailedLines::add(std::uint64_t line) {
    constexpr std::size_t kNamedLines = 10;
    ++count_;
    highest_ = std::max(highest_, line);
    lowest_.insert(line);
    if (lowest_.size() > kNamedLines) lowest_.erase(std::prev(lowest_.end()));
}

std::string FailedLines::text() const {
    const std::uint64_t first = *lowest_.begin();
    if (count_ == 1) return "1 record was not acknowledged: line " + std::to_string(first);
    std::string text = std::to_string(count_) + " records were not acknowledged: lines ";
    if (highest_ - first + 1 == count_) return text + std::to_string(first) + " to " + std::to_string(highest_);
    for (const std::uint64_t line : lowest_) text.append(line == first ? "" : ", ").append(std::to_string(line));
    return count_ == lowest_.size() ? text : text + " and others up to " + std::to_string(highest_);
}

std::string FailedLines::text(const std::function<std::string(std::uint64_t)>& name_of) const {
    std::string text = counted(count_, "record was", "records were") + " not acknowledged: ";
    for (const std::uint64_t line : lowest_) text.append(line == *lowest_.begin() ? "" : ", ").append(name_of(line));
    return count_ == lowest_.size() ? text : text + " and others up to " + name_of(highest_);
}

}  // namespace sedge::cli
