#include "tests/sim/kafka/kafka_run.h"

#include <algorithm>
#include <array>
#include <list>

#include "node/core/peer/peer_envelope.h"
#include "tests/sim/kafka/model_committers.h"
#include "tests/sim/kafka/model_members.h"
#include "tests/sim/kafka/model_producer.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::size_t kKafkaNodes = 3;
constexpr std::uint64_t kKafkaFaultsMs = 15'000;
constexpr std::uint64_t kKafkaSettleMs = 60'000;

Site::Hooks idle_hooks() {
    const auto nothing = [](std::size_t) {};
    return {nothing, nothing, nothing};
}

class KafkaRun {
  public:
    KafkaRun(std::uint64_t seed, KafkaBug bug, bool is_verbose)
        : world_(seed, kKafkaNodes, idle_hooks(), is_verbose), scene_{world_, bug}, random_(time().random.fork()) {}

    void run();
    Timeline& time() { return world_.time; }

  private:
    void form_mesh();
    void plant_between_nodes(Buffer& frame);
    void start_clients();
    void inject();
    void stall_and_isolate(std::size_t index);
    void purge();
    std::size_t victim();
    void settle();
    void audit();

    SiteWorld world_;
    KafkaScene scene_;
    Random random_;
    std::list<ModelProducer> producers_;  // the last one writes to the topic "purged"
    std::list<ModelConsumer> consumers_;
    MemberLedger ledger_;
    std::list<ModelMember> members_;
    NativeCommitter native_{scene_};
};

void KafkaRun::run() {
    form_mesh();
    start_clients();
    scene_.has_faults = true;
    inject();
    purge();
    world_.pass(kKafkaFaultsMs);
    settle();
    audit();
}

// The nodes' monotonic clocks have nothing to do with each other.
void KafkaRun::form_mesh() {
    Site& site = world_.site;
    if (scene_.bug != KafkaBug::none) site.tamper_with_peers([this](Buffer& frame) { plant_between_nodes(frame); });
    for (std::size_t index = 0; index < site.size(); ++index) {
        site.node(index).monotonic_ahead_ms = random_.below(10'000'000);
        site.start(index);
    }
    world_.pass(2'500);
    for (const char* topic : {"t", "purged"}) {
        const CreateTopicRequest request{topic,
                                         ModelProducer::kPartitions,
                                         kKafkaNodes,
                                         {{"min_insync", "2"}, {"linger", world_.time.draw_linger()}}};
        const auto created = world_.ask(request);
        require(created.error() == nullptr, "a topic can be created");
        ledger_.topics[topic] = std::get<TopicResponse>(created.body).topic.id;
    }
    world_.pass(500);
}

void KafkaRun::plant_between_nodes(Buffer& frame) {
    const auto envelope = node::decode_peer_envelope(frame);
    if (!envelope) return;
    std::int64_t ahead_ms = 0;
    for (std::size_t index = 0; index < world_.site.size(); ++index) {
        const MeshNode& each = world_.site.node(index);
        if (each.id() == envelope->from.value) ahead_ms += static_cast<std::int64_t>(each.monotonic_ahead_ms);
        if (each.id() == envelope->to.value) ahead_ms -= static_cast<std::int64_t>(each.monotonic_ahead_ms);
    }
    plant_in_forward(scene_.bug, ahead_ms, frame);
}

void KafkaRun::start_clients() {
    consumers_.emplace_back(scene_, "member").start(true);
    consumers_.emplace_back(scene_, "loner").start(false);
    require(world_.until([this] { return std::ranges::all_of(consumers_, &ModelConsumer::has_committed); }),
            "consumers can commit in a mesh without faults");
    producers_.emplace_back(scene_, "old1", "t", false).start();
    producers_.emplace_back(scene_, "old2", "t", false).start();
    producers_.emplace_back(scene_, "new", "t", true).start();
    producers_.emplace_back(scene_, "hasty", "purged", random_.one_in(2)).start();
    native_.commit();
    for (const std::string name : {"ann", "bob", "static"})
        members_.emplace_back(scene_, ledger_, name, name == "static").heartbeat();
}

// --- Faults ---

// Often the coordinator.
std::size_t KafkaRun::victim() {
    for (std::size_t index = 0; index < world_.site.size() && random_.one_in(2); ++index) {
        if (!world_.site.node(index).running()) continue;
        for (const node::Broker::PartitionView& view : world_.site.node(index).broker().partitions()) {
            if (view.topic == kGroupsTopic && view.leads) return index;
        }
    }
    return static_cast<std::size_t>(random_.below(world_.site.size()));
}

void KafkaRun::inject() {
    if (!scene_.has_faults) return;
    time().later(random_.between(500'000, 4'000'000), [this] { inject(); });
    Site& site = world_.site;
    const std::size_t index = victim();
    const std::uint64_t duration_us = random_.magnitude(500'000, 4'000'000);
    switch (random_.below(8)) {
        case 0: site.end(index, random_.one_in(2)); return site.restart_later(index);
        case 1:
        case 2:
            time().note(site.node(index).name() + " is paused for " + std::to_string(duration_us / 1000) + " ms");
            time().mark("pauses");
            return site.node(index).pause(time().clock.now_us() + duration_us);
        case 3: return site.isolate(index, duration_us);
        case 4: return site.lose_messages(random_.between(10, 100), duration_us / 4);
        case 5: return site.stall_forwarding(index, 3 * duration_us);
        default: return stall_and_isolate(native_.present_node());
    }
}

// What the node has forwarded last is still on its way when it takes the others for dead.
void KafkaRun::stall_and_isolate(std::size_t index) {
    const std::uint64_t isolated_us = random_.between(1'500'000, 3'000'000);
    world_.site.stall_forwarding(index, isolated_us + 300'000);
    time().later(300'000, [this, index, isolated_us] { world_.site.isolate(index, isolated_us); });
}

void KafkaRun::purge() {
    if (!scene_.has_faults) return;
    time().later(random_.between(200'000, 1'000'000), [this] { purge(); });
    const auto index = static_cast<std::size_t>(random_.below(world_.site.size()));
    const PartitionIndex partition{static_cast<std::uint32_t>(random_.below(ModelProducer::kPartitions))};
    Buffer header;
    encode_request(1, PurgeRequest{"purged", partition}, header);
    world_.site.send(index, world_.site.node(index).nonce(), "purger", std::move(header), {});
}

// --- After the faults ---

void KafkaRun::settle() {
    scene_.has_faults = false;
    world_.site.heal();
    world_.pass(3'000);  // late requests meet clients that are still at work
    scene_.is_ending = true;
    const auto waiting = [this]() -> std::string {
        for (const ModelProducer& each : producers_) {
            if (!each.has_stopped()) return each.state();
        }
        for (const ModelConsumer& each : consumers_) {
            if (!each.has_stopped()) return each.state();
        }
        for (const ModelMember& each : members_) {
            if (!each.is_settled()) return "the partitions are not shared out, and " + each.state();
        }
        return native_.has_stopped() ? "" : "the native client waits";
    };
    for (std::uint64_t passed_ms = 0; !waiting().empty(); passed_ms += 200) {
        if (passed_ms >= kKafkaSettleMs) violated("long after the last fault, " + waiting());
        world_.pass(200);
    }
}

void KafkaRun::audit() {
    std::set<std::string> committed;
    for (auto each = producers_.begin(); each != std::prev(producers_.end()); ++each)
        committed.insert(each->committed().begin(), each->committed().end());
    // The last markers may be on their way.
    for (std::uint64_t passed_ms = 0;; passed_ms += 1'000) {
        world_.pass(1'000);
        std::set<std::string> missing = committed;
        for (const LoggedRecord& record : world_.read_all("t")) {
            if (missing.erase(record.value) != 0) continue;
            violated("readers see '" + record.value +
                     (committed.contains(record.value) ? "' twice" : "', which was aborted"));
        }
        if (missing.empty()) return;
        if (passed_ms >= 15'000) violated("readers lack '" + *missing.begin() + "', which was committed");
    }
}

}  // namespace

MeshResult run_kafka(std::uint64_t seed, KafkaBug bug, bool is_verbose) {
    KafkaRun run(seed, bug, is_verbose);
    std::string violation;
    try {
        run.run();
    } catch (const Violation& found) {
        violation = found.what;
    }
    return {violation.empty(), violation, run.time().fingerprint.value(), run.time().marks};
}

std::span<const std::string_view> kafka_marks() {
    static constexpr std::array<std::string_view, 15> kAll{"commits",
                                                           "aborts",
                                                           "commits of members",
                                                           "commits without a member",
                                                           "partitions given up",
                                                           "members left",
                                                           "static members paused",
                                                           "requests timed out",
                                                           "forwarded requests timed out",
                                                           "Produce given up",
                                                           "TxnOffsetCommit given up",
                                                           "producers asked to repeat a request",
                                                           "transactions aborted for a purge",
                                                           "pauses",
                                                           "kills"};
    return kAll;
}

}  // namespace sedge::sim
