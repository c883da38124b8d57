// Which lines of the input were not acknowledged. They fail in any order, and may be millions.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace sedge::cli {

class FailedLines {
  public:
    // Each line once.
    void add(std::uint64_t line);
    std::uint64_t count() const { return count_; }
    // "1 record was not acknowledged: line 7", "... lines 7 to 9", "... lines 1, 3, 5", or the first ten of many and the last. The first that is
    // named is the first that failed: whoever goes on from there loses nothing. Requires count() > 0.
    std::string text() const;
    // The same with lines called as `name_of` says: "2 records were not acknowledged: a.jpg, b.jpg".
    std::string text(const std::function<std::string(std::uint64_t)>& name_of) const;

  private:
    std::set<std::uint64_t> lowest_;
    std::uint64_t highest_ = 0;
    std::uint64_t count_ = 0;
};

}  // namespace sedge::cli
