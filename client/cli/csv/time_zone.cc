#include "client/cli/csv/time_zone.h"

#include <cstdlib>
#include <ctime>
#include <filesystem>

#include "client/cli/csv/csv_rows.h"
#include "schema/text/ascii.h"
#include "schema/text/iso_time.h"

namespace sedge::cli::csv {
namespace {

int local_offset_minutes(std::int64_t unix_ms) {
    const auto seconds = static_cast<std::time_t>(unix_ms / 1'000);
    std::tm local{};
    return ::localtime_r(&seconds, &local) == nullptr ? 0 : static_cast<int>(local.tm_gmtoff / 60);
}

std::optional<int> fixed_offset_minutes(const std::string& name) {
    const std::string noon = "2000-01-01T12:00";
    const auto there = iso_time_of(noon + " " + name, DateOrder::ymd);
    if (!there || there->zone.empty()) return std::nullopt;
    const auto ms_of = [](const std::string& time) {
        return static_cast<std::int64_t>(parse_iso_time(time).value_or(0));
    };
    return static_cast<int>((ms_of(noon) - ms_of(there->text())) / 60'000);
}

Status unknown_zone(const std::string& name) {
    std::error_code ignored;
    const bool has_zones = std::filesystem::exists("/usr/share/zoneinfo/Europe", ignored);
    const bool needs_zones = !has_zones && name.find('/') != std::string::npos;
    return {ErrorCode::bad_request,
            "this machine knows no zone " + quoted_cell(name) +
                (needs_zones ? "; install tzdata" : "; name a region and a city, such as Europe/Oslo") +
                ", or give an offset such as +01:00"};
}

}  // namespace

Result<ZoneRule> zone_called(const std::string& name) {
    if (const auto minutes = fixed_offset_minutes(name))
        return ZoneRule([fixed = *minutes](std::int64_t) { return fixed; });
    if (lower_case(name) != "local") {
        // The C library would take an unknown name for UTC.
        const std::string file = "/usr/share/zoneinfo/" + name;
        std::error_code ignored;
        if (name.find('.') != std::string::npos || !std::filesystem::is_regular_file(file, ignored))
            return unknown_zone(name);
        ::setenv("TZ", (":" + file).c_str(), 1);
    }
    ::tzset();
    return ZoneRule(local_offset_minutes);
}

}  // namespace sedge::cli::csv
