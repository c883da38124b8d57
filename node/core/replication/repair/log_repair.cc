#include "node/core/replication/repair/log_repair.h"

#include <algorithm>

#include "node/core/base/frames.h"
#include "node/core/log/compacted/compacted_copies.h"
#include "node/core/log/replica_role.h"
#include "schema/record_batch.h"

namespace sedge::node {
namespace {

// True if `bytes` are intact batches of the request's epoch that cover the start of its range without a gap.
// Epoch 0 stands for any epoch from before the log had replicas; see Lineage::of_unreplicated().
bool are_requested_batches(ByteView bytes, const RepairRequest& request) {
    Offset next = request.from;
    while (!bytes.empty()) {
        const auto header = check_appended_batch(bytes);
        if (!header.ok() || header->is_lost) return false;
        if (header->epoch != request.epoch && request.epoch != Epoch{}) return false;
        if (header->base_offset > next || header->end_offset() <= next) return false;
        next = header->end_offset();
        bytes = bytes.subspan(header->size_bytes);
    }
    return next > request.from;
}

// Makes the batches from `at` on an entry of their own, so that they can be repaired although the first one cannot.
void split_damage(ReplicaLog& log, Offset at) {
    const auto whole =
        std::ranges::find_if(log.damage, [at](const auto& each) { return each.from < at && at < each.to; });
    if (whole == log.damage.end() || log.damage.size() >= ReplicaLog::kMaxDamage) return;
    const ReplicaLog::Damage rest{at, std::exchange(whole->to, at), whole->since_ms, true};
    log.damage.insert(whole + 1, rest);
}

}  // namespace

void LogRepair::on_damage(const PartitionId& partition) {
    damaged_.insert(partition);
    next_tick_ms_ = 0;
}

bool LogRepair::may_refill(const Partition& partition) {
    if (partition.start >= partition.end) return true;
    LeaderCheck& check = checks_[partition.id];
    if (check.epoch != partition.role->epoch() || check.log != partition.log->id) {
        check = {partition.role->epoch(), partition.log->id, {}, 0};
        next_tick_ms_ = 0;
    }
    return check.verified_to >= partition.end;
}

void LogRepair::on_tick(std::uint64_t now_ms) {
    for (auto at = jobs_.begin(); at != jobs_.end();) {
        const auto job = at++;
        if (job->second.read_id != 0 || now_ms < job->second.deadline_ms) continue;
        job->second.all_refused = false;
        reply_ms_ = std::min(2 * reply_ms_, repair_limits::kMaxReplyMs);
        ask_next_source(now_ms, job);
    }
    std::erase_if(damaged_, [this](const PartitionId& id) {
        const Partition* partition = catalogue_.find(id);
        return partition == nullptr || partition->log == nullptr || partition->log->damage.empty();
    });
    std::erase_if(checks_, [this](const auto& each) {
        const Partition* partition = catalogue_.find(each.first);
        return partition == nullptr || partition->log == nullptr || partition->log->id != each.second.log ||
               partition->role->epoch() != each.second.epoch;
    });
    const auto may_begin = [this](const PartitionId& id) {
        return jobs_.size() < repair_limits::kMaxJobs && !jobs_.contains(id);
    };
    for (const PartitionId& id : damaged_)
        if (may_begin(id)) begin_copy(now_ms, *catalogue_.find(id));
    for (const auto& [id, check] : checks_)
        if (may_begin(id)) begin_check(now_ms, *catalogue_.find(id), check);
    const bool is_idle = damaged_.empty() && checks_.empty() && jobs_.empty();
    if (is_idle) reply_ms_ = repair_limits::kReplyMs;
    next_tick_ms_ = is_idle ? UINT64_MAX : now_ms + repair_limits::kTickMs;
}

// --- Requests ---

void LogRepair::begin_copy(std::uint64_t now_ms, Partition& partition) {
    ReplicaLog& log = *partition.log;
    ReplicaRole& role = *partition.role;
    if (role.has_follower_role() && std::ranges::any_of(log.damage, &ReplicaLog::Damage::needs_refill) &&
        !log.is_damaged) {
        log.is_damaged = true;
        role.follower().compare_again();
    }
    if (log.is_damaged && !role.has_leader_role()) return;
    const auto damage = std::ranges::find_if(
        log.damage, [now_ms](const auto& each) { return !each.needs_refill && now_ms >= each.retry_ms; });
    if (damage == log.damage.end()) return;
    std::vector<NodeId> sources = node_.living_replicas(partition.id);
    if (sources.empty()) return;
    const Offset to = std::min(damage->to, partition.lineage.epoch_end(damage->from));
    const Epoch epoch = partition.lineage.epoch_of(damage->from).value_or(Epoch{});
    Job job{{0, RepairRequest::Kind::copy, partition.id, epoch, damage->from, to}, log.id, std::move(sources)};
    job.readable_from = to;
    send_request(now_ms, jobs_.emplace(partition.id, std::move(job)).first->second);
}

void LogRepair::begin_check(std::uint64_t now_ms, const Partition& partition, const LeaderCheck& check) {
    const ReplicaRole& role = *partition.role;
    if (!role.has_follower_role() || !role.chosen() || check.verified_to >= partition.end || now_ms < check.retry_ms)
        return;
    const std::vector<NodeId> living = node_.living_replicas(partition.id);
    if (std::ranges::find(living, role.chosen()->leader) == living.end()) return;
    Job job{{0, RepairRequest::Kind::verify, partition.id, check.epoch, check.verified_to, partition.end},
            check.log,
            {role.chosen()->leader}};
    send_request(now_ms, jobs_.emplace(partition.id, std::move(job)).first->second);
}

// Only batches take long on a slow link, so only a copy waits longer after a timeout.
void LogRepair::send_request(std::uint64_t now_ms, Job& job) {
    job.request.ticket = ++last_ticket_;
    job.deadline_ms = now_ms + (job.request.kind == RepairRequest::Kind::copy ? reply_ms_ : repair_limits::kReplyMs);
    Buffer payload;
    encode_repair_request(job.request, payload);
    node_.send(job.sources.back(), PeerKind::repair_request, payload, {});
}

void LogRepair::ask_next_source(std::uint64_t now_ms, Jobs::iterator job) {
    job->second.sources.pop_back();
    if (!job->second.sources.empty()) return send_request(now_ms, job->second);
    const Job& failed = job->second;
    if (failed.request.kind == RepairRequest::Kind::verify) {
        on_checked(now_ms, failed, {});
    } else if (ReplicaLog::Damage* damage = damage_of(failed)) {
        damage->needs_refill = failed.is_rewritten;
        if (failed.is_rewritten) damage->was_refused = false;
        damage->retry_ms = now_ms + repair_limits::kRetryMs;
        damage->was_refused = damage->was_refused || failed.all_refused;
        if (failed.all_refused) split_damage(*catalogue_.find(job->first)->log, failed.readable_from);
    }
    jobs_.erase(job);
}

// --- Replies ---

void LogRepair::on_reply(std::uint64_t now_ms, NodeId from, const RepairReply& reply, SharedBytes batches) {
    const auto found = std::ranges::find_if(jobs_, [&](const auto& each) {
        const Job& job = each.second;
        return job.request.ticket == reply.ticket && job.sources.back() == from && job.read_id == 0;
    });
    if (found == jobs_.end()) return;
    Job& job = found->second;
    next_tick_ms_ = 0;
    if (job.request.kind == RepairRequest::Kind::verify) {
        on_checked(now_ms, job, reply);
        jobs_.erase(found);
    } else if (damage_of(job) == nullptr) {
        jobs_.erase(found);
    } else if (reply.is_intact &&
               (batches.empty() || job.request.from < rewritten_to(*catalogue_.find(found->first)))) {
        job.is_rewritten = true;
        job.all_refused = false;
        ask_next_source(now_ms, found);
    } else if (reply.is_intact && are_requested_batches(batches.view(), job.request)) {
        job.request.to = end_of_batches(job.request.from, {batches});
        const std::size_t bytes = batches.size();
        job.read_id = node_.start_read({0, found->first, job.request.from, job.request.to, bytes, std::move(batches)});
    } else {
        if (!reply.is_intact && reply.next > job.request.from)
            job.readable_from = std::min(job.readable_from, reply.next);
        ask_next_source(now_ms, found);
    }
}

void LogRepair::on_checked(std::uint64_t now_ms, const Job& job, const RepairReply& reply) {
    const auto found = checks_.find(job.request.partition);
    if (found == checks_.end() || found->second.epoch != job.request.epoch || found->second.log != job.log) return;
    LeaderCheck& check = found->second;
    if (reply.is_intact && reply.next > check.verified_to)
        check.verified_to = reply.next;
    else
        check.retry_ms = now_ms + repair_limits::kTickMs;
}

bool LogRepair::on_read(std::uint64_t now_ms, std::uint64_t read_id, const ReadResult& result) {
    const auto found = std::ranges::find_if(jobs_, [&](const auto& each) { return each.second.read_id == read_id; });
    if (found == jobs_.end()) return false;
    const Job job = std::move(found->second);
    jobs_.erase(found);
    next_tick_ms_ = 0;
    ReplicaLog::Damage* damage = damage_of(job);
    if (damage == nullptr) return true;
    damage->was_refused = false;
    const Offset end = end_of_batches(job.request.from, result.batches);
    if (result.outcome == ReadResult::Outcome::damaged) {
        damage->needs_refill = true;
    } else if (end <= job.request.from) {
        damage->retry_ms = now_ms + repair_limits::kRetryMs;
    } else {
        damage->from = end;
        std::erase_if(catalogue_.find(job.request.partition)->log->damage,
                      [](const auto& each) { return each.from >= each.to; });
        repaired_.push_back({job.request.partition, job.request.from, end, job.sources.back()});
    }
    return true;
}

ReplicaLog::Damage* LogRepair::damage_of(const Job& job) {
    Partition* partition = catalogue_.find(job.request.partition);
    if (partition == nullptr || partition->log == nullptr || partition->log->id != job.log) return nullptr;
    if (partition->lineage.epoch_of(job.request.from).value_or(Epoch{}) != job.request.epoch) return nullptr;
    auto& all = partition->log->damage;
    const auto found = std::ranges::find(all, job.request.from, &ReplicaLog::Damage::from);
    return found == all.end() ? nullptr : &*found;
}

}  // namespace sedge::node
