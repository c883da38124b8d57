#include "node/gateway/links/reports/site_reporter.h"

#include <algorithm>

#include "schema/support/next_multiple.h"
#include "schema/version.h"

namespace sedge::gateway::link {
namespace {

constexpr std::uint64_t kKeepAlivesPerReport = 5;
constexpr std::uint64_t kShortestMeasureMs = 5'000, kLongestMeasureMs = 60'000, kMeasureMsPerPartition = 20;
// A round covers only a mark that was taken before it.
constexpr std::uint64_t kMarkBeforeRoundMs = 1'000;
constexpr std::uint64_t kLookAtMarksMs = 1'000;
constexpr std::uint64_t kBehindAfterMs = 10'000;
// A list of the devices reads all their sessions and backlogs.
constexpr std::uint64_t kCountMsPerDevice = 1'000;

}  // namespace

void SiteReporter::on_connection(bool is_connected) {
    call_.cancel();
    is_connected_ = owes_report_ = is_connected;
    connected_ms_.reset();
    look_ms_ = 0;
    if (is_connected && link_.every_ms == 0) measure_ms_ = 0;
}

bool SiteReporter::poll(Moment& moment) {
    const std::uint64_t before_round_ms = rounds_.next_ms() - std::min(rounds_.next_ms(), kMarkBeforeRoundMs);
    if (moment.has_reached(std::max(measure_ms_, before_round_ms))) {
        measure(moment.now_ms());
        moment.wake_at(measure_ms_);
    }
    return !call_.is_pending() && moment.has_reached(look_ms_);
}

void SiteReporter::measure(std::uint64_t now_ms) {
    const std::uint64_t pause_ms = std::clamp(keep_alive_of(link_, tuning_), kShortestMeasureMs, kLongestMeasureMs);
    measure_ms_ = now_ms + std::max(pause_ms, completeness_.partitions() * kMeasureMsPerPartition);
    look_ms_ = std::min(look_ms_, next_multiple(now_ms, kLookAtMarksMs));
    completeness_.take_mark(now_ms);
    is_health_due_ = true;
}

void SiteReporter::ask_health() {
    is_health_due_ = false;
    health_.start(ClusterHealthRequest{}, [this](const Reply& reply) {
        look_ms_ = 0;
        const auto* health = std::get_if<ClusterHealthResponse>(&reply.body);
        if (health == nullptr) return;
        std::vector<std::string>& kinds = own_.problems;
        kinds.clear();
        for (const HealthProblem& each : health->problems) {
            // Health may not know yet that this link is back.
            if (each.kind == "link_stalled" && each.subject == link_.name && !is_stalled_) continue;
            if ((!health->healthy || each.kind == kCertificateExpiring) &&
                kinds.size() < limits::kMaxReportedProblems && std::ranges::count(kinds, each.kind) == 0)
                kinds.push_back(each.kind);
        }
        lost_records_ = 0;
        health->healthy ? ask_boxes() : ask_losses();
    });
}

void SiteReporter::ask_losses() {
    health_.start(ListLossesRequest{}, [this](const Reply& reply) {
        look_ms_ = 0;
        const auto* list = std::get_if<LossesResponse>(&reply.body);
        if (list != nullptr && !list->losses.empty()) lost_records_ = list->total;
        ask_boxes();
    });
}

void SiteReporter::ask_boxes() {
    health_.start(ClusterInfoRequest{}, [this](const Reply& reply) {
        look_ms_ = 0;
        const auto* info = std::get_if<ClusterInfoResponse>(&reply.body);
        if (info == nullptr) return;
        own_.usage.boxes = static_cast<std::uint32_t>(info->nodes.size());
        own_.usage.living_boxes = static_cast<std::uint32_t>(std::ranges::count_if(
            info->nodes, [](const NodeInfo& each) { return each.state == "alive" || each.state == "suspect"; }));
        if (reply.now_ms >= count_ms_) count_devices({}, {own_.usage.boxes, own_.usage.living_boxes});
    });
}

void SiteReporter::count_devices(const std::string& first, SiteUsage counted) {
    health_.start(ListMqttClientsRequest{first}, [this, counted](const Reply& reply) mutable {
        look_ms_ = 0;
        const auto* page = std::get_if<MqttClientsResponse>(&reply.body);
        if (page == nullptr) return;
        for (const MqttClientInfo& each : page->clients) {
            if (each.state == "connected") ++counted.devices;
            if (each.state != "absent") continue;
            ++counted.absent_devices;
            counted.waiting_messages += each.backlog;
        }
        if (page->more && !page->clients.empty()) return count_devices(page->clients.back().id + '\1', counted);
        own_.usage = counted;
        count_ms_ = reply.now_ms + kCountMsPerDevice * (counted.devices + counted.absent_devices);
    });
}

bool SiteReporter::is_behind(std::uint64_t now_ms) const {
    return now_ms >= completeness_.waiting_since_ms().value_or(now_ms) + kBehindAfterMs;
}

// A report waits until the link has reached its newest mark, or is clearly behind. Only the first one goes at once,
// since its response tells the far mesh's clock.
void SiteReporter::report(Moment& moment, const LinkStatus& status, const Group& group) {
    const std::uint64_t now_ms = moment.now_ms();
    own_.lag_records = own_.lag_bytes = own_.gap_records = 0;
    for (const LinkTopicStatus& topic : status.topics) {
        if (topic.is_pull) continue;
        own_.lag_records += topic.lag_records;
        own_.lag_bytes += topic.lag_bytes;
        own_.gap_records += topic.gaps.records;
    }
    is_resting_ = status.next_round_in_ms && !status.stall;
    is_stalled_ = status.stall.has_value();
    look_ms_ = kNeverMs;
    if (!is_connected_) return;
    if (!connected_ms_) connected_ms_ = now_ms;
    completeness_.compare(status);
    const bool has_marks_ahead = completeness_.waiting_since_ms().has_value();
    const bool is_new = status.state == LinkState::connecting && now_ms < *connected_ms_ + kBehindAfterMs;
    const bool is_round_over = is_resting_ && status.next_round_in_ms > kMarkBeforeRoundMs;
    const bool is_settled = !is_new && (!has_marks_ahead || is_behind(now_ms) || is_round_over);
    look_ms_ = has_marks_ahead || is_new ? next_multiple(now_ms, kLookAtMarksMs) : kNeverMs;
    moment.wake_at(look_ms_);
    if (is_settled && is_health_due_ && !health_.is_pending()) ask_health();
    const bool is_first = !clock_ && owes_report_;
    if (!is_first && (!is_settled || health_.is_pending())) return;
    const ReportSiteRequest request = request_for(now_ms, group);
    const auto news = [](const SiteReport& each) {
        return std::tuple(each.problems, each.is_behind, each.complete_until_ms != 0, each.interval_ms,
                          each.usage.living_boxes, each.usage.waiting_messages != 0);
    };
    const bool has_news = news(request.report) != news(sent_) || lost_records_ > sent_lost_records_;
    if (!owes_report_ && now_ms < report_ms_ && !has_news) return;
    sent_lost_records_ = lost_records_;
    sent_ = request.report;
    report_ms_ = now_ms + kKeepAlivesPerReport * keep_alive_of(link_, tuning_) - kLookAtMarksMs;
    call_.start(request, [this](const Reply& reply) { on_reply(reply); });
}

ReportSiteRequest SiteReporter::request_for(std::uint64_t now_ms, const Group& group) const {
    ReportSiteRequest request{{local_.mesh_id, std::string(kSoftware), UINT64_MAX, own_.problems}};
    request.lost_records = lost_records_;
    SiteReport& report = request.report;
    report.usage = own_.usage;
    report.usage.disk_free_bytes = dialer_.usage(link_).disk_free_bytes;
    std::optional<std::uint64_t> until_ms = now_ms;
    for (const SiteReporter* each : group) {
        const LinkDefinition& link = each->link_;
        if (!link.paused && (each == this || each->clock_))
            report.interval_ms = std::min(
                report.interval_ms, each->rounds_.may_hang_up() ? link.every_ms : keep_alive_of(link, each->tuning_));
        report.usage.wire_bytes += dialer_.usage(link).wire_bytes;
        if (link.push.empty()) continue;
        const std::optional<std::uint64_t> complete_ms = each->completeness_.complete_until_ms();
        until_ms = std::min(until_ms, complete_ms);
        report.is_behind = report.is_behind || (!each->is_resting_ && (!complete_ms || each->is_behind(now_ms)));
        report.lag_records += each->own_.lag_records;
        report.lag_bytes += each->own_.lag_bytes;
        report.gap_records += each->own_.gap_records;
    }
    if (until_ms && clock_ && clock_->far_ms + *until_ms > clock_->own_ms) {
        report.complete_until_ms = clock_->far_ms + *until_ms - clock_->own_ms;
        request.complete_age_ms = now_ms - *until_ms;
    }
    return request;
}

// A report that has failed waits for its next turn.
void SiteReporter::on_reply(const Reply& reply) {
    const auto* response = std::get_if<ReportSiteResponse>(&reply.body);
    owes_report_ = response != nullptr && !clock_;
    if (owes_report_) look_ms_ = 0;
    if (response != nullptr) clock_ = {response->now_ms, reply.now_ms};
}

}  // namespace sedge::gateway::link
