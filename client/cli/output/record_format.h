// How `sedge consume` writes a record.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/consumer.h"
#include "schema/status.h"

namespace sedge::cli {

// %t topic, %p partition, %o offset, %T timestamp, %k key, %v value, %h headers, %% a percent sign; \n \t \r \\ \0.
// Parsed once, applied to every record.
class RecordFormat {
  public:
    static Result<RecordFormat> parse(std::string_view text);
    void append(const ConsumerRecord& record, std::string& out) const;

  private:
    struct Piece {
        char field = 0;  // 0: literal
        std::string literal;
    };
    std::vector<Piece> pieces_;
};

}  // namespace sedge::cli
