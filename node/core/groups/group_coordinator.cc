#include "node/core/groups/group_coordinator.h"

#include <set>

namespace sedge::node {
namespace {

constexpr std::size_t kOffsetsPerRecord = 1'000;  // of a snapshot
constexpr std::size_t kLeastPartitionBytes = 20;  // of a record, for each partition that it shares out
constexpr std::size_t kSharedPerTick = 20'000;    // partitions, which take some 50 ms; then others have their turn
// A new coordinator may hear of a topic later than of what was committed there: by then it knows which ones are deleted.
constexpr std::uint64_t kHearOfTopicsMs = 60'000;
// A member has let go of partitions, and there was no time or room to note that: it says so again after this time, since others wait for them.
constexpr std::uint32_t kSayAgainMs = 100;

Status unknown_group(std::string_view name) { return {ErrorCode::unknown_group, "there is no group '" + std::string(name) + "'"}; }

Status unknown_member(std::string_view group) {
    return {ErrorCode::unknown_member, "group '" + std::string(group) + "' does not know this member any more: it owns nothing, and may join anew"};
}

Status too_much(std::string_view what) {
    return {ErrorCode::busy, "the consumer groups have too many " + std::string(what) + "; delete groups that nobody needs"};
}

Status in_use(std::string_view name) {
    return {ErrorCode::group_in_use, "group '" + std::string(name) + "' has members that are reading; stop them first"};
}

std::size_t room_taken_by(const GroupMembers& members) {
    std::size_t room = 0;
    for (const auto& [id, member] : members.by_id) room += member.topics.size() + member.assigned.size() + member.letting_go.size();
    return room;
}

std::vector<std::string> sorted(const std::vector<std::string_view>& topics) {
    const std::set<std::string_view> unique(topics.begin(), topics.end());
    return {unique.begin(), unique.end()};
}

}  // namespace

void GroupCoordinator::begin(std::uint64_t now_ms) {
    last_tick_ms_ = now_ms;
    forget_ms_ = now_ms + kHearOfTopicsMs;
    wake_at(forget_ms_);
    for (const auto& [name, group] : groups_) {
        committed_ += group.committed.size();
        if (!group.members.by_id.empty()) room_taken_in_all_ += room_taken_[name] = room_taken_by(group.members);
        for (const auto& [id, member] : group.members.by_id) {
            sessions_[{name, id}].ends_ms = now_ms + member.session_ms;
            wake_at(now_ms + member.session_ms);
        }
    }
}

GroupCoordinator::Output GroupCoordinator::on_request(std::uint64_t now_ms, Asker from, const RequestBody& request, GroupRoom room) {
    room_ = std::move(room);
    Status status;
    if (const auto* heartbeat_request = std::get_if<GroupHeartbeatRequest>(&request))
        status = heartbeat(now_ms, from, *heartbeat_request);
    else if (const auto* commit_request = std::get_if<CommitOffsetsRequest>(&request))
        status = commit(from, *commit_request);
    else if (const auto* describe_request = std::get_if<DescribeGroupRequest>(&request))
        status = describe(from, *describe_request);
    else if (const auto* delete_request = std::get_if<DeleteGroupRequest>(&request))
        status = remove(from, *delete_request);
    else
        list(from);
    if (!status.ok()) out_.replies.push_back({std::move(from), ErrorResponse{std::move(status), {}, {}, {}}});
    return std::exchange(out_, {});
}

// --- Members ---

Status GroupCoordinator::heartbeat(std::uint64_t now_ms, const Asker& from, const GroupHeartbeatRequest& request) {
    if (request.member.empty()) return {ErrorCode::bad_request, "field 'member' is empty: a member draws a name for itself when it joins"};
    if (request.leave) return leave(now_ms, from, request);
    const std::string name(request.group);
    auto group = groups_.find(name);
    const GroupMember* known = nullptr;
    if (group != groups_.end())
        if (const auto found = group->second.members.by_id.find(request.member); found != group->second.members.by_id.end()) known = &found->second;
    if (known == nullptr ? request.epoch != 0 : request.epoch > known->epoch) return unknown_member(name);
    if (known == nullptr) {
        wake_at(now_ms);  // then more may join
        if (Status status = join(name, request); !status.ok()) return status;
    } else if (request.epoch == known->epoch && !known->letting_go.empty() && shared_since_tick_ < kSharedPerTick) {
        wake_at(now_ms);
        GroupMembers members = group->second.members;
        members.by_id.find(request.member)->second.letting_go.clear();
        (void)change_members(name, std::move(members));  // if it cannot be stored now, the member will say so again
    }

    group = groups_.find(name);
    const GroupMember& member = group->second.members.by_id.find(request.member)->second;
    Session& session = sessions_[{name, std::string(request.member)}];
    session.ends_ms = now_ms + member.session_ms;
    wake_at(session.ends_ms);
    // Only the newest request of a member is worth waiting for.
    if (session.waiting) out_.replies.push_back({std::exchange(session.waiting, std::nullopt)->from, told(group->second, member)});
    // A node that sent this on knows only the session that it names, and gives up soon after a third of that.
    std::uint32_t wait_ms = std::min(request.max_wait_ms, longest_wait_ms(std::min(member.session_ms, request.session_ms)));
    if (!member.letting_go.empty()) wait_ms = std::min(wait_ms, kSayAgainMs);
    if (request.epoch != member.epoch || wait_ms == 0) {
        out_.replies.push_back({from, told(group->second, member)});
        return {};
    }
    session.waiting = Waiting{from, now_ms + wait_ms, member.epoch};
    wake_at(session.waiting->until_ms);
    return {};
}

// What it reads, and how long it may be silent, stays as it is now: a late copy of this request must not change it back.
Status GroupCoordinator::join(const std::string& name, const GroupHeartbeatRequest& request) {
    if (!request.topics || request.topics->empty()) return {ErrorCode::bad_request, "who joins a group names the 'topics' that it wants to read"};
    for (const std::string_view topic : *request.topics)
        if (Status status = check_topic_name(topic); !status.ok()) return status;
    if (shared_since_tick_ >= kSharedPerTick) return {ErrorCode::busy, "too many members join at once; try again"};
    const auto group = groups_.find(name);
    if (group == groups_.end() && groups_.size() >= limits_.groups) return too_much("groups");
    if (sessions_.size() >= limits_.members) return too_much("members");
    GroupMembers members = group == groups_.end() ? GroupMembers{} : group->second.members;
    if (members.by_id.size() >= limits::kMaxGroupMembers)
        return {ErrorCode::busy, "group '" + name + "' has " + std::to_string(limits::kMaxGroupMembers) + " members already"};
    GroupMember member;
    member.session_ms = request.session_ms;
    member.topics = sorted(*request.topics);
    members.by_id.emplace(request.member, std::move(member));
    return change_members(name, std::move(members));
}

Status GroupCoordinator::leave(std::uint64_t now_ms, const Asker& from, const GroupHeartbeatRequest& request) {
    const std::string name(request.group);
    const auto session = sessions_.find({name, std::string(request.member)});
    if (session != sessions_.end()) {
        const bool is_later = shared_since_tick_ >= kSharedPerTick;  // the next tick puts out all of these together
        GroupMembers members = groups_.find(name)->second.members;
        members.by_id.erase(members.by_id.find(request.member));
        if (Status status = is_later ? Status() : change_members(name, std::move(members)); !status.ok()) return status;
        if (session->second.waiting) out_.replies.push_back({std::exchange(session->second.waiting, std::nullopt)->from, GroupHeartbeatResponse{}});
        session->second.ends_ms = now_ms;
        if (is_later)
            wake_at(now_ms);
        else
            sessions_.erase(session);
    }
    out_.replies.push_back({from, GroupHeartbeatResponse{}});
    return {};
}

std::size_t GroupCoordinator::room_wanted(const GroupMembers& members) const {
    std::set<std::string_view> topics;
    std::size_t room = 0;
    for (const auto& [id, member] : members.by_id) {
        topics.insert(member.topics.begin(), member.topics.end());
        room += member.topics.size();
    }
    for (const std::string_view topic : topics)
        if (const auto found = find_topic(topic)) room += found->partitions;
    return room;
}

bool GroupCoordinator::has_room_for(const GroupMembers& members, const std::string& name) const {
    const auto before = room_taken_.find(name);
    const std::size_t own = before == room_taken_.end() ? 0 : before->second;
    const std::size_t wanted = room_wanted(members);
    return wanted <= own || room_taken_in_all_ - own + wanted <= limits_.partitions;
}

std::optional<Buffer> GroupCoordinator::share(GroupMembers members, const FindPartitions& find, bool wants_more) const {
    share_out(members, find);
    Buffer value = encode_members_record(members);
    const std::size_t bytes = wants_more ? largest_members_record(std::move(members)) : value.size();
    return bytes <= limits_.record_bytes ? std::optional(std::move(value)) : std::nullopt;
}

std::optional<Buffer> GroupCoordinator::share_all(const std::string& name, const GroupMembers& members) const {
    if (!has_room_for(members, name)) return std::nullopt;
    return share(members, [this](std::string_view topic) { return find_topic(topic); }, true);
}

// Where there is no room for a new topic, its readers go on with the others.
std::optional<Buffer> GroupCoordinator::share_what_it_has(const std::string& name, const GroupMembers& members) {
    is_short_of_room_ = true;
    std::set<TopicId> known;
    for (const auto& [id, member] : groups_.find(name)->second.members.by_id)
        for (const GroupMember::Partitions* held : {&member.assigned, &member.letting_go})
            for (const auto& [partition, since] : *held) known.insert(partition.topic);
    return share(members, [&](std::string_view topic) {
        const auto found = find_topic(topic);
        return found && known.contains(found->topic) ? found : std::nullopt;
    }, false);
}

Status GroupCoordinator::change_members(const std::string& name, GroupMembers members) {
    // What cannot fit is not even tried: it would be again and again.
    if (!room_.has_all() && room_wanted(members) > room_.record_bytes / kLeastPartitionBytes) return room_.refusal;
    shared_since_tick_ += room_wanted(members);
    std::optional<Buffer> shared = share_all(name, members);
    if (!shared) {
        const auto group = groups_.find(name);
        Buffer as_asked = encode_members_record(members);
        const bool gives_back = group != groups_.end() && as_asked.size() <= encode_members_record(group->second.members).size();
        if (!gives_back) return too_much("partitions");
        shared = share_what_it_has(name, members);
        if (!shared) shared = std::move(as_asked);
    }
    if (shared->size() > room_.record_bytes) return room_.refusal;
    store_members(name, std::move(*shared));
    return {};
}

void GroupCoordinator::store_members(const std::string& name, Buffer value) {
    apply_group_record(groups_, name, value);
    out_.records.push_back({name, std::move(value)});
    const auto group = groups_.find(name);
    std::size_t& room = room_taken_[name];
    const std::size_t before = std::exchange(room, group == groups_.end() ? 0 : room_taken_by(group->second.members));
    room_taken_in_all_ = room_taken_in_all_ - before + room;
    if (room < before && is_short_of_room_) is_to_share_again_ = true;  // others may get what they could not have before
    if (room == 0) room_taken_.erase(name);
    answer_waiting(name);
}

// Those who are to be told something else than they know.
void GroupCoordinator::answer_waiting(const std::string& name) {
    const auto group = groups_.find(name);
    if (group == groups_.end()) return;
    for (auto session = sessions_.lower_bound({name, {}}); session != sessions_.end() && session->first.first == name; ++session) {
        const auto member = group->second.members.by_id.find(session->first.second);
        const auto& waiting = session->second.waiting;
        if (!waiting || member == group->second.members.by_id.end() || waiting->epoch == member->second.epoch) continue;
        out_.replies.push_back({std::exchange(session->second.waiting, std::nullopt)->from, told(group->second, member->second)});
    }
}

GroupHeartbeatResponse GroupCoordinator::told(const ConsumerGroup& group, const GroupMember& member) const {
    GroupHeartbeatResponse response{member.epoch, {}};
    for (const auto& [id, since] : member.assigned) {
        std::string topic = name_of(id);
        if (topic.empty()) continue;  // it has just been deleted: the next tick takes it back
        response.partitions.push_back({std::move(topic), id.partition, group.resume_position(id)});
    }
    return response;
}

std::vector<GroupCoordinator::Asker> GroupCoordinator::take_waiting() {
    std::vector<Asker> askers;
    for (auto& [key, session] : sessions_)
        if (session.waiting) askers.push_back(std::exchange(session.waiting, std::nullopt)->from);
    return askers;
}

GroupHeartbeatResponse GroupCoordinator::assignment_of(std::string_view group, std::string_view member) const {
    const auto found = groups_.find(group);
    if (found == groups_.end()) return {};
    const auto known = found->second.members.by_id.find(member);
    return known == found->second.members.by_id.end() ? GroupHeartbeatResponse{} : told(found->second, known->second);
}

std::vector<std::pair<GroupCoordinator::Asker, Status>> GroupCoordinator::reject_waiting(const WaitingCheck& check) {
    std::vector<std::pair<Asker, Status>> rejected;
    for (auto& [key, session] : sessions_) {
        if (!session.waiting) continue;
        const ConsumerGroup& group = groups_.find(key.first)->second;
        Status status = check(session.waiting->from, key.first, told(group, group.members.by_id.find(key.second)->second));
        if (!status.ok()) rejected.emplace_back(std::exchange(session.waiting, std::nullopt)->from, std::move(status));
    }
    return rejected;
}

// --- Offsets ---

Status GroupCoordinator::commit(const Asker& from, const CommitOffsetsRequest& request) {
    const auto found = groups_.find(request.group);
    static const ConsumerGroup kNoGroup;
    const ConsumerGroup& group = found == groups_.end() ? kNoGroup : found->second;
    const auto member = group.members.by_id.find(request.member);
    const bool is_member = member != group.members.by_id.end();
    if (!request.member.empty() && !is_member) return unknown_member(request.group);
    if (request.member.empty() && !group.members.by_id.empty()) return in_use(request.group);

    std::map<PartitionId, ReadPosition> changes;
    PartitionCounts first_partitions;  // stored with the first commit in each topic
    std::size_t more = 0;
    for (const GroupOffset& each : request.offsets) {
        const auto topic = find_topic(each.topic);
        const PartitionId id{topic ? topic->topic : TopicId{}, each.partition};
        if (is_member && !member->second.may_commit(id, request.epoch))
            return {ErrorCode::not_assigned, "partition " + std::to_string(each.partition.value) + " of topic '" + std::string(excerpt(each.topic)) +
                                                 "' is not this member's; nothing was committed"};
        if (!topic) return {ErrorCode::unknown_topic, "there is no topic '" + std::string(excerpt(each.topic)) + "'"};
        if (each.partition.value >= topic->partitions)
            return {ErrorCode::unknown_partition,
                    "topic '" + std::string(each.topic) + "' has partitions 0 to " + std::to_string(topic->partitions - 1)};
        const auto known = group.committed.find(id);
        const bool is_first = known == group.committed.end();
        const ReadPosition position{each.offset, each.last_epoch};
        if (!is_first && (request.rewind ? known->second == position : known->second.next >= position.next)) continue;
        const auto [change, is_new] = changes.try_emplace(id, position);
        if (position.next > change->second.next) change->second = position;  // a partition may be named twice
        if (is_first && is_new) ++more;
        if (!is_first || group.has_commits_in(id.topic)) continue;
        const auto noted = group.first_partitions.find(id.topic);
        first_partitions[id.topic] = noted != group.first_partitions.end() ? noted->second : topic->partitions;
    }
    if (!changes.empty()) {
        if (found == groups_.end() && groups_.size() >= limits_.groups) return too_much("groups");
        if (more > 0 && committed_ + more > limits_.offsets) return too_much("committed offsets");
        const std::size_t before = group.committed.size();
        Buffer value = encode_offsets_record(std::vector<std::pair<PartitionId, ReadPosition>>(changes.begin(), changes.end()), first_partitions);
        if (value.size() > room_.record_bytes) return room_.refusal;
        apply_group_record(groups_, request.group, value);
        committed_ += groups_.find(request.group)->second.committed.size() - before;
        out_.records.push_back({std::string(request.group), std::move(value)});
    }
    out_.replies.push_back({from, CommitOffsetsResponse{}});
    return {};
}

// --- For people ---

void GroupCoordinator::list(const Asker& from) {
    ListGroupsResponse response;
    for (const auto& [name, group] : groups_) response.groups.push_back({name, static_cast<std::uint32_t>(group.members.by_id.size())});
    out_.replies.push_back({from, std::move(response)});
}

Status GroupCoordinator::describe(const Asker& from, const DescribeGroupRequest& request) {
    const auto group = groups_.find(request.group);
    if (group == groups_.end()) return unknown_group(request.group);
    DescribeGroupResponse response;
    for (const auto& [id, member] : group->second.members.by_id) {
        GroupMemberInfo& info = response.members.emplace_back(GroupMemberInfo{id, member.topics, {}});
        for (const auto& [partition, since] : member.assigned)
            if (std::string topic = name_of(partition); !topic.empty()) info.partitions.emplace_back(std::move(topic), partition.partition);
    }
    auto offsets = group->second.committed;
    for (const auto& [id, first] : group->second.first_partitions) {  // the group starts at 0 in partitions added since
        const Topic* topic = topics_.find(id);
        for (std::uint32_t i = first; topic != nullptr && i < topic->description.partitions; ++i) offsets.try_emplace({id, PartitionIndex{i}});
    }
    for (const auto& [id, position] : offsets)
        if (std::string topic = name_of(id); !topic.empty()) response.offsets.push_back({std::move(topic), id.partition, position.next});
    out_.replies.push_back({from, std::move(response)});
    return {};
}

Status GroupCoordinator::remove(const Asker& from, const DeleteGroupRequest& request) {
    const auto group = groups_.find(request.group);
    if (group == groups_.end()) return unknown_group(request.group);
    if (!group->second.members.by_id.empty()) return in_use(request.group);
    if (room_.record_bytes == 0) return room_.refusal;
    committed_ -= group->second.committed.size();
    groups_.erase(group);
    out_.records.push_back({std::string(request.group), encode_group_deleted()});
    out_.replies.push_back({from, DeleteGroupResponse{}});
    return {};
}

// --- Time ---

GroupCoordinator::Output GroupCoordinator::on_tick(std::uint64_t now_ms, GroupRoom room) {
    if (now_ms < next_tick_ms()) return {};
    room_ = std::move(room);
    last_tick_ms_ = now_ms;
    next_tick_ms_ = UINT64_MAX;
    shared_since_tick_ = 0;
    look_at_sessions(now_ms);
    if (room_.has_all() && !has_followed_topics()) follow_topics(now_ms);
    if (now_ms >= forget_ms_) forget_deleted_topics();
    wake_at(forget_ms_);
    return std::exchange(out_, {});
}

void GroupCoordinator::look_at_sessions(std::uint64_t now_ms) {
    std::map<std::string, std::vector<std::string>> silent;  // by group
    for (auto& [key, session] : sessions_) {
        const auto& [name, id] = key;
        if (session.waiting && session.waiting->until_ms <= now_ms) {
            const ConsumerGroup& group = groups_.find(name)->second;
            out_.replies.push_back({std::exchange(session.waiting, std::nullopt)->from, told(group, group.members.by_id.find(id)->second)});
        }
        if (session.waiting) wake_at(session.waiting->until_ms);
        if (session.ends_ms <= now_ms) silent[name].push_back(id);
        wake_at(session.ends_ms);
    }
    for (const auto& [name, ids] : silent) {
        GroupMembers members = groups_.find(name)->second.members;
        for (const std::string& id : ids) members.by_id.erase(id);
        if (!change_members(name, std::move(members)).ok()) continue;  // they are put out once there is room to say so
        for (const std::string& id : ids) sessions_.erase({name, id});
    }
}

// Topics came, grew or went: what there is to share out is another. Some groups at a time.
void GroupCoordinator::follow_topics(std::uint64_t now_ms) {
    if (follow_from_.empty()) {
        topics_followed_ = topics_.changes();
        is_short_of_room_ = is_to_share_again_ = false;
    }
    forget_ms_ = std::min(forget_ms_, now_ms + kHearOfTopicsMs);
    std::size_t done = 0;
    for (auto group = groups_.lower_bound(follow_from_); group != groups_.end(); ++group) {
        if (done >= kSharedPerTick) {
            follow_from_ = group->first;
            return;
        }
        const std::string& name = group->first;
        const GroupMembers& members = group->second.members;
        done += 1 + room_wanted(members);
        if (members.by_id.empty()) continue;
        std::optional<Buffer> value = share_all(name, members);
        if (!value) value = share_what_it_has(name, members);
        if (value && *value != encode_members_record(members)) store_members(name, std::move(*value));
    }
    follow_from_.clear();
    topics_seen_ = topics_followed_;
}

void GroupCoordinator::forget_deleted_topics() {
    forget_ms_ = UINT64_MAX;
    for (auto group = groups_.begin(); group != groups_.end();) {
        committed_ -= std::erase_if(group->second.committed, [&](const auto& each) { return topics_.find(each.first.topic) == nullptr; });
        std::erase_if(group->second.first_partitions, [&](const auto& each) { return topics_.find(each.first) == nullptr; });
        const bool is_empty = group->second.committed.empty() && group->second.members.by_id.empty();
        group = is_empty ? groups_.erase(group) : std::next(group);
    }
}

std::optional<GroupCoordinator::Record> GroupCoordinator::next_of_snapshot(SnapshotCursor& cursor) const {
    for (auto each = groups_.lower_bound(cursor.group); each != groups_.end(); ++each) {
        const auto& [name, group] = *each;
        if (name != cursor.group || !cursor.committed) {
            cursor = {name, PartitionId{}};
            if (!group.members.by_id.empty()) return Record{name, encode_members_record(group.members)};
        }
        std::vector<std::pair<PartitionId, ReadPosition>> offsets;
        auto next = group.committed.lower_bound(*cursor.committed);
        while (next != group.committed.end() && offsets.size() < kOffsetsPerRecord) offsets.emplace_back(*next++);
        if (offsets.empty()) continue;
        cursor.committed = offsets.back().first;
        ++cursor.committed->partition.value;
        PartitionCounts first_partitions;
        for (const auto& [id, position] : offsets)
            if (const auto noted = group.first_partitions.find(id.topic); noted != group.first_partitions.end()) first_partitions.insert(*noted);
        return Record{name, encode_offsets_record(offsets, first_partitions)};
    }
    return std::nullopt;
}

std::optional<TopicPartitions> GroupCoordinator::find_topic(std::string_view name) const {
    const Topic* topic = topics_.find(name);
    if (topic == nullptr) return std::nullopt;
    return TopicPartitions{topic->description.id, topic->description.partitions};
}

std::string GroupCoordinator::name_of(const PartitionId& partition) const {
    const Topic* topic = topics_.find(partition.topic);
    return topic == nullptr ? std::string() : topic->description.name;
}

}  // namespace sedge::node
