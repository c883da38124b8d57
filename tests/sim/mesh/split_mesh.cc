#include "tests/sim/mesh/split_mesh.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "node/core/consensus/survey_messages.h"
#include "node/core/log/topic/topic_register.h"
#include "schema/record_batch.h"
#include "tests/sim/effects_fingerprint.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kAdminTimeoutUs = 12'000'000, kProduceTimeoutUs = 1'000'000;

}  // namespace

Status status_in(const Response& response) {
    const auto* error = std::get_if<ErrorResponse>(&response.body);
    return error == nullptr ? Status{} : error->status;
}

void add_values(const MeshLog& log, Offset from, Offset end, std::set<std::string>& values) {
    for (const auto& [base, batch] : log) {
        if (read_batch_header(batch.view())->is_lost) continue;
        (void)for_each_record(batch.view(), [&](Offset offset, const RecordView& record) {
            if (offset >= from && offset < end) values.emplace(as_text(record.value.value_or(ByteView())));
            return true;
        });
    }
}

SplitMesh::SplitMesh(const MeshOptions& options, Random random, std::size_t nodes, const OnEffects& on_effects,
                     std::size_t running)
    : options_(options), random_(random), groups_(nodes), generations_(nodes) {
    settings_.nodes = nodes;
    settings_.voters = random_.one_in(2) ? 3 : 5;
    settings_.forgets_eagerly = random_.one_in(2);
    for (std::size_t index = 0; index < nodes; ++index) {
        MeshNode::Outbound out;
        out.to_peer = [this, index](std::size_t to, Frames frames) { send_to_peer(index, to, std::move(frames)); };
        out.to_stream = [](const node::StreamEffect&) {};  // no stream port is ever bound
        out.to_client = [this](const std::string&, Buffer header, const Buffer&) {
            later(random_.between(50, 2'000), [this, sent = std::move(header)] { deliver_response(sent); });
        };
        out.on_written = out.on_stored = [](const node::JournalEntry&) {};
        out.on_effects = [this, index, on_effects](const node::Effects& effects) {
            EffectsFingerprint(fingerprint_).add(effects);
            on_effects(index, effects);
        };
        nodes_.push_back(std::make_unique<MeshNode>(index, random_.fork(), options.bug, std::move(out)));
        if (index >= running) held_down_.insert(index);
    }
    for (std::size_t index = 0; index < nodes; ++index) start(index);
    inject_faults();
}

void SplitMesh::note(const std::string& what) const {
    if (options_.verbose) std::printf("%10.3f ms  %s\n", static_cast<double>(now_us()) / 1000.0, what.c_str());
}

// --- Time ---

void SplitMesh::later(std::uint64_t delay_us, EventQueue::Action action) {
    events_.schedule(now_us() + delay_us, std::move(action));
}

void SplitMesh::step() {
    std::uint64_t next_us = events_.next_us();
    std::size_t due = nodes_.size();
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        const std::uint64_t at_us = nodes_[i]->next_us(now_us());
        if (at_us >= next_us) continue;
        next_us = at_us;
        due = i;
    }
    clock_.advance_to(next_us);
    if (due == nodes_.size()) return events_.take().second();
    clock_.advance_to(now_us() + 20);
    nodes_[due]->turn(clock_.now(), now_us());
    if (!nodes_[due]->last_words().empty()) hold_down(due, true);
}

void SplitMesh::pass(std::uint64_t duration_us) {
    bool is_over = false;
    later(duration_us, [&is_over] { is_over = true; });
    while (!is_over) step();
}

bool SplitMesh::until(std::uint64_t within_us, const std::function<bool()>& condition) {
    const std::uint64_t deadline_us = now_us() + within_us;
    while (!condition()) {
        if (now_us() >= deadline_us) return false;
        pass(20'000);
    }
    return true;
}

// --- Clients ---

void SplitMesh::request(std::size_t index, const RequestBody& body, ByteView payload, OnResponse then) {
    const std::uint64_t id = ++last_id_;
    Buffer header;
    encode_request(id, body, header);
    header.insert(header.end(), payload.begin(), payload.end());
    pending_.emplace(id, std::pair(body.index(), std::move(then)));
    const bool is_running = nodes_[index]->running();
    if (is_running) nodes_[index]->on_client("client", {std::move(header)});
    const std::uint64_t timeout_us = std::holds_alternative<ProduceRequest>(body) ? kProduceTimeoutUs : kAdminTimeoutUs;
    later(is_running ? timeout_us : 100'000, [this, id] {
        if (const auto open = pending_.extract(id)) open.mapped().second(nullptr);
    });
}

void SplitMesh::deliver_response(const Buffer& header) {
    const auto open = pending_.extract(response_correlation_id(header).value_or(0));
    if (!open) return;
    const auto response = decode_response(header, open.mapped().first);
    require(response.ok(), "a response does not parse");
    open.mapped().second(&*response);
}

Response SplitMesh::call(std::size_t index, const RequestBody& body) {
    Response outcome{0, ErrorResponse{{ErrorCode::timed_out, "no response"}, {}, {}, {}}};
    bool is_over = false;
    request(index, body, {}, [&](const Response* response) {
        if (response != nullptr) outcome = *response;
        is_over = true;
    });
    while (!is_over) step();
    return outcome;
}

// --- The network ---

void SplitMesh::send_to_peer(std::size_t from, std::size_t to, Frames frames) {
    const auto envelope = node::decode_peer_envelope(frames[0]);
    if (!envelope) violated("an envelope does not parse");
    if (envelope->kind != node::PeerKind::join_request) generations_[from] = envelope->generation;
    if (groups_[from] != groups_[to] || cuts_.contains({from, to}) || random_.per_mille(loss_per_mille_)) return;
    plant_bug(to, *envelope, frames[0]);
    for (int copies = has_faults_ && random_.per_mille(5) ? 2 : 1; copies > 0; --copies) {
        const bool is_late = has_faults_ && random_.per_mille(5);
        later(is_late ? random_.magnitude(1'000, 20'000'000) : random_.between(50, 2'000), [this, from, to, frames] {
            if (nodes_[to]->running() && groups_[from] == groups_[to]) nodes_[to]->on_peer(frames);
        });
    }
}

void SplitMesh::plant_bug(std::size_t to, node::PeerEnvelope envelope, Buffer& header) const {
    Buffer payload;
    if (options_.bug == MeshBug::force_beside_majority && envelope.kind == node::PeerKind::survey_page) {
        node::SurveyPage page = node::decode_survey_page(envelope.payload).value_or(node::SurveyPage{});
        page.voter = {};
        node::encode_survey_page(page, payload);
        envelope.payload = payload;
    } else if (options_.bug == MeshBug::fence_nobody && envelope.kind == node::PeerKind::register_news) {
        node::RegisterNews news = node::decode_register_news(envelope.payload).value_or(node::RegisterNews{});
        if (envelope.generation > generations_[to])
            std::erase_if(news, [](const auto& each) { return each.first == node::kVotersKey; });
        node::encode_register_news(news, payload);
        envelope.payload = payload;
    } else {
        return;
    }
    Buffer changed;
    node::encode_peer_envelope(envelope, changed);
    header = std::move(changed);
}

// --- Faults ---

void SplitMesh::start(std::size_t index) {
    MeshNode& starting = *nodes_[index];
    if (starting.running() || held_down_.contains(index)) return;
    std::vector<node::Member> known;
    for (const auto& other : nodes_) {
        if (starting.starts() == 0 && other->running()) known.push_back(other->member());
    }
    if (index > 0 && starting.starts() == 0 && known.empty()) return restart(index);  // nobody is there to join
    note(starting.name() + " starts");
    starting.allow_deleted_topics();
    starting.start(clock_.now(), known, settings_);
}

void SplitMesh::end(std::size_t index, bool power_cut) {
    if (!nodes_[index]->running()) return;
    note(nodes_[index]->name() + (power_cut ? " loses power" : " is killed"));
    nodes_[index]->end(power_cut);
}

void SplitMesh::hold_down(std::size_t index, bool is_held) {
    if (is_held) {
        held_down_.insert(index);
        return end(index, true);
    }
    held_down_.erase(index);
    start(index);
}

void SplitMesh::restart(std::size_t index) {
    end(index, random_.one_in(2));
    later(random_.magnitude(5'000, 1'500'000), [this, index] { start(index); });
}

void SplitMesh::set_faults(bool are_on) {
    has_faults_ = are_on;
    if (are_on) return;
    loss_per_mille_ = 0;
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
        nodes_[index]->is_slow = false;
        nodes_[index]->pause(0);
        if (nodes_[index]->is_full()) nodes_[index]->set_full(clock_.now(), false);
        start(index);
    }
}

void SplitMesh::inject_faults() {
    later(random_.magnitude(200'000, 2'000'000), [this] { inject_faults(); });
    if (!has_faults_) return;
    const std::size_t index = random_.index(nodes_.size());
    MeshNode& victim = *nodes_[index];
    switch (random_.below(8)) {
        case 0:
        case 1:
        case 2: return restart(index);
        case 3: return victim.pause(now_us() + random_.magnitude(10'000, 3'000'000));
        case 4: victim.is_slow = !victim.is_slow; return;
        case 5:
            victim.set_full(clock_.now(), true);
            return later(random_.magnitude(100'000, 3'000'000),
                         [this, &victim] { victim.set_full(clock_.now(), false); });
        default: loss_per_mille_ = random_.one_in(2) ? 0 : random_.magnitude(5, 200);
    }
}

}  // namespace sedge::sim
