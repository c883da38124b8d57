#include "node/gateway/mqtt/store/publish_source.h"
#include "node/gateway/mqtt/store/queued_batch.h"

#include <cassert>
#include <utility>

#include "node/gateway/mqtt/store/session_lease.h"
#include "schema/topics/partitioner.h"

namespace sedge::gateway::mqtt {

PublishSource::PublishSource(PublishSources& all, std::string id, std::string user,
                             std::shared_ptr<const UserRights> rights, SessionBallot ballot, bool is_announced)
    : all_(all),
      id_(std::move(id)),
      user_(std::move(user)),
      rights_(std::move(rights)),
      ballots_{ballot},
      is_announced_(is_announced) {}

PublishSource::~PublishSource() {
    if (!is_outdated()) all_.sources_.erase(id_);
}

bool PublishSource::note_name(std::string_view name, const OutcomeRef& outcome) {
    auto own = std::ranges::find(names_, outcome, &QueuedNames::outcome);
    if (own == names_.end()) {
        std::erase_if(names_, [](const QueuedNames& each) { return each.outcome->is_done; });
        own = names_.insert(names_.end(), {outcome});
    }
    const std::size_t bit = key_hash(as_bytes(name)) % own->hashes.size();
    const bool may_follow = std::ranges::any_of(
        names_, [bit](const QueuedNames& each) { return each.hashes[bit] && !each.outcome->is_done; });
    own->hashes[bit] = true;
    return may_follow;
}

void PublishSource::on_settled(std::size_t records) {
    assert(records <= unstored_);
    unstored_ -= records;
    if (unstored_ != 0) return;
    names_.clear();
    ballots_.erase(ballots_.begin(), ballots_.end() - 1);
    if (is_awaited_) all_.context_.tasks.wake_waiting();
    is_awaited_ = false;
}

PublishSources::PublishSources(EngineContext& context, SessionTable& table) : context_(context), table_(table) {
    table.add_listener([this](const SessionKey& key, bool /*is_tombstone*/) { on_record(key); });
}

// A session that is never written has an assigned id, which no other connection can claim.
std::shared_ptr<PublishSource> PublishSources::add(const SessionLease& lease, const std::string& user,
                                                   std::shared_ptr<const UserRights> rights) {
    const std::string& id = lease.id();
    if (const auto found = sources_.find(id); found != sources_.end()) {
        if (found->second->user_ == user) return found->second->shared_from_this();
        outdate(found);
    }
    const bool is_announced = !lease.was_written() || is_connected_under(id, lease.ballot());
    auto source = std::make_shared<PublishSource>(*this, id, user, std::move(rights), lease.ballot(), is_announced);
    sources_.emplace(source->id_, source.get());
    return source;
}

void PublishSources::on_lease(std::string_view id, SessionBallot ballot) {
    const auto found = sources_.find(id);
    if (found == sources_.end()) return;
    PublishSource& source = *found->second;
    if (source.unstored_ == 0) return outdate(found);
    source.ballots_.push_back(ballot);
}

bool PublishSources::has_unstored(std::string_view id) {
    const auto found = sources_.find(id);
    if (found == sources_.end() || found->second->unstored_ == 0) return false;
    found->second->is_awaited_ = true;
    context_.linger.hurry();
    return true;
}

// Compaction may leave only a tombstone of the claim.
void PublishSources::on_record(const SessionKey& key) {
    const auto found = sources_.find(key.id);
    if (found == sources_.end()) return;
    PublishSource& source = *found->second;
    if (std::ranges::count(source.ballots_, key.ballot) == 0) {
        if (key.ballot > std::ranges::min(source.ballots_)) outdate(found);
    } else if (!source.is_announced_ && is_connected_under(key.id, key.ballot)) {
        source.is_announced_ = true;
        source.follow(table_.tail().position());
    }
}

bool PublishSources::is_connected_under(std::string_view id, SessionBallot ballot) const {
    const SessionRow* row = table_.state_row(id);
    return row != nullptr && row->ballot == ballot && row->header().kind == SessionHeader::Kind::connected;
}

// The claim itself may lie anywhere behind the last confirmed position.
void PublishSources::outdate(Sources::iterator source) {
    if (source->second->unstored_ != 0) context_.linger.hurry();  // before the new holder raises the floor
    source->second->valid_to_ = table_.tail().confirmed_position();
    if (source->second->is_awaited_) context_.tasks.wake_waiting();
    sources_.erase(source);
}

}  // namespace sedge::gateway::mqtt
