#include "node/core/groups/commit_order.h"

#include <algorithm>

#include "node/core/base/random.h"
#include "schema/topics/partitioner.h"

namespace sedge::node {
namespace {

std::uint64_t hash_of_names(std::string_view first, std::string_view second) {
    return Random(std::uint64_t{key_hash(as_bytes(first))} << 32U | key_hash(as_bytes(second))).next();
}

std::vector<std::uint64_t> senders_of_commit(const RequestStamp& stamp, const CommitOffsetsRequest& request) {
    if (!stamp.is_ordered()) return {};
    if (!request.member.empty()) return {hash_of_names(request.group, request.member)};
    std::vector<std::uint64_t> senders;
    senders.reserve(request.offsets.size());
    for (const GroupOffset& each : request.offsets) {
        senders.push_back(hash_of_names(request.group, each.topic) ^
                          (std::uint64_t{stamp.client} << 32U | each.partition.value));
    }
    return senders;
}

}  // namespace

Status CommitOrder::check(std::uint64_t now_ms, const RequestStamp& stamp, const CommitOffsetsRequest& request,
                          bool is_first) const {
    const SenderOrder unknown(is_first ? 0 : unknown_until_ms_);
    for (const std::uint64_t sender : senders_of_commit(stamp, request)) {
        const auto known = senders_.find(sender);
        if ((known == senders_.end() ? unknown : known->second).admits(now_ms, stamp)) continue;
        return {ErrorCode::out_of_order_sequence,
                "a later commit of this client may have superseded this one; commit again on a new connection"};
    }
    return {};
}

void CommitOrder::on_applied(std::uint64_t now_ms, const RequestStamp& stamp, const CommitOffsetsRequest& request) {
    for (const std::uint64_t sender : senders_of_commit(stamp, request))
        senders_.try_emplace(sender).first->second.on_applied(now_ms, stamp);
    if (senders_.size() > max_senders_) forget_older_half();
}

Status CommitOrder::admit(std::uint64_t now_ms, const RequestStamp& stamp, const ConsumerHeartbeatRequest& request) {
    if (!stamp.is_ordered()) return {};
    const std::uint64_t sender = ~hash_of_names(request.group, request.member);
    const auto known = senders_.find(sender);
    if (!(known == senders_.end() ? SenderOrder(unknown_until_ms_) : known->second).admits(now_ms, stamp)) {
        return {ErrorCode::out_of_order_sequence,
                "a later heartbeat of this member may have superseded this one; send it again on a new connection"};
    }
    senders_.try_emplace(sender).first->second.on_applied(now_ms, stamp);
    if (senders_.size() > max_senders_) forget_older_half();
    return {};
}

void CommitOrder::forget_older_half() {
    std::vector<std::uint64_t> times_ms;
    times_ms.reserve(senders_.size());
    for (const auto& [sender, order] : senders_) times_ms.push_back(order.applied_ms());
    const auto middle = times_ms.begin() + std::ssize(times_ms) / 2;
    std::ranges::nth_element(times_ms, middle);
    unknown_until_ms_ = std::max(unknown_until_ms_, *middle);
    std::erase_if(senders_, [limit_ms = *middle](const auto& each) { return each.second.applied_ms() <= limit_ms; });
}

}  // namespace sedge::node
