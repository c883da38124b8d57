#include "node/core/topics/voter_lookups.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/base/errors.h"
#include "node/core/base/mesh_limits.h"
#include "node/core/log/topic/topic_register.h"

namespace sedge::node {

void VoterLookups::look_up(Now now, const RegisterKey& key, OnValue then) {
    if (!cluster_.has_majority(now)) return then(now, nullptr);
    const auto lookup =
        std::make_shared<Lookup>(Lookup{std::move(then), now.monotonic_ms + cluster_.query_timeout_ms()});
    lookups_.push_back(lookup);
    const auto on_value = [this, lookup](Now later, const RegisterValue& newest) {
        if (!lookup->is_over) finish(later, *lookup, &newest);
    };
    cluster_.refresh_register(now, key, on_value, {lookup, &lookup->is_over});
}

void VoterLookups::finish(Now now, Lookup& lookup, const RegisterValue* newest) {
    assert(!lookup.is_over);
    lookup.is_over = true;
    const OnValue then = std::move(lookup.then);
    while (!lookups_.empty() && lookups_.front()->is_over) lookups_.pop_front();
    then(now, newest);
}

void VoterLookups::confirm_topic(Now now, std::string name, OnTopic then) {
    if (cluster_.decides_alone()) return then(now, compare_topic(name, {}));
    const RegisterKey key = topic_key(name);
    look_up(now, key, [this, topic = std::move(name), next = std::move(then)](Now later, const RegisterValue* newest) {
        next(later, newest != nullptr ? compare_topic(topic, *newest)
                                      : no_answer_from_voters("whether topic '" + topic + "' has changed"));
    });
}

// A topic that a single node has created may have no register yet.
Status VoterLookups::compare_topic(const std::string& name, const RegisterValue& newest) const {
    const Topic* topic = catalogue_.find(name);
    const auto agreed = decode_topic_register(newest);
    if (topic == nullptr && (!agreed || agreed->deleted)) return no_topic(name);
    const bool is_late = agreed && (topic == nullptr || agreed->deleted || agreed->topic.id != topic->description.id ||
                                    agreed->topic.partitions > topic->description.partitions);
    if (is_late) return {ErrorCode::not_leader, "this node has yet to apply a change of topic '" + name + "'"};
    return {};
}

void VoterLookups::reject_as_missing(Now now, const ConnectionId& to, std::uint64_t correlation_id, Status status) {
    if (rejections_.size() >= mesh_limits::kMaxForwarded)
        return responder_.reject(to, correlation_id,
                                 {ErrorCode::busy, "too many requests wait for the voters; try again"});
    rejections_.push_back({to, correlation_id, std::move(status), listing_.request(), catalogue_.changes(),
                           now.monotonic_ms + cluster_.query_timeout_ms()});
    release_rejections(now);
}

void VoterLookups::release_rejections(Now now) {
    for (; !rejections_.empty(); rejections_.pop_front()) {
        Rejection& oldest = rejections_.front();
        if (!listing_.is_done(oldest.listed)) {
            if (now.monotonic_ms < oldest.deadline_ms) return;
            oldest.status = no_answer_from_voters("which topics the mesh has");
        } else if (oldest.catalogue_changes != catalogue_.changes()) {
            oldest.status = {ErrorCode::not_leader, "the topics have just changed; try again"};
        }
        responder_.reject_for_mesh(oldest.to, oldest.correlation_id, std::move(oldest.status));
    }
}

void VoterLookups::on_tick(Now now) {
    release_rejections(now);
    while (!lookups_.empty() && lookups_.front()->deadline_ms <= now.monotonic_ms) {
        const std::shared_ptr<Lookup> oldest = lookups_.front();
        finish(now, *oldest, nullptr);
    }
}

std::uint64_t VoterLookups::next_tick_ms() const {
    return std::min(lookups_.empty() ? UINT64_MAX : lookups_.front()->deadline_ms,
                    rejections_.empty() ? UINT64_MAX : rejections_.front().deadline_ms);
}

}  // namespace sedge::node
