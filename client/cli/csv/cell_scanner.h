// Takes pieces from the front of a cell's text.
#pragma once

#include <algorithm>
#include <string_view>

namespace sedge::cli::csv {

class CellScanner {
  public:
    explicit CellScanner(std::string_view text) : rest_(text) {}

    std::string_view rest() const { return rest_; }
    // `piece` is not empty. Its first character decides most calls.
    bool take(std::string_view piece) {
        if (!rest_.starts_with(piece.front()) || !rest_.starts_with(piece)) return false;
        rest_.remove_prefix(piece.size());
        return true;
    }
    // The longest run of these characters; it may be empty.
    std::string_view any_of(std::string_view characters) {
        return take_while([characters](char each) {
            return std::ranges::any_of(characters, [each](char wanted) { return each == wanted; });
        });
    }
    std::string_view digits() {
        return take_while([](char each) { return each >= '0' && each <= '9'; });
    }
    std::string_view lower_case_letters() {
        return take_while([](char each) { return each >= 'a' && each <= 'z'; });
    }
    template <class Predicate>
    std::string_view take_while(Predicate is_wanted) {
        const std::string_view run(rest_.begin(), std::ranges::find_if_not(rest_, is_wanted));
        rest_.remove_prefix(run.size());
        return run;
    }

  private:
    std::string_view rest_;
};

}  // namespace sedge::cli::csv
