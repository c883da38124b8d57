// The requests about a group's offsets: OffsetCommit, TxnOffsetCommit, OffsetFetch and OffsetDelete.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "node/gateway/kafka/apis/handlers.h"
#include "node/gateway/kafka/apis/partition_entries.h"
#include "node/gateway/kafka/apis/producer_requests.h"
#include "node/gateway/kafka/codec/batches.h"
#include "schema/topics/partitioner.h"

namespace sedge::gateway::kafka {
namespace {

constexpr int kFirstFetchOfGroups = 8, kFirstCommitWithMemberEpoch = 9;

bool names_legal_group(const KafkaCall& call) { return check_free_name(call.request().text("group"), "group").ok(); }

// A commit of a non-member has the generation -1.
RequestBody commit_request(const KafkaCall& call, std::vector<GroupOffset> offsets) {
    const KafkaFields& fields = call.request();
    const auto generation = static_cast<std::uint64_t>(std::max<std::int64_t>(fields.number("generation"), 0));
    const std::string_view group = fields.text("group"), member = fields.text("member");
    if (call.key() == ApiKey::offset_commit) {
        return CommitOffsetsRequest{group, member, generation, std::move(offsets), true, true, fields.text("instance")};
    }
    return AddToTransactionRequest{fields.text("transactional_id"),
                                   to_native_producer(fields.number("producer")),
                                   static_cast<std::uint32_t>(fields.number("epoch")),
                                   {},
                                   {{group, member, generation, std::move(offsets), true, fields.text("instance")}}};
}

KafkaError commit_error(const KafkaCall& call, const Status& status) {
    if (status.code == ErrorCode::record_too_large || status.code == ErrorCode::invalid_config)
        return KafkaError::invalid_commit_offset_size;
    if (status.code == ErrorCode::not_assigned) {
        const bool knows_epochs = call.key() == ApiKey::offset_commit && call.version() >= kFirstCommitWithMemberEpoch;
        return knows_epochs ? KafkaError::stale_member_epoch : KafkaError::illegal_generation;
    }
    if (call.key() != ApiKey::offset_commit) return producer_request_error(call, status);
    return status.code == ErrorCode::out_of_order_sequence ? KafkaError::coordinator_not_available
                                                           : group_error(status);
}

Epoch committed_leader_epoch(const PartitionEntry& entry) {
    const std::int64_t epoch = entry.fields.number("leader_epoch");
    if (epoch < 0) return {};
    return {static_cast<std::uint32_t>(epoch) | kKafkaEpochBit};
}

// Only a new connection can show that a rejected commit was the client's latest; see ConnectionAge.
void send_commit(KafkaCall& call, const RequestBody& request, RequestChannel::Handler handler) {
    if (call.key() != ApiKey::offset_commit) return send_for_producer(call, request, std::move(handler));
    const std::uint32_t client = key_hash(as_bytes(call.session().client_host + std::string(call.client_id())));
    auto on_reply = [&call, then = std::move(handler)](const Reply& reply) {
        if (reply.status().code == ErrorCode::out_of_order_sequence) call.close_afterwards();
        then(reply);
    };
    call.send(request, std::move(on_reply), call.session().age.stamp_commit(client));
}

// A native commit is atomic, whereas Kafka refuses only the partitions that do not exist.
void commit_entries(KafkaCall& call, PartitionEntries& entries) {
    std::vector<GroupOffset> offsets;
    for (const PartitionEntry& entry : entries) {
        if (!entry.is_ok()) continue;
        // Clients take a negative offset for none, and some reset a group by committing one.
        const std::int64_t number = entry.fields.number("offset");
        const Offset offset = number < 0 ? kNoCommittedOffset : Offset{static_cast<std::uint64_t>(number)};
        offsets.push_back(
            {entry.topic, entry.partition, offset, committed_leader_epoch(entry), entry.fields.text("metadata")});
    }
    if (offsets.empty()) return respond_with_errors(call, entries);
    send_commit(call, commit_request(call, std::move(offsets)), [&call, &entries](const Reply& reply) {
        const KafkaError error = commit_error(call, reply.status());
        const auto conclude = [&call, &entries, error](bool may_succeed_now) {
            if (may_succeed_now) return commit_entries(call, entries);
            fail_remaining(entries, error);
            respond_with_errors(call, entries);
        };
        error == KafkaError::unknown_topic_or_partition ? fail_unknown_partitions(call, entries, conclude)
                                                        : conclude(false);
    });
}

// What OffsetFetch says about one group.
struct FetchedGroup {
    KafkaFields fields;  // the request, or from version 8 on one of its groups
    PartitionEntries* entries;
    KafkaError error = KafkaError::none;
};

void write_fetched_group(KafkaWriter& out, const FetchedGroup& group) {
    write_partition_entries(out, *group.entries, [&group](KafkaWriter& item, const PartitionEntry& entry) {
        item.number("index", entry.index());
        item.number("offset", entry.offset);
        item.number("leader_epoch", entry.leader_epoch);
        item.text("metadata", entry.message);
        item.error(group.error == KafkaError::none ? entry.error : group.error);
    });
    out.error(group.error);
}

void respond_to_offset_fetch(KafkaCall& call, const std::vector<FetchedGroup>& groups) {
    call.respond([&](KafkaWriter& out) {
        if (call.version() < kFirstFetchOfGroups) return write_fetched_group(out, groups.front());
        out.array("groups", groups, [](KafkaWriter& item, const FetchedGroup& group) {
            item.text("group", group.fields.text("group"));
            write_fetched_group(item, group);
        });
    });
}

void fill_in_offsets(const DescribeGroupResponse& group, bool requires_stable, const FetchedGroup& fetched) {
    PartitionEntries& entries = *fetched.entries;
    std::map<NamedPartition, const CommittedOffset*> committed;
    for (const CommittedOffset& each : group.offsets) committed[{each.topic, each.partition}] = &each;
    std::set<NamedPartition> unstable;
    if (requires_stable) {
        for (const TransactionPartition& each : group.pending) unstable.insert({each.topic, each.partition});
    }
    if (fetched.fields.is_null("topics")) {
        std::set<NamedPartition> all = unstable;
        for (const auto& [name, offset] : committed) all.insert(name);
        for (const NamedPartition& name : all) entries.push_back({name.topic, name.partition});
    }
    for (PartitionEntry& entry : entries) {
        const NamedPartition name{entry.topic, entry.partition};
        if (unstable.contains(name)) {
            entry.error = KafkaError::unstable_offset_commit;
        } else if (const auto found = committed.find(name); found != committed.end()) {
            const std::uint32_t epoch = found->second->last_epoch.value;
            entry.offset = static_cast<std::int64_t>(found->second->offset.value);
            entry.message = found->second->metadata;
            if ((epoch & kKafkaEpochBit) != 0) entry.leader_epoch = epoch & ~kKafkaEpochBit;
        }
    }
}

void fetch_group_offsets(KafkaCall& call, FetchedGroup& group, bool requires_stable, const KafkaCall::Task& done) {
    if (group.error != KafkaError::none) return done();
    const auto on_reply = [&call, &group, requires_stable, done](const Reply& reply) {
        const Status status = reply.status();
        if (status.code != ErrorCode::unknown_group) group.error = group_error(status);
        if (const auto* const described = std::get_if<DescribeGroupResponse>(&reply.body)) {
            // The entries of a request for all topics refer to the names in it.
            const DescribeGroupResponse& held = call.hold(
                DescribeGroupResponse{.members = {}, .offsets = described->offsets, .pending = described->pending});
            call.account(held.offsets.size() * (sizeof(CommittedOffset) + sizeof(PartitionEntry)));
            fill_in_offsets(held, requires_stable, group);
        }
        done();
    };
    call.send(DescribeGroupRequest{group.fields.text("group")}, on_reply, call.session().age.stamp_commit(0));
}

// A request must not multiply a commit's metadata by repeating its partition.
void drop_repeated_entries(PartitionEntries& entries) {
    std::set<NamedPartition> seen;
    std::erase_if(entries,
                  [&seen](const PartitionEntry& entry) { return !seen.insert({entry.topic, entry.partition}).second; });
}

}  // namespace

void serve_offset_commit(KafkaCall& call) {
    PartitionEntries& entries = hold_partition_entries(call);
    if (!names_legal_group(call)) fail_remaining(entries, KafkaError::invalid_group_id);
    for (PartitionEntry& entry : entries) {
        if (call.key() == ApiKey::txn_offset_commit && entry.fields.number("offset") < 0)
            entry.error = KafkaError::offset_out_of_range;
        if (entry.fields.text("metadata").size() > limits::kMaxCommitMetadataBytes) {
            entry.error = KafkaError::offset_metadata_too_large;
        }
    }
    commit_entries(call, entries);
}

void serve_offset_fetch(KafkaCall& call) {
    auto& groups = call.hold(std::vector<FetchedGroup>());
    const bool has_list = call.version() >= kFirstFetchOfGroups;
    std::set<std::string_view> names;
    for (const KafkaFields& fields : has_list ? call.request().items("groups") : std::vector{call.request()}) {
        FetchedGroup& group = groups.emplace_back(FetchedGroup{fields, &hold_partition_entries(call, fields)});
        drop_repeated_entries(*group.entries);
        if (!check_free_name(fields.text("group"), "group").ok()) {
            group.error = KafkaError::invalid_group_id;
        } else if (!names.insert(fields.text("group")).second) {
            group.error = KafkaError::invalid_request;  // it would multiply the group's offsets
        }
    }
    const auto fetch = [&call, &groups, requires_stable = call.request().flag("require_stable")](
                           std::size_t index, const KafkaCall::Task& done) {
        fetch_group_offsets(call, groups[index], requires_stable, done);
    };
    call.for_each(groups.size(), fetch, [&call, &groups] { respond_to_offset_fetch(call, groups); });
}

void serve_offset_delete(KafkaCall& call) {
    if (!names_legal_group(call)) return call.respond_with(KafkaError::invalid_group_id);
    PartitionEntries& entries = hold_partition_entries(call);
    DeleteOffsetsRequest request{call.request().text("group")};
    for (const PartitionEntry& entry : entries) {
        if (entry.is_ok()) request.partitions.push_back({entry.topic, entry.partition});
    }
    call.send(std::move(request), [&call, &entries](const Reply& reply) {
        const Status status = reply.status();
        const KafkaError error = group_error(status);
        if (status.code == ErrorCode::unknown_group) return call.respond_with(KafkaError::group_id_not_found);
        if (status.code == ErrorCode::group_in_use) {
            fail_remaining(entries, KafkaError::group_subscribed_to_topic);
        } else if (error == KafkaError::unknown_topic_or_partition) {
            fail_remaining(entries, error);
        } else if (!status.ok()) {
            return call.respond_with(error);
        }
        respond_with_errors(call, entries);
    });
}

}  // namespace sedge::gateway::kafka
