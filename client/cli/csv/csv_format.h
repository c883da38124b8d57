// How `sedge consume --output csv` writes records. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/consumer.h"

namespace sedge::cli::csv {

// Appends one cell. Text that a spreadsheet would take for a formula gets an apostrophe in front.
void append_cell(std::string_view text, std::string& out);

class CsvFormat {
  public:
    // With `fields`, these members of JSON or msgpack values replace the column "value". A dot leads into an object or
    // an array.
    explicit CsvFormat(std::vector<std::string> fields) : fields_(std::move(fields)) {}

    std::string header() const;
    // False if the fields stay empty because the value is no object or array.
    bool append(const ConsumerRecord& record, std::string& out) const;

  private:
    std::vector<std::string> fields_;
};

}  // namespace sedge::cli::csv
