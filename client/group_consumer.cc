#include "client/group_consumer.h"

#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <map>
#include <mutex>
#include <random>
#include <set>

#include "client/commit_size.h"
#include "client/connection.h"
#include "client/group_session.h"
#include "client/in_turns.h"
#include "client/never.h"
#include "client/start_offsets.h"

namespace sedge {
namespace {

constexpr std::uint32_t kLookAtGroupMs = 100;   // while poll() waits for records
constexpr std::uint32_t kLastWordMs = 2'000;    // to commit what goes to others, and to leave
constexpr std::uint32_t kStartMs = 1'000;       // to ask where to begin in partitions of which nothing is committed; then to commit it
constexpr std::uint32_t kLongestStartPauseMs = 10'000;

using Place = std::pair<std::string, std::uint32_t>;  // topic, partition
using Positions = std::map<Place, ReadPosition>;

// "edge-1-5eed0123456789ab": for people to recognise, and for nobody else to have.
std::string draw_name() {
    std::array<char, 64> host{};
    if (::gethostname(host.data(), host.size() - 1) != 0) host = {'s', 'e', 'd', 'g', 'e'};
    std::string name(host.data());
    std::replace_if(name.begin(), name.end(), [](char c) { return c <= ' ' || c > '~'; }, '?');
    std::random_device random;
    constexpr std::string_view kDigits = "0123456789abcdef";
    name += '-';
    for (int i = 0; i < 16; ++i) name += kDigits[random() % kDigits.size()];
    return name;
}

// A session goes on while the machine sleeps.
std::uint64_t session_clock_ms() {
    timespec now{};
    ::clock_gettime(CLOCK_BOOTTIME, &now);
    return static_cast<std::uint64_t>(now.tv_sec) * 1'000 + static_cast<std::uint64_t>(now.tv_nsec) / 1'000'000;
}

std::vector<GroupPosition> as_list(const Positions& positions) {
    std::vector<GroupPosition> out;
    for (const auto& [place, at] : positions) out.push_back({place.first, PartitionIndex{place.second}, at.next});
    return out;
}

GroupOptions complete(GroupOptions options) {
    options.session_ms = std::clamp(options.session_ms, limits::kMinSessionMs, limits::kMaxSessionMs);
    options.consumer.follows_new_log = true;  // there may be nobody to ask
    return options;
}

}  // namespace

// The connection's thread sends the heartbeats, the application's acts on what they bring.
class GroupConsumer::Impl final : public Connection::Worker {
  public:
    Impl(ConnectOptions connect, std::string group, std::vector<std::string> topics, GroupOptions options)
        : options_(complete(std::move(options))), group_(std::move(group)), topics_(std::move(topics)),
          session_(options_.session_ms, options_.max_poll_interval_ms, session_clock_ms(), draw_name),
          consumer_(connect, options_.consumer), connection_(std::move(connect), this) {}
    ~Impl() override { leave(); }

    Records poll(std::uint32_t timeout_ms);
    Status commit(const Positions& next, std::uint32_t timeout_ms);
    void commit_in_background(const Positions& next);
    void set_paused(bool is_paused) { is_paused_ = is_paused; }
    Positions positions() const;
    Result<Positions> own_positions_up_to(const std::vector<GroupPosition>& next) const;
    bool is_member() const;
    Status trouble() const;
    std::uint64_t work(std::uint64_t now_ms) override;

  private:
    void look_for_topics();
    void heartbeat(const GroupSession::Heartbeat& heartbeat);
    bool owns() const {
        const std::lock_guard lock(mutex_);
        return session_.member() == reading_as_ && session_.owns(session_clock_ms());
    }
    void read_again();
    void note_dealt_with();
    void wait_for_news(std::uint32_t timeout_ms);
    void say_that_it_polls();
    Records take_refusal();
    void follow_group();
    void keep_committed();
    void take_over_committed(std::vector<Assignment>& fresh, std::vector<Assignment>& found);
    void tell_what_goes(const std::vector<OwnedPartition>& stays);
    void read_only(const std::vector<OwnedPartition>& partitions);
    void find_starts(std::vector<Assignment> fresh, std::vector<Assignment>& found);
    void commit_beginnings();
    void look_at_problems(const Records& records);
    void go_back(const Place& place, Offset to);
    void commit_now_and_then();
    // Of these positions, what is not committed yet; as many as go into one request.
    struct Commit {
        Positions next;
        std::set<Place> gone_back;     // when it was made
        CommitOffsetsRequest request;  // points into `next`
    };
    Commit make_commit(Positions next) const;
    std::size_t offsets_per_commit() const;
    void on_committed(const Commit& commit, const Status& status);
    void leave();

    const GroupOptions options_;
    const std::string group_;
    const std::vector<std::string> topics_;

    mutable std::mutex mutex_;
    std::condition_variable news_;
    GroupSession session_;
    // With what is committed of each. Entries change on the application's thread only, offsets also when a commit is answered.
    std::map<Place, std::optional<ReadPosition>> owned_;
    std::set<Place> gone_back_;           // where reading went back below what the group has committed: the next commit has to say so
    mutable Place committed_last_;        // where a commit that had no room for all ended
    Status missing_topic_;
    Status commit_failure_;               // of the last commit
    bool is_committing_ = false;
    bool is_leaving_ = false;

    std::uint64_t looked_at_routes_ = 0;  // the connection's thread only

    // The application's thread only:
    std::string reading_as_;              // the member that they were given to
    Positions dealt_with_;
    std::optional<Place> last_polled_;    // the one partition that the last poll() has moved beyond dealt_with_
    bool is_paused_ = false;
    std::uint64_t next_commit_ms_ = 0;
    Status start_failure_;                // some cannot be read yet: nobody says where they begin
    std::uint64_t start_again_ms_ = kNever;
    std::uint32_t start_pause_ms_ = 0;
    bool has_stopped_ = false;            // the consumer has given up a partition that may be read again later
    // What it committed in earlier memberships, and in which topic: the group may lose that, with the disk of the only node that kept it.
    std::map<Place, std::pair<ReadPosition, TopicId>> committed_before_;
    Positions begun_;                     // where this member was the first to read a log, until that is committed
    std::uint64_t commit_begun_ms_ = 0;   // not before
    Consumer consumer_;
    Connection connection_;               // last: its thread uses the above
};

// --- Heartbeats ---

std::uint64_t GroupConsumer::Impl::work(std::uint64_t now_ms) {
    look_for_topics();
    std::optional<GroupSession::Heartbeat> next;
    {
        const std::lock_guard lock(mutex_);
        if (is_leaving_) return kNever;
        const std::uint64_t session_now_ms = session_clock_ms();
        next = session_.next(session_now_ms);
        if (!next) return session_.next_ms() == kNever ? kNever : now_ms + session_.next_ms() - session_now_ms;
    }
    heartbeat(*next);
    return kNever;  // its answer looks again
}

// The group waits for a topic that nobody has made, and says nothing: perhaps it is mistyped.
void GroupConsumer::Impl::look_for_topics() {
    if (looked_at_routes_ == connection_.routes_version()) return;
    looked_at_routes_ = connection_.routes_version();
    Status missing;
    for (const std::string& topic : topics_) {
        connection_.want(topic);
        if (connection_.is_missing(topic)) missing = {ErrorCode::unknown_topic, "there is no topic '" + topic + "'; it is read once it was made"};
    }
    const std::lock_guard lock(mutex_);
    missing_topic_ = std::move(missing);
}

void GroupConsumer::Impl::heartbeat(const GroupSession::Heartbeat& heartbeat) {
    GroupHeartbeatRequest request{group_, heartbeat.member, heartbeat.epoch, {}, options_.session_ms, heartbeat.max_wait_ms, heartbeat.leaves};
    // With the topics, a node refuses the heartbeat once the user may not read them. The session then ends, and others get the partitions.
    if (!heartbeat.leaves) request.topics.emplace(topics_.begin(), topics_.end());
    connection_.send(request, {}, heartbeat.max_wait_ms + session_.patience_ms(), [this, heartbeat](Reply& reply) {
        const auto* told = std::get_if<GroupHeartbeatResponse>(&reply.body);
        {
            const std::lock_guard lock(mutex_);
            session_.on_answer(session_clock_ms(), heartbeat, reply.status, told == nullptr ? GroupHeartbeatResponse{} : *told);
        }
        news_.notify_all();
    });
}

void GroupConsumer::Impl::leave() {
    std::string member;
    {
        const std::lock_guard lock(mutex_);
        is_leaving_ = true;  // no heartbeat may follow: it would join again
        member = session_.member();
    }
    if (options_.commit_every_ms != 0) (void)commit(dealt_with_, kLastWordMs);
    (void)connection_.call_until(GroupHeartbeatRequest{group_, member, 0, {}, options_.session_ms, 0, true}, kLastWordMs);
}

// --- Reading ---

Records GroupConsumer::Impl::poll(std::uint32_t timeout_ms) {
    const std::uint64_t until_ms = Connection::now_ms() + timeout_ms;
    note_dealt_with();
    for (;;) {
        say_that_it_polls();
        if (Records refused = take_refusal(); !refused.problems().empty()) return refused;
        follow_group();
        commit_beginnings();
        commit_now_and_then();
        const std::uint64_t now_ms = Connection::now_ms();
        const auto left_ms = until_ms - std::min(until_ms, now_ms);
        const auto wait_ms = static_cast<std::uint32_t>(std::min<std::uint64_t>(left_ms, std::min(kLookAtGroupMs, options_.session_ms / 100)));
        if (is_paused_ || !owns()) {  // perhaps only for a moment: nobody else has its partitions as long as the group knows it
            if (left_ms == 0) return {};
            wait_for_news(wait_ms);
            continue;
        }
        Records records = consumer_.poll(wait_ms);
        if (!owns() && !(records.empty() && records.problems().empty())) {  // the process was stopped meanwhile, and others may have them by now
            read_again();
            continue;
        }
        look_at_problems(records);
        if (!records.empty())
            last_polled_.emplace(records[0].topic, records[0].partition.value);
        else if (!records.problems().empty())
            last_polled_.emplace(records.problems().front().topic, records.problems().front().partition.value);
        if (last_polled_ || left_ms == 0) return records;
    }
}

// Consumer::poll() returns records of one partition at a time. Looking at all of them after each would take quadratic time.
void GroupConsumer::Impl::note_dealt_with() {
    const std::optional<Place> place = std::exchange(last_polled_, std::nullopt);
    const auto entry = place ? dealt_with_.find(*place) : dealt_with_.end();
    if (entry == dealt_with_.end()) return;
    if (const auto at = consumer_.resume_point(place->first, PartitionIndex{place->second})) entry->second = {Offset{at->value}, at->last_epoch};
}

// What the last poll() returned was dealt with, and nothing after it.
void GroupConsumer::Impl::read_again() {
    std::vector<Assignment> from;
    for (const auto& [place, at] : dealt_with_) from.push_back({place.first, PartitionIndex{place.second}, StartAt::position(at)});
    (void)consumer_.assign(from);  // offsets need no answer from anybody
}

void GroupConsumer::Impl::wait_for_news(std::uint32_t timeout_ms) {
    std::unique_lock lock(mutex_);
    news_.wait_for(lock, std::chrono::milliseconds(timeout_ms));
}

void GroupConsumer::Impl::say_that_it_polls() {
    bool has_to_join = false;
    {
        const std::lock_guard lock(mutex_);
        has_to_join = session_.on_poll(session_clock_ms());
    }
    if (has_to_join) connection_.wake();
}

Records GroupConsumer::Impl::take_refusal() {
    std::unique_lock lock(mutex_);
    Status refusal = session_.take_refusal();
    lock.unlock();
    Records records;
    if (refusal.ok()) return records;
    records.problems_.push_back({std::move(refusal), {}, {}, {}, {}, true});
    connection_.wake();
    return records;
}

// Lets go of what is not its own any more, and takes over what is new.
void GroupConsumer::Impl::follow_group() {
    std::unique_lock lock(mutex_);
    const std::string member = session_.member();
    const bool has_news = session_.has_news();
    if (member == reading_as_ && !has_news && Connection::now_ms() < start_again_ms_) return;  // before the assignment is copied: it may be large
    const GroupHeartbeatResponse told = session_.told();
    lock.unlock();
    if (member != reading_as_) {  // it was put out: whoever reads now goes on from what is committed, and so will this one
        keep_committed();
        tell_what_goes({});
        begun_.clear();
        read_only({});
        reading_as_ = member;
    }
    if (!has_news && Connection::now_ms() < start_again_ms_) return;
    if (has_news) tell_what_goes(told.partitions);
    if (has_news && options_.commit_every_ms != 0) (void)commit(dealt_with_, kLastWordMs);  // the last word on what goes to others
    read_only(told.partitions);
    lock.lock();
    if (session_.member() == member) session_.acted(told.epoch);
    lock.unlock();
    connection_.wake();
}

void GroupConsumer::Impl::keep_committed() {
    const std::vector<Assignment> read = consumer_.positions();
    const std::lock_guard lock(mutex_);
    for (const auto& [topic, partition, start] : read) {
        const Place place{topic, partition.value};
        const auto owned = owned_.find(place);
        if (owned != owned_.end() && owned->second && start.topic != TopicId{}) committed_before_[place] = {*owned->second, start.topic};
    }
}

// Moves those over in which this member has committed before, unless the topic is another one of that name by now. While nobody says which it is,
// they wait: from the end of the log, say, records would be passed over.
void GroupConsumer::Impl::take_over_committed(std::vector<Assignment>& fresh, std::vector<Assignment>& found) {
    std::map<std::string, Result<TopicId>> topics;
    const auto id_of = [&](const std::string& name) -> const Result<TopicId>& {
        if (const auto known = topics.find(name); known != topics.end()) return known->second;
        const Reply reply = connection_.call_until(DescribeTopicRequest{name}, kStartMs);
        const auto* answer = std::get_if<TopicResponse>(&reply.body);
        const Status why = reply.status.ok() ? Status{ErrorCode::bad_request, "the node's description of the topic makes no sense"} : reply.status;
        return topics.emplace(name, answer != nullptr ? Result<TopicId>(answer->topic.id) : Result<TopicId>(why)).first->second;
    };
    std::erase_if(fresh, [&](const Assignment& each) {
        const Place place{each.topic, each.partition.value};
        const auto before = committed_before_.find(place);
        if (before == committed_before_.end()) return false;
        const Result<TopicId>& now = id_of(each.topic);
        if (!now.ok()) {
            start_failure_ = now.status();
            return true;
        }
        const auto& [at, topic] = before->second;
        if (*now != topic) return false;
        begun_[place] = at;
        found.push_back({each.topic, each.partition, StartAt::position(at, topic)});
        return true;
    });
}

void GroupConsumer::Impl::tell_what_goes(const std::vector<OwnedPartition>& stays) {
    if (!options_.on_taken) return;
    Positions going = positions();
    for (const OwnedPartition& each : stays) going.erase({each.topic, each.partition.value});
    if (!going.empty()) options_.on_taken(as_list(going), owns());
}

// Notes in `begun_` where it begins in those that the group has never read.
void GroupConsumer::Impl::read_only(const std::vector<OwnedPartition>& partitions) {
    const Positions before = positions();
    std::vector<Assignment> known, fresh;
    std::map<Place, std::optional<ReadPosition>> owned;
    std::unique_lock lock(mutex_);  // a commit may be answered meanwhile
    for (const OwnedPartition& each : partitions) {
        const Place place{each.topic, each.partition.value};
        const auto position = before.find(place);
        const auto so_far = owned_.find(place);
        owned[place] = so_far != owned_.end() ? so_far->second : each.committed;
        if (position != before.end() || each.committed)
            known.push_back({each.topic, each.partition, StartAt::position(position != before.end() ? position->second : *each.committed)});
        else
            fresh.push_back({each.topic, each.partition, options_.fresh});
    }
    lock.unlock();
    const std::size_t began = known.size();
    find_starts(std::move(fresh), known);
    // To assign them drops what was fetched ahead, so not without need.
    const bool is_same = known.size() == began && known.size() == before.size() && owned.size() == owned_.size() &&
                         std::all_of(known.begin(), known.end(), [&](const Assignment& each) { return before.contains({each.topic, each.partition.value}); });
    if (!is_same || has_stopped_) (void)consumer_.assign(known);  // offsets need no answer from anybody
    has_stopped_ = false;
    lock.lock();
    owned_ = std::move(owned);
    std::erase_if(gone_back_, [this](const Place& place) { return !owned_.contains(place); });
    lock.unlock();
    dealt_with_ = positions();
}

// Adds those of which the mesh can say where they begin.
void GroupConsumer::Impl::find_starts(std::vector<Assignment> fresh, std::vector<Assignment>& found) {
    start_failure_ = {};
    take_over_committed(fresh, found);
    const auto starts = fresh.empty() ? std::vector<Result<Offset>>() : start_offsets(connection_, fresh, kStartMs);
    for (std::size_t i = 0; i < starts.size(); ++i) {
        if (!starts[i].ok()) {
            start_failure_ = starts[i].status();
            continue;
        }
        found.push_back({fresh[i].topic, fresh[i].partition, StartAt::offset(*starts[i])});
        begun_[{fresh[i].topic, fresh[i].partition.value}] = {*starts[i]};
    }
    start_pause_ms_ = start_failure_.ok() ? 0 : std::clamp(2 * start_pause_ms_, kStartMs, kLongestStartPauseMs);
    start_again_ms_ = start_failure_.ok() ? kNever : Connection::now_ms() + start_pause_ms_;
}

// Whoever comes next begins there too, even if this member never commits: another look for the end would pass over what came meanwhile.
void GroupConsumer::Impl::commit_beginnings() {
    if (begun_.empty() || Connection::now_ms() < commit_begun_ms_) return;
    if (commit(begun_, kStartMs).ok()) begun_.clear();
    commit_begun_ms_ = Connection::now_ms() + kStartMs;
}

// What is damaged may be mended, by a replica that comes back or by a user, and a permission may be granted: it is tried again.
void GroupConsumer::Impl::look_at_problems(const Records& records) {
    for (const ConsumerProblem& each : records.problems()) {
        if (each.has_gone_back()) go_back({each.topic, each.partition.value}, each.to);
        const ErrorCode code = each.status.code;
        if (!each.stopped || (code != ErrorCode::damaged && code != ErrorCode::corrupt_batch && code != ErrorCode::not_authorized)) continue;
        has_stopped_ = true;
        if (code == ErrorCode::not_authorized) start_failure_ = each.status;  // for trouble(), until the next attempt
        start_again_ms_ = std::min(start_again_ms_, Connection::now_ms() + kLongestStartPauseMs);
    }
}

void GroupConsumer::Impl::go_back(const Place& place, Offset to) {
    begun_[place] = {to};
    commit_begun_ms_ = 0;
    const std::lock_guard lock(mutex_);
    const auto owned = owned_.find(place);
    if (owned == owned_.end()) return;
    owned->second.reset();
    gone_back_.insert(place);
}

Positions GroupConsumer::Impl::positions() const {
    Positions out;
    const std::vector<Assignment> read = consumer_.positions();
    const std::lock_guard lock(mutex_);
    for (const auto& [topic, partition, start] : read)
        if (const Place place{topic, partition.value}; owned_.contains(place)) out[place] = {Offset{start.value}, start.last_epoch};
    return out;
}

Result<Positions> GroupConsumer::Impl::own_positions_up_to(const std::vector<GroupPosition>& next) const {
    const Positions own = positions();
    Positions offsets;
    for (const GroupPosition& each : next) {
        const Place place{each.topic, each.partition.value};
        const auto position = own.find(place);
        if (position == own.end())
            return Status{ErrorCode::not_assigned,
                          "partition " + std::to_string(each.partition.value) + " of topic '" + each.topic + "' is not this member's"};
        offsets[place] = each.next < position->second.next ? ReadPosition{each.next} : position->second;
    }
    return offsets;
}

bool GroupConsumer::Impl::is_member() const {
    const std::lock_guard lock(mutex_);
    return session_.told().epoch != 0 && !session_.has_news() && session_.member() == reading_as_ && start_failure_.ok();
}

Status GroupConsumer::Impl::trouble() const {
    const std::lock_guard lock(mutex_);
    if (!session_.failure().ok()) return session_.failure();
    if (!start_failure_.ok()) return start_failure_;
    if (!commit_failure_.ok()) return commit_failure_;
    return missing_topic_.ok() ? consumer_.trouble().status : missing_topic_;
}

// --- Committing ---

GroupConsumer::Impl::Commit GroupConsumer::Impl::make_commit(Positions next) const {
    Commit commit;
    commit.next = std::move(next);
    commit.request.group = group_;
    commit.request.member = reading_as_;
    const std::lock_guard lock(mutex_);
    commit.request.epoch = session_.acted_on();
    commit.gone_back = gone_back_;
    std::erase_if(commit.next, [this](const auto& each) {
        const auto owned = owned_.find(each.first);
        return owned == owned_.end() || (owned->second && each.second.next <= owned->second->next);
    });
    keep_next(commit.next, offsets_per_commit(), committed_last_);
    for (const auto& [place, at] : commit.next) {
        commit.request.offsets.push_back({place.first, PartitionIndex{place.second}, at.next, at.last_epoch});
        commit.request.rewind = commit.request.rewind || gone_back_.contains(place);
    }
    return commit;
}

std::size_t GroupConsumer::Impl::offsets_per_commit() const {
    std::size_t most = limits::kMaxCommittedAtOnce;
    for (const std::string& topic : topics_) most = std::min(most, most_offsets_per_commit(topic));
    return most;
}

void GroupConsumer::Impl::on_committed(const Commit& commit, const Status& status) {
    const std::lock_guard lock(mutex_);
    // Others have these partitions now: that is no trouble.
    const bool is_too_late = status.code == ErrorCode::unknown_member || status.code == ErrorCode::not_assigned;
    commit_failure_ = is_too_late ? Status{} : status;
    if (!status.ok()) return;
    for (const auto& [place, at] : commit.next) {
        const auto owned = owned_.find(place);
        if (owned == owned_.end() || (owned->second && at.next <= owned->second->next)) continue;
        if (gone_back_.contains(place) && !commit.gone_back.contains(place)) continue;  // it has gone back since
        gone_back_.erase(place);
        owned->second = at;
    }
}

Status GroupConsumer::Impl::commit(const Positions& next, std::uint32_t timeout_ms) {
    for (std::size_t requests = 0; requests < next.size() / offsets_per_commit() + 2; ++requests) {
        const Commit commit = make_commit(next);
        if (commit.request.offsets.empty()) break;
        const Reply reply = connection_.call_until(commit.request, timeout_ms);
        on_committed(commit, reply.status);
        if (!reply.status.ok()) return reply.status;
    }
    return {};
}

// Beside the application's work. If it fails, the next one covers it.
void GroupConsumer::Impl::commit_now_and_then() {
    const std::uint64_t now_ms = Connection::now_ms();
    if (options_.commit_every_ms == 0 || now_ms < next_commit_ms_) return;
    next_commit_ms_ = now_ms + options_.commit_every_ms;
    commit_in_background(dealt_with_);
}

void GroupConsumer::Impl::commit_in_background(const Positions& next) {
    const auto commit = std::make_shared<const Commit>(make_commit(next));
    {
        const std::lock_guard lock(mutex_);
        if (commit->request.offsets.empty() || std::exchange(is_committing_, true)) return;
    }
    connection_.send(commit->request, {}, 0, [this, commit](Reply& reply) {
        on_committed(*commit, reply.status);
        const std::lock_guard lock(mutex_);
        is_committing_ = false;
    });
}

// --- The front ---

GroupConsumer::GroupConsumer(ConnectOptions connect, std::string group, std::vector<std::string> topics, GroupOptions options)
    : impl_(std::make_unique<Impl>(std::move(connect), std::move(group), std::move(topics), std::move(options))) {}
GroupConsumer::~GroupConsumer() = default;

Records GroupConsumer::poll(std::uint32_t timeout_ms) { return impl_->poll(timeout_ms); }
Status GroupConsumer::commit(std::uint32_t timeout_ms) { return impl_->commit(impl_->positions(), timeout_ms); }
Status GroupConsumer::commit(const std::vector<GroupPosition>& next, std::uint32_t timeout_ms) {
    const auto offsets = impl_->own_positions_up_to(next);
    return offsets.ok() ? impl_->commit(*offsets, timeout_ms) : offsets.status();
}
Status GroupConsumer::commit_async(const std::vector<GroupPosition>& next) {
    const auto offsets = impl_->own_positions_up_to(next);
    if (!offsets.ok()) return offsets.status();
    impl_->commit_in_background(*offsets);
    return {};
}
void GroupConsumer::pause() { impl_->set_paused(true); }
void GroupConsumer::resume() { impl_->set_paused(false); }
std::vector<GroupPosition> GroupConsumer::positions() const { return as_list(impl_->positions()); }
bool GroupConsumer::is_member() const { return impl_->is_member(); }
Status GroupConsumer::trouble() const { return impl_->trouble(); }

}  // namespace sedge
