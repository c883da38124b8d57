#include "tests/sim/mqtt/mqtt_run.h"

#include <algorithm>
#include <array>
#include <list>

#include "node/gateway/mqtt/base/engine_limits.h"
#include "tests/sim/mqtt/log_listing.h"
#include "tests/sim/mqtt/mesh_restore.h"
#include "tests/sim/mqtt/model_device.h"
#include "tests/sim/mqtt/model_watcher.h"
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
    if (seed % 2 == 0) options.rules = {{"t/+/2", "exact"}, {"w/#", "status"}};
    // Its readers, if it has any, create it again.
    if (has_spare_topic(seed)) options.rules.push_back({seed % 17 < 2 ? "t/none/#" : "unread/#", "spare"});
    options.delivers_early = seed % 13 < 5;
    return options;
}

class MqttRun {
  public:
    MqttRun(std::uint64_t seed, MqttBug bug, bool is_verbose)
        : world_(seed, seed % 7 == 0 ? 1 : 3, options_of_seed(seed), bug, is_verbose),
          random_(world_.time.random.fork()),
          moves_messages_(seed % 5 < 2),
          deletes_topic_(has_spare_topic(seed)),
          restores_(seed % 11 == 0  ? 2
                    : seed % 11 < 3 ? 1
                                    : 0) {}

    void run();
    void list_logs();
    Timeline& time() { return world_.time; }

  private:
    using Role = ModelDevice::Role;
    using Log = std::map<std::string, std::vector<std::string>>;  // the payloads of each MQTT topic

    void run_faults(std::uint64_t duration_ms);
    void inject(std::uint64_t until_ms);
    void restore();
    void crash(std::size_t node);
    void compact();
    void move_messages(std::size_t node);
    void operate(std::size_t node, const RequestBody& request);
    std::string missing_delivery() const;
    void settle();
    void audit_stream(const std::string& topic, const DeviceStream& stream, const std::vector<std::string>& logged);
    void audit_wills(const ModelDevice& device, const std::vector<std::string>& logged);
    void audit_watchers(const Log& log);
    void audit_retained(Log& log);

    MqttWorld world_;
    Random random_;
    const bool moves_messages_;  // rules change, and topics grow
    const bool deletes_topic_;
    const std::uint64_t restores_;
    DeviceStreams streams_;
    std::list<ModelDevice> devices_;
    std::list<ModelWatcher> watchers_;
    bool is_calm_ = false;
};

void MqttRun::run() {
    for (const Role role : {Role::publisher, Role::subscriber, Role::share_member}) {
        const std::uint64_t count = random_.between(1, 3);
        for (std::uint64_t made = 0; made < count; ++made)
            devices_.emplace_back(world_, streams_, devices_.size() + 1, role);
        // With more members, one that goes leaves its messages to others that have newer ones.
        if (role == Role::share_member && count == 1) devices_.back().demand_order();
    }
    while (world_.around.options.delivers_early && watchers_.size() < 3)
        watchers_.emplace_back(world_, streams_, watchers_.size() + 1);
    if (deletes_topic_) operate(0, CreateTopicRequest{"spare", 2, static_cast<std::uint32_t>(world_.site.size()), {}});
    world_.pass(random_.magnitude(100, 2'000));
    for (std::uint64_t done = 0; done < restores_; ++done) {
        run_faults(random_.between(1'000, kMqttFaultsMs));
        restore();
    }
    run_faults(kMqttFaultsMs);
    settle();
    Log log;
    for (const char* topic : kMessageTopics) {
        for (LoggedRecord& record : world_.read_all(topic)) {
            // Such a record was never acknowledged, and reaches nobody.
            const auto is_late = [](const auto& header) { return header.first == "mqtt.late"; };
            if (std::ranges::none_of(record.headers, is_late)) log[record.key].push_back(std::move(record.value));
        }
    }
    for (const auto& [topic, stream] : streams_) audit_stream(topic, stream, log[topic]);
    for (const ModelDevice& device : devices_) audit_wills(device, log["w/" + device.name()]);
    audit_watchers(log);
    audit_retained(log);
}

void MqttRun::list_logs() {
    is_calm_ = true;
    world_.site.heal();
    for (ModelDevice& device : devices_) device.die();
    note_mqtt_logs(world_);
}

// --- Faults ---

void MqttRun::run_faults(std::uint64_t duration_ms) {
    inject(time().clock.now_ms() + duration_ms);
    world_.pass(duration_ms);
}

void MqttRun::inject(std::uint64_t until_ms) {
    if (is_calm_ || time().clock.now_ms() >= until_ms) return;
    time().later(random_.magnitude(100'000, 1'500'000), [this, until_ms] { inject(until_ms); });
    const auto node = static_cast<std::size_t>(random_.below(world_.site.size()));
    const std::uint64_t duration_us = random_.magnitude(300'000, 7'000'000);
    if (moves_messages_ && random_.one_in(3)) return move_messages(node);
    if (deletes_topic_ && random_.one_in(6)) {
        time().mark("topics deleted");
        return operate(node, DeleteTopicRequest{"spare"});
    }
    switch (random_.below(13)) {
        case 0:
        case 1:
        case 2: return crash(node);
        case 3:
            if (!random_.one_in(3)) return;
            for (std::size_t each = 0; each < world_.site.size(); ++each) crash(each);
            return;
        case 4: return world_.stop(node, [this, node] { world_.site.restart_later(node); });
        case 5: return world_.site.isolate(node, duration_us);
        case 6:
            time().note("n" + std::to_string(node + 1) + " is paused for " + std::to_string(duration_us / 1000) +
                        " ms");
            return world_.site.node(node).pause(time().clock.now_us() + duration_us);
        case 7: return world_.site.lose_messages(random_.between(10, 100), duration_us / 4);
        case 8: world_.site.node(node).is_slow = random_.one_in(2); return;
        case 9: return compact();
        case 10: return world_.site.stall_forwarding(node, duration_us);
        default: std::next(devices_.begin(), static_cast<std::ptrdiff_t>(random_.below(devices_.size())))->disturb();
    }
}

// Some nodes stay away for so long that the others finish their sessions.
void MqttRun::crash(std::size_t node) {
    world_.end(node, random_.one_in(2));
    if (!random_.one_in(4)) return world_.site.restart_later(node);
    time().later(random_.between(4'000'000, 9'000'000), [this, node] { world_.site.start(node); });
}

void MqttRun::compact() {
    for (std::size_t node = 0; node < world_.site.size(); ++node) {
        Buffer header;
        encode_request(1, CompactRequest{random_.one_in(3) ? mq::kRetainedTopic : mq::kSessionsTopic}, header);
        world_.site.send(node, world_.site.node(node).nonce(), "compactor", std::move(header), {});
    }
    time().mark("compactions requested");
}

void MqttRun::move_messages(std::size_t node) {
    const std::string partitions = std::to_string(random_.between(2, 5));
    const std::string_view filter = random_.one_in(2) ? "t/#" : "t/+/1";
    const std::array<RequestBody, 3> requests{
        AddMqttRuleRequest{filter, "moved"}, RemoveMqttRuleRequest{filter},
        AlterTopicRequest{random_.one_in(2) ? "moved" : "exact", {{"partitions", partitions}}}};
    operate(node, requests.at(static_cast<std::size_t>(random_.below(requests.size()))));
    time().mark("rules or partitions change");
}

void MqttRun::operate(std::size_t node, const RequestBody& request) {
    Buffer header;
    encode_request(1, request, header);
    world_.site.send(node, world_.site.node(node).nonce(), "operator", std::move(header), {});
    time().note(std::string(api_name(request)) + " at n" + std::to_string(node + 1));
}

// The devices leave one by one, so the backup has backlogs and unfinished messages. It has all that they were told.
void MqttRun::restore() {
    constexpr std::uint64_t kRestMs = 25'000;  // for the faults to end, and the nodes to finish all sessions
    for (auto device = devices_.rbegin(); device != devices_.rend(); ++device) {
        device->leave();
        world_.pass(random_.magnitude(1, 1'000));
    }
    for (ModelWatcher& watcher : watchers_) watcher.leave();
    world_.site.heal();
    world_.pass(kRestMs);
    restore_onto_new_mesh(world_);
    for (ModelDevice& device : devices_) device.come_back();
    for (ModelWatcher& watcher : watchers_) watcher.come_back();
}

// --- After the faults ---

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

void MqttRun::settle() {
    is_calm_ = true;
    world_.site.heal();
    for (ModelDevice& device : devices_) device.wind_down();
    const bool has_death = random_.one_in(2);
    if (has_death) devices_.front().die();
    // Long enough for a keep-alive to end, and for a transaction to time out.
    constexpr std::uint64_t kQuietMs = 8'000, kLookEveryMs = 500;
    constexpr std::uint64_t kPingBytes = 30;  // less than any record that waits to be stored
    std::string why;
    for (std::uint64_t passed_ms = 0, quiet_ms = 0; quiet_ms < kQuietMs; passed_ms += kLookEveryMs) {
        if (passed_ms >= kMqttSettleMs) violated("long after the last fault, " + why);
        world_.pass(kLookEveryMs);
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
        quiet_ms = problem.empty() ? quiet_ms + kLookEveryMs : 0;
        if (!problem.empty()) why = problem;
    }
}

void MqttRun::audit_stream(const std::string& topic, const DeviceStream& stream,
                           const std::vector<std::string>& logged) {
    std::set<std::uint64_t> seen;
    std::uint64_t last = 0;
    for (const std::string& payload : logged) {
        const std::uint64_t number = std::stoull(payload);
        // A device that repeats a message also repeats those behind it. A late copy stands alone.
        if (!moves_messages_ && topic.ends_with('1') && number > last + 1)
            violated("the log has " + topic + " " + std::to_string(last) + " behind newer messages");
        last = number;
        const bool is_new = seen.insert(number).second;
        if (!is_new && !topic.ends_with('1')) violated("the log has " + topic + " " + payload + " twice");
        if (!is_new) time().mark("QoS 1 stored twice");
        // Across partitions only the subscribers can check the order.
        if (is_new && !moves_messages_ && !topic.ends_with('0') && number != seen.size()) {
            violated("the log has " + topic + " " + payload + " in place of " + std::to_string(seen.size()));
        }
    }
    if (!moves_messages_ && topic.ends_with('1') && last < stream.acknowledged && seen.size() >= stream.acknowledged)
        violated("the log ends with the old message " + topic + " " + std::to_string(last));
    if (seen.size() < stream.acknowledged) violated("the log lacks acknowledged messages of " + topic);
}

// A DISCONNECT may have been lost, so its connection may have left a will.
void MqttRun::audit_wills(const ModelDevice& device, const std::vector<std::string>& logged) {
    for (const std::string& payload : logged) {
        if (std::ranges::count(logged, payload) > 1)
            violated("the log has '" + payload + "' of " + device.name() + " twice");
    }
    for (const auto& [attempt, ending] : device.connections()) {
        const std::string what = "the will of connection " + std::to_string(attempt) + " of " + device.name();
        const auto will = std::ranges::find(logged, "off " + std::to_string(attempt));
        if (will == logged.end() && ending == ModelDevice::Ending::abnormal && world_.around.dropped_wills-- == 0)
            violated(what + " is not published, and health does not tell");
        if (will == logged.end()) continue;
        time().mark("wills");
        if (ending == ModelDevice::Ending::none) violated(what + " is published while it lives");
        for (auto before = logged.begin(); before != will; ++before) {
            if (before->starts_with("on ") && std::stoull(before->substr(3)) > attempt)
                violated(what + " follows '" + *before + "'");
        }
    }
}

// A long poll that the faults have lost holds a watcher up until its time-out.
void MqttRun::audit_watchers(const Log& log) {
    for (const ModelWatcher& watcher : watchers_) {
        for (const auto& stream : log) {
            const auto missing = [&] { return watcher.missing_of(stream.first, stream.second); };
            if (!world_.until([&] { return missing().empty(); })) violated(missing());
        }
    }
}

// With QoS 1 a node may store its copy of a message after the device has repeated it elsewhere and gone on.
void MqttRun::audit_retained(Log& log) {
    std::map<std::string, std::string> retained;
    std::string surplus;
    bool is_done = false;
    const auto socket = world_.host(static_cast<std::size_t>(random_.below(world_.site.size())))->dial(mq::Version::v5);
    socket->on_packet = [&](const mq::Packet& packet) {
        is_done = is_done || std::holds_alternative<mq::Unsuback>(packet);
        const auto* publish = std::get_if<mq::Publish>(&packet);
        if (publish == nullptr) return;
        if (!publish->retain || !retained.emplace(publish->topic, as_text(publish->payload)).second)
            surplus = std::string(publish->topic) + " '" + std::string(as_text(publish->payload)) + "'";
    };
    socket->send(mq::Connect{});
    socket->send(mq::Subscribe{1, {{"#"}}});
    world_.pass(500);
    socket->send(mq::Unsubscribe{2, {"#"}});
    require(world_.until([&] { return is_done; }), "a new subscriber is served");
    socket->vanish();
    if (!surplus.empty()) violated("beside the retained messages, a new subscriber gets " + surplus);
    for (const auto& [topic, payloads] : log) {
        if (topic.starts_with("t/") || payloads.empty()) continue;
        const bool is_right = topic.starts_with("r/") && topic.ends_with('1') ? retained.contains(topic)
                                                                              : retained[topic] == payloads.back();
        if (!is_right)
            violated("the retained message of " + topic + " is '" + retained[topic] + "', not '" + payloads.back() +
                     "'");
        time().mark("retained messages checked");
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
    static constexpr std::array<std::string_view, 15> kAll{"rules or partitions change",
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
