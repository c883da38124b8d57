// Records that a consumer group gives to this member. What the reader of standard output has finished is committed, and nothing else.
#include <algorithm>
#include <optional>
#include <utility>

#include "client/admin.h"
#include "client/cli/clocks.h"
#include "client/cli/commands/consume_source.h"
#include "client/cli/commands/group_plan.h"
#include "client/cli/commands/stop_points.h"
#include "client/consume/member_errors.h"
#include "client/group_consumer.h"
#include "client/net/connection.h"
#include "schema/topics/log_position.h"
#include "schema/topics/topic_pattern.h"

namespace sedge::cli {
namespace {

constexpr std::uint32_t kCommitEveryMs = 1'000;   // others may wait for this member to get to the end
constexpr std::uint64_t kAskGroupEveryMs = 300;
constexpr std::uint32_t kAskGroupMs = 1'000;      // no longer: poll() is to be called, and signals to be seen
constexpr std::uint64_t kLookForTopicEveryMs = 2'000;
constexpr std::uint32_t kCommitBesideMs = 1'000;  // where another try follows, or hope is small
constexpr std::uint32_t kHandOverCommitMs = 2'000;

Place place_of(const GroupPosition& position) { return {position.topic, position.partition.value}; }

class GroupSource final : public RecordSource {
  public:
    GroupSource(const Context& context, MemberOptions options)
        : context_(context), topics_(std::move(options.topics)), group_(std::move(options.group)), may_move_ends_(options.may_move_ends),
          sync_output_(std::move(options.sync_output)), options_(std::move(options.membership)), admin_(context.connect_options(), std::min(context.timeout_ms, kAskGroupMs)) {
        options_.fresh = options.start;
        must_ask_ends_again_ = may_move_ends_ && options.start.kind == StartAt::Kind::before_end;
        options_.commit_every_ms = 0;  // the library would commit what only lies in the pipe
        options_.on_taken = [this, on_taken = std::move(options.on_taken)](const std::vector<GroupPosition>& taken, bool still_own) {
            std::set<Place> places;
            for (const GroupPosition& each : taken) places.insert(place_of(each));
            on_taken(places, still_own);
            if (still_own) (void)commit(kHandOverCommitMs);
            // Whoever has them next may go elsewhere, and this member may get them back.
            for (const Place& place : places) read_.erase(place);
            for (const Place& place : places) polled_.erase(place);
        };
        options_.consumer = std::move(options.consumer);
    }

    Status begin(const std::vector<Place>&) override { return {}; }  // which ones, the group says

    Records poll(std::uint32_t timeout_ms) override {
        if (!consumer_) consumer_.emplace(context_.connect_options(), group_, topics_, options_);
        commit_regularly();
        Records records = consumer_->poll(timeout_ms);
        note_polled(records);
        const bool was_held = is_held();
        trouble_ = consumer_->trouble();
        if (trouble_.ok() || !records.empty() || is_held() != was_held)  // what keeps one partition does not keep the others
            trouble_since_ms_.reset();
        else if (!trouble_since_ms_)
            trouble_since_ms_ = monotonic_ms();
        if (records.empty()) look_for_topic();
        return records;
    }

    void keep_alive() override {
        if (!consumer_) return;
        commit_regularly();
        consumer_->pause();
        (void)consumer_->poll(0);
        consumer_->resume();
    }

    bool has_more() const override { return false; }  // the queued output must hold one partition, so that it can be dropped when that one is taken

    bool expects_records(const Ends& ends) const override {
        if (!consumer_ || !consumer_->is_member()) return true;
        const std::vector<GroupPosition> own = positions();
        return std::any_of(own.begin(), own.end(), [&](const GroupPosition& each) {
            const auto end = ends.find(place_of(each));
            return end != ends.end() && each.next < end->second;
        });
    }

    // The rest is for other members, or will be this one's when they have let go of it.
    void remove_reached(Ends& ends) override {
        const bool had_work = has_work_;
        described_.clear();
        group_now_.reset();
        remove_own(ends);
        if (had_work || has_work_) others_moved_ms_ = monotonic_ms();
        if (!has_work_ && !ends.empty() && monotonic_ms() >= ask_group_ms_) remove_others(ends);
    }

    bool waits_for_others() const override { return !has_work_; }

    Trouble trouble(const Ends& ends) const override {
        if (!topic_gone_.ok()) return {topic_gone_, 0, Hope::none};
        if (trouble_since_ms_) return {trouble_, monotonic_ms() - *trouble_since_ms_, ends_membership(trouble_.code) ? Hope::none : Hope::for_a_while};
        if (ends.empty() || has_work_) return {};
        if (!others_unknown_.ok()) return {others_unknown_, monotonic_ms() - others_unknown_ms_, Hope::for_a_while};
        // If it has died, this one is given its partitions when its session has ended.
        return {{ErrorCode::timed_out, "another member of group " + group_ + " has partition " + std::to_string(ends.begin()->first.second) + " of " + ends.begin()->first.first +
                                           " and has not read it to its end; see `sedge group describe " + group_ + "`"},
                monotonic_ms() - others_moved_ms_, Hope::lasting};
    }

    void on_read(const Offsets& read) override {
        for (const auto& [place, next] : read) read_[place] = next;
    }

    void on_log_replaced(const Place& place) override {
        read_.erase(place);
        must_ask_ends_again_ = may_move_ends_;
    }

    Status commit_read() override { return commit(trouble_.ok() || is_held() ? context_.timeout_ms : kCommitBesideMs); }

  private:
    bool is_held() const { return trouble_.code == ErrorCode::transaction_pending; }

    void note_polled(const Records& records) {
        for (const ConsumerProblem& each : records.problems())
            if (!each.stopped) polled_[{each.topic, each.partition.value}] = each.to;
        if (records.empty()) return;
        Offset& end = polled_[{std::string(records[0].topic), records[0].partition.value}];
        end = std::max(end, records[records.size() - 1].offset + 1);
    }

    void remove_own(Ends& ends) {
        has_work_ = false;
        const std::vector<GroupPosition> own = positions();
        if (!own.empty() && must_ask_ends_again_) must_ask_ends_again_ = !move_to_now(ends);
        for (const GroupPosition& each : own) {
            const auto end = ends.find(place_of(each));
            if (end == ends.end()) continue;
            if (is_reached(end->first, each.next, end->second))
                ends.erase(end);
            else
                has_work_ = true;
        }
    }

    // What others have read shows in what they have committed.
    void remove_others(Ends& ends) {
        (void)commit(kCommitBesideMs);  // they wait for this member as it waits for them
        const auto group = admin_.describe_group(group_);
        ask_group_ms_ = monotonic_ms() + kAskGroupEveryMs;
        const bool was_known = others_unknown_.ok();
        others_unknown_ = group.ok() || group.status().code == ErrorCode::unknown_group ? Status{} : group.status();
        if (was_known) others_unknown_ms_ = monotonic_ms();
        if (!group.ok()) return;
        Offsets offsets;
        for (const CommittedOffset& each : group->offsets)
            if (std::ranges::any_of(topics_, [&](const std::string& text) { return subscription_matches(text, each.topic); }))
                offsets[{each.topic, each.partition.value}] = each.offset;
        if (std::exchange(committed_, offsets) != offsets) others_moved_ms_ = monotonic_ms();
        std::erase_if(ends, [&](const auto& entry) {
            const auto offset = offsets.find(entry.first);
            return offset != offsets.end() && is_reached(entry.first, offset->second, entry.second);
        });
    }

    // Beyond the end is who went on reading; or who read a log that another one has replaced, and now has to begin with that.
    bool is_reached(const Place& place, Offset next, Offset end) {
        if (next < end || read_.contains(place)) return next >= end;
        const auto& [topic, partition] = place;
        if (!described_.contains(topic)) described_.emplace(topic, admin_.describe_topic(topic));
        const Result<TopicInfo>& now = described_.at(topic);
        if (!now.ok() || partition >= now->partitions.size()) return next == end;
        return (next == end || next <= now->partitions[partition].end) && !is_of_lost_log(place, next, now->partitions[partition].epoch);
    }

    // The log that has replaced the one of the group's commit may have grown to the same length.
    bool is_of_lost_log(const Place& place, Offset next, Epoch present) {
        if (!group_now_) group_now_ = admin_.describe_group(group_);
        if (!group_now_->ok()) return false;
        const auto& offsets = (*group_now_)->offsets;
        const auto commit = std::ranges::find_if(offsets, [&](const CommittedOffset& each) {
            return each.partition.value == place.second && each.topic == place.first;
        });
        if (commit == offsets.end() || commit->offset != next || commit->last_epoch == Epoch{} || commit->last_epoch == present) return false;
        FetchRequest check{commit->topic, commit->partition, next, 1, 0, false, false, Isolation::uncommitted};
        LogPosition({next, commit->last_epoch}).name_in(check);
        if (!checks_) checks_.emplace(context_.connect_options());
        return checks_->call(check, kAskGroupMs).status.code == ErrorCode::log_changed;
    }

    std::vector<GroupPosition> positions() const { return consumer_ ? consumer_->positions() : std::vector<GroupPosition>(); }

    std::vector<GroupPosition> own_read() const {
        std::vector<GroupPosition> read;
        for (const GroupPosition& each : positions()) {
            const auto next = read_.find(place_of(each));
            const auto polled = polled_.find(place_of(each));
            // Between the last polled record and the position lie only markers and other offsets without a record.
            if (polled == polled_.end() || (next != read_.end() && next->second >= polled->second))
                read.push_back(each);
            else if (next != read_.end())
                read.push_back({each.topic, each.partition, next->second});
        }
        return read;
    }

    Status commit(std::uint32_t timeout_ms) {
        const std::vector<GroupPosition> read = own_read();
        if (read.empty()) return {};
        return sync_output_() ? consumer_->commit(read, timeout_ms) : Status{ErrorCode::storage_failed, "the output file could not be synced"};
    }

    void commit_regularly() {
        if (monotonic_ms() < commit_ms_) return;
        if (sync_output_()) (void)consumer_->commit_async(own_read());
        commit_ms_ = monotonic_ms() + kCommitEveryMs;
    }

    // "The last 10" were counted when the group gave this member its partitions: the ends may have moved on by more until then.
    bool move_to_now(Ends& ends) {
        std::vector<Place> places;
        for (const auto& entry : ends) places.push_back(entry.first);
        auto now = offsets_in(admin_, places, StartAt::end(), Isolation::uncommitted);
        if (now.ok()) ends = std::move(*now);
        return now.ok();
    }

    // Whoever has no partitions hears nothing of it when the topic is deleted.
    void look_for_topic() {
        if (monotonic_ms() < look_for_topic_ms_ || has_topic_pattern(topics_)) return;
        const auto topics = positions().empty() ? admin_.describe_topics(topics_) : std::vector<Result<TopicInfo>>();
        look_for_topic_ms_ = monotonic_ms() + kLookForTopicEveryMs;
        const auto is_gone = [](const auto& topic) { return !topic.ok() && topic.status().code == ErrorCode::unknown_topic; };
        if (!topics.empty() && std::all_of(topics.begin(), topics.end(), is_gone)) topic_gone_ = topics.front().status();
    }

    const Context& context_;
    const std::vector<std::string> topics_;
    const std::string group_;
    const bool may_move_ends_;
    const std::function<bool()> sync_output_;
    GroupOptions options_;
    Admin admin_;
    std::optional<GroupConsumer> consumer_;
    Offsets read_;                               // the next offset after what the reader of standard output has finished
    Offsets polled_;                             // the same after the records and gaps that poll() has returned
    Offsets committed_;                          // by all members, when they were last asked for
    std::map<std::string, Result<TopicInfo>> described_;  // during one remove_reached()
    std::optional<Result<DescribeGroupResponse>> group_now_;  // likewise
    std::optional<Connection> checks_;
    std::uint64_t commit_ms_ = 0;
    Status trouble_;                             // at the last poll()
    std::optional<std::uint64_t> trouble_since_ms_;
    Status others_unknown_;                      // why nobody said how far they are, and since when
    std::uint64_t others_unknown_ms_ = 0;
    std::uint64_t others_moved_ms_ = monotonic_ms();   // when another member was seen to have committed more
    std::uint64_t ask_group_ms_ = 0;
    std::uint64_t look_for_topic_ms_ = monotonic_ms() + kLookForTopicEveryMs;
    Status topic_gone_;
    bool must_ask_ends_again_ = false;
    bool has_work_ = false;                      // there is something before the ends that is this member's to read
};

}  // namespace

std::unique_ptr<RecordSource> read_as_member(const Context& context, MemberOptions options) {
    return std::make_unique<GroupSource>(context, std::move(options));
}

}  // namespace sedge::cli
