#include "node/gateway/links/link.h"

#include <algorithm>
#include <utility>

#include "schema/site_uplink.h"

namespace sedge::gateway::link {
namespace {

// The rates in the status are those of the last kRateSpanMs.
constexpr std::uint64_t kRateSampleMs = 500, kRateSpanMs = 10'000;

std::uint64_t to_wall_ms(std::uint64_t monotonic_ms, std::uint64_t now_ms, std::uint64_t wall_ms) {
    return wall_ms - std::min(wall_ms, now_ms - std::min(now_ms, monotonic_ms));
}

// The usual advice, to add a user or a permission by hand, would let a site with a ticket reach beyond its name.
void advise_on_ticket(const LinkDefinition& link, std::optional<LinkStall>& stall) {
    if (!stall || !is_uplink(link)) return;
    const std::string renewal = "run there `sedge site add " + link.key_prefix.substr(0, link.key_prefix.size() - 1) +
                                " --renew` with the site's filters, and join again with the new ticket";
    if (stall->reason == "unknown_user") stall->message = "the hub does not know the site's ticket; " + renewal;
    if (stall->reason == "not_authorized")
        stall->message =
            "the hub refuses what the link needs. If its topic sites.up has fewer partitions than a topic of the site, "
            "add them there with `sedge topic alter`. Otherwise " +
            renewal;
}

// The line rests for some round trips between two of Kafka's transactions, so each should last longer.
LinkTuning tuning_for(const LinkDefinition& link, LinkTuning tuning) {
    if (remote_kind_of(link) == RemoteKind::kafka) tuning.queue_ms *= 2;
    return tuning;
}

}  // namespace

Link::Link(LinkDefinition definition, RequestChannel& local, Dialer& dialer, const LinkTuning& tuning,
           const std::vector<std::string>& pulled_filters)
    : definition_(std::move(definition)),
      tuning_(tuning_for(definition_, tuning)),
      uplink_(definition_, tuning_,
              [this, &dialer](const std::string& address, DialAs who) {
                  return system_ ? system_->dial(address) : dialer.dial(definition_, address, who);
              }),
      local_{local, Side::local},
      far_{uplink_.channel(), remote_kind_of(definition_) == RemoteKind::sedge ? Side::far : Side::system},
      hello_(local),
      hello_trouble_(tuning_),
      reporter_(definition_, tuning_, rounds_, local_, far_, dialer) {
    if (!definition_.push.empty()) flows_[0].emplace(LinkRoute{definition_, tuning_, local_, far_, rounds_.number()});
    // A broker has no log to copy, so its FarSystem stores what it sends.
    if (!definition_.pull.empty() && remote_kind_of(definition_) != RemoteKind::mqtt)
        flows_[1].emplace(LinkRoute{definition_, tuning_, far_, local_, rounds_.number()});
    if (far_.side != Side::system) return;
    const auto find_pushed = [this](std::uint64_t source, PartitionIndex partition) {
        return flows_[0] ? flows_[0]->find_pair(source, partition) : nullptr;
    };
    system_ = dialer.far_system({definition_, tuning_, local, local_.mesh_id, find_pushed, pulled_filters});
}

void Link::alter(const LinkDefinition& definition) {
    if (definition.memory.resumes != definition_.memory.resumes || definition.paused != definition_.paused) {
        ++tuning_.resumes;
        is_resumed_ = true;
        rounds_.begin_now();
    }
    definition_ = definition;
}

void Link::poll(Moment& moment, const Backlogs& rivals, const All& all) {
    if (!knows_own_mesh(moment)) return;
    if (std::exchange(is_resumed_, false)) {
        // A connection to another system has pauses of its own.
        if (is_connected_ && status(moment.now_ms(), moment.now_ms()).stall) uplink_.close();
        follow_connection();
        uplink_.end_pause();
    }
    if (!system_) reporter_.poll(moment);
    if (!definition_.paused) rounds_.poll(moment);
    if (definition_.paused || rounds_.has_hung_up())
        uplink_.close();
    else
        uplink_.receive(moment, local_.mesh_id);
    follow_connection();
    if (is_connected_) watch_topics(moment);
    std::uint64_t oversize_bytes = 0;
    bool is_clogged = false;
    for (std::size_t i = 0; i < flows_.size(); ++i) {
        std::optional<Flow>& flow = flows_[i];
        if (!flow) continue;
        const std::optional<Flow>& opposite = flows_[1 - i];
        flow->survey(moment, is_connected_, opposite ? opposite->partition_count() : 0);
        flow->give_way_to(moment.now_ms(), cursor_rivals(all));
        if (is_connected_) flow->copy(moment, rivals[i]);
        oversize_bytes += flow->oversize_bytes();
        is_clogged = is_clogged || (is_connected_ && flow->is_clogged(moment));
    }
    if (const auto& [push, pull] = flows_; is_connected_ && push && pull && !system_)
        values_.poll(moment, *push, *pull);
    if (!system_ && reporter_.poll(moment))
        reporter_.report(moment, status(moment.now_ms(), moment.now_ms()), site_reporters(all));
    uplink_.send(moment, oversize_bytes);
    if (auto& pull = flows_[1]; pull && uplink_.take_reopened_source()) {
        pull->lose_positions();
        moment.wake_at(moment.now_ms());
    }
    // Only a new connection gets rid of what is queued, and it begins with a small window.
    if (is_clogged && uplink_.is_ready() && !uplink_.is_throttled(moment.now_ms())) {
        uplink_.close();
        moment.wake_at(moment.now_ms());
    }
    follow_connection();
    if (system_) system_->poll(moment);
    if (rounds_.may_hang_up() && !definition_.paused) connect_for_rounds(moment);
    take_notes(moment);

    const std::uint64_t now_ms = moment.now_ms();
    if (samples_.empty() || now_ms >= samples_.back().at_ms + kRateSampleMs) samples_.push_back(sample(now_ms));
    while (samples_.size() > 1 && samples_[1].at_ms + kRateSpanMs <= now_ms) samples_.pop_front();
}

bool Link::knows_own_mesh(Moment& moment) {
    if (!local_.mesh_id.empty()) return true;
    if (hello_.is_pending() || !moment.has_reached(hello_trouble_.due_ms())) return false;
    hello_.start(HelloRequest{}, [this](const Reply& reply) {
        if (const auto* hello = std::get_if<HelloResponse>(&reply.body)) local_.mesh_id = hello->mesh_id;
        if (!local_.mesh_id.empty()) return hello_trouble_.on_success();
        const Status alone{ErrorCode::not_leader, "the node has not joined its mesh yet"};
        hello_trouble_.on_error(reply.now_ms, Side::local, reply.error() != nullptr ? reply.error()->status : alone);
    });
    return false;
}

void Link::follow_connection() {
    if (is_connected_ == uplink_.is_ready()) return;
    is_connected_ = uplink_.is_ready();
    if (!system_) reporter_.on_connection(is_connected_);
    if (!is_connected_) {
        values_.on_disconnect();
        far_watch_.on_disconnect(rounds_.has_hung_up());
    }
    const bool is_other_mesh = !far_.mesh_id.empty() && far_.mesh_id != uplink_.far_mesh();
    far_.mesh_id = uplink_.far_mesh();
    for (std::optional<Flow>& flow : flows_) {
        if (!flow) continue;
        if (is_other_mesh) flow->forget_topics();
        is_connected_ ? flow->on_connect(uplink_.round_trip_ms()) : flow->on_disconnect();
    }
}

void Link::watch_topics(Moment& moment) {
    auto& [push, pull] = flows_;
    const std::vector<std::string> none;
    if (pull && local_watch_.poll(moment, pull->targets(), none)) pull->doubt_targets();
    if (!far_watch_.poll(moment, push ? push->targets() : none, definition_.pull)) return;
    if (push) push->doubt_targets();
    if (pull) pull->doubt_sources();
}

bool Link::has_finished_round() const {
    return rounds_.has_hung_up() || (is_connected_ && std::ranges::all_of(flows_, [](const auto& flow) {
                                         return !flow || flow->has_finished_round();
                                     }));
}

void Link::connect_for_rounds(Moment& moment) {
    const std::uint64_t now_ms = moment.now_ms();
    const bool had_hung_up = rounds_.has_hung_up();
    if (std::ranges::any_of(flows_, [](const auto& flow) { return flow && flow->is_urgent(); })) {
        rounds_.stay_connected(now_ms);
    } else if (!had_hung_up) {
        // Only a connection can end a stall.
        const bool is_done = has_finished_round() && !values_.is_busy_by(now_ms + 2 * tuning_.patience_ms) &&
                             !status(now_ms, now_ms).stall;
        if (is_done && (uplink_.awaits_response(now_ms) || reporter_.owes_report())) return;
        const auto is_pushed = [this](const std::string& each) { return link_matches(definition_.push, each); };
        const auto& pull = flows_[1];
        rounds_.hang_up_if(moment, is_done, is_done && pull && std::ranges::any_of(pull->targets(), is_pushed));
    } else if (auto& push = flows_[0]) {
        push->await_urgent_records(moment);
    }
    if (rounds_.has_hung_up() != had_hung_up) moment.wake_at(now_ms);
}

bool Link::is_key_limited() const {
    const std::optional<Flow>& pull = flows_[1];
    return pull &&
           std::ranges::any_of(pull->topics(), [](const auto& each) { return each.second.pair().is_key_limited; });
}

// The order of creation only chooses which link goes on, and is the same for every runner.
CursorRivals Link::cursor_rivals(const All& all) const {
    CursorRivals rivals;
    for (const auto& other : all) {
        const LinkDefinition& link = other->definition_;
        const bool reads_other_keys =
            link.public_key != definition_.public_key && (is_key_limited() || other->is_key_limited());
        if (!may_be_rivals(definition_, link, reads_other_keys) ||
            std::tie(definition_.created_ms, definition_.name) < std::tie(link.created_ms, link.name))
            continue;
        const std::string& far_id = other->far_.mesh_id.empty() ? link.memory.far_id : other->far_.mesh_id;
        if (far_id.empty() ? !link.paused && !other->uplink_.stall() : far_id == far_.mesh_id)
            rivals.push_back({&link, !far_id.empty(), reads_other_keys});
    }
    return rivals;
}

SiteReporter::Group Link::site_reporters(const All& all) const {
    SiteReporter::Group group;
    for (const auto& other : all) {
        const LinkDefinition& link = other->definition_;
        const std::string& far_id = other->far_.mesh_id.empty() ? link.memory.far_id : other->far_.mesh_id;
        const bool is_same_user = link.public_key == definition_.public_key ||
                                  (!link.remote.user.empty() && link.remote.user == definition_.remote.user);
        // A link that has never connected may lead there too.
        if (!other->system_ && is_same_user && (far_id.empty() || far_id == far_.mesh_id))
            group.push_back(&other->reporter_);
    }
    return group;
}

void Link::take_notes(Moment& moment) {
    const LinkMemory& known = definition_.memory;
    const auto& [push, pull] = flows_;
    if (notes_.is_noting()) return;
    LinkMemory news;
    // One at a time, since a list may find no space.
    if (!far_.mesh_id.empty() && known.far_id != far_.mesh_id && remote_kind_of(definition_) != RemoteKind::mqtt) {
        news.far_id = far_.mesh_id;
    } else if (!known.mesh_id.empty()) {
        if (push && !definition_.from_end && !known.push_starts) news.push_starts = push->starts();
        if (pull && !news.push_starts && !known.pull_starts) news.pull_starts = pull->starts();
    }
    if (news != LinkMemory{}) notes_.note(moment, std::move(news));
}

Backlogs Link::backlogs() const {
    Backlogs backlogs;
    std::ranges::transform(flows_, backlogs.begin(),
                           [](const auto& flow) { return flow ? flow->backlog_priority() : std::nullopt; });
    return backlogs;
}

// --- Status ---

std::uint64_t Link::buffered_bytes() const {
    std::uint64_t bytes = 0;
    for (const std::optional<Flow>& flow : flows_) bytes += flow ? flow->buffered_bytes() : 0;
    return bytes;
}

Link::Sample Link::sample(std::uint64_t now_ms) const {
    Sample sum{now_ms};
    for (const std::optional<Flow>& flow : flows_) {
        sum.line_bytes += flow ? flow->line_bytes() : 0;
        sum.lag_records += flow ? flow->lag_records() : 0;
    }
    LinkStatus of_system;
    if (system_) system_->add_to(of_system, now_ms);
    sum.line_bytes += of_system.copied_bytes;
    return sum;
}

LinkStatus Link::status(std::uint64_t now_ms, std::uint64_t wall_ms) const {
    LinkStatus status;
    status.id = definition_.id;
    status.remote_mesh = far_.mesh_id;
    status.divergence = values_.divergence();
    if (const auto at_ms = uplink_.last_response_ms()) status.last_contact_ms = to_wall_ms(*at_ms, now_ms, wall_ms);
    status.stall = uplink_.stall() ? uplink_.stall() : hello_trouble_.stall(now_ms);
    for (const std::optional<Flow>& flow : flows_)
        if (flow) flow->add_to(status, now_ms, wall_ms);
    if (system_) system_->add_to(status, now_ms);
    if (definition_.paused) status.stall.reset();
    if (status.stall) status.stall->since_ms = to_wall_ms(status.stall->since_ms, now_ms, wall_ms);
    for (LinkTopicStatus& topic : status.topics) {
        status.lag_records += topic.lag_records;
        status.lag_bytes += topic.lag_bytes;
        status.gaps = {status.gaps.records + topic.gaps.records, std::max(status.gaps.last_ms, topic.gaps.last_ms)};
        if (definition_.paused) topic.stall.reset();
        if (topic.stall) topic.stall->since_ms = to_wall_ms(topic.stall->since_ms, now_ms, wall_ms);
        advise_on_ticket(definition_, topic.stall);
        if (!status.stall) status.stall = topic.stall;
    }
    advise_on_ticket(definition_, status.stall);
    if (definition_.every_ms != 0 && (flows_[0] || flows_[1]) && !definition_.paused && has_finished_round())
        status.next_round_in_ms = rounds_.next_ms() - std::min(rounds_.next_ms(), now_ms);
    status.state = state(status);
    add_rates(status, now_ms);
    return status;
}

void Link::take_losses(std::uint64_t now_ms, std::vector<LossReport>& losses) {
    for (const std::optional<Flow>& flow : flows_)
        if (flow) flow->add_losses(now_ms, losses);
    LinkStatus far;
    if (system_) system_->add_to(far, now_ms);
    if (std::exchange(taken_far_gaps_, far.gaps.records) >= far.gaps.records) return;
    Loss loss =
        link_loss(definition_, {}, "far_side",
                  "the far side has lost the link's session or its records, or has sent what this mesh cannot store");
    loss.is_uncounted = true;
    losses.push_back({std::move(loss)});
}

LinkState Link::state(const LinkStatus& status) const {
    const auto any_flow = [this](auto predicate) {
        return std::ranges::any_of(flows_, [&](const auto& flow) { return flow && predicate(*flow); });
    };
    if (definition_.paused) return LinkState::paused;
    if (status.stall) return LinkState::stalled;
    if (status.next_round_in_ms) return status.lag_records == 0 ? LinkState::caught_up : LinkState::catching_up;
    if (!is_connected_ || any_flow([](const Flow& flow) { return flow.is_starting(); })) return LinkState::connecting;
    return any_flow([](const Flow& flow) { return !flow.is_caught_up(); }) ? LinkState::catching_up
                                                                           : LinkState::caught_up;
}

void Link::add_rates(LinkStatus& status, std::uint64_t now_ms) const {
    if (status.state == LinkState::caught_up) status.catch_up_ms = 0;
    const auto is_recent = [&](const Sample& each) { return each.at_ms + kRateSpanMs + kRateSampleMs >= now_ms; };
    const auto oldest = std::ranges::find_if(samples_, is_recent);
    if (oldest == samples_.end() || now_ms < oldest->at_ms + kRateSampleMs) return;
    status.rate = (status.copied_bytes - oldest->line_bytes) * 1000 / (now_ms - oldest->at_ms);
    // From the peak, because a backlog may have appeared at once.
    const auto peak = std::ranges::max_element(oldest, samples_.end(), {}, &Sample::lag_records);
    if (!is_connected_ || peak->lag_records <= status.lag_records || status.rate == 0) return;
    status.catch_up_ms = status.lag_records * (now_ms - peak->at_ms) / (peak->lag_records - status.lag_records);
}

}  // namespace sedge::gateway::link
