#include "node/gateway/mqtt/feed/layout_keeper.h"

#include <algorithm>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kSwitchMs = 2'500, kSwitchAgainMs = 2'000;
constexpr std::uint64_t kOvertakenMs = 15'000;
// A node that lags for longer tells health itself.
constexpr std::uint64_t kLaggardsMs = kOvertakenMs + 5'000, kCoverEveryMs = 500;
constexpr std::uint32_t kAdmitted = UINT32_MAX;
constexpr std::uint64_t kForeignSeamMs = 2'000, kSeamExpiryEveryMs = 60'000;

bool has_records(const TopicOffsets& ends) {
    return std::ranges::any_of(ends.offsets, [](std::uint64_t end) { return end > 0; });
}

}  // namespace

LayoutKeeper::LayoutKeeper(EngineContext& context, MeshView& mesh, SessionTable& table, MqttFeeds& feeds)
    : EngineTask(context.tasks), context_(context), mesh_(mesh), table_(table), feeds_(feeds), call_(context.channel) {}

bool LayoutKeeper::is_ready() {
    if (needed_ms_ == kNeverMs) {
        needed_ms_ = context_.now_ms();
        advance();
    }
    if (is_paused_ || !context_.is_layout_stored) awaited_ms_ = std::min(awaited_ms_, context_.now_ms());
    return !is_paused_;
}

bool LayoutKeeper::may_write(const MappedTopic& topic) {
    if (!is_ready() || (topic.partitions() > 1 && !checked_.contains({topic.tag(), topic.partitions()}))) return false;
    return has_written_ = true;
}

bool LayoutKeeper::admits(std::uint32_t& ticket) {
    if (ticket == 0 && has_laggards()) {
        ticket = wanted_seams_ = begun_seams_ + 1;
        wake();
    }
    if (ticket == kAdmitted || ticket <= std::max(settled_seams_, owed_seams_)) ticket = kAdmitted;
    return ticket == kAdmitted;
}

bool LayoutKeeper::has_laggards() {
    if (context_.now_ms() >= laggards_until_ms_) return false;
    return std::ranges::any_of(mesh_.topics_of(mesh_.routes().rules()), [this](const MappedTopic* topic) {
        return mesh_.routes().has_other_layout(topic->name(), topic->written_partitions());
    });
}

// Out of touch, newcomers may publish, so that QoS 0 is relayed. Their messages are stored behind the seam.
void LayoutKeeper::cover_newcomers() {
    if (wanted_seams_ <= settled_seams_) return;
    if (!table_.tail().in_touch_since_ms() && std::exchange(owed_seams_, wanted_seams_) != wanted_seams_)
        context_.tasks.wake_waiting();
    if (owed_seams_ > settled_seams_) return;
    if (!has_laggards() || context_.is_due(laggards_until_ms_)) {
        settled_seams_ = begun_seams_ = wanted_seams_;
        context_.tasks.wake_waiting();
    } else if (step_ == Step::idle && context_.is_due(next_cover_ms_)) {
        is_in_doubt_ = true;
        next_cover_ms_ = context_.now_ms() + kCoverEveryMs;
    }
}

// Gossip may bring a topic of another node's rules after the seam that should have had its end.
void LayoutKeeper::cover_late_topics() {
    if (!own_ || step_ != Step::idle) return;
    for (const Routes::Rules& rules : mesh_.routes().rules_in_use()) {
        for (const MappedTopic* topic : mesh_.topics_of(rules)) {
            const bool is_late =
                topic->exists() && !topic->is_written() && find_offsets(own_->seam.ends, topic->name()) == nullptr;
            is_in_doubt_ = is_in_doubt_ || is_late;
        }
    }
}

void LayoutKeeper::on_access_changed() {
    mesh_.on_access_changed();
    is_paused_ = true;
}

void LayoutKeeper::advance() {
    const bool is_paused = must_pause();
    if (!is_paused && context_.is_layout_stored) awaited_ms_ = kNeverMs;
    if (std::exchange(is_paused_, is_paused) && !is_paused) context_.tasks.wake_waiting();
}

bool LayoutKeeper::must_pause() {
    const Routes::Rules* wanted = mesh_.wanted_rules();
    if (wanted == nullptr) return true;
    // Nothing is stored that a seam could separate, and a node without clients creates no topics.
    const bool is_unused = needed_ms_ == kNeverMs && !table_.tail().is_loaded();
    if (!std::exchange(has_rules_, true) || is_unused) mesh_.set_rules(*wanted);
    if (is_unused) return false;
    if (!feeds_.knows_seams() && !context_.is_due(needed_ms_ + kOutageMs)) return true;
    if (read_version_ != mesh_.routes().version() || context_.now_ms() >= next_expiry_ms_) read_seams();
    review_foreign_seams(*wanted);
    cover_newcomers();
    cover_late_topics();
    const bool is_switching = needs_seam(*wanted) || step_ != Step::idle;
    if (is_switching) take_steps(*wanted);
    const bool waits = waits_while(is_switching && is_overtaken(*wanted));
    return waits || !foreign_.empty() || (step_ != Step::idle && !is_rehearsal_);
}

// Whether another node writes in the new way already. The messages of a client that moves between the two would have
// no order.
bool LayoutKeeper::is_overtaken(const Routes::Rules& wanted) const {
    const Routes& routes = mesh_.routes();
    const auto has_grown = [this](const TopicOffsets& ends) {
        const MappedTopic* topic = mesh_.find(ends.topic);
        return topic != nullptr && topic->is_known() && topic->is_written() && topic->tag() == ends.tag &&
               topic->written_partitions() < std::min<std::size_t>(ends.offsets.size(), topic->partitions());
    };
    // The rules may have changed again since the other node moved.
    const auto has_moved = [&](const Routes::StoredSeam& each) {
        return routes.rules() != wanted && each.seam.rules != routes.rules() &&
               (each.seam.rules == wanted || each.number > own_move_);
    };
    const auto is_ahead = [&](const Routes::StoredSeam& each) {
        return each.node != context_.options.node_name && routes.has_mqtt_port(each.node) &&
               (has_moved(each) || std::ranges::any_of(each.seam.ends, has_grown)) &&
               routes.last_seam_of(each.node) == &each;
    };
    return std::ranges::any_of(routes.seams(), is_ahead);
}

bool LayoutKeeper::waits_while(bool is_overtaken) {
    if (!is_overtaken) {
        overtaken_until_ms_.reset();
        return false;
    }
    if (!overtaken_until_ms_) overtaken_until_ms_ = context_.now_ms() + kOvertakenMs;
    if (!context_.is_due(*overtaken_until_ms_)) return true;
    if (std::exchange(*overtaken_until_ms_, 0) != 0) {
        context_.report_gap(
            "subscribers may get the messages of a client that changes its node out of order, because this node "
            "cannot move to the new rules or partitions");
    }
    return false;
}

// --- What is recorded ---

void LayoutKeeper::read_seams() {
    Routes& routes = mesh_.routes();
    const std::uint64_t life_ms = std::uint64_t{context_.options.max_session_expiry_s} * 1000 + kSeamExpiryEveryMs;
    routes.expire_before(context_.wall_ms() - std::min(context_.wall_ms(), life_ms));
    next_expiry_ms_ = context_.now_ms() + kSeamExpiryEveryMs;
    const Routes::StoredSeam* own = routes.last_seam_of(context_.options.node_name);
    // The node may have moved just before its restart.
    if (own != nullptr && !own_ && own->ballot != ballot_) laggards_until_ms_ = context_.now_ms() + kLaggardsMs;
    own_ = own != nullptr ? std::optional(*own) : std::nullopt;
    own_move_ = 0;
    for (const Routes::StoredSeam& each : routes.seams()) {
        if (each.node == context_.options.node_name && (own_move_ == 0 || each.seam.former_rules != each.seam.rules))
            own_move_ = each.number;
        if (each.number <= read_version_ || (own != nullptr && each.number <= own->number)) continue;
        foreign_.push_back(each.seam);
        foreign_until_ms_ = context_.now_ms() + kForeignSeamMs;
    }
    read_version_ = routes.version();
}

// The cause may never come, such as a rule that was removed again. If the other node has died meanwhile, only a seam of
// this node can put its messages before the next ones.
void LayoutKeeper::review_foreign_seams(const Routes::Rules& wanted) {
    std::erase_if(foreign_, [&](const Seam& each) {
        if (!lags_behind(each, wanted)) return true;
        if (!context_.is_due(foreign_until_ms_)) return false;
        is_in_doubt_ = true;
        return true;
    });
}

// A client that comes from the other node must not write in the old way here.
bool LayoutKeeper::lags_behind(const Seam& foreign, const Routes::Rules& wanted) {
    for (const TopicOffsets& ends : foreign.ends) {
        MappedTopic* topic = mesh_.find(ends.topic);
        if (topic == nullptr || !topic->is_known() || topic->tag() != ends.tag ||
            topic->partitions() >= ends.offsets.size())
            continue;
        topic->on_error(ErrorCode::unknown_partition);
        return true;
    }
    return foreign.former_rules == wanted && foreign.rules != wanted;
}

// 0 if the node's last seam does not have the topic.
std::uint32_t LayoutKeeper::recorded_partitions(const MappedTopic& topic) const {
    const TopicOffsets* ends = own_ ? find_offsets(own_->seam.ends, topic.name()) : nullptr;
    return ends != nullptr && ends->tag == topic.tag() ? static_cast<std::uint32_t>(ends->offsets.size()) : 0;
}

// Sets is_layout_stored. Returns whether the node also uses all partitions.
bool LayoutKeeper::check_layout() {
    const Routes::Rules& used = mesh_.routes().rules();
    bool is_stored = feeds_.knows_seams() && !is_in_doubt_ && owed_seams_ <= settled_seams_ &&
                     (own_ ? own_->seam.rules == used : used.empty());
    bool uses_all = true;
    for (MappedTopic* topic : mesh_.topics_of(used)) {
        if (topic->partitions() <= 1) continue;
        const std::uint32_t recorded = recorded_partitions(*topic);
        if (checked_.emplace(topic->tag(), topic->partitions()).second) {
            if (recorded != 0) topic->set_written_partitions(std::min(recorded, topic->written_partitions()));
            context_.tasks.wake_waiting();
        }
        if (topic->seen_id_tag() == 0U) continue;  // no seam can record a deleted topic
        is_stored = is_stored && topic->written_partitions() == std::max(recorded, 1U);
        uses_all = uses_all && topic->written_partitions() == topic->partitions();
    }
    context_.is_layout_stored = is_stored;
    return uses_all;
}

bool LayoutKeeper::needs_seam(const Routes::Rules& wanted) {
    return !check_layout() || !context_.is_layout_stored || mesh_.routes().rules() != wanted ||
           (!own_ && !mesh_.routes().seams().empty());
}

// --- A switch ---

void LayoutKeeper::take_steps(const Routes::Rules& wanted) {
    if (step_ == Step::idle) {
        if (!context_.is_due(deadline_ms_)) return;
        step_ = Step::draining;
        deadline_ms_ = context_.now_ms() + kSwitchMs;
    }
    const bool is_in_touch = table_.need() && table_.tail().in_touch_since_ms();
    if (step_ == Step::draining && is_in_touch &&
        (!context_.is_layout_stored ||
         (is_rehearsal_ ? !context_.is_storing_down : context_.memory.queued_bytes == 0))) {
        step_ = Step::finding_ends;
        is_covering_ = !context_.is_layout_stored;
        ++begun_seams_;
        listing_ = 0;
        ends_.reset();
    }
    if (step_ == Step::finding_ends && find_ends(wanted)) {
        if (is_covering_ || !std::exchange(is_rehearsal_, false)) return write(wanted);
        step_ = Step::draining;
        deadline_ms_ = context_.now_ms() + kSwitchMs;
        return wake();
    }
    if (step_ == Step::writing && own_ && own_->ballot == ballot_) return finish();
    // All publishes wait for a covering seam, so it waits for the ends as long as they can take.
    const bool awaits_ends = step_ == Step::finding_ends && is_covering_ && is_rehearsal_ && ends_ && !ends_->is_done();
    if (!awaits_ends && context_.is_due(deadline_ms_)) fail();
}

// A covering seam can do without the end of a topic that no MQTT topic leaves.
bool LayoutKeeper::find_ends(const Routes::Rules& wanted) {
    if (ends_) {
        const Routes::Rules recorded = own_ ? own_->seam.rules : Routes::Rules();
        return ends_->is_done() && std::ranges::all_of(ends_->ends(), [&](const auto& each) {
                   const std::string& name = each.first->name();
                   const bool may_be_left =
                       recorded != mesh_.routes().rules() &&
                       (name == kDefaultTopic || std::ranges::count(recorded, name, &MqttRule::topic) > 0);
                   return each.second->is_complete() || (is_covering_ && !may_be_left);
               });
    }
    Routes::Rules all = wanted;
    all.insert(all.end(), mesh_.routes().rules().begin(), mesh_.routes().rules().end());
    if (own_) all.insert(all.end(), own_->seam.rules.begin(), own_->seam.rules.end());
    for (const Routes::Rules& each : mesh_.routes().rules_in_use()) all.insert(all.end(), each.begin(), each.end());
    const std::vector<MappedTopic*> topics = mesh_.topics_of(all);
    // A listing may have failed.
    const auto is_unknown = [](const MappedTopic* topic) { return !topic->seen_id_tag(); };
    if (!mesh_.is_current(listing_) || std::ranges::any_of(topics, is_unknown)) return false;
    std::vector<TopicFeed*> existing;
    for (const MappedTopic* topic : topics) {
        if (topic->exists()) existing.push_back(feeds_.find(topic->name()));
    }
    return ends_.emplace(existing, number(), Isolation::uncommitted).is_done();
}

// An end that was not found is that of the last seam. The number of ends says which partitions the node writes to.
std::vector<TopicOffsets> LayoutKeeper::seam_ends() const {
    std::vector<TopicOffsets> all = ends_ ? ends_->offsets() : std::vector<TopicOffsets>();
    const auto& seams = mesh_.routes().seams();
    for (TopicOffsets& ends : all) {
        const TopicOffsets* last = seams.empty() ? nullptr : find_offsets(seams.back().seam.ends, ends.topic);
        for (std::size_t i = 0; last != nullptr && last->tag == ends.tag && i < ends.offsets.size(); ++i) {
            if (ends.offsets[i] == 0 && i < last->offsets.size()) ends.offsets[i] = last->offsets[i];
        }
        const MappedTopic* topic = mesh_.find(ends.topic);
        if (is_covering_ && topic->is_known() && topic->is_written() && topic->tag() == ends.tag)
            ends.offsets.resize(topic->written_partitions());
    }
    return all;
}

// The batch also deletes the seams that have expired, and the oldest ones beyond the limits.
void LayoutKeeper::write(const Routes::Rules& wanted) {
    const Routes& routes = mesh_.routes();
    const Routes::Rules recorded = own_ ? own_->seam.rules : Routes::Rules();
    Seam seam{context_.wall_ms(), recorded, is_covering_ ? routes.rules() : wanted, seam_ends()};
    // Without a seam of its own, the node may have written without rules in an earlier run.
    const TopicOffsets* of_default = find_offsets(seam.ends, kDefaultTopic);
    if (!own_ && (of_default == nullptr || !has_records(*of_default))) seam.former_rules = routes.rules();
    const Buffer value = encode_seam(seam);
    BatchBuilder batch;
    const auto add = [&](const std::string& node, const SessionBallot& ballot, std::optional<ByteView> bytes) {
        batch.add(context_.wall_ms(), as_bytes(encode_session_key({std::string(kSeamIdPrefix) + node, ballot})), bytes);
    };
    ballot_ = {table_.tail().position(), ballot_.tie + 1};
    add(context_.options.node_name, ballot_, value);
    std::size_t count = 1, bytes = value.size();
    for (auto each = routes.seams().rbegin(); each != routes.seams().rend(); ++each) {
        bytes += each->bytes;
        const bool is_spare = ++count > kMaxSeams || bytes > kMaxSeamBytes || each->has_expired;
        const bool is_in_use = routes.has_mqtt_port(each->node) && routes.last_seam_of(each->node) == &*each;
        if (is_spare && !is_in_use) add(each->node, each->ballot, std::nullopt);
    }
    ProduceRequest request;
    request.topic = kSessionsTopic;
    request.partition = PartitionIndex{};
    step_ = Step::writing;
    is_in_doubt_ = true;
    context_.is_layout_stored = false;
    if (is_rehearsal_) deadline_ms_ = context_.now_ms() + kSwitchMs;
    context_.is_due(deadline_ms_);
    call_.start(
        request,
        [this](const Reply& reply) {
            if (reply.error() != nullptr && step_ == Step::writing) deadline_ms_ = 0;
        },
        batch.finish());
}

void LayoutKeeper::finish() {
    if (!own_) return;
    const Seam& seam = own_->seam;
    bool has_moved = seam.former_rules != seam.rules;
    for (const TopicOffsets& ends : seam.ends) {
        MappedTopic& topic = mesh_.follow(ends.topic);
        has_moved = has_moved || ends.offsets.size() > 1;
        if (topic.is_known() && topic.tag() == ends.tag)
            topic.set_written_partitions(static_cast<std::uint32_t>(ends.offsets.size()));
    }
    if (has_moved && !mesh_.is_only_member() && std::ranges::any_of(seam.ends, has_records))
        marks_until_ms_ = context_.now_ms() + kSeamMarksMs;
    if (is_covering_ ? seam.former_rules != seam.rules : has_moved)
        laggards_until_ms_ = context_.now_ms() + kLaggardsMs;
    if (std::exchange(settled_seams_, begun_seams_) < wanted_seams_) context_.tasks.wake_waiting();
    mesh_.set_rules(seam.rules);
    step_ = Step::idle;
    is_in_doubt_ = is_rehearsal_ = false;
    deadline_ms_ = 0;
    if (const Routes::Rules* wanted = mesh_.wanted_rules(); wanted != nullptr && needs_seam(*wanted))
        take_steps(*wanted);
}

void LayoutKeeper::fail() {
    if (!has_written_ && own_) mesh_.set_rules(own_->seam.rules);
    check_layout();
    if (std::exchange(is_rehearsal_, true)) {
        context_.environment.on_problem(
            MqttProblem::unavailable, 0,
            "cannot move to new rules or partitions while a topic cannot be read or written");
    }
    call_.cancel();
    step_ = Step::idle;
    context_.is_due(deadline_ms_ = context_.now_ms() + kSwitchAgainMs);
}

}  // namespace sedge::gateway::mqtt
