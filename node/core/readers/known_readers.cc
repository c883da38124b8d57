#include "node/core/readers/known_readers.h"

#include <algorithm>
#include <set>

#include "node/core/base/health_kinds.h"
#include "schema/util/printable.h"

namespace sedge::node {
namespace {

// A reader that has been in the way for long is asked about less often: after this share of that time.
constexpr std::uint64_t kHeldTimePerPause = 4;
constexpr std::uint64_t kMostChecksPerPause = 30;
constexpr std::uint64_t kUrgentPauseMs = 1'000;
// A hold that nobody has asked for in so many checks has ended, or its partition has another leader.
constexpr std::uint64_t kChecksUntilEnded = 3;
constexpr std::size_t kMaxReaderNotices = 20;

}  // namespace

std::uint64_t KnownReaders::pause_ms(const Hold& hold, bool is_urgent) const {
    if (!hold.reader) return 0;
    if (is_urgent) return kUrgentPauseMs;
    const std::uint64_t check_ms = options_.retention_check_interval_ms;
    return std::clamp((hold.surveyed_ms - hold.held_since_ms) / kHeldTimePerPause, check_ms / 2,
                      kMostChecksPerPause * check_ms);
}

// A node that is cut off may not know all readers.
ReaderHolds::Clearance KnownReaders::clear(Now now, const Topic& topic, const Partition& partition, Purpose purpose,
                                           Offset expired, bool is_urgent) {
    if (topic.description.name.starts_with("__")) return {expired};
    if (purpose == Purpose::tombstones && reclaimer_.needs_disk()) return {expired};
    if (!lifecycle_.knows_all_topics() || !cluster_.has_majority(now)) return {{}, cluster_.has_majority(now)};
    // A low feature level alone does not tell, since a mesh that has just gained its second node has yet to store it.
    const bool has_old_node = !topic.description.config.automatic &&
                              cluster_.check_level(kFeatureLevel5, {}).code == ErrorCode::invalid_config;
    if (has_old_node || !survey_.may_have_readers(topic)) return {expired};
    Hold& hold = holds_[{partition.id, purpose}];
    hold.asked_ms = now.monotonic_ms;
    if (expired <= hold.cleared) return {expired};
    if (!hold.surveyed && now.monotonic_ms >= hold.surveyed_ms + pause_ms(hold, is_urgent)) {
        hold.wanted = expired;
        has_wishes_ = true;
    }
    return {hold.cleared, hold.wanted || hold.surveyed};
}

void KnownReaders::on_tick(Now now) {
    if (next_tick_ms() != 0) return;
    has_wishes_ = false;
    std::erase_if(holds_, [this](const auto& each) { return catalogue_.find(each.first.first.topic) == nullptr; });
    ReaderSurvey::Findings topics;
    for (auto& [key, hold] : holds_) {
        hold.surveyed = std::exchange(hold.wanted, std::nullopt);
        if (hold.surveyed) topics.try_emplace(key.first.topic, catalogue_.find(key.first.topic)->description);
    }
    survey_.begin(now, std::move(topics),
                  [this](Now later, const ReaderSurvey::Findings& findings) { on_findings(later, findings); });
}

void KnownReaders::on_findings(Now now, const ReaderSurvey::Findings& findings) {
    for (auto& [key, hold] : holds_) {
        const std::optional<Offset> expired = std::exchange(hold.surveyed, std::nullopt);
        if (!expired) continue;
        std::optional<ReaderPosition> reader = findings.at(key.first.topic).of(key.first.partition);
        if (reader && reader->next >= *expired) reader.reset();
        hold.cleared = reader ? reader->next : *expired;
        if (!hold.reader) hold.held_since_ms = now.monotonic_ms;
        hold.reader = std::move(reader);
        hold.surveyed_ms = now.monotonic_ms;
    }
}

void KnownReaders::add_problems(Now now, std::vector<HealthProblem>& all) const {
    std::set<std::pair<TopicId, std::string_view>> named;
    for (const auto& [key, hold] : holds_) {
        const Topic* topic = catalogue_.find(key.first.topic);
        const bool has_ended =
            now.monotonic_ms > hold.asked_ms + kChecksUntilEnded * options_.retention_check_interval_ms;
        if (topic == nullptr || has_ended || !hold.reader || hold.reader->name.empty()) continue;
        if (named.size() >= kMaxReaderNotices || !named.emplace(key.first.topic, hold.reader->name).second) continue;
        const std::string& remedy = hold.reader->remedy;
        all.push_back({HealthKind("reader_keeps_records"), topic->description.name,
                       printable("expired records stay only for " + hold.reader->name +
                                 ", which has not read them, until the disk is needed" +
                                 (remedy.empty() ? "" : ". If that reader is gone for good: " + remedy))});
    }
}

}  // namespace sedge::node
