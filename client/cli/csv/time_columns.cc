#include "client/cli/csv/time_columns.h"

#include <algorithm>

namespace sedge::cli::csv {
namespace {

// "Time", "Time (UTC)" or "Local time", but not "Run time" or "Time spent".
bool names_time_of_day(std::string_view name) {
    std::vector<std::string> words = words_of(name.substr(0, name.find_first_of("([")));
    std::erase_if(words, [](const std::string& word) {
        return is_among(word, {"local", "utc", "gmt", "log", "of", "day", "stamp"});
    });
    return words.size() == 1 &&
           is_among(words.front(), {"time", "timestamp", "clock", "hour", "zeit", "uhrzeit", "tid", "klokkeslett",
                                    "tijd", "heure", "hora", "ora", "aika", "czas", "godzina"});
}

bool names_duration(std::string_view name) {
    return std::ranges::any_of(words_of(name), [](const std::string& word) {
        return is_among(
            word, {"duration", "dauer", "elapsed", "spent", "length", "hours", "run", "runtime", "uptime", "downtime"});
    });
}

}  // namespace

TimeColumns find_time_columns(std::size_t named, const std::vector<std::string>& names,
                              const std::vector<ColumnSurvey>& surveys, Notes& notes) {
    const auto others_where = [&](const auto& holds) {
        std::vector<std::size_t> found;
        for (std::size_t i = 0; i < names.size(); ++i)
            if (i != named && !names[i].empty() && !surveys[i].is_empty() && holds(i)) found.push_back(i);
        return found;
    };
    if (!surveys[named].has_whole_days()) {
        const auto dates =
            others_where([&](std::size_t i) { return surveys[i].has_whole_days() && !names_codes(names[i]); });
        return surveys[named].has_clocks() && dates.size() == 1 ? TimeColumns{dates.front(), named}
                                                                : TimeColumns{named};
    }
    const auto clocks = others_where([&](std::size_t i) { return surveys[i].has_clocks(); });
    const auto certain =
        others_where([&](std::size_t i) { return surveys[i].has_clocks() && names_time_of_day(names[i]); });
    if (certain.size() == 1) return {named, certain.front()};
    // A table with one row a day may list the sunrise; one with several rows needs the time to tell them apart.
    if (clocks.size() == 1 && clocks.front() == named + 1 && surveys[named].repeats_days() &&
        !names_duration(names[clocks.front()]))
        return {named, clocks.front()};

    const auto possible =
        others_where([&](std::size_t i) { return surveys[i].has_clocks() || names_time_of_day(names[i]); });
    if (!possible.empty() || surveys[named].repeats_days())
        notes.push_back("its times are dates, and are read as midnight; if " +
                        (possible.empty() ? "a column" : quoted_cell(names[possible.front()])) +
                        " has the time of day, give --clock-column");
    return {named};
}

}  // namespace sedge::cli::csv
