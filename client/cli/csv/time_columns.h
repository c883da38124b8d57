// Finds the other half of a timestamp whose date and time of day stand in two columns. Pure.
#pragma once

#include "client/cli/csv/column_survey.h"

namespace sedge::cli::csv {

struct TimeColumns {
    std::size_t time = 0;                // the whole time, or its date
    std::optional<std::size_t> clock{};  // the time of day
};

// `named` is the column of --time-column. A column without a name is not considered. If the times stay at midnight
// although the file seems to tell more, a note says so.
TimeColumns find_time_columns(std::size_t named, const std::vector<std::string>& names,
                              const std::vector<ColumnSurvey>& surveys, Notes& notes);

}  // namespace sedge::cli::csv
