// `sedge restore`: checks everything, then restores topics, records, groups, users, MQTT's state and links, in this
// order.
//
// The topics get their own settings last. Until then restoring_config() marks them, so a later run can continue.
#include <algorithm>

#include "client/cli/backup/link_backup.h"
#include "client/cli/backup/mqtt_restore.h"
#include "client/cli/backup/partition_restore.h"
#include "client/cli/backup/restore_plan.h"
#include "client/cli/backup/verification.h"
#include "client/cli/plain_sockets/entry_text.h"
#include "client/consume/commit_size.h"
#include "schema/support/counted.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"
#include "schema/support/quantity.h"
#include "schema/topics/automatic_settings.h"
#include "schema/topics/topic_ancestors.h"

namespace sedge::cli::backup {
namespace {

constexpr std::uint64_t kMaxMergedBytes = 512U << 10U;

// Retention deletes whole batches, so a merged one has to stay small beside the topic's limit.
std::size_t merged_bytes_for(const TopicConfig& config) {
    constexpr std::uint64_t kBatchesInRetention = 32;
    const auto size_of = [&](std::string_view key) {
        return parse_size_bytes(setting_of(config, key)).value_or(UINT64_MAX);
    };
    return static_cast<std::size_t>(
        std::min({kMaxMergedBytes, size_of("max_batch_bytes"), size_of("retention_bytes") / kBatchesInRetention}));
}

class RestoreRun {
  public:
    RestoreRun(const Context& context, const Directory& directory, const Manifest& manifest, Admin& admin,
               MeshCalls& mesh, Report& report, RestorePlan plan)
        : context_(context),
          directory_(directory),
          manifest_(manifest),
          admin_(admin),
          mesh_(mesh),
          report_(report),
          plan_(std::move(plan)) {
        std::erase_if(plan_.topics, [](const TopicPlan& topic) { return topic.stage == TopicPlan::Stage::finished; });
    }

    // Creates the topics, and marks them.
    Status prepare_topics();
    // Returns the bytes that it has sent.
    std::uint64_t restore_records();
    void restore_groups();
    void restore_revocations();
    void restore_users();
    void restore_invitations();
    void restore_links() { backup::restore_links(mesh_, manifest_, plan_.topics, report_); }
    void restore_mqtt(bool with_rules);
    void restore_retained_of_topics();
    void finish_topics();
    bool has_zmq_entry(const std::string& name);
    void restore_zmq_entries();
    void restore_site_expectations();

  private:
    Status prepare(TopicPlan& topic);
    void read_back(const PartitionRestore& partition, const TopicId& id);
    Status commit(const std::string& group, const std::vector<CommittedOffset>& offsets);
    Status restore_user(const UserInfo& user);

    const Context& context_;
    const Directory& directory_;
    const Manifest& manifest_;
    Admin& admin_;
    MeshCalls& mesh_;
    Report& report_;
    RestorePlan plan_;
};

Status RestoreRun::prepare_topics() {
    std::vector<Status> statuses(plan_.topics.size());
    ParallelWork work(context_, "creating", "topics");
    work.run(statuses.size(), [&](std::size_t i) {
        statuses[i] = prepare(plan_.topics[i]);
        if (statuses[i].ok()) return;
        statuses[i].message = "topic '" + manifest_.copies[plan_.topics[i].copy].name + "': " + statuses[i].message;
        work.cancel();
    });
    const auto failed = std::ranges::find_if_not(statuses, &Status::ok);
    return failed == statuses.end() ? Status{} : *failed;
}

// The topic first gets its own settings, so that the mesh rejects wrong ones before any record is sent.
// A node of release 0.4 does not know that key. True if the request is worth repeating.
bool drop_automatic(TopicPlan& topic, const Status& refusal) {
    const auto is_automatic = [](const auto& setting) { return setting.first == kAutomatic; };
    return refusal.code == ErrorCode::invalid_config && std::erase_if(topic.config, is_automatic) != 0;
}

Status RestoreRun::prepare(TopicPlan& topic) {
    if (topic.stage == TopicPlan::Stage::begun) return {};
    const TopicCopy& copy = manifest_.copies[topic.copy];
    const auto partitions = static_cast<std::uint32_t>(copy.partitions.size());
    if (topic.must_grow) {
        const auto grown = admin_.alter_topic(copy.name, {{"partitions", std::to_string(partitions)}});
        if (!grown.ok()) return grown.status();
    }
    const auto made = topic.stage == TopicPlan::Stage::missing
                          ? admin_.create_topic({copy.name, partitions, topic.replicas, topic.config})
                          : admin_.alter_topic(copy.name, topic.config);
    if (!made.ok() && drop_automatic(topic, made.status())) return prepare(topic);
    if (!made.ok()) return made.status();
    topic.id = made->id;
    TopicConfig config = restoring_config(manifest_, topic.copy);
    if (!topic.restored_from.empty()) config.emplace_back(kRestoredFrom, topic.restored_from);
    const auto marked = admin_.alter_topic(copy.name, config);
    return marked.ok() ? Status{} : marked.status();
}

std::uint64_t RestoreRun::restore_records() {
    std::vector<std::size_t> copies;
    std::map<std::size_t, const TopicPlan*> by_copy;
    std::uint64_t total_bytes = 0;
    for (const TopicPlan& topic : plan_.topics) {
        copies.push_back(topic.copy);
        by_copy[topic.copy] = &topic;
        total_bytes += manifest_.copies[topic.copy].bytes();
    }
    const std::vector<PartitionPlace> places = places_of(manifest_, copies);
    ParallelWork work(context_, "restoring", "partitions", total_bytes);
    work.run(places.size(), [&](std::size_t i) {
        PartitionRestore partition(mesh_, directory_, manifest_, places[i]);
        const TopicPlan& topic = *by_copy.at(places[i].copy);
        Status status = partition.run(work, merged_bytes_for(topic.config), patience_ms(context_));
        if (status.ok()) return;
        if (status.code == ErrorCode::topic_exists) status.message += "; stop that client, and delete the topic";
        report_.problem(partition.address().text() + " is not restored", status);
        if (status.code == ErrorCode::unreachable || status.code == ErrorCode::disk_full) work.cancel();
    });
    if (report_.has_problems()) return work.done_bytes();
    // Only now, because a node with drop-oldest makes room for later partitions at the cost of earlier ones.
    ParallelWork(context_, "checking", "partitions").run(places.size(), [&](std::size_t i) {
        read_back(PartitionRestore(mesh_, directory_, manifest_, places[i]), by_copy.at(places[i].copy)->id);
    });
    return work.done_bytes();
}

// A node that has not heard of a deletion yet would have served the topic's predecessor.
void RestoreRun::read_back(const PartitionRestore& partition, const TopicId& id) {
    const PartitionCopy& copy = partition.copy();
    const std::string subject = partition.address().text();
    const Reply reply = mesh_.fetch(partition.address(), copy.start, 1);
    if (reply.status.code == ErrorCode::offset_out_of_range && next_offset_of(reply) > copy.start) {
        report_.problem(subject + ": the mesh has already deleted the restored " +
                        offsets_text({copy.start, next_offset_of(reply).value_or(copy.end)}) +
                        "; give its nodes more disk space, and delete the topic");
    } else if (!reply.status.ok()) {
        report_.problem(subject + " cannot be read back", reply.status);
    } else if (const auto& log = std::get<FetchResponse>(reply.body); log.topic_id != id || log.end < copy.end) {
        report_.problem(subject + " is not restored: the topic was deleted or has lost records meanwhile");
    } else if (log.end > copy.end) {
        report_.note(subject + ": another client has written after the restored records");
    }
}

void RestoreRun::restore_groups() {
    for (const TopicPlan& topic : plan_.topics) {
        const TopicCopy& copy = manifest_.copies[topic.copy];
        for (const auto& [group, offsets] : group_offsets_of(copy)) {
            if (const Status status = commit(group, offsets); !status.ok())
                report_.problem("the offsets of group '" + group + "' in topic '" + copy.name + "' are not set",
                                status);
        }
    }
}

// Without `rewind`, a repeated restore cannot move back a group that has read on.
Status RestoreRun::commit(const std::string& group, const std::vector<CommittedOffset>& offsets) {
    CommitOffsetsRequest request;
    request.group = group;
    const bool has_metadata = std::ranges::any_of(offsets, [](const auto& each) { return !each.metadata.empty(); });
    for (const CommittedOffset& each : offsets) {
        request.offsets.push_back({each.topic, each.partition, each.offset, {}, each.metadata});
        const std::size_t most = has_metadata ? kOffsetsWithMetadataPerCommit : most_offsets_per_commit(each.topic);
        if (&each != &offsets.back() && request.offsets.size() < most) continue;
        if (Status status = mesh_.call({}, request).status; !status.ok()) return status;
        request.offsets.clear();
    }
    return {};
}

void RestoreRun::restore_revocations() {
    ParallelWork work(context_, "revoking", "certificates");
    work.run(manifest_.revocations.size(), [&](std::size_t i) {
        const Revocation& each = manifest_.revocations[i];
        const Status status = mesh_.call({}, RevokeUserRequest{each.user, each.until_ms, true}).status;
        if (status.ok()) return;
        report_.problem("the certificates of '" + each.user + "' are not revoked", status);
        work.cancel();
    });
}

void RestoreRun::restore_users() {
    if (!plan_.returning_users.empty()) {
        report_.advise("these users return with their permissions: " + join(plan_.returning_users, ", ") +
                       ". Remove those that were removed after the backup, with `sedge user remove`");
    }
    ParallelWork work(context_, "adding", "users");
    work.run(plan_.users.size(), [&](std::size_t i) {
        const Status status = restore_user(plan_.users[i]);
        if (status.ok()) return;
        report_.problem("user '" + plan_.users[i].name + "' is not restored", status);
        if (status.code != ErrorCode::invalid_config) work.cancel();
    });
}

void RestoreRun::restore_site_expectations() {
    if (manifest_.site_expectations.empty()) return;
    const Reply there = mesh_.call({}, ListSitesRequest{});
    Status status = there.status;
    for (const SiteExpectation& each : manifest_.site_expectations) {
        if (status.ok() && std::ranges::count(std::get<SitesResponse>(there.body).expectations, each.pattern,
                                              &SiteExpectation::pattern) == 0)
            status = mesh_.call({}, ExpectSitesRequest{each}).status;
    }
    if (!status.ok()) report_.problem("the expected sites are not restored", status);
}

// An invitation returns with the uses and the time that it has left.
void RestoreRun::restore_invitations() {
    if (manifest_.invitations.empty()) return;
    const auto there = mesh_.invitations();
    if (!there.ok()) return report_.problem("the invitations are not restored", there.status());
    std::vector<std::string> returning;
    for (const InvitationInfo& each : manifest_.invitations) {
        if (each.used >= each.uses || each.expires_ms <= there->now_ms) continue;
        const CreateInvitationRequest request{
            each.name,   each.public_key, each.uses - each.used, each.expires_ms - there->now_ms, each.permissions,
            each.claims, each.quota};
        const Status status = mesh_.call({}, request).status;
        if (status.ok() && std::ranges::count(there->invitations, each.name, &InvitationInfo::name) == 0)
            returning.push_back(each.name);
        const std::string text = "the invitation '" + each.name + "' is not restored";
        // The mesh has no keys, or another invitation of this name.
        if (status.code == ErrorCode::invalid_config) {
            report_.note(text + ": " + status.message);
        } else if (!status.ok()) {
            report_.problem(text, status);
        } else if (each.used != 0 && each.claims.empty()) {
            report_.note("the backup does not say who has used the invitation '" + each.name +
                         "', so a removed site can enrol again; `sedge invite delete` prevents that");
        }
    }
    if (returning.empty()) return;
    report_.advise("these invitations return: " + join(returning, ", ") +
                   ". Delete those that were deleted after the backup, with `sedge invite delete`");
}

// Adding a user that exists with the same settings succeeds.
Status RestoreRun::restore_user(const UserInfo& user) {
    UserSettings settings{.quota = {user.quota.connections, user.quota.bytes_in, user.quota.bytes_out}};
    if (!user.public_key.empty()) settings.public_key = user.public_key;
    if (!user.password.empty()) settings.password = user.password;
    auto result = user.name == kEveryUser ? Result<UserResponse>(UserResponse{}) : admin_.add_user(user.name, settings);
    if (user.name == kEveryUser && user.quota != Quota{}) result = admin_.alter_user(user.name, settings);
    for (auto each = user.permissions.begin(); each != user.permissions.end() && result.ok(); ++each)
        result = admin_.add_permission(user.name, *each);
    return result.ok() ? Status{} : result.status();
}

void RestoreRun::restore_mqtt(bool with_rules) {
    MqttRestore mqtt(directory_, manifest_, admin_, mesh_);
    if (const Status status = with_rules ? mqtt.restore_rules() : Status{}; !status.ok())
        return report_.problem("the MQTT rules are not restored", status);
    for (const TopicPlan& topic : plan_.mqtt_state) {
        const Status status = mqtt.restore_state(topic.copy, topic.replicas, plan_.users);
        if (!status.ok()) report_.problem("topic '" + manifest_.copies[topic.copy].name + "' is not restored", status);
    }
    const auto note = [this](const char* before, const std::set<std::string>& names, const char* noun,
                             const char* after) {
        if (names.empty()) return;
        report_.note(before + counted(names.size(), noun) + ", such as '" + printable(excerpt(*names.begin())) + "'" +
                     after);
    };
    note("the restore leaves out ", mqtt.orphans(), "MQTT session", ", since their users were removed or added again");
    note("this mesh's users of the same names get ", mqtt.matched_by_name(), "MQTT session",
         ". `sedge mqtt client delete` ends a session");
    note("this mesh keeps its own state of ", mqtt.kept_sessions(), "MQTT subscriber",
         ". Those miss the messages that only the backup had queued for them; `sedge consume` shows the records");
}

// A user who may restore the topics need not be allowed this.
void RestoreRun::restore_retained_of_topics() {
    std::vector<std::size_t> copies;
    std::uint32_t replicas = 1;
    for (const TopicPlan& topic : plan_.topics) {
        copies.push_back(topic.copy);
        replicas = std::max(replicas, topic.replicas);
    }
    const Status status = MqttRestore(directory_, manifest_, admin_, mesh_).restore_retained_of(copies, replicas);
    if (!status.ok()) report_.note("the topics' retained MQTT messages are not restored: " + status.message);
}

void RestoreRun::finish_topics() {
    ParallelWork work(context_, "configuring", "topics");
    work.run(plan_.topics.size(), [&](std::size_t i) {
        const std::string& name = manifest_.copies[plan_.topics[i].copy].name;
        auto altered = admin_.alter_topic(name, plan_.topics[i].config);
        if (!altered.ok() && drop_automatic(plan_.topics[i], altered.status()))
            altered = admin_.alter_topic(name, plan_.topics[i].config);
        if (altered.ok()) return;
        report_.problem("topic '" + name + "' does not have its own settings yet", altered.status());
        work.cancel();
    });
}

bool RestoreRun::has_zmq_entry(const std::string& name) {
    const Reply listed = mesh_.call({}, ListZmqEntriesRequest{.stored_only = true});
    return listed.status.ok() && std::ranges::any_of(std::get<ZmqEntriesResponse>(listed.body).entries,
                                                     [&](const ZmqEntryInfo& each) { return each.entry.name == name; });
}

void RestoreRun::restore_zmq_entries() {
    for (const ZmqDefinition& each : manifest_.zmq_entries) {
        const RequestBody request =
            each.connects ? RequestBody(RestoreZmqEntryRequest{each}) : AddZmqEntryRequest{each};
        const Status status = mesh_.call({}, request).status;
        const std::string subject = "the ZeroMQ entry '" + each.name + "' ";
        if (status.ok()) continue;
        std::string text = subject + "is not restored: " + status.message + ". It was: " + command_of(each);
        if (status.code == ErrorCode::invalid_config && has_zmq_entry(each.name)) {
            report_.advise(std::move(text));
        } else {
            report_.problem(text + "; --no-zmq leaves out the entries");
        }
    }
    if (std::ranges::none_of(manifest_.zmq_entries, &ZmqDefinition::connects)) return;
    // An interrupted run may have added some, so the mesh says which are paused.
    const Reply listed = mesh_.call({}, ListZmqEntriesRequest{});
    if (is_not_offered(listed.status)) return;
    if (!listed.status.ok()) return report_.problem("the paused ZeroMQ entries cannot be listed", listed.status);
    for (const ZmqEntryInfo& each : std::get<ZmqEntriesResponse>(listed.body).entries) {
        if (std::ranges::count(each.sockets, socket_state::kPaused, &ZmqSocketStatus::state) == 0) continue;
        report_.advise("the ZeroMQ entry '" + each.entry.name + "' is paused, and does not connect to " +
                       each.entry.address + ". Unless this restore is a trial, run: sedge zmq resume " +
                       each.entry.name);
    }
}

// The backup's own mesh knows better who may come in.
void keep_own_users(Arguments& arguments, const Manifest& manifest, Report& report) {
    if (arguments.wants_users || !arguments.includes_users()) return;
    arguments.skips_users = true;
    if (manifest.users.empty() && manifest.invitations.empty()) return;
    report.advise(
        "the users and invitations stay as they are, since this is the backup's own mesh; --users restores them");
}

// A refusal that the checks have made up needs no node's address and no hint.
int refuse_restore(const Context& context, const Admin& admin, const Status& status) {
    const bool is_from_checks = status.code == ErrorCode::invalid_config || status.code == ErrorCode::topic_exists ||
                                status.code == ErrorCode::damaged;
    return is_from_checks ? refuse("restore", status)
                          : report_failure(context, "cannot restore", status, admin.last_node());
}

}  // namespace

int restore(const Context& context, const Arguments& given) {
    Arguments arguments = given;
    arguments.skips_groups = given.skips_groups || given.as;
    Directory directory;
    auto manifest = directory.open(arguments.directory, Directory::Access::read);
    if (!manifest.ok()) return refuse("restore", manifest.status());
    Report report;
    auto copies = select_copies(*manifest, arguments, report);
    if (!copies.ok()) return refuse("restore", copies.status());
    if (const Status status = given.as ? rename_copies(manifest.value(), copies.value(), *given.as) : Status{};
        !status.ok())
        return refuse("restore", status);

    const auto cluster = first_contact(context);
    if (!cluster.ok()) return report_failure(context, "cannot restore", cluster.status());
    if (cluster->mesh_id == manifest->mesh_id) keep_own_users(arguments, *manifest, report);
    Admin admin(context.connect_options(), patience_ms(context));
    MeshCalls mesh(context);
    RestorePlanner planner(arguments, directory, *manifest, admin, mesh, report);
    auto plan = planner.plan(*copies, *cluster);
    if (!plan.ok()) return refuse_restore(context, admin, plan.status());
    std::erase_if(copies.value(), [&](std::size_t copy) {
        return !is_mqtt_state(manifest->copies[copy]) && std::ranges::count(plan->topics, copy, &TopicPlan::copy) == 0;
    });
    const Verification verified = verify_copies(context, directory, *manifest, *copies);
    for (const std::string& line : verified.damage) refuse("restore", {ErrorCode::damaged, line});
    if (!verified.damage.empty()) return kRefused;
    for (const TopicPlan& topic : plan->topics) {
        const Status status = planner.check_retention(topic, verified.largest_batch_bytes.at(topic.copy));
        if (!status.ok()) return refuse("restore", status);
        for (std::string& line : gap_notes(manifest->copies[topic.copy])) report.note(std::move(line));
    }

    Summary summary{"restored", arguments.directory, *copies, plan->users.size()};
    RestoreRun run(context, directory, *manifest, admin, mesh, report, std::move(plan).value());
    if (const Status status = run.prepare_topics(); !status.ok()) return refuse_restore(context, admin, status);
    summary.copied_bytes = run.restore_records();
    if (!report.has_problems() && !arguments.skips_groups) run.restore_groups();
    // No user must exist before its old certificates are void.
    if (!report.has_problems() && arguments.includes_users()) run.restore_revocations();
    if (!report.has_problems()) run.restore_users();
    if (!report.has_problems() && arguments.includes_users()) run.restore_invitations();
    const bool is_whole = !given.as && given.topics.empty() && given.copies.empty();
    if (!report.has_problems()) run.restore_mqtt(is_whole);
    // Before retention begins again, so that it spares the records that they have yet to send.
    if (!report.has_problems() && is_whole && !given.skips_links) run.restore_links();
    if (!report.has_problems() && is_whole) restore_link_sessions(mesh, *manifest, report);
    if (!report.has_problems() && !given.as && !given.topics.empty()) run.restore_retained_of_topics();
    if (!report.has_problems()) run.finish_topics();
    // Last, since the programs of those that bind begin to write and to work at once.
    if (!report.has_problems() && is_whole && !given.skips_zmq) run.restore_zmq_entries();
    if (!report.has_problems() && is_whole) run.restore_site_expectations();
    if (report.has_problems()) report.problem("the restore is unfinished; run the same command again to continue it");
    Manifest shown = *manifest;
    if (arguments.skips_groups) {
        for (const PartitionPlace& place : places_of(shown, *copies))
            shown.copies[place.copy].partitions[place.partition.value].groups.clear();
    }
    return report.print(context, shown, summary, kLeftUndone);
}

}  // namespace sedge::cli::backup
