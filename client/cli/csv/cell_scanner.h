// Takes pieces from the front of a cell's text.
#pragma once

#include <string_view>

namespace sedge::cli::csv {

class CellScanner {
  public:
    explicit CellScanner(std::string_view text) : rest_(text) {}

    std::string_view rest() const { return rest_; }
    bool take(std::string_view piece) {
        if (!rest_.starts_with(piece)) return false;
        rest_.remove_prefix(piece.size());
        return true;
    }
    // The longest run of these characters; it may be empty.
    std::string_view any_of(std::string_view characters) {
        const std::string_view run = rest_.substr(0, rest_.find_first_not_of(characters));
        rest_.remove_prefix(run.size());
        return run;
    }
    std::string_view digits() { return any_of("0123456789"); }
    std::string_view lower_case_letters() { return any_of("abcdefghijklmnopqrstuvwxyz"); }

  private:
    std::string_view rest_;
};

}  // namespace sedge::cli::csv
