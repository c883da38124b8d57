#include "tests/sim/mqtt/mqtt_faults.h"

#include <algorithm>
#include <array>
#include <string>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::sim {

// Further faults begin around the end of a long one, when the node that was away acts on what it knew before.
void MqttFaults::run(std::uint64_t duration_ms) {
    constexpr std::uint64_t kAroundEndMs = 3'000;
    const VirtualClock& clock = world_.time.clock;
    long_fault_ends_ms_ = 0;
    inject(clock.now_ms() + duration_ms);
    if (kinds_.has_late_nodes) move_unnoticed(clock.now_ms() + duration_ms);
    world_.pass(duration_ms);
    if (long_fault_ends_ms_ <= clock.now_ms() + kAroundEndMs) return;
    world_.pass(long_fault_ends_ms_ - clock.now_ms() - kAroundEndMs);
    inject(clock.now_ms() + 2 * kAroundEndMs);
    world_.pass(2 * kAroundEndMs);
}

void MqttFaults::inject(std::uint64_t until_ms) {
    if (is_over_ || world_.time.clock.now_ms() >= until_ms) return;
    world_.time.later(random_.magnitude(100'000, 1'500'000), [this, until_ms] { inject(until_ms); });
    inject_at(static_cast<std::size_t>(random_.below(world_.site.size())));
}

// One fault of a run is long.
std::uint64_t MqttFaults::draw_duration_us() {
    if (!kinds_.lasts_long || long_fault_ends_ms_ != 0 || random_.one_in(2))
        return random_.magnitude(300'000, 7'000'000);
    const std::uint64_t duration_ms = random_.between(20'000, 75'000);
    long_fault_ends_ms_ = world_.time.clock.now_ms() + duration_ms;
    world_.time.mark("long faults");
    return duration_ms * 1000;
}

void MqttFaults::inject_at(std::size_t node) {
    Site& site = world_.site;
    if (site.size() > 1 && random_.one_in(5)) return overtake_writes(node);
    if (kinds_.moves_messages && random_.one_in(3)) return move_messages(node);
    if (kinds_.deletes_topic && random_.one_in(6)) {
        world_.time.mark("topics deleted");
        return operate(node, DeleteTopicRequest{"spare"});
    }
    if (kinds_.steps_clocks && random_.one_in(4)) return step_clocks(node);
    switch (random_.below(13)) {
        case 0:
        case 1:
        case 2: return crash(node);
        case 3:
            if (!random_.one_in(3)) return;
            for (std::size_t each = 0; each < site.size(); ++each) crash(each);
            return;
        case 4: return world_.stop(node, [&site, node] { site.restart_later(node); });
        case 5: return site.isolate(node, draw_duration_us());
        case 6: {
            const std::uint64_t duration_us = draw_duration_us();
            world_.time.note(site.node(node).name() + " is paused for " + std::to_string(duration_us / 1000) + " ms");
            return site.node(node).pause(world_.time.clock.now_us() + duration_us);
        }
        case 7: return site.lose_messages(random_.between(10, 100), random_.magnitude(75'000, 1'750'000));
        case 8: site.node(node).is_slow = random_.one_in(2); return;
        case 9: return compact();
        case 10: return site.stall_forwarding(node, draw_duration_us());
        default: disturb_device();
    }
}

// The node's batches stay on their way, or it reads late, while the others decide what outdates them.
void MqttFaults::overtake_writes(std::size_t node) {
    const std::uint64_t duration_us = random_.between(1'000'000, 4'000'000);
    random_.one_in(3) ? delay_reads(node, mq::kSessionsTopic, duration_us)
                      : world_.site.stall_forwarding(node, duration_us);
    world_.time.later(random_.between(50'000, 300'000), [this, node] {
        if (is_over_) return;
        if (kinds_.moves_messages) return move_messages((node + 1) % world_.site.size());
        for (ModelDevice& each : devices_) {
            if (each.is_at(node)) each.disturb();
        }
    });
}

// A node knows a move from three sources: the registers, the sessions' log, and the records. Any of them may be last.
void MqttFaults::move_unnoticed(std::uint64_t until_ms) {
    static constexpr std::array<std::string_view, 6> kTopics{
        mq::kSessionsTopic, mq::kSessionsTopic, mq::kRetainedTopic, "mqtt", "moved", "exact"};
    if (is_over_ || world_.time.clock.now_ms() >= until_ms) return;
    world_.time.later(random_.between(700'000, 3'000'000), [this, until_ms] { move_unnoticed(until_ms); });
    const std::size_t node = random_.index(world_.site.size());
    const std::uint64_t sources = random_.between(1, 3);
    if (sources != 1) world_.site.withhold_updates(node, random_.magnitude(300'000, 4'000'000));
    if (sources != 2)
        delay_reads(node, kTopics.at(random_.index(kTopics.size())), random_.magnitude(300'000, 4'000'000));
    for (std::uint64_t moves = random_.between(1, 3); moves > 0; --moves) {
        world_.time.later(random_.below(600'000), [this, node] {
            if (!is_over_) move_messages((node + 1) % world_.site.size());
        });
    }
    world_.time.later(random_.below(600'000), [this] { disturb_device(); });
    world_.time.mark("late nodes");
}

void MqttFaults::delay_reads(std::size_t node, std::string_view topic, std::uint64_t duration_us) {
    const VirtualClock& clock = world_.time.clock;
    world_.time.note("n" + std::to_string(node + 1) + " reads nothing of " + std::string(topic) + " for " +
                     std::to_string(duration_us / 1000) + " ms");
    const std::uint64_t until_us = clock.now_us() + duration_us;
    world_.around.response_delay_us = [node, topic, &clock, until_us](std::size_t asking, const RequestBody& body) {
        const auto* fetch = std::get_if<FetchRequest>(&body);
        const bool is_late = asking == node && fetch != nullptr && fetch->topic == topic;
        return is_late ? until_us - std::min(until_us, clock.now_us()) : 0;
    };
}

void MqttFaults::disturb_device() {
    std::next(devices_.begin(), static_cast<std::ptrdiff_t>(random_.below(devices_.size())))->disturb();
}

// Some nodes stay away for so long that the others finish their sessions.
void MqttFaults::crash(std::size_t node) {
    world_.end(node, random_.one_in(2));
    if (!random_.one_in(4)) return world_.site.restart_later(node);
    const std::uint64_t away_us = std::max<std::uint64_t>(random_.between(4'000'000, 9'000'000), draw_duration_us());
    world_.time.later(away_us, [this, node] { world_.site.start(node); });
}

// Of one node or of all. A machine that has a wrong clock says that it is not synchronised.
void MqttFaults::step_clocks(std::size_t node) {
    constexpr std::int64_t kDayMs = 86'400'000;
    const std::int64_t to_1970_ms = 60'000 - static_cast<std::int64_t>(world_.time.clock.wall_ms());
    const std::array<std::int64_t, 5> errors_ms{0, 0, to_1970_ms, -kDayMs / 24, 40 * kDayMs};
    const std::int64_t error_ms = errors_ms.at(static_cast<std::size_t>(random_.below(errors_ms.size())));
    const bool steps_all = random_.one_in(2);
    for (std::size_t each = 0; each < world_.site.size(); ++each) {
        if (steps_all || each == node) world_.set_clock(each, error_ms);
    }
    world_.time.mark("clocks stepped");
}

void MqttFaults::heal() {
    world_.site.heal();
    for (std::size_t node = 0; node < world_.site.size(); ++node) world_.set_clock(node, 0);
}

void MqttFaults::compact() {
    for (std::size_t node = 0; node < world_.site.size(); ++node) {
        Buffer header;
        encode_request(1, CompactRequest{random_.one_in(3) ? mq::kRetainedTopic : mq::kSessionsTopic}, header);
        world_.site.send(node, world_.site.node(node).nonce(), "compactor", std::move(header), {});
    }
    world_.time.mark("compactions requested");
}

void MqttFaults::move_messages(std::size_t node) {
    static constexpr std::array<std::string_view, 4> kFilters{"t/#", "t/+/1", "r/#", "w/#"};
    static constexpr std::array<std::string_view, 3> kGrowing{"moved", "exact", "mqtt"};
    const std::string partitions = std::to_string(random_.between(2, 5));
    const std::string_view filter = kFilters.at(static_cast<std::size_t>(random_.below(random_.one_in(2) ? 2 : 4)));
    const std::string_view topic = kGrowing.at(static_cast<std::size_t>(random_.below(kGrowing.size())));
    const std::array<RequestBody, 3> requests{AddMqttRuleRequest{filter, "moved"}, RemoveMqttRuleRequest{filter},
                                              AlterTopicRequest{topic, {{"partitions", partitions}}}};
    operate(node, requests.at(static_cast<std::size_t>(random_.below(requests.size()))));
    world_.time.mark("rules or partitions change");
}

void MqttFaults::operate(std::size_t node, const RequestBody& request) {
    Buffer header;
    encode_request(1, request, header);
    world_.site.send(node, world_.site.node(node).nonce(), "operator", std::move(header), {});
    world_.time.note(std::string(api_name(request)) + " at n" + std::to_string(node + 1));
}

}  // namespace sedge::sim
