#include "tests/sim/mesh/mesh_world.h"

#include <algorithm>

#include "node/core/groups/group_records.h"
#include "tests/sim/effects_fingerprint.h"
#include "tests/sim/mesh/many/many_clients.h"
#include "tests/sim/mesh/mesh_fenced_members.h"
#include "tests/sim/mesh/mesh_group_member.h"
#include "tests/sim/mesh/mesh_restorer.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kHealthyWithinUs = 120'000'000;
constexpr std::uint64_t kReadWithinUs = 60'000'000;

}  // namespace

MeshWorld::MeshWorld(const MeshOptions& options) : world_(options) {
    world_.clock.mend();
    std::uint64_t count = world_.random.one_in(3) ? world_.random.between(world_.scenario.least_nodes, world_.scenario.most_nodes) : 3;
    if (options.nodes != 0) count = options.nodes;
    world_.settings.nodes = static_cast<std::size_t>(count);
    world_.settings.forgets_eagerly = world_.scenario.name == "forgetting" || (!world_.scenario.keeps_topics && options.seed % 7 == 1) ||
                                (world_.scenario.has_users && options.seed % 3 != 0);
    world_.ledger.allow_forgetting([this](const auto& key, const auto& value) { return checks_.may_forget(key, value); });
    world_.settings.tombstone_ms = world_.scenario.tombstone_ms;
    world_.client_world.send = [this](std::size_t node, const std::string& client, Buffer header) { network_.send_to_node(node, client, std::move(header)); };
    world_.client_world.nodes = static_cast<std::size_t>(count);
    world_.client_world.note = [this](const std::string& what) { world_.note(what); };
    world_.client_world.mark = [this](const char* what) { world_.mark(what); };
    world_.client_world.history = &world_.history;
    world_.client_world.producers_rest = world_.scenario.name == "idle" || options.seed % 4 == 0;
    world_.client_world.admin_rests = world_.settings.forgets_eagerly;
    world_.client_world.topics = &world_.known_topics;
    world_.client_world.topic_of = [this](const std::string& topic, std::uint32_t partition, std::uint64_t offset, const std::string& value) {
        return checks_.topic_of(topic, partition, offset, value);
    };
    world_.client_world.leading = [this](const std::string& topic, std::uint32_t partition) { return checks_.leading_epochs(topic, partition); };
    for (std::size_t i = 0; i < count; ++i) world_.nodes.push_back(make_node(i));
    if (world_.random.one_in(4)) world_.settings.isr_wait_ms = world_.random.between(2'000, 4'000);
    const bool begins_with_old_nodes = world_.random.one_in(6);  // each restart may upgrade one
    for (const auto& each : world_.nodes)
        if (begins_with_old_nodes) each->feature_level = node::kOldestFeatureLevel;
    network_.make_stream();
    make_topics();
    make_compaction();
    make_clients();
    make_transactions();
    scaling_.make_mover();
    scaling_.make_operator();
    if (world_.scenario.has_users) user_checks_.make_user_clients();
    if (world_.scenario.has_budgets) checks_.make_budgets();
    if (world_.scenario.slow_links) network_.begin_slow_links();
}

std::unique_ptr<MeshNode> MeshWorld::make_node(std::size_t index) {
    MeshNode::Outbound out;
    out.to_peer = [this, index](std::size_t to, Frames frames) { network_.send_to_peer(index, to, std::move(frames)); };
    out.to_stream = [this, index](node::StreamEffect effect) { world_.stream->carry_out(index, std::move(effect)); };
    out.to_client = [this, index](const std::string& client, Buffer header, Buffer body) { network_.send_to_client(index, client, std::move(header), std::move(body)); };
    out.on_written = [this, index](const node::JournalEntry& entry) {
        checks_.on_written(index, entry);
        scaling_.check_move_entry(index, entry);
        if (world_.transactions) world_.transactions->on_written(index, entry);
        if (world_.starts) checks_.check_log_start(index, entry);
    };
    out.on_stored = [this, index](const node::JournalEntry& entry) {
        checks_.on_stored(index, entry);
        if (world_.transactions) world_.transactions->on_stored(entry);
    };
    out.on_effects = [this, index](const node::Effects& effects) {
        EffectsFingerprint(world_.fingerprint).add(effects);
        if (world_.users) world_.users->check_responses(index, effects);
        scaling_.watch_retirements(index, effects);
        if (world_.links) network_.check_deaths(index, effects);
    };
    return std::make_unique<MeshNode>(index, world_.random.fork(), world_.options.bug, std::move(out));
}

// One topic is there all the time; others may come and go, and may have one replica only.
void MeshWorld::make_topics() {
    const std::uint64_t most = std::min<std::uint64_t>(world_.nodes.size(), world_.random.between(2, 3));
    const auto partitions = static_cast<std::uint32_t>(world_.random.between(1, 3));
    for (const char* name : {"t", "u", "v"}) {
        const bool is_first = world_.topics.empty();
        if (!is_first && !world_.settings.forgets_eagerly && world_.random.one_in(2)) continue;
        MeshTopic topic{name, partitions, static_cast<std::uint32_t>(most), 1, false, true};
        if (!is_first && world_.random.one_in(3)) topic.replicas = 1;
        topic.min_insync = static_cast<std::uint32_t>(world_.random.between(1, topic.replicas));
        topic.comes_and_goes = !is_first && !world_.scenario.keeps_topics && (world_.settings.forgets_eagerly || world_.random.one_in(2));
        topic.stays = !topic.comes_and_goes || world_.random.one_in(2);
        if (world_.random.one_in(6)) topic.retention = "2s";
        if (world_.random.one_in(6)) topic.retention_bytes = "8KB";  // also when nobody knows the time
        if (world_.scenario.has_budgets) topic.retention = "30d", topic.retention_bytes = {};  // only purges and drops remove records
        if (world_.scenario.has_restorers) topic.retention = topic.retention_bytes = "";  // as during a restore
        if (world_.options.seed % 7 == 3)
            topic.linger = world_.random.one_in(2) ? "10ms" : "200ms";
        world_.topics.push_back(topic);
    }
}

void MeshWorld::make_clients() {
    std::vector<MeshTopic> configured = world_.topics;
    for (MeshTopic& each : configured) {
        if (world_.options.bug == MeshBug::expire_early && !each.retention.empty()) each.retention = "1s";
        if (world_.options.bug == MeshBug::expire_too_many && !each.retention_bytes.empty()) each.retention_bytes = "4KB";
    }
    world_.clients.push_back(std::make_unique<MeshAdmin>(world_.random.fork(), world_.client_world, configured));
    if (std::any_of(world_.scenario.faults.begin(), world_.scenario.faults.end(), [](const FaultWeight& each) { return each.fault == Fault::damage_last; }))
        world_.clients.push_back(std::make_unique<MeshRescuer>(world_.random.fork(), world_.client_world));
    if (world_.scenario.has_many_clients) return add_many_clients(world_.clients, world_.random, world_.client_world, world_.topics, world_.options.bug);
    std::uint64_t id = 1;
    for (const MeshTopic& topic : world_.topics) {
        for (std::uint32_t partition = 0; partition < topic.partitions; ++partition) {
            const std::string where = topic.name + std::to_string(partition);
            if (world_.scenario.has_restorers)
                world_.clients.push_back(std::make_unique<MeshRestorer>("p" + where, world_.random.fork(), world_.client_world, topic, partition, world_.options.bug == MeshBug::ignore_at_offset));
            else
                world_.clients.push_back(std::make_unique<MeshProducer>("p" + where, world_.random.fork(), world_.client_world, topic, partition, true, ++id));
            if (!world_.scenario.has_restorers && world_.random.one_in(2))
                world_.clients.push_back(std::make_unique<MeshProducer>("q" + where, world_.random.fork(), world_.client_world, topic, partition, false, ++id));
            world_.clients.push_back(std::make_unique<MeshConsumer>("c" + where, world_.random.fork(), world_.client_world, topic, partition));
        }
    }
    if (!world_.scenario.has_group) return;
    if (world_.scenario.has_static_members || world_.scenario.has_classic_members)
        return add_fenced_members(world_.clients, world_.random, world_.client_world, world_.topics, world_.scenario.has_classic_members,
                                  world_.options.bug == MeshBug::unfenced_instance || world_.options.bug == MeshBug::unfenced_generation);
    for (std::uint64_t i = world_.random.between(1, 4); i > 0; --i)
        world_.clients.push_back(std::make_unique<MeshGroupMember>("m" + std::to_string(i), world_.random.fork(), world_.client_world, group_, world_.topics));
}

// --- Time ---

void MeshWorld::step() {
    std::uint64_t next = world_.events.empty() ? UINT64_MAX : world_.events.next_us();
    const std::size_t places = world_.nodes.size() + (world_.twin ? 1 : 0);
    std::size_t node = places;
    MeshClient* client = nullptr;
    for (std::size_t i = 0; i < places; ++i)
        if (const std::uint64_t at = world_.node_at(i).next_us(world_.clock.now_us()); at < next) next = at, node = i;
    for (const auto& each : world_.clients)
        if (each->next_us() < next) next = each->next_us(), client = each.get();
    world_.clock.advance_to(std::max(next, world_.clock.now_us()));
    if (client != nullptr) return client->on_time(world_.clock.now_us());
    if (node == places) {
        if (!world_.events.empty()) world_.events.take().second();
        return;
    }
    world_.clock.advance_to(world_.clock.now_us() + 20);
    world_.fingerprint.add(world_.clock.now_us());
    if (world_.users) world_.users->before_turn(node, world_.node_at(node));
    if (!world_.node_at(node).turn(world_.clock.now(), world_.clock.now_us())) {
        world_.mark("failed syncs");
        faults_.end(node, true);
        return faults_.restart_later(node);
    }
    if (!world_.node_at(node).last_words().empty()) return faults_.on_expelled(node);
    if (world_.users) world_.users->after_turn(node, world_.node_at(node));
    world_.compaction.after_turn(world_.node_at(node), node == world_.nodes.size());
    if (++world_.turns % (4 + world_.scenario.wide_partitions) == 0) checks_.check_leaders(world_.node_at(node));
    if (node < world_.nodes.size() && (world_.forgets_promise || world_.fails_with_successor)) faults_.watch_stories(node);
    if (world_.transactions && node < world_.nodes.size() && world_.nodes[node]->running()) world_.transactions->after_turn(node);
}

void MeshWorld::run_until(std::uint64_t until_us) {
    bool reached = false;
    world_.events.schedule(until_us, [&reached] { reached = true; });
    while (!reached) {
        step();
        if (!world_.stopping.empty()) end_stopped();
    }
}

void MeshWorld::end_stopped() {
    for (auto at = world_.stopping.begin(); at != world_.stopping.end();) {
        const std::size_t index = *at;
        const bool runs = world_.nodes[index]->running();
        const bool is_done = !runs || world_.nodes[index]->broker().is_idle();
        at = is_done ? world_.stopping.erase(at) : std::next(at);
        if (!is_done || !runs) continue;
        world_.mark("clean stops");
        faults_.end(index, false);
        faults_.restart_later(index);
    }
}

void MeshWorld::run() {
    // Some nodes join when others have long been at work.
    for (std::size_t i = 0; i < world_.nodes.size(); ++i) {
        const bool is_late = i > 0 && world_.random.one_in(5) && world_.scenario.wide_partitions == 0;
        if (is_late) world_.mark("late joiners");
        if (is_late)
            faults_.restart_later(i, 15'000'000);
        else
            faults_.start(i);
    }
    run_until(2'000'000);  // it may form in peace
    const std::uint64_t duration_ms = world_.options.duration_ms != 0 ? world_.options.duration_ms : world_.scenario.duration_ms;
    const std::uint64_t end_of_faults_us = world_.clock.now_us() + duration_ms * 1000;
    faults_.schedule_fault();
    run_until(end_of_faults_us);
    faults_.heal();
    std::string why;
    const std::uint64_t deadline_us = world_.clock.now_us() + kHealthyWithinUs;
    while (!checks_.is_healthy(why) || (world_.transactions && !world_.transactions->is_audited(why))) {
        if (world_.clock.now_us() >= deadline_us) violated("not healthy long after the last fault: " + why + checks_.view_of_all());
        run_until(world_.clock.now_us() + 200'000);
    }
    end_transactions();
    checks_.check_end();
    if (world_.scenario.has_key_clients) check_keys();
    checks_.check_stream_costs();
    if (world_.users) check_revocation();
    read_everything();
    check_idle_mesh();
    checks_.check_forgetting();
    if (const std::string wrong = world_.ledger.check(); !wrong.empty()) violated(wrong);
}

// Through each node in turn, so that every way to the records is gone.
void MeshWorld::read_everything() {
    world_.clients.clear();
    std::map<PartitionId, std::uint64_t> ends;
    for (const auto& node : world_.nodes)
        for (const auto& view : node->broker().partitions()) ends[view.id] = std::max(ends[view.id], view.high_watermark.value);
    for (std::size_t node = 0; node < world_.nodes.size(); ++node)
        for (const auto& view : world_.nodes[node]->broker().partitions())
            if (view.topic != kGroupsTopic && !is_transaction_topic(view.topic)) world_.clients.push_back(std::make_unique<MeshReader>("r" + view.topic + std::to_string(view.id.partition.value) + "." + world_.nodes[node]->name(), world_.random.fork(),
                                                            world_.client_world, view.topic, view.id, node, ends[view.id]));
    const std::uint64_t deadline_us = world_.clock.now_us() + kReadWithinUs;
    while (!std::ranges::all_of(world_.clients, [](const auto& client) { return client->is_idle(); })) {
        if (world_.clock.now_us() < deadline_us) {
            run_until(world_.clock.now_us() + 200'000);
            continue;
        }
        for (const auto& client : world_.clients)
            if (!client->is_idle()) violated("not everything can be read long after the last fault: " + client->state() + checks_.view_of_all());
    }
}

MeshResult MeshWorld::take_result() {
    for (const auto& node : world_.nodes)
        if (node->running()) world_.collect_marks(*node);
    world_.mark("acknowledged", world_.history.acknowledged);
    world_.mark("read", world_.history.read);
    world_.mark("lost with their leader", world_.history.lost_with_leader);
    if (group_.hand_overs() > 0) world_.mark("partitions handed over", group_.hand_overs());
    return {true, "", world_.fingerprint.value(), world_.marks};
}

}  // namespace sedge::sim
