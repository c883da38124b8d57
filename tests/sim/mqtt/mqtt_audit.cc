#include "tests/sim/mqtt/mqtt_audit.h"

#include <algorithm>

#include "tests/sim/mqtt/log_auditor.h"
#include "tests/sim/mqtt/log_listing.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

bool has_qos_0(const std::string& topic) { return topic.starts_with("t/") && topic.ends_with('0'); }

// Puts the logged messages of QoS 1 and 2 into the order in which a subscriber gets them.
void order_by_auditor(MqttWorld& world, Payloads& log) {
    std::size_t expected = 0;
    for (const auto& [topic, payloads] : log) expected += has_qos_0(topic) ? 0 : payloads.size();
    Payloads got = read_as_auditor(world, expected);
    for (auto& [topic, payloads] : log) {
        if (has_qos_0(topic)) continue;
        if (!std::ranges::is_permutation(got[topic], payloads)) {
            violated("an absent subscriber gets " + std::to_string(got[topic].size()) + " of the " +
                     std::to_string(payloads.size()) + " records of " + topic);
        }
        payloads = std::move(got[topic]);
    }
}

void audit_stream(MqttWorld& world, const std::string& topic, const DeviceStream& stream,
                  const std::vector<std::string>& logged) {
    std::set<std::uint64_t> seen;
    std::uint64_t last = 0;
    for (const std::string& payload : logged) {
        const std::uint64_t number = std::stoull(payload);
        // A device that repeats a message also repeats those behind it. A late copy stands alone.
        if (topic.ends_with('1') && number > last + 1)
            violated("the log has " + topic + " " + std::to_string(last) + " behind newer messages");
        last = number;
        const bool is_new = seen.insert(number).second;
        if (!is_new && !topic.ends_with('1')) violated("the log has " + topic + " " + payload + " twice");
        if (!is_new) world.time.mark("QoS 1 stored twice");
        if (is_new && !has_qos_0(topic) && number != seen.size())
            violated("the log has " + topic + " " + payload + " in place of " + std::to_string(seen.size()));
    }
    if (seen.size() < stream.acknowledged) violated("the log lacks acknowledged messages of " + topic);
    if (last < stream.acknowledged) violated("the log ends with the old message " + topic + " " + std::to_string(last));
}

// A node reports a dropped will to a later connection, and no accepted one lies between the two.
bool is_reported_dropped(MqttWorld& world, const ModelDevice& device, std::uint64_t attempt) {
    const auto next = device.connections().upper_bound(attempt);
    const auto report = world.around.dropped_wills.upper_bound({device.name(), attempt});
    return report != world.around.dropped_wills.end() && report->first == device.name() &&
           (next == device.connections().end() || report->second <= next->first);
}

// A DISCONNECT may have been lost, so its connection may have left a will.
void audit_wills(MqttWorld& world, const ModelDevice& device, const std::vector<std::string>& logged) {
    for (const std::string& payload : logged) {
        if (std::ranges::count(logged, payload) > 1)
            violated("the log has '" + payload + "' of " + device.name() + " twice");
    }
    for (const auto& [attempt, ending] : device.connections()) {
        const std::string what = "the will of connection " + std::to_string(attempt) + " of " + device.name();
        const auto will = std::ranges::find(logged, "off " + std::to_string(attempt));
        const bool is_owed = ending == ModelDevice::Ending::abnormal;
        if (will == logged.end() && is_owed && !is_reported_dropped(world, device, attempt))
            violated(what + " is not published, and health does not tell");
        if (will == logged.end()) continue;
        world.time.mark("wills");
        if (ending == ModelDevice::Ending::none) violated(what + " is published while it lives");
        for (auto before = logged.begin(); before != will; ++before) {
            if (before->starts_with("on ") && std::stoull(before->substr(3)) > attempt)
                violated(what + " follows '" + *before + "'");
        }
    }
}

// A long poll that the faults have lost holds a watcher up until its time-out.
void audit_watcher(MqttWorld& world, const ModelWatcher& watcher, const std::string& topic,
                   const std::vector<LoggedRecord>& records) {
    for (const LoggedRecord& record : records) {
        if (!has_qos_0(record.key) || !watcher.lacks(topic, record)) continue;
        if (!world.until([&] { return !watcher.lacks(topic, record); }))
            violated(watcher.name() + " lacks " + record.key + " " + record.value);
    }
}

std::size_t count_messages(MqttWorld& world) {
    std::size_t count = 0;
    for (const std::string topic : kMessageTopics) count += world.read_all(topic).size();
    return count;
}

// A fetch that the faults have lost holds the first message up until its time-out. nullopt if the topics have more than
// `stored` records by now: a device has connected again, and the subscriber has rightly got its news.
std::optional<std::map<std::string, std::string>> read_retained(MqttWorld& world, bool expects_some,
                                                                std::size_t stored) {
    std::map<std::string, std::string> retained;
    std::string surplus;
    bool is_done = false;
    const auto node = static_cast<std::size_t>(world.time.random.below(world.site.size()));
    const auto socket = world.host(node)->dial(mq::Version::v5);
    socket->on_packet = [&](const mq::Packet& packet) {
        is_done = is_done || std::holds_alternative<mq::Unsuback>(packet);
        const auto* publish = std::get_if<mq::Publish>(&packet);
        if (publish == nullptr) return;
        if (!publish->retain || !retained.emplace(publish->topic, as_text(publish->payload)).second)
            surplus = std::string(publish->topic) + " '" + std::string(as_text(publish->payload)) + "'";
    };
    socket->send(mq::Connect{});
    socket->send(mq::Subscribe{1, {{"#"}}});
    world.pass(500);
    if (expects_some && retained.empty() && world.until([&] { return !retained.empty(); })) world.pass(500);
    socket->send(mq::Unsubscribe{2, {"#"}});
    require(world.until([&] { return is_done; }), "a new subscriber is served");
    socket->vanish();
    if (!surplus.empty() && count_messages(world) > stored) return std::nullopt;
    if (!surplus.empty()) violated("beside the retained messages, a new subscriber gets " + surplus);
    return retained;
}

// Of a device that has died, an unacknowledged message may be retained although its record is not stored.
bool audit_retained(MqttWorld& world, const DeviceStreams& streams, const Payloads& log, std::size_t stored) {
    const auto is_retained = [](const auto& each) { return !each.first.starts_with("t/") && !each.second.empty(); };
    auto retained = read_retained(world, std::ranges::any_of(log, is_retained), stored);
    if (!retained) return false;
    for (const auto& [topic, payloads] : log) {
        if (topic.starts_with("t/") || payloads.empty()) continue;
        const std::string& got = (*retained)[topic];
        const bool is_unacknowledged = topic.starts_with("r/") && topic.ends_with('1') && !got.empty() &&
                                       std::stoull(got) > streams.at(topic).acknowledged;
        if (got != payloads.back() && !is_unacknowledged && !world.around.unconfirmed_retained.contains({topic, got}))
            violated("the retained message of " + topic + " is '" + got + "', not '" + payloads.back() + "'");
        world.time.mark("retained messages checked");
    }
    return true;
}

}  // namespace

void audit_mqtt(MqttWorld& world, const DeviceStreams& streams, const std::list<ModelDevice>& devices,
                const std::list<ModelWatcher>& watchers) {
    Payloads log;
    std::size_t stored = 0;
    for (const std::string topic : kMessageTopics) {
        const std::vector<LoggedRecord> records = world.read_all(topic);
        stored += records.size();
        for (const ModelWatcher& watcher : watchers) audit_watcher(world, watcher, topic, records);
        for (const LoggedRecord& record : records) {
            log[record.key].push_back(record.value);
            if (record.headers.size() > 1) (void)world.around.unconfirmed_retained.extract({record.key, record.value});
        }
    }
    order_by_auditor(world, log);
    for (const auto& [topic, stream] : streams) audit_stream(world, topic, stream, log[topic]);
    for (const ModelDevice& device : devices) audit_wills(world, device, log["w/" + device.name()]);
    while (!audit_retained(world, streams, log, stored)) {
        stored = 0;
        for (const std::string topic : kMessageTopics) {
            for (const LoggedRecord& record : world.read_all(topic)) {
                ++stored;
                if (std::ranges::count(log[record.key], record.value) == 0) log[record.key].push_back(record.value);
            }
        }
    }
}

}  // namespace sedge::sim
