#include "node/gateway/mqtt/store/session_writer.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kLeastStagedPauseMs = 20, kMostStagedPauseMs = 2'000;

}  // namespace

// --- A lease ---

SessionLease::SessionLease(SessionWriter& writer, LeaseHolder& holder, std::string id, std::string user,
                           SessionBallot ballot)
    : writer_(writer), holder_(&holder), id_(std::move(id)), user_(std::move(user)), ballot_(ballot) {}

std::uint32_t SessionLease::write(Content content) {
    content_ = content;
    is_deferred_ = may_linger_ = skips_sync_ = false;
    was_written_ = true;
    wanted_ = taken_ + 1;
    writer_.enlist(*this);
    return wanted_;
}

void SessionLease::write_soon(SyncPolicy policy) {
    if (is_deferred_) return;
    is_deferred_ = true;
    const LingerRound::Number round = writer_.context_.join_round(policy, 0);
    may_linger_ = is_settled();
    skips_sync_ = policy.skips_sync && (is_settled() || skips_sync_);
    if (round != 0) {
        writer_.deferred_round_ = round;
    } else {
        writer_.deferred_until_ms_ =
            std::min(writer_.deferred_until_ms_, writer_.context_.now_ms() + kSharedSyncWaitMs);
    }
    writer_.deferred_.push_back(shared_from_this());
}

// A session is stored as connected for as long as its node may have unstored publishes of it. Only a claim that has met
// such a state need raise the floors. The latest of those stands in for the ones whose sessions have ended since.
void SessionLease::follow_former_holders() {
    SessionTable& table = writer_.table_;
    const auto is_connected = [](const SessionRow& row) { return row.header().kind == SessionHeader::Kind::connected; };
    const bool may_have_rival = std::ranges::any_of(table.rows(id_), is_connected);
    needs_ = may_have_rival ? table.tail().confirmed_position() : table.takeover_position();
    writer_.context_.seal_position = std::max(writer_.context_.seal_position, needs_);
}

void SessionLease::stage(StagedMessage message) {
    if (is_fenced_) return;
    was_written_ = true;
    writer_.context_.memory.queued_bytes += message.record.size();
    staged_.push_back(std::move(message));
    writer_.enlist(*this);
}

void SessionLease::note_visit(bool is_departure, std::string_view user, std::string_view detail) {
    const EngineContext& context = writer_.context_;
    if (!context.options.notes_visits || !was_written_ || !id_.starts_with(kClientIdPrefix)) return;
    Visit visit = visit_ ? *visit_ : Visit();
    (is_departure ? visit.departure : visit.arrival) =
        VisitEvent{context.wall_ms(), std::string(user), context.options.node_name, std::string(detail)};
    visit_ = std::make_shared<const Visit>(std::move(visit));
}

// --- The leases ---

SessionWriter::SessionWriter(EngineContext& context, MeshView& mesh, SessionTable& table, const Placement& placement,
                             PublishSources& sources, const RetainedStore& retained)
    : context_(context),
      mesh_(mesh),
      table_(table),
      placement_(placement),
      sources_(sources),
      retained_(retained),
      transactions_(context),
      fence_(table, placement),
      call_(context.channel) {
    table.add_listener([this](const SessionKey& key, bool is_tombstone) { on_record(key, is_tombstone); });
}

const SessionLease* SessionWriter::find(std::string_view id) const {
    const auto found = leases_.find(id);
    return found == leases_.end() ? nullptr : found->second;
}

// A cut-off node stands at the same position as the others until they write. Its claim must lose against the client's
// later one there, so a tie goes to a node that is in touch, and then to the claim that was made later.
std::uint64_t SessionWriter::next_tie(bool yields) {
    constexpr unsigned kRandomBits = 36, kAgeBits = 24;
    const std::uint64_t random = context_.random_number() % (1ULL << kRandomBits);
    if (yields) return random;
    const std::uint64_t rank = table_.tail().in_touch_since_ms() ? 2 : 1;
    const std::uint64_t age_ms = seen_position_ == table_.tail().position() ? context_.now_ms() - seen_since_ms_ : 0;
    return (rank << kAgeBits | std::min<std::uint64_t>(age_ms / kTickMs, (1U << kAgeBits) - 1)) << kRandomBits | random;
}

std::shared_ptr<SessionLease> SessionWriter::acquire(LeaseHolder& holder, std::string id, std::string user,
                                                     bool yields) {
    assert(find(id) == nullptr);
    const SessionBallot ballot{table_.tail().position(), next_tie(yields)};
    auto lease = std::make_shared<SessionLease>(*this, holder, std::move(id), std::move(user), ballot);
    leases_.emplace(lease->id(), lease.get());
    sources_.on_lease(lease->id(), ballot);
    return lease;
}

void SessionWriter::release(std::shared_ptr<SessionLease>& lease) {
    if (!lease) return;
    lease->holder_ = nullptr;
    fence(*lease);
    if (find(lease->id()) == lease.get()) leases_.erase(lease->id());
    if (lease->is_listed_ && waiting_since_ms_ != kNeverMs && listed_.size() > 2 * leases_.size())
        std::erase_if(listed_, [](const auto& each) { return each->is_fenced_; });
    lease.reset();
    context_.tasks.wake_waiting();
}

void SessionWriter::evict(std::string_view id) { fence(*leases_.extract(id).mapped()); }

bool SessionWriter::is_down() {
    const std::uint64_t now_ms = context_.now_ms();
    if (now_ms > std::exchange(last_wait_ms_, now_ms) + kAcceptTimeoutMs && !retry_.stall()) {
        waiting_since_ms_ = kNeverMs;
        is_disk_full_ = false;
    }
    waiting_since_ms_ = std::min(waiting_since_ms_, now_ms);
    return is_disk_full_ || now_ms >= waiting_since_ms_ + kSessionOutageMs;
}

std::size_t SessionWriter::unwritten_sessions() const {
    return listed_.size() + (round_ ? round_->members().size() : 0);
}

void SessionWriter::enlist(SessionLease& lease) {
    if (lease.is_fenced_ || std::exchange(lease.is_listed_, true)) return;
    listed_.push_back(lease.shared_from_this());
}

// A tombstone with the lease's own ballot is its own end, or the work of a successor whose claim was compacted away.
void SessionWriter::on_record(const SessionKey& key, bool is_tombstone) {
    const auto found = leases_.find(key.id);
    if (found == leases_.end()) return;
    SessionLease& lease = *found->second;
    if (key.ballot > lease.ballot() || (key.ballot == lease.ballot() && is_tombstone)) fence(lease);
}

void SessionWriter::fence(SessionLease& lease) {
    lease.is_fenced_ = true;
    for (const StagedMessage& each : lease.staged_) context_.memory.queued_bytes -= each.record.size();
    lease.staged_.clear();
    if (lease.holder_ != nullptr) lease.holder_->wake();
}

// --- Rounds ---

void SessionWriter::poll() {
    const std::uint64_t position = table_.tail().position();
    if (std::exchange(seen_position_, position) != position) seen_since_ms_ = context_.now_ms();
    if (round_) advance_round();
    if (!deferred_.empty()) enlist_deferred();
    if (!round_ && !listed_.empty() && table_.need()) start_round();
    transactions_.poll();
}

void SessionWriter::enlist_deferred() {
    const bool has_lingered = deferred_round_ != 0 && !context_.linger.is_open(deferred_round_);
    if (!context_.has_sent_batch && listed_.empty() && !has_lingered && !context_.is_due(deferred_until_ms_)) return;
    for (const std::shared_ptr<SessionLease>& lease : deferred_) {
        if (!lease->is_deferred_ || lease->is_fenced_) continue;
        const bool may_linger = lease->may_linger_, skips_sync = lease->skips_sync_;
        lease->write(SessionLease::Content::state);
        lease->may_linger_ = may_linger;
        lease->skips_sync_ = skips_sync;
    }
    deferred_.clear();
    deferred_until_ms_ = kNeverMs;
    deferred_round_ = 0;
}

void SessionWriter::redirect_staged(SessionLease& lease) {
    for (StagedMessage& each : lease.staged_) {
        if (each.topic == nullptr || each.routes_version == mesh_.routes().version()) continue;
        const RecordView record = unpack_record(each.record).value_or(RecordView());
        MappedTopic& topic = mesh_.topic_of(as_text(record.key.value_or(ByteView())));
        context_.memory.queued_bytes -= each.record.size();
        if (&topic != each.topic && topic.need()) lease.holder_->redirect(each, topic);
        context_.memory.queued_bytes += each.record.size();
        if (each.topic == &topic) each.routes_version = mesh_.routes().version();
    }
    while (!lease.staged_.empty() && lease.staged_.front().topic == nullptr)
        finish_staged(lease, Reason::not_authorized);
}

// After a failure the writer first catches up with the log. A node that was cut off for an hour thus finds its sessions
// fenced before it writes their old states.
void SessionWriter::start_round() {
    if (!table_.tail().is_synced(sync_) || !fence_.is_ready() || !context_.is_due(retry_.due_ms())) return;
    // Only a plain batch fences the late copy of a failed plain batch.
    const bool is_plain = is_plain_round_due_ && std::ranges::any_of(listed_, [](const auto& lease) {
                              return !lease->is_fenced_ && lease->wanted_ != lease->stored_;
                          });
    // A message that fails takes its whole transaction with it. The suspects therefore sit out after each failure.
    const bool skips_suspects = has_transaction_failed_ && std::ranges::any_of(listed_, [](const auto& lease) {
                                    return !lease->staged_.empty() && lease->staged_pause_ms_ == 0;
                                });
    const auto has_turn = [&](const SessionLease& lease) {
        return !is_plain && placement_.is_writing() && placement_.is_adopted() && !lease.staged_.empty() &&
               (!skips_suspects || lease.staged_pause_ms_ == 0) && context_.is_due(lease.staged_due_ms_) &&
               transactions_.need();
    };
    WriteRound& round = round_.emplace(context_, mesh_, table_, placement_, retained_, marks_, max_items_);
    round_layout_ = placement_.layout().version;
    std::erase_if(listed_, [&](const std::shared_ptr<SessionLease>& lease) {
        if (!lease->is_fenced_) {
            if (round.is_full()) return false;
            redirect_staged(*lease);
            const std::size_t members = round.members().size();
            round.add(lease, has_turn(*lease));
            if (round.members().size() == members && !lease->staged_.empty()) return false;
        }
        lease->is_listed_ = false;
        return true;
    });
    if (round.members().empty()) return round_.reset();
    if (!round.is_transactional() && plain_producer_.epoch++ % kSequenceModulus == 0) {
        plain_producer_ = {ProducerId{context_.random_number() | 1}, 1};
    }
    auto [request, body] = round.finish(round.is_transactional() ? transactions_.producer() : plain_producer_);
    step_ = Step::produce;
    if (!round.is_transactional()) return send_plain(std::move(body));
    call_.start(request, [this](const Reply& reply) { on_produced(reply); }, std::move(body), round.stamp());
}

void SessionWriter::send_plain(Buffer batch) {
    ProduceRequest request;
    request.topic = kSessionsTopic;
    request.partition = PartitionIndex{};
    RequestStamp stamp;
    stamp.fence = fence_.stamp(table_.tail().confirmed_position(), round_->stamp().fence.needs);
    const auto do_all = [this](bool SessionLease::* flag) {
        return !round_->has_takeover() &&
               std::ranges::all_of(round_->members(), [flag](const auto& each) { return *each.lease.*flag; });
    };
    stamp.skips_sync = do_all(&SessionLease::skips_sync_);
    stamp.linger_ms =
        do_all(&SessionLease::may_linger_) ? context_.linger.left_ms(context_.now_ms()) : std::uint16_t{0};
    const auto on_reply = [this](const Reply& reply) {
        context_.read_clock();
        if (const ErrorResponse* error = reply.error()) {
            if (fence_.on_outcome({error->status, 0, error->next_offset})) return repeat_round();
            on_part_failed(0, error->status);
            return fail_round();
        }
        round_offset_ = std::get<ProduceResponse>(reply.body).offset.value;
        step_ = Step::read_back;
    };
    call_.start(request, on_reply, std::move(batch), stamp);
}

// An abort names only the partitions that have responded: it would wait for ever for one without a leader. Batches in
// the others are aborted when their leaders report them.
void SessionWriter::on_produced(const Reply& reply) {
    context_.read_clock();
    const auto* produced = std::get_if<ProduceManyResponse>(&reply.body);
    if (produced == nullptr) on_part_failed(0, reply.error()->status);
    std::vector<NamedPartition> written;
    std::vector<std::size_t> failed;
    for (std::size_t part = 0; produced != nullptr && part < produced->partitions.size(); ++part) {
        const ProducedPart& result = produced->partitions[part];
        if (result.error == ErrorCode::ok) {
            written.push_back(round_->partitions()[part]);
        } else {
            failed.push_back(part);
            on_part_failed(part, {result.error, result.message});
        }
    }
    if (produced != nullptr && failed.empty()) {
        round_offset_ = produced->partitions.front().offset.value;
        step_ = Step::check_claims;
    } else {
        if (!failed.empty() && failed.front() != 0) pause_suspects(failed);
        transactions_.end(false, std::move(written));
        step_ = Step::end_transaction;
    }
}

// A batch that is too large is halved until the session or the message that causes it stands alone.
void SessionWriter::on_part_failed(std::size_t part, const Status& status) {
    MappedTopic& topic = round_->topic_of_part(part);
    topic.on_error(status.code);
    if (part == 0) is_disk_full_ = status.code == ErrorCode::disk_full;
    context_.on_failure(part == 0 ? retry_ : message_retry_, "write to the topic '" + topic.name() + "'", status);
    if (status.code != ErrorCode::record_too_large) return;
    const std::size_t items = part == 0 ? round_->members().size() : round_->messages();
    max_items_ = std::max<std::size_t>(items / 2, 1);
    if (items > 1) return;
    context_.environment.on_problem(MqttProblem::too_large, 0, status.message);
    for (const WriteRound::Member& member : round_->members()) {
        if (part == 0) return fence(*member.lease);
        if (round_->has_message_in(member, part)) return finish_staged(*member.lease, Reason::quota_exceeded);
    }
}

void SessionWriter::pause_suspects(const std::vector<std::size_t>& failed_parts) {
    for (const WriteRound::Member& member : round_->members()) {
        SessionLease& lease = *member.lease;
        if (member.messages == 0 || lease.staged_.empty()) continue;
        const auto has_message = [&](std::size_t part) { return round_->has_message_in(member, part); };
        const bool is_suspect = std::ranges::any_of(failed_parts, has_message);
        const std::uint64_t pause_ms = std::clamp(2 * lease.staged_pause_ms_, kLeastStagedPauseMs, kMostStagedPauseMs);
        lease.staged_pause_ms_ = is_suspect ? pause_ms : 0;
        lease.staged_due_ms_ = context_.now_ms() + lease.staged_pause_ms_;
        if (lease.staged_pause_ms_ < kMostStagedPauseMs || !lease.holder_->gives_up_staged()) continue;
        while (!lease.staged_.empty()) finish_staged(lease, Reason::unspecified_error);
    }
}

void SessionWriter::advance_round() {
    const std::uint64_t position = table_.tail().confirmed_position();
    const auto& members = round_->members();
    if (step_ == Step::check_claims && position >= round_offset_) {
        const auto is_fenced = [](const auto& each) { return each.lease->is_fenced(); };
        const bool has_moved = table_.layouts().layout().version != round_layout_;
        transactions_.end(!has_moved && std::ranges::none_of(members, is_fenced), round_->partitions());
        step_ = Step::end_transaction;
    }
    if (const auto outcome = transactions_.take_outcome()) {
        step_ = Step::read_back;
        // The next holder finds out from the log whether the messages are stored.
        for (const WriteRound::Member& each : members) {
            if (*outcome == NodeTransactions::Outcome::unknown && each.messages > 0) fence(*each.lease);
        }
        if (*outcome != NodeTransactions::Outcome::committed) return fail_round();
    }
    if (step_ == Step::read_back && position >= round_offset_ + round_->session_records()) finish_round();
}

void SessionWriter::finish_round() {
    for (const auto& [lease, version, messages, is_delta, visit] : round_->members()) {
        if (lease->is_fenced_) continue;
        lease->may_have_delta_ = is_delta;
        if (lease->visit_ == visit) lease->visit_.reset();
        lease->stored_ = version;
        for (std::size_t count = 0; count < messages; ++count) finish_staged(*lease, Reason::success);
        if (!lease->is_settled()) enlist(*lease);
        lease->holder_->wake();
    }
    if (round_->is_transactional()) {
        round_->on_committed();
        message_retry_.on_success();
        has_transaction_failed_ = false;
        context_.tasks.wake_waiting();
    }
    round_.reset();
    retry_.on_success();
    is_plain_round_due_ = is_disk_full_ = false;
    waiting_since_ms_ = kNeverMs;
    max_items_ = max_items_ > SIZE_MAX / 2 ? SIZE_MAX : 2 * max_items_;
}

void SessionWriter::fail_round() {
    ++failures_;
    has_transaction_failed_ = has_transaction_failed_ || round_->is_transactional();
    repeat_round();
    is_plain_round_due_ = true;
    sync_ = table_.tail().request_sync();
}

void SessionWriter::repeat_round() {
    context_.owes_takeover = context_.owes_takeover || round_->has_takeover();
    for (const WriteRound::Member& each : round_->members()) {
        each.lease->base_bytes_ = 0;
        enlist(*each.lease);
        if (each.lease->holder_ != nullptr) each.lease->holder_->wake();
    }
    round_.reset();
}

void SessionWriter::finish_staged(SessionLease& lease, Reason reason) {
    if (lease.staged_.empty()) return;
    const PacketId id = lease.staged_.front().id;
    context_.memory.queued_bytes -= lease.staged_.front().record.size();
    lease.staged_.pop_front();
    lease.staged_pause_ms_ = 0;
    lease.holder_->on_staged_done(id, reason);
    lease.holder_->wake();
}

}  // namespace sedge::gateway::mqtt
