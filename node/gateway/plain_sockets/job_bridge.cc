#include "node/gateway/plain_sockets/job_bridge.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <functional>
#include <utility>

#include "schema/support/format.h"

namespace sedge::gateway {
namespace {

constexpr std::size_t kMaxErrorBytes = 200;

}  // namespace

JobBridge::JobBridge(RequestChannel& channel, PeerSocket& socket, const ZmqEntry& entry, GroupMembership::Options group,
                     std::uint64_t random_id)
    : socket_(socket),
      entry_(entry),
      do_workers_ask_(entry.socket == SocketKind::rep),
      group_(channel, group, entry.starts_at_end ? StartAt::end : StartAt::beginning, entry.output_memory),
      queue_(entry.keeps_key_order),
      failures_(
          channel, queue_,
          {entry.topic, std::move(group.group), entry.retries, entry.dead_letter, {random_id}, entry.retry_pause_ms},
          std::bind_front(&JobBridge::on_given_up, this)),
      last_envelope_(random_id) {
    if (entry.results.empty()) return;
    results_.emplace(
        channel, queue_, entry.topic,
        ProducerSession::Options{.topic = entry.results, .producer_id = {random_id}, .memory = entry.input_memory},
        std::bind_front(&JobBridge::on_result, this));
}

void JobBridge::on_access_changed() {
    failures_.on_access_changed();
    if (results_) results_->on_access_changed();
}

std::uint64_t JobBridge::poll(std::uint64_t now_ms, std::uint64_t wall_ms) {
    now_ms_ = now_ms;
    wall_ms_ = wall_ms;
    follow_assignment();
    if (has_jobs_to_hand_over()) group_.prolong_handover(now_ms);
    bool has_more = receive();
    const bool holds_replies = results_ && results_->is_full();  // which is no delay of their workers
    if (!holds_replies) end_late_jobs();
    follow_peers();
    const bool awaits_results = results_ && !results_->has_capacity();
    has_more = start_jobs() || has_more;
    memory_.set_used(queue_.bytes());
    const std::uint64_t next_ms = std::min({holds_replies ? kNeverMs : next_timeout_ms_, dismiss_workers(),
                                            grace_.update(now_ms, has_workers(), group_), failures_.poll(now_ms),
                                            results_ ? results_->poll(now_ms) : kNeverMs, group_.poll(now_ms)});
    has_more = has_more || (awaits_results && results_->has_capacity()) || (holds_replies && !results_->is_full());
    return has_more || assignment_version_ != group_.assignment_version() ? now_ms : next_ms;
}

void JobBridge::stop() {
    is_stopping_ = true;
    group_.stop();
    if (entry_.stop_reply) socket_.finish();
}

// A REQ socket would wait for ever. After a reply it asks again, and keeps that request for its next connection.
std::uint64_t JobBridge::dismiss_workers() {
    if (!is_stopping_ || !entry_.stop_reply) return kNeverMs;
    for (const auto& [peer, worker] : workers_) {
        if (worker.is_idle) socket_.send(peer, message_of(worker.envelope, std::array{as_bytes(*entry_.stop_reply)}));
        if (worker.is_idle || group_.has_stopped()) socket_.close(peer);
    }
    return now_ms_ + kStopLookMs;
}

// --- Workers ---

// True if it stopped at the limit for one poll.
bool JobBridge::receive() {
    for (std::size_t messages = 0; messages < kMaxRecordsPerPoll; ++messages) {
        const auto message = results_ && results_->is_full() ? std::nullopt : socket_.receive();
        if (!message) return false;
        on_message(*message);
    }
    return true;
}

JobBridge::Worker& JobBridge::worker_of(PeerId peer) {
    const auto [found, is_new] = workers_.try_emplace(peer);
    if (is_new) found->second = {.address = socket_.address_of(peer), .started_ms = now_ms_};
    return found->second;
}

void JobBridge::on_message(const ReceivedMessage& message) {
    Worker& worker = worker_of(message.peer);
    const auto answers = [&message](const Envelope& job) {
        return !job.empty() && !message.frames.empty() && std::ranges::equal(message.frames.front(), job.front());
    };
    if (do_workers_ask_ ? worker.is_idle : answers(worker.answered)) ++unexpected_messages_;
    // A REP worker that has reconnected may still answer a job of its former connection.
    if (!do_workers_ask_ && (worker.is_idle || !answers(worker.envelope))) return;
    if (do_workers_ask_)
        worker.envelope = envelope_of(message.frames);
    else
        worker.answered = worker.envelope;
    // A DEALER may leave out the empty frame behind the job's number.
    const bool lacks_delimiter = !do_workers_ask_ && (message.frames.size() == 1 || !message.frames[1].empty());
    worker.is_late = false;
    if (worker.job)
        on_reply(*std::exchange(worker.job, std::nullopt),
                 message.frames.subspan(lacks_delimiter ? 1 : worker.envelope.size()));
    make_idle(message.peer, worker);
}

// A caller has its own idea of what a reply means.
void JobBridge::on_reply(JobId id, std::span<const ByteView> frames) {
    const std::string_view text = frames.size() == 1 ? as_text(frames.front()) : "";
    const bool is_error = text == "ERROR" || text.starts_with("ERROR ");
    if (is_error && !entry_.dead_letter.empty() && !(results_ && has_caller(queue_.jobs().at(id))))
        return on_failed(id, "its worker has replied " + std::string(text.substr(0, kMaxErrorBytes)));
    results_ ? results_->add_reply(wall_ms_, id, frames) : on_result(id, true, {});
}

void JobBridge::on_result(JobId id, bool is_reply, const Status& outcome) {
    if (is_reply && !outcome.ok()) return on_failed(id, "its result cannot be stored: " + outcome.message);
    if (is_reply) ++finished_jobs_;
    finish(id);
}

void JobBridge::on_given_up(JobId id) {
    const JobQueue::Job& job = queue_.jobs().at(id);
    if (!results_ || !has_caller(job)) return finish(id);
    results_->add_failure(wall_ms_, id,
                          formatted("the job has failed {} time(s), last because {}", failures_.failed_attempts(job),
                                    failures_.last_cause(job)));
}

void JobBridge::make_idle(PeerId peer, Worker& worker) {
    if (!std::exchange(worker.is_idle, true)) idle_.push_back(peer);
}

void JobBridge::finish(JobId id) {
    const JobQueue::Job& job = queue_.jobs().at(id);
    failures_.on_finished(job, is_current(job));
    group_.acknowledge(job.ticket);
    queue_.finish(id);
}

void JobBridge::follow_peers() {
    if (known_peers_ == socket_.peers() && workers_.size() == known_peers_.size()) return;
    known_peers_ = socket_.peers();
    const auto is_gone = [this](PeerId peer) { return !std::ranges::binary_search(known_peers_, peer); };
    for (auto& [peer, worker] : workers_) {
        if (is_gone(peer)) on_lost(worker, "its worker has disconnected");
    }
    std::erase_if(workers_, [&](const auto& each) { return is_gone(each.first); });
    std::erase_if(idle_, is_gone);
    for (const PeerId peer : known_peers_) {
        Worker& worker = worker_of(peer);
        if (!do_workers_ask_ && !worker.job && !worker.is_late) make_idle(peer, worker);
    }
}

bool JobBridge::has_workers() const {
    return std::ranges::any_of(workers_, [](const auto& each) { return each.second.takes_jobs(); });
}

void JobBridge::on_lost(Worker& worker, std::string_view cause) {
    if (worker.job) on_failed(*std::exchange(worker.job, std::nullopt), cause);
}

void JobBridge::on_failed(JobId id, std::string_view cause) {
    const JobQueue::Job& job = queue_.jobs().at(id);
    if (!is_stopping_) failures_.count_attempt(now_ms_, job, cause);
    if (!is_current(job)) return queue_.finish(id);
    failures_.may_try(job) ? queue_.put_back(id) : failures_.give_up(now_ms_, id);
}

// A poll that comes late follows a pause of the node, during which no reply could be read.
void JobBridge::end_late_jobs() {
    constexpr std::uint64_t kLatePollMs = 50, kCatchUpMs = 500;
    if (now_ms_ < next_timeout_ms_) return;
    is_catching_up_ = !is_catching_up_ && now_ms_ >= next_timeout_ms_ + kLatePollMs;
    if (is_catching_up_) {
        next_timeout_ms_ = now_ms_ + kCatchUpMs;
        return;
    }
    next_timeout_ms_ = kNeverMs;
    for (auto& [peer, worker] : workers_) {
        if (!worker.job) continue;
        if (now_ms_ < worker.started_ms + entry_.job_timeout_ms) {
            next_timeout_ms_ = std::min(next_timeout_ms_, worker.started_ms + entry_.job_timeout_ms);
            continue;
        }
        on_lost(worker, "its worker has exceeded job_timeout");
        // A REP socket would reconnect while its program hangs, and pass for an idle worker.
        worker.is_late = !do_workers_ask_;
        if (do_workers_ask_) socket_.cut_off(peer, "its job has exceeded job_timeout");
    }
}

// --- Partitions ---

// The next owner of a partition can read what lies behind the last job that has started.
void JobBridge::follow_assignment() {
    if (std::exchange(assignment_version_, group_.assignment_version()) == group_.assignment_version()) return;
    for (const auto& [id, job] : queue_.jobs()) {
        const PartitionIndex partition = job.ticket.partition;
        if (group_.is_handing_over(partition) && is_current(job) && id > last_taken_[partition])
            group_.give_back_from(job.ticket);
    }
    queue_.drop_if([this](const JobQueue::Job& job) { return !is_current(job); });
}

bool JobBridge::has_jobs_to_hand_over() const {
    if (!group_.is_handing_over() || is_stopping_ || !has_workers() || !group_.may_read(now_ms_)) return false;
    using State = JobQueue::Job::State;
    return std::ranges::any_of(queue_.jobs(), [this](const auto& each) {
        const JobQueue::Job& job = each.second;
        return job.state != State::behind_key && job.state != State::failed &&
               group_.is_handing_over(job.ticket.partition);
    });
}

// --- Jobs ---

bool JobBridge::is_full() const {
    return queue_.budgeted_bytes() >= kMaxHeldBytes || queue_.bytes() >= kLargestJobsHeld * entry_.max_message_bytes;
}

// True if it stopped at the limit for one poll.
bool JobBridge::start_jobs() {
    if (is_stopping_ || !group_.may_read(now_ms_)) return false;
    for (std::size_t steps = 0; steps < kMaxRecordsPerPoll; ++steps) {
        if (idle_.empty() || (results_ && !results_->has_capacity())) return false;
        if (queue_.has_ready()) {
            start(queue_.take());
            continue;
        }
        const ConsumedRecord* consumed = is_full() ? nullptr : group_.next(now_ms_);
        if (consumed == nullptr) return false;
        failures_.on_read(consumed->ticket);
        queue_.add(*consumed);
    }
    return true;
}

void JobBridge::start(JobId id) {
    const JobQueue::Job& job = queue_.jobs().at(id);
    assert(is_current(job));
    JobId& last_taken = last_taken_[job.ticket.partition];
    last_taken = std::max(last_taken, id);
    if (!failures_.may_try(job)) return failures_.give_up(now_ms_, id);
    if (failures_.pause(now_ms_, id)) return;
    const PeerId peer = idle_.front();
    idle_.pop_front();
    Worker& worker = workers_.at(peer);
    assert(worker.is_idle && !worker.job);
    worker.is_idle = false;
    if (!do_workers_ask_) {
        const std::string number = std::to_string(++last_envelope_);
        worker.envelope = {Buffer(as_bytes(number).begin(), as_bytes(number).end()), Buffer()};
    }
    if (!socket_.send(peer, message_of(worker.envelope, job.record()))) return queue_.put_back(id);
    worker.job = id;
    worker.started_ms = now_ms_;
    worker.ticket = job.ticket;
    worker.attempt = failures_.failed_attempts(job) + 1;
    if (entry_.job_timeout_ms != 0) next_timeout_ms_ = std::min(next_timeout_ms_, now_ms_ + entry_.job_timeout_ms);
}

BridgeStatus JobBridge::status() const {
    BridgeStatus status;
    status.records = finished_jobs_;
    status.dead_letters = failures_.dead_letters();
    status.malformed = {
        unexpected_messages_,
        do_workers_ask_ ? "a worker has asked again before it had a job. A job that crosses such a request counts as "
                          "finished, so a worker must reconnect in place of ZMQ_REQ_RELAXED"
                        : "a worker has replied to a job again, and only its first reply counts"};
    status.discontinuities = {group_.counters().discontinuities, group_.counters().last_discontinuity};
    if (failures_.deleted_jobs() != 0)
        status.discontinuities = {status.discontinuities.count + failures_.deleted_jobs(),
                                  "retention or a purge has deleted unfinished jobs"};
    status.stall = group_.stall();
    keep_oldest(status.stall, failures_.stall());
    if (results_) keep_oldest(status.stall, results_->stall());
    add_worker_stalls(status);
    for (const auto& [peer, worker] : workers_) {
        if (worker.job) ++status.pending_records;
        if (worker.job || worker.is_late)
            status.jobs[peer] = {job_place(entry_.topic, worker.ticket.partition, worker.ticket.offset),
                                 worker.started_ms, worker.attempt};
    }
    if (status.stall && is_full())
        status.stall->cause += ". No further job is read, because those that wait fill the entry's memory";
    return status;
}

void JobBridge::add_worker_stalls(BridgeStatus& status) const {
    for (const auto& [peer, worker] : workers_) {
        const auto add = [&](std::uint64_t since_ms, const std::string& text) {
            keep_oldest(status.stall, Stall{since_ms, "the worker at " + worker.address + text});
        };
        if (worker.is_late)
            add(worker.started_ms + entry_.job_timeout_ms,
                " has exceeded job_timeout, and gets no job until it answers; restart that worker");
        if (do_workers_ask_ && !worker.takes_jobs() &&
            now_ms_ >= worker.started_ms + std::max(kLongJobMs, entry_.job_timeout_ms))
            add(worker.started_ms,
                " has not asked for a job since it connected. It may wait for the reply to a request that a restart "
                "has lost; restart that worker, and give it a time-out");
        if (worker.job && entry_.job_timeout_ms == 0 && now_ms_ >= worker.started_ms + kLongJobMs)
            add(worker.started_ms, " has had " + name_of(queue_.jobs().at(*worker.job), entry_.topic) +
                                       " for over a minute. It holds its key and the group's commit; end that worker, "
                                       "or set job_timeout above the longest job");
    }
}

}  // namespace sedge::gateway
