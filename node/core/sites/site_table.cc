#include "node/core/sites/site_table.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <utility>

#include "schema/topics/topic_pattern.h"

namespace sedge::node {
namespace {

// A site that nobody expects is silent after three of its intervals, and no sooner than this.
constexpr std::uint64_t kLeastUsualSilenceMs = 90'000;
constexpr std::uint64_t kMsPerReport = 250, kReportBurstMs = 2 * 64 * kMsPerReport;  // two for each possible link
// Clocks run at different rates, so a hearing that returns through another node may seem a little later.
constexpr std::int64_t kSameHearingMs = 50;

// A link needs so long to give up an attempt and dial again.
constexpr std::uint64_t kSitesRedialMs = 25'000;
constexpr std::int64_t kClockStepMs = 1'000;

// Counted from January 1970, in UTC.
std::uint32_t month_of(std::uint64_t unix_ms) {
    constexpr std::array<std::uint64_t, 12> kMonthDays{31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    constexpr std::uint64_t kDayMs = 86'400'000, kDaysOfFourYears = 1'461, kLeapFebruary = 25;
    std::uint64_t day = unix_ms / kDayMs % kDaysOfFourYears, month = 0;
    for (std::uint64_t days = 0; day >= (days = kMonthDays.at(month % 12) + (month == kLeapFebruary ? 1 : 0)); ++month)
        day -= days;
    return static_cast<std::uint32_t>(unix_ms / kDayMs / kDaysOfFourYears * 48 + month);
}

// It has missed a call.
bool is_late_site(const SiteInfo& site) {
    constexpr std::uint64_t kUnknownIntervalMs = 30'000, kSlackMs = 10'000;
    return site.silent_ms > (site.report.interval_ms != 0 ? site.report.interval_ms : kUnknownIntervalMs) + kSlackMs;
}

// 0 stays, since it means that the time is not known.
void shift_time(std::uint64_t& time_ms, std::int64_t by_ms) {
    if (time_ms != 0)
        time_ms = static_cast<std::uint64_t>(
            std::max<std::int64_t>(static_cast<std::int64_t>(time_ms + static_cast<std::uint64_t>(by_ms)), 1));
}

std::uint64_t usual_silence_ms(const SiteInfo& site) {
    return std::max(3 * site.report.interval_ms, kLeastUsualSilenceMs);
}

std::optional<std::int64_t> time_before(std::uint64_t now_ms, std::optional<std::uint64_t> age_ms) {
    if (!age_ms) return std::nullopt;
    return static_cast<std::int64_t>(now_ms) -
           static_cast<std::int64_t>(std::min<std::uint64_t>(*age_ms, INT64_MAX / 2));
}

std::optional<std::uint64_t> age_at(Now now, std::optional<std::int64_t> time_ms) {
    return time_ms ? std::optional(now.monotonic_ms - static_cast<std::uint64_t>(*time_ms)) : std::nullopt;
}

// A lower count, or one of another mesh, has begun at 0.
void count_month_bytes(const SiteReport& before, SiteReport& report, std::uint32_t month) {
    const SiteUsage& last = before.usage;
    SiteUsage& usage = report.usage;
    if (usage.boxes == 0) return;
    const bool goes_on = report.mesh_id == before.mesh_id && usage.wire_bytes >= last.wire_bytes;
    usage.month = month;
    usage.month_bytes =
        (last.month == month ? last.month_bytes : 0) + usage.wire_bytes - (goes_on ? last.wire_bytes : 0);
}

// A box that replaces another has a new mesh id. Only two meshes that share a user take turns.
void set_site_report(SiteInfo& site, SiteReport report) {
    // Devices may have written since the last report, and their sessions are gone with the commands in them.
    // A site of release 0.4 reports no boxes, and has no ticket.
    const bool had_backlog = site.report.lag_records != 0 || site.report.usage.boxes != 0;
    const bool is_abandoned = std::ranges::count(site.report.problems, kBacklogAbandoned) != 0 ||
                              (report.mesh_id != site.report.mesh_id && had_backlog);
    if (is_abandoned && std::ranges::count(report.problems, kBacklogAbandoned) == 0)
        report.problems.emplace_back(kBacklogAbandoned);
    if (!site.report.mesh_id.empty() && report.mesh_id != site.report.mesh_id) {
        site.is_shared = site.is_shared || report.mesh_id == site.former_mesh;
        site.former_mesh = site.report.mesh_id;
    }
    site.report = std::move(report);
}

}  // namespace

// --- From the sites ---

bool SiteTable::add(const std::string& name, std::string_view mesh_id) {
    assert(!rows_.contains(name));
    const std::size_t shard = site_shard_of(name);
    const auto neighbours =
        std::ranges::count_if(rows_, [shard](const auto& each) { return each.second.shard == shard; });
    if (std::cmp_greater_equal(neighbours, kMaxPerSiteShard)) return false;
    rows_.emplace(name, Row{{.name = name, .report = {std::string(mesh_id)}, .within_ms = within_ms(name)}, shard});
    return true;
}

bool SiteTable::hear(Now now, std::string_view name) {
    const auto found = rows_.find(name);
    if (found == rows_.end()) return false;
    follow_clock(now);
    Row& row = found->second;
    row.redial_ms.reset();
    row.heard_at_ms = static_cast<std::int64_t>(now.monotonic_ms);
    row.info.heard_ms = std::max<std::uint64_t>(now.wall_ms, 1);
    row.info.silent_ms = 0;
    row.version = ++version_;
    return true;
}

bool SiteTable::refuse_displaced(std::string_view name, std::string_view mesh_id) {
    const auto found = mesh_id.empty() ? rows_.end() : rows_.find(name);
    if (found == rows_.end() || found->second.info.former_mesh != mesh_id) return false;
    if (!std::exchange(found->second.info.is_shared, true)) found->second.version = ++version_;
    return true;
}

bool SiteTable::take_report(Now now, const std::string& name, SiteReport report) {
    Row& row = rows_.at(name);
    if (row.paced_until_ms > now.monotonic_ms + kReportBurstMs) return false;
    row.paced_until_ms = std::max(row.paced_until_ms, now.monotonic_ms) + kMsPerReport;
    count_month_bytes(row.info.report, report, month_of(now.wall_ms));
    set_site_report(row.info, std::move(report));
    row.reported_at_ms = static_cast<std::int64_t>(now.monotonic_ms);
    return hear(now, name);
}

void SiteTable::listen(std::uint64_t passed_ms) {
    for (auto& [name, row] : rows_) {
        const std::uint64_t excused_ms = std::min(row.redial_ms.value_or(0), passed_ms);
        if (row.redial_ms) *row.redial_ms -= excused_ms;
        row.info.silent_ms += passed_ms - excused_ms;
    }
}

void SiteTable::allow_redial() {
    for (auto& [name, row] : rows_) {
        if (!row.redial_ms && !is_late_site(row.info)) row.redial_ms = kSitesRedialMs;
    }
}

void SiteTable::follow_clock(Now now) {
    const auto step_ms = static_cast<std::int64_t>(now.wall_ms - now.monotonic_ms - wall_offset_ms_);
    if (step_ms > -kClockStepMs && step_ms < kClockStepMs) return;
    wall_offset_ms_ = now.wall_ms - now.monotonic_ms;
    for (auto& [name, row] : rows_) {
        if (row.heard_at_ms) shift_time(row.info.heard_ms, step_ms);
        if (row.reported_at_ms) shift_time(row.info.report.complete_until_ms, step_ms);
    }
}

// --- Between the hub's nodes ---

std::vector<SiteInfo> SiteTable::heard_after(Now now, std::uint64_t version) const {
    std::vector<SiteInfo> sites;
    for (const auto& [name, row] : rows_) {
        if (row.version <= version) continue;
        SiteInfo& site = sites.emplace_back(row.info);
        site.heard_age_ms = age_at(now, row.heard_at_ms);
        site.report_age_ms = age_at(now, row.reported_at_ms);
    }
    return sites;
}

bool SiteTable::merge(std::uint64_t asked_ms, const SiteInfo& theirs) {
    const auto found = rows_.find(theirs.name);
    if (found == rows_.end()) return false;
    Row& row = found->second;
    const auto heard_at_ms = time_before(asked_ms, theirs.heard_age_ms);
    const auto reported_at_ms = time_before(asked_ms, theirs.report_age_ms);
    if (heard_at_ms && *heard_at_ms - kSameHearingMs > row.heard_at_ms) {
        row.heard_at_ms = heard_at_ms;
        row.info.heard_ms = theirs.heard_ms;
        row.info.silent_ms = theirs.silent_ms;
        row.version = ++version_;
        row.redial_ms.reset();
    } else if (heard_at_ms || !row.heard_at_ms) {
        // The other node may have listened while this one did not.
        const auto earlier_ms = static_cast<std::uint64_t>(
            std::max<std::int64_t>(row.heard_at_ms.value_or(0) - heard_at_ms.value_or(0), 0));
        row.info.silent_ms = std::max(row.info.silent_ms, theirs.silent_ms - std::min(theirs.silent_ms, earlier_ms));
        if (is_late_site(row.info)) row.redial_ms = 0;
    }
    if (reported_at_ms > row.reported_at_ms) {
        if (theirs.report != row.info.report) row.version = ++version_;
        row.reported_at_ms = reported_at_ms;
        set_site_report(row.info, theirs.report);
        row.info.is_shared = row.info.is_shared || theirs.is_shared;
    }
    // That node has refused the displaced mesh, which therefore has sent no report.
    if (theirs.is_shared && !theirs.former_mesh.empty() && theirs.former_mesh == row.info.former_mesh)
        row.info.is_shared = true;
    return true;
}

// --- The registers ---

void SiteTable::apply(std::size_t shard, const SiteShard& value) {
    const Times former_patterns = patterns_;
    for (Times* times : {&names_, &patterns_})
        std::erase_if(*times, [shard](const auto& each) { return site_shard_of(each.first) == shard; });
    for (const auto& [pattern, within] : value.expectations)
        (is_topic_pattern(pattern) ? patterns_ : names_)[pattern] = within;
    std::erase_if(rows_, [&](const auto& each) {
        const auto& [name, row] = each;
        return row.shard == shard && row.stored && std::ranges::count(value.sites, name, &SiteInfo::name) == 0;
    });
    for (const SiteInfo& site : value.sites) {
        const auto [found, is_new] = rows_.try_emplace(site.name, Row{site, shard});
        Row& row = found->second;
        if (is_new) row.version = ++version_;
        if (!row.heard_at_ms && row.stored != site) row.info = site;
        row.stored = site;
    }
    const bool concerns_all = patterns_ != former_patterns;
    for (auto& [name, row] : rows_) {
        if (concerns_all || row.shard == shard) row.info.within_ms = within_ms(name);
    }
}

// A usual silence is stored as none, since the request that ends it causes no write.
SiteInfo SiteTable::stored_form(SiteInfo site) {
    site.is_silent = is_silent(site);
    if (!site.is_silent && !is_late_site(site)) site.silent_ms = 0;
    site.within_ms = 0;
    return site;
}

// A silence is stored again whenever it has doubled, so that restarts do not put off its alarm.
bool SiteTable::is_unstored(const Row& row, Unstored unstored) {
    if (!row.stored || unstored == Unstored::sites) return !row.stored;
    const SiteInfo &site = row.info, &stored = *row.stored;
    const bool is_late = is_silent(site) || is_late_site(site);
    if (stored.is_silent != is_silent(site) ||
        (is_late ? site.silent_ms / 2 >= stored.silent_ms : stored.silent_ms != 0))
        return true;
    if (unstored == Unstored::all) return stored != stored_form(site);
    return unstored == Unstored::reports &&
           (stored.report.is_behind != site.report.is_behind || stored.report.problems != site.report.problems);
}

std::set<std::size_t> SiteTable::shards_with(Unstored unstored) const {
    std::set<std::size_t> shards;
    for (const auto& [name, row] : rows_) {
        if (is_unstored(row, unstored)) shards.insert(row.shard);
    }
    return shards;
}

void SiteTable::store_into(std::size_t shard, SiteShard& value) const {
    for (const auto& [name, row] : rows_) {
        if (row.shard != shard) continue;
        const auto stored = std::ranges::find(value.sites, name, &SiteInfo::name);
        if (stored != value.sites.end()) {
            *stored = stored_form(row.info);
        } else if (!row.stored && value.sites.size() < kMaxPerSiteShard) {
            value.sites.push_back(stored_form(row.info));
        }
    }
}

// --- For people ---

// A name goes before the patterns, and a longer pattern before a shorter one.
std::uint64_t SiteTable::within_ms(std::string_view name) const {
    if (const auto exact = names_.find(name); exact != names_.end()) return exact->second;
    const Times::value_type* best = nullptr;
    for (const auto& each : patterns_) {
        if ((best == nullptr || each.first.size() > best->first.size()) && subscription_matches(each.first, name))
            best = &each;
    }
    return best == nullptr ? 0 : best->second;
}

bool SiteTable::is_silent(const SiteInfo& site) {
    return site.silent_ms > (site.within_ms != 0 ? site.within_ms : usual_silence_ms(site));
}

std::vector<SiteExpectation> SiteTable::expectations() const {
    std::vector<SiteExpectation> all;
    for (const Times* times : {&patterns_, &names_}) {
        for (const auto& [pattern, within] : *times) all.push_back({pattern, within});
    }
    return all;
}

std::vector<SiteInfo> SiteTable::list(Now now) const {
    std::vector<SiteInfo> sites;
    sites.reserve(rows_.size());
    const std::uint32_t month = month_of(now.wall_ms);
    for (const auto& [name, row] : rows_) {
        SiteInfo& site = sites.emplace_back(row.info);
        const std::uint64_t age_ms = age_at(now, row.heard_at_ms).value_or(site.silent_ms);
        site.silent_ms = std::min(site.silent_ms, age_ms);
        // The clock was ahead before a restart, or another node's is.
        if (const auto excess_ms = static_cast<std::int64_t>(site.heard_ms + age_ms - now.wall_ms);
            excess_ms > 2 * kClockStepMs) {
            shift_time(site.heard_ms, -excess_ms);
            shift_time(site.report.complete_until_ms, -excess_ms);
            if (!row.heard_at_ms) site.report.complete_until_ms = 0;
        }
        site.is_silent = is_silent(site);
        site.report.complete_until_ms = site.is_shared ? 0 : std::min(site.report.complete_until_ms, site.heard_ms);
        if (site.is_shared) site.report.problems.emplace_back("shared_user");
        if (site.report.usage.month != month) site.report.usage.month_bytes = 0;
    }
    for (const auto& [name, within] : names_) {
        if (!rows_.contains(name)) sites.push_back({.name = name, .within_ms = within, .is_silent = true});
    }
    if (sites.size() > rows_.size()) std::ranges::sort(sites, {}, &SiteInfo::name);
    return sites;
}

}  // namespace sedge::node
