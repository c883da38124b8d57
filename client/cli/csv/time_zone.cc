#include "client/cli/csv/time_zone.h"

#include <chrono>
#include <ctime>
#include <stdexcept>

#include "client/cli/csv/csv_rows.h"
#include "schema/support/text/ascii.h"
#include "schema/support/text/iso_time.h"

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

}  // namespace

Result<ZoneRule> zone_called(const std::string& name) {
    if (const auto minutes = fixed_offset_minutes(name))
        return ZoneRule([fixed = *minutes](std::int64_t) { return fixed; });
    // std::chrono::current_zone() ignores the variable TZ.
    if (lower_case(name) == "local") return ZoneRule(local_offset_minutes);
    try {
        return ZoneRule(
            [zone = std::chrono::locate_zone(name), last = std::chrono::sys_info()](std::int64_t unix_ms) mutable {
                const std::chrono::sys_seconds time{std::chrono::seconds(unix_ms / 1'000)};
                if (time < last.begin || time >= last.end) last = zone->get_info(time);
                return static_cast<int>(last.offset / std::chrono::minutes(1));
            });
    } catch (const std::runtime_error&) {
        return Status{ErrorCode::bad_request,
                      "this machine knows no zone " + quoted_cell(name) +
                          "; name a region and a city, such as Europe/Oslo, or give an offset such as +01:00"};
    }
}

}  // namespace sedge::cli::csv
