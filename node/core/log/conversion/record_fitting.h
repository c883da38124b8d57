// Makes a record of a version 2 batch fit for a reader that understands less.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "schema/record_batch.h"

namespace sedge::node {

enum class RecordForm : std::uint8_t {
    native,     // header names are UTF-8
    version_1,  // also: at most limits::kMaxRecordHeaders headers, none of them nil
};

class RecordFitter {
  public:
    // Replaces each byte of a header's name that is not UTF-8 by '?'. For version 1 it also drops the last headers, and
    // makes nil values empty. Changed names live until the next call.
    void fit(RecordView& record, RecordForm form);

  private:
    std::deque<std::string> names_;
};

}  // namespace sedge::node
