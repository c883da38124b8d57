#include "tests/sim/mqtt/mqtt_run.h"

#include <algorithm>
#include <array>
#include <list>

#include "tests/sim/mqtt/log_auditor.h"
#include "tests/sim/mqtt/log_listing.h"
#include "tests/sim/mqtt/lost_end.h"
#include "tests/sim/mqtt/mesh_restore.h"
#include "tests/sim/mqtt/model_device.h"
#include "tests/sim/mqtt/model_newcomer.h"
#include "tests/sim/mqtt/model_program.h"
#include "tests/sim/mqtt/model_watcher.h"
#include "tests/sim/mqtt/mqtt_audit.h"
#include "tests/sim/mqtt/mqtt_faults.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kMqttFaultsMs = 10'000;
constexpr std::uint64_t kMqttSettleMs = 90'000;

// A rule names it, and no device writes to it, so it can be deleted without a loss.
bool has_spare_topic(std::uint64_t seed) { return seed % 17 < 4; }

mq::MqttOptions options_of_seed(std::uint64_t seed) {
    mq::MqttOptions options;
    options.partitions = static_cast<std::uint32_t>(1 + seed % 3);
    options.notes_visits = seed % 4 == 0;
    if (seed % 2 == 0) options.rules = {{"t/+/2", "exact"}, {"w/#", "status"}};
    // Its readers, if it has any, create it again.
    if (has_spare_topic(seed)) options.rules.push_back({seed % 17 < 2 ? "t/none/#" : "unread/#", "spare"});
    options.delivers_early = seed % 13 < 5;
    return options;
}

std::size_t nodes_of_seed(std::uint64_t seed) { return seed % 7 == 0 ? 1 : 3; }

// The periods are primes, so that the seeds combine the traits in every way.
MqttFaults::Kinds faults_of_seed(std::uint64_t seed) {
    const bool has_late_nodes = seed % 101 > 80 && nodes_of_seed(seed) > 1;
    return {.moves_messages = seed % 5 < 2 || has_late_nodes,
            .deletes_topic = has_spare_topic(seed),
            .lasts_long = seed % 19 < 4,
            .steps_clocks = seed % 29 < 6,
            .has_late_nodes = has_late_nodes};
}
std::uint64_t speed_of_seed(std::uint64_t seed) { return seed % 23 < 3 && !faults_of_seed(seed).lasts_long ? 100 : 1; }
std::uint64_t restores_of_seed(std::uint64_t seed) { return seed % 11 == 0 ? 2 : seed % 11 < 3 ? 1 : 0; }

class MqttRun {
  public:
    MqttRun(std::uint64_t seed, MqttBug bug, bool is_verbose)
        : seed_(seed),
          world_(seed, nodes_of_seed(seed), options_of_seed(seed), bug, is_verbose),
          random_(world_.time.random.fork()),
          faults_(world_, devices_, faults_of_seed(seed)) {}

    void run();
    void list_logs();
    Timeline& time() { return world_.time; }

  private:
    using Role = ModelDevice::Role;

    void restore();
    std::string missing_delivery() const;
    std::size_t received_messages() const;
    void settle();

    const std::uint64_t seed_;
    MqttWorld world_;
    Random random_;
    DeviceStreams streams_;
    std::list<ModelDevice> devices_;
    std::list<ModelWatcher> watchers_;
    std::list<ModelNewcomer> newcomers_;
    std::list<ModelProgram> programs_;
    MqttFaults faults_;
};

void MqttRun::run() {
    world_.speed_up_waits(speed_of_seed(seed_));
    if (seed_ % 43 < 10 && speed_of_seed(seed_) == 1) world_.around.batch_delay_us = 150'000;
    subscribe_auditor(world_);
    for (const Role role : {Role::publisher, Role::subscriber, Role::share_member}) {
        const std::uint64_t count = random_.between(1, 3);
        for (std::uint64_t made = 0; made < count; ++made)
            devices_.emplace_back(world_, streams_, devices_.size() + 1, role);
        // With more members, one that goes leaves its messages to others that have newer ones.
        if (role == Role::share_member && count == 1) devices_.back().demand_order();
    }
    while (world_.around.options.delivers_early && watchers_.size() < 3)
        watchers_.emplace_back(world_, streams_, watchers_.size() + 1);
    const std::size_t newcomers = faults_of_seed(seed_).has_late_nodes ? 3 : seed_ % 31 < 16 ? 1 : 0;
    while (newcomers_.size() < newcomers) newcomers_.emplace_back(world_, streams_);
    if (seed_ % 37 < 18 && !faults_of_seed(seed_).moves_messages)
        programs_.emplace_back(world_, std::string(mq::topic_for(world_.around.options.rules, "w/shared")));
    if (has_spare_topic(seed_))
        faults_.operate(0, CreateTopicRequest{"spare", 2, static_cast<std::uint32_t>(world_.site.size()), {}});
    world_.pass(random_.magnitude(100, 2'000));
    for (const char* topic : {"mqtt", "exact", "status"}) {
        const std::string_view linger = speed_of_seed(seed_) == 1 ? time().draw_linger() : "0s";
        if (linger != "0s") faults_.operate(0, AlterTopicRequest{topic, {{"linger", linger}}});
    }
    for (std::uint64_t done = 0; done < restores_of_seed(seed_); ++done) {
        faults_.run(random_.between(1'000, kMqttFaultsMs));
        restore();
    }
    faults_.run(kMqttFaultsMs);
    settle();
    audit_mqtt(world_, streams_, devices_, watchers_);
    if (seed_ % 41 >= 4 || world_.site.size() == 1 || speed_of_seed(seed_) != 1) return;
    for (ModelDevice& device : devices_) device.leave();
    for (ModelWatcher& watcher : watchers_) watcher.leave();
    play_lost_end(world_);
}

void MqttRun::list_logs() {
    faults_.end();
    faults_.heal();
    for (ModelDevice& device : devices_) device.die();
    for (ModelWatcher& watcher : watchers_) watcher.leave();
    for (ModelNewcomer& newcomer : newcomers_) newcomer.leave();
    for (ModelProgram& program : programs_) program.set_paused(true);
    world_.pass(kMqttSettleMs);  // open transactions hide the records behind them
    note_mqtt_logs(world_);
}

// The devices leave one by one, so the backup has backlogs and unfinished messages. It has all that they were told.
void MqttRun::restore() {
    constexpr std::uint64_t kRestMs = 25'000;  // for the faults to end, and the nodes to finish all sessions
    for (auto device = devices_.rbegin(); device != devices_.rend(); ++device) {
        device->leave();
        world_.pass(random_.magnitude(1, 1'000));
    }
    for (ModelWatcher& watcher : watchers_) watcher.leave();
    for (ModelNewcomer& newcomer : newcomers_) newcomer.leave();
    for (ModelProgram& program : programs_) program.set_paused(true);
    faults_.heal();
    world_.pass(kRestMs);
    restore_onto_new_mesh(world_);
    for (ModelDevice& device : devices_) device.come_back();
    for (ModelWatcher& watcher : watchers_) watcher.come_back();
    for (ModelNewcomer& newcomer : newcomers_) newcomer.come_back();
    for (ModelProgram& program : programs_) program.set_paused(false);
}

// A subscriber must get what was first sent after its SUBACK. Of a share, some member must.
std::string MqttRun::missing_delivery() const {
    for (const ModelDevice& device : devices_) {
        if (!device.subscribed_after()) continue;
        const bool is_shared = device.role() == Role::share_member;
        for (const auto& [topic, stream] : streams_) {
            if (!topic.starts_with("t/") || (is_shared && !topic.ends_with('1'))) continue;
            const auto before = device.subscribed_after()->find(topic);
            std::uint64_t number = before == device.subscribed_after()->end() ? 0 : before->second;
            const auto has_it = [&, &name = topic](const ModelDevice& each) {
                const auto numbers = each.received().find(name);
                return (is_shared ? each.role() == Role::share_member : &each == &device) &&
                       numbers != each.received().end() && numbers->second.contains(number);
            };
            while (++number <= stream.acknowledged) {
                if (std::ranges::any_of(devices_, has_it)) continue;
                return (is_shared ? "the share" : device.name()) + " lacks " + topic + " " + std::to_string(number);
            }
        }
    }
    return {};
}

// Without repeats.
std::size_t MqttRun::received_messages() const {
    std::size_t count = 0;
    for (const ModelDevice& device : devices_) {
        for (const auto& [topic, numbers] : device.received()) count += numbers.size();
    }
    return count;
}

void MqttRun::settle() {
    faults_.end();
    faults_.heal();
    for (ModelDevice& device : devices_) device.wind_down();
    for (ModelNewcomer& newcomer : newcomers_) newcomer.wind_down();
    for (ModelProgram& program : programs_) program.set_paused(true);
    const bool has_death = random_.one_in(2);
    if (has_death) devices_.front().die();
    // Long enough for a keep-alive to end, and for a transaction to time out.
    constexpr std::uint64_t kQuietMs = 8'000, kLookEveryMs = 500;
    constexpr std::uint64_t kPingBytes = 30;  // less than any record that waits to be stored
    std::string why;
    for (std::uint64_t stalled_ms = 0, quiet_ms = 0; quiet_ms < kQuietMs;) {
        if (stalled_ms >= kMqttSettleMs) violated("long after the last fault, " + why);
        // A backlog takes as long as a device's window and the disks demand. Nobody adds to it any more.
        const std::size_t received = received_messages();
        world_.pass(kLookEveryMs);
        if (received_messages() == received) stalled_ms += kLookEveryMs;
        const auto busy = std::ranges::find(devices_, false, &ModelDevice::is_idle);
        std::string problem = busy != devices_.end() ? busy->state() : missing_delivery();
        std::uint64_t connections = 0;
        for (std::size_t node = 0; node < world_.site.size(); ++node) {
            const EngineHost* host = world_.host(node);
            if (host == nullptr || host->broker().counters().buffered_bytes > kPingBytes)
                problem = "a node is not idle";
            if (host != nullptr && host->broker().counters().waited_ms != 0) problem = "a publish or a will waits";
            if (host != nullptr) connections += host->broker().counters().connections;
            if (host != nullptr && host->broker().counters().early_deliveries != 0) time().mark("early deliveries");
        }
        if (connections > devices_.size() + watchers_.size() - (has_death ? 1 : 0))
            problem = "a dead connection is still open";
        for (const ModelNewcomer& newcomer : newcomers_) {
            if (!newcomer.state().empty()) problem = newcomer.state();
        }
        quiet_ms = problem.empty() ? quiet_ms + kLookEveryMs : 0;
        if (!problem.empty()) why = problem;
    }
}

}  // namespace

MeshResult run_mqtt(std::uint64_t seed, MqttBug bug, bool is_verbose) {
    MqttRun run(seed, bug, is_verbose);
    std::string violation;
    try {
        run.run();
    } catch (const Violation& found) {
        violation = found.what;
        run.time().note(violation);
        if (is_verbose) run.list_logs();
    }
    return {violation.empty(), violation, run.time().fingerprint.value(), run.time().marks};
}

std::span<const std::string_view> mqtt_marks() {
    static constexpr std::array<std::string_view, 25> kAll{"old disks",
                                                           "late nodes",
                                                           "topics that linger",
                                                           "topics recovered",
                                                           "retained records of programs",
                                                           "retained messages under faults",
                                                           "batches sent ahead",
                                                           "clocks stepped",
                                                           "long faults",
                                                           "fast waits",
                                                           "rules or partitions change",
                                                           "topics deleted",
                                                           "early deliveries",
                                                           "watchers checked",
                                                           "restores",
                                                           "sessions resumed",
                                                           "publishes repeated by devices",
                                                           "PUBRELs repeated by devices",
                                                           "deliveries repeated",
                                                           "repeats recognized by their id",
                                                           "QoS 1 stored twice",
                                                           "shared deliveries",
                                                           "wills",
                                                           "clean stops",
                                                           "power cuts"};
    return kAll;
}

}  // namespace sedge::sim
