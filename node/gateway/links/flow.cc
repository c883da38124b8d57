#include "node/gateway/links/flow.h"

#include <algorithm>
#include <utility>

#include "schema/support/format.h"
#include "schema/topics/topic_pattern.h"

namespace sedge::gateway::link {
namespace {

constexpr std::size_t kMaxTopicRequests = 16;
constexpr std::size_t kMaxNotedEmptyStarts = 64;  // they take the space of the links' definitions
// The offsets of so many topics are refreshed in one LinkTuning::survey_ms.
constexpr std::uint64_t kLocalTopicsPerSurvey = 50;
// A target is described less often than a source would be on its side.
constexpr std::uint64_t kSurveysPerTargetLook = 10, kFarLooksPerTargetLook = 5;

}  // namespace

Flow::Flow(const LinkRoute& route)
    : route_(route),
      pacer_(route.link, route.tuning),
      survey_(route_),
      reader_(route_, pacer_, queue_),
      writer_(route_, pacer_, queue_) {}

void Flow::on_disconnect() {
    if (route_.is_pull()) survey_.cancel();
    was_away_ = route_.is_pull();
    reader_.cancel_all();
    writer_.cancel_all();
    deleted_.on_disconnect();
    positions_.on_disconnect();
    for (auto& [name, topic] : topics_) topic.on_disconnect(!route_.is_pull() && route_.receiver.is_watched);
    backlog_priority_.reset();
}

void Flow::forget_topics() {
    copies_.clear();
    topics_.clear();
    positions_.forget();
    has_surveyed_ = false;
    survey_.hurry();
}

// --- Topics ---

void Flow::survey(Moment& moment, bool is_connected, std::size_t other_partitions) {
    if (route_.link.paused) forget_hidden_topics();
    deleted_.poll(moment, is_connected);
    if (route_.is_pull() && !is_connected) return;
    for (auto& [name, topic] : topics_)
        if (topic.take_source_doubt()) survey_.doubt();
    if (const auto listed = survey_.poll(moment)) {
        adopt(moment.now_ms(), *listed, other_partitions);
        deleted_.poll(moment, is_connected);
    }

    const std::uint64_t far_ms = 2 * route_.tuning.keep_alive_ms * std::max<std::size_t>(topics_.size(), 1);
    const std::uint64_t local_ms = route_.tuning.survey_ms * (1 + topics_.size() / kLocalTopicsPerSurvey);
    const auto periods =
        route_.is_pull()
            ? TopicCopy::Periods{far_ms, kSurveysPerTargetLook * local_ms}
            : TopicCopy::Periods{local_ms, std::max(kFarLooksPerTargetLook * far_ms,
                                                    route_.receiver.is_watched ? route_.tuning.audit_ms : 0)};
    std::size_t requests = 0;
    for (const auto& [name, topic] : topics_) requests += topic.pending_requests();
    copies_.clear();
    for (auto& [name, topic] : topics_) {
        const std::size_t before = topic.pending_requests();
        if (requests < kMaxTopicRequests) topic.poll(moment, is_connected, periods);
        requests += topic.pending_requests() - before;
        copies_.insert(copies_.end(), topic.partitions().begin(), topic.partitions().end());
    }
}

void Flow::forget_hidden_topics() {
    if (std::erase_if(topics_, [](const auto& entry) { return entry.second.is_hidden(); }) != 0) copies_.clear();
}

void Flow::adopt(std::uint64_t now_ms, const std::vector<ListedTopic>& listed, std::size_t other_partitions) {
    const bool is_later_survey = std::exchange(has_surveyed_, true);
    const auto find = [&](const std::string& name) {
        const auto found = std::ranges::lower_bound(listed, name, {}, &ListedTopic::name);
        return found != listed.end() && found->name == name ? &*found : nullptr;
    };
    for (auto each = topics_.begin(); each != topics_.end();) {
        auto& [name, topic] = *each;
        const ListedTopic* info = find(name);
        const bool is_listed = info != nullptr && info->id == topic.pair().source_id;
        if (!is_listed)
            topic.on_unlisted(was_away_ || (route_.is_pull() && !route_.goes_at_once(topic.pair().priority)));
        // The far side does not list a topic that the user may no longer read.
        const bool may_be_hidden = info == nullptr && route_.is_pull() && !topic.is_known_deleted();
        if (!is_listed && !may_be_hidden) deleted_.add(now_ms, topic);
        each = is_listed || may_be_hidden ? std::next(each) : topics_.erase(each);
    }
    was_away_ = false;
    deleted_.on_listed(listed);
    const auto before = std::exchange(left_out_, {});
    const auto leave_out = [&](const std::string& name, const char* reason, std::string message) {
        const auto known = before.find(name);
        left_out_[name] = {reason, std::move(message), known != before.end() ? known->second.since_ms : now_ms};
    };
    std::size_t partitions = partition_count() + other_partitions;
    for (const ListedTopic& info : listed) {
        const auto known = topics_.find(info.name);
        const std::size_t had = known == topics_.end() ? 0 : known->second.pair().source_partitions;
        const std::size_t added = info.partitions - std::min<std::size_t>(had, info.partitions);
        if (partitions + added > limits::kMaxLinkPartitions) {
            leave_out(info.name, "too_many_partitions",
                      formatted("a link copies at most {} partitions; copy '{}' with another link",
                                limits::kMaxLinkPartitions, info.name));
            continue;
        }
        partitions += added;
        if (added != 0) survey_.hurry();
        std::uint32_t older = is_later_survey ? 0 : info.partitions;
        // The source has a disk from before a growth, so the copy starts as in a new runner.
        if (info.partitions < had) {
            older = std::min(known->second.pair().older_partitions, info.partitions);
            topics_.erase(known);
        }
        topics_.try_emplace(info.name, route_, info, older).first->second.on_listed(info);
    }
    targets_.clear();
    for (const auto& [name, topic] : topics_)
        if (check_topic_name(topic.pair().target).ok()) targets_.push_back(topic.pair().target);
    // A pushed topic that is missing is simply not there yet. At the far side the cause may be a permission.
    for (const std::string& name : survey_.patterns()) {
        if (!route_.is_pull() || is_topic_pattern(name) || find(name) != nullptr) continue;
        leave_out(name, "unknown_topic",
                  name_of(route_.source.side) + " has no topic '" + name + "', or the link's user may not read it");
    }
}

const TopicPair* Flow::find_pair(std::uint64_t source, PartitionIndex partition) const {
    const auto found = std::ranges::find_if(
        topics_, [&](const auto& each) { return source_tag(each.second.pair().source_id, partition) == source; });
    return found == topics_.end() ? nullptr : &found->second.pair();
}

std::size_t Flow::partition_count() const {
    std::size_t count = 0;
    for (const auto& [name, topic] : topics_) count += topic.pair().source_partitions;
    return count;
}

// --- Records ---

void Flow::copy(Moment& moment, std::optional<std::uint32_t> rival_priority) {
    pacer_.set_outranked(rival_priority && rival_priority > find_backlog_priority(moment));
    if (route_.source.side == Side::far) positions_.poll(moment, copies_);
    writer_.poll(moment, copies_);
    reader_.poll(moment, copies_, find_backlog_priority(moment).value_or(0));
    // A link that waits for its rate limit leaves the line to the others.
    backlog_priority_ = pacer_.due_ms() > moment.now_ms() ? std::nullopt : find_backlog_priority(moment);
}

void Flow::await_urgent_records(Moment& moment) {
    PartitionCopies urgent = copies_;
    std::erase_if(urgent, [this](const auto& copy) { return !route_.goes_at_once(copy->pair().priority); });
    reader_.poll(moment, urgent, 0);
}

bool Flow::is_urgent() const {
    return std::ranges::any_of(copies_, [this](const auto& copy) {
        return route_.goes_at_once(copy->pair().priority) && (route_.is_pull() || copy->is_behind());
    });
}

bool Flow::has_finished_round() const {
    return !is_starting() && !was_away_ &&
           std::ranges::all_of(topics_, [](const auto& entry) { return entry.second.has_finished_round(); });
}

std::optional<std::uint32_t> Flow::find_backlog_priority(Moment& moment) const {
    std::optional<std::uint32_t> highest;
    for (const auto& copy : copies_)
        if (copy->is_behind() && !is_gathering(copy->need()) && copy->may_act(moment))
            highest = std::max(highest.value_or(0), copy->pair().priority);
    return highest;
}

// --- Status ---

std::uint64_t Flow::lag_records() const {
    std::uint64_t lag = 0;
    for (const auto& copy : copies_) lag += copy->lag_records();
    return lag;
}

std::uint64_t Flow::buffered_bytes() const {
    std::uint64_t bytes = 0;
    for (const auto& copy : copies_) bytes += copy->buffered_bytes() + copy->read_ahead().buffered_bytes();
    return bytes;
}

bool Flow::is_starting() const {
    const auto is_unknown = [](const auto& copy) { return !copy->progress().start && copy->is_behind(); };
    return !has_surveyed_ || copies_.size() < partition_count() || std::ranges::any_of(copies_, is_unknown);
}

std::optional<std::vector<CopiedRange>> Flow::starts() const {
    if (!has_surveyed_ || copies_.size() < partition_count()) return std::nullopt;
    std::vector<CopiedRange> starts;
    for (const auto& copy : copies_) {
        const std::optional<Offset> start = route_.link.from_end ? copy->progress().start : copy->progress().first;
        if (!start) return std::nullopt;
        if (*start != Offset{} || (route_.is_pull() && copies_.size() <= kMaxNotedEmptyStarts))
            starts.push_back({source_tag(copy->pair().source_id, copy->index()), Epoch{UINT32_MAX}, {}, *start});
    }
    return starts.size() <= limits::kMaxLinkStarts ? std::optional(std::move(starts)) : std::nullopt;
}

bool Flow::is_caught_up() const {
    return !is_starting() &&
           std::ranges::all_of(topics_, [](const auto& entry) { return entry.second.is_caught_up(); });
}

void Flow::add_losses(std::uint64_t now_ms, std::vector<LossReport>& losses) const {
    for (const auto& copy : copies_) {
        const std::uint64_t missed = copy->progress().missed;
        if (missed == 0) continue;
        const std::uint64_t tag = source_tag(copy->pair().source_id, copy->index());
        losses.push_back({link_loss(route_.link, copy->pair().source, "removed",
                                    "the source has dropped them before the link could copy them, by retention, "
                                    "compaction, a purge or a full disk"),
                          loss_source(route_.link.name, {tag, route_.is_pull() ? 1U : 0U}), 0, missed});
    }
    deleted_.add_losses(now_ms, losses);
}

void Flow::add_to(LinkStatus& status, std::uint64_t now_ms, std::uint64_t wall_ms) const {
    status.copied_records += writer_.copied_records();
    status.copied_bytes += line_bytes();
    if (!status.stall) status.stall = survey_.stall(now_ms);
    if (!status.stall) status.stall = positions_.stall(now_ms);
    for (const auto& [name, topic] : topics_) {
        status.topics.push_back(topic.status(now_ms, wall_ms));
        if (const auto stall = left_out_.find(name); stall != left_out_.end())
            status.topics.back().stall = stall->second;
    }
    for (const auto& [name, stall] : left_out_) {
        if (topics_.contains(name)) continue;
        status.topics.push_back({name, route_.target_of(name), route_.is_pull()});
        status.topics.back().stall = stall;
    }
    deleted_.add_to(status, now_ms, wall_ms);
}

}  // namespace sedge::gateway::link
