// `sedge mqtt publish` and `sedge mqtt retained ...`: the work.
#include <algorithm>
#include <chrono>
#include <map>
#include <ranges>
#include <thread>

#include "client/admin.h"
#include "client/cli/backup/mesh_calls.h"
#include "client/cli/clocks.h"
#include "client/cli/mqtt/commands.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/output/table.h"
#include "client/cli/sites/pulled_commands.h"
#include "client/cli/sites/ticket.h"
#include "client/producer.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/retained_record.h"
#include "schema/mqtt/topic_names.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/support/text/mqtt_json.h"

namespace sedge::cli {
namespace {

constexpr std::uint64_t kListedWithinMs = 5'000, kListAgainMs = 20;

class MqttMessages {
  public:
    // `context` has its time-out given.
    explicit MqttMessages(const Context& context)
        : context_(context),
          mesh_(context),
          producer_(context.connect_options(), {.delivery_timeout_ms = context.timeout_ms}) {}

    // Creates the topic if it is missing.
    Result<std::string> topic_for(const std::string& name, bool retain) {
        return topic_in(mesh_.call({}, FindMqttTopicRequest{name, retain}));
    }
    // The same for each message of listing(), in its order. It ends at a failure other than a refusal.
    std::vector<Result<std::string>> topics_of_listed();
    std::future<Delivery> send(const std::string& topic, const std::string& name, std::string_view value, bool retain,
                               std::uint64_t expiry_s = 0);
    // Of a message in the topic that sites pull.
    Status check_command(const std::string& name);
    // `patience_ms` 0: for ever.
    Status await_site(const std::string& site, const Delivery& stored, std::uint64_t patience_ms);
    // Brings listing() up to date. Each call must have the same filter.
    Status list(const std::string& filter);
    const mqtt::RetainedListing& listing() const { return listing_; }
    // A node retains a record a moment after it is stored. False if the listing has not changed for all names by then.
    bool await_listing(const std::string& filter, std::vector<std::string> names, std::string_view value);
    // False if an open transaction keeps records, which may be retained ones, from the listing.
    bool await_transactions(const std::string& filter);

  private:
    Result<std::string> topic_in(const Reply& reply);
    std::vector<std::string> topics_reached_by(const std::string& filter);

    const Context& context_;
    backup::MeshCalls mesh_;
    Producer producer_;
    mqtt::RetainedListing listing_;
    std::map<std::string, std::uint64_t> replaced_;  // the timestamps that the listing had at send()
    const std::uint64_t timestamp_ms_ = unix_time_ms();
};

std::vector<Result<std::string>> MqttMessages::topics_of_listed() {
    constexpr std::ptrdiff_t kAtOnce = 1'024;
    std::vector<Result<std::string>> topics;
    for (const auto& names : listing_.messages() | std::views::keys | std::views::chunk(kAtOnce)) {
        std::vector<RequestBody> requests;
        for (const std::string& name : names) requests.emplace_back(FindMqttTopicRequest{name, true});
        for (const Reply& reply : mesh_.call_all(requests)) {
            topics.push_back(topic_in(reply));
            if (!topics.back().ok() && topics.back().status().code != ErrorCode::not_authorized) return topics;
        }
    }
    return topics;
}

Result<std::string> MqttMessages::topic_in(const Reply& reply) {
    if (!reply.status.ok()) return reply.status;
    const auto& found = std::get<FindMqttTopicResponse>(reply.body);
    if (found.exists) return found.topic;
    Status status =
        mesh_.call({}, CreateTopicRequest{found.topic, 1, kDefaultReplicas, {{"max_batch_bytes", "4MB"}}}).status;
    if (status.ok() || status.code == ErrorCode::topic_exists) return found.topic;
    status.message =
        "the topic '" + found.topic + "' must be created first" +
        (status.code == ErrorCode::not_authorized ? "; an admin can run `sedge topic create " + found.topic + "`"
                                                  : ": " + status.message);
    return status;
}

std::future<Delivery> MqttMessages::send(const std::string& topic, const std::string& name, std::string_view value,
                                         bool retain, std::uint64_t expiry_s) {
    ProducerRecord record{topic, as_bytes(name), as_bytes(value), {}, timestamp_ms_};
    if (retain) record.headers.push_back({mqtt::kRetainHeader, as_bytes("1")});
    const std::string expiry = std::to_string(expiry_s);
    if (expiry_s != 0) record.headers.push_back({mqtt::kExpiryHeader, as_bytes(expiry)});
    std::string version;
    if (const auto old = listing_.messages().find(name); old != listing_.messages().end()) {
        replaced_[name] = old->second.timestamp_ms;
        if (old->second.timestamp_ms >= timestamp_ms_) version = std::to_string(old->second.timestamp_ms + 1);
    }
    if (!version.empty()) record.headers.push_back({mqtt::kVersionHeader, as_bytes(version)});
    return producer_.submit(record);
}

// A site has a topic of that name too, whose rules do not begin with '+'. A user who may not list the rules and the
// sites goes on without the check.
Status MqttMessages::check_command(const std::string& name) {
    const auto rules = mesh_.mqtt_rules();
    const auto is_of_hub = [&name](const MqttRule& each) {
        return each.topic == kDownTopic && each.filter.starts_with("+/") && mqtt::matches(each.filter, name);
    };
    if (!rules.ok() || std::ranges::none_of(*rules, is_of_hub)) return {};
    const std::string site = name.substr(0, name.find('/'));
    const Reply reply = mesh_.call({}, ListSitesRequest{});
    if (!reply.status.ok()) return reply.status.code == ErrorCode::not_authorized ? Status{} : reply.status;
    std::vector<std::string> names;
    for (const SiteInfo& each : std::get<SitesResponse>(reply.body).sites) names.push_back(each.name);
    if (std::ranges::contains(names, site)) return {};
    return {ErrorCode::bad_request, formatted("the hub has no site '{}'{}", excerpt(site), did_you_mean(site, names))};
}

Status MqttMessages::await_site(const std::string& site, const Delivery& stored, std::uint64_t patience_ms) {
    constexpr std::chrono::milliseconds kPause{100};
    for (const std::uint64_t end_ms = monotonic_ms() + patience_ms;; std::this_thread::sleep_for(kPause)) {
        const Result<Offset> pulled = pulled_until(mesh_, site, stored.partition);
        if (!pulled.ok()) return pulled.status();
        if (*pulled > stored.offset) return {};
        if (patience_ms != 0 && monotonic_ms() >= end_ms)
            return {ErrorCode::unconfirmed,
                    formatted("the site has not confirmed it yet; see `sedge site describe {}`", site)};
    }
}

Status MqttMessages::list(const std::string& filter) {
    for (;;) {
        const Reply reply = mesh_.call({}, ReadMqttRetainedRequest{filter, listing_.position()});
        if (!reply.status.ok()) return reply.status;
        const auto& page = std::get<MqttRetainedResponse>(reply.body);
        listing_.add(page);
        if (!page.more) return {};
    }
}

// A device may have replaced the message already. A user that may only write cannot look.
bool MqttMessages::await_listing(const std::string& filter, std::vector<std::string> names, std::string_view value) {
    const auto is_listed = [&](const std::string& name) {
        const auto found = listing_.messages().find(name);
        if (found == listing_.messages().end()) return value.empty();
        return as_text(found->second.value) == value || found->second.timestamp_ms != replaced_[name];
    };
    for (const std::uint64_t deadline_ms = monotonic_ms() + kListedWithinMs; !names.empty();) {
        if (const Status status = list(filter); !status.ok()) return status.code == ErrorCode::not_authorized;
        if (std::erase_if(names, is_listed) != 0) continue;
        if (monotonic_ms() >= deadline_ms) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(kListAgainMs));
    }
    return true;
}

// A user that may not list the rules learns the topic of one name that matches.
std::vector<std::string> MqttMessages::topics_reached_by(const std::string& filter) {
    const Reply listed = mesh_.call({}, ListMqttRulesRequest{});
    if (listed.status.ok()) {
        const std::vector<MqttRule> rules = mqtt::all_rules(std::get<MqttRulesResponse>(listed.body));
        const std::vector<std::string_view> topics = mqtt::topics_for_filter(rules, filter);
        return {topics.begin(), topics.end()};
    }
    std::string name = filter;
    std::ranges::replace_if(name, [](char each) { return each == '+' || each == '#'; }, '_');
    const Reply found = mesh_.call({}, FindMqttTopicRequest{name, false});
    if (!found.status.ok()) return {};
    return {std::get<FindMqttTopicResponse>(found.body).topic};
}

// Publishes of QoS 2 are short transactions, so only the ends of the first look count.
bool MqttMessages::await_transactions(const std::string& filter) {
    const std::uint64_t deadline_ms = monotonic_ms() + kListedWithinMs;
    Admin admin(context_.connect_options(), context_.timeout_ms);
    for (const std::string& topic : topics_reached_by(filter)) {
        std::map<PartitionIndex, Offset> ends;
        const auto is_held = [&](const PartitionInfo& each) {
            const Offset end = ends.try_emplace(each.partition, each.high_watermark).first->second;
            return each.stable_end.value_or(end) < end;
        };
        for (;;) {
            const auto described = admin.describe_topic(topic);
            if (!described.ok() || std::ranges::count_if(described->partitions, is_held) == 0) break;
            if (monotonic_ms() >= deadline_ms) return false;
            std::this_thread::sleep_for(std::chrono::milliseconds(kListAgainMs));
        }
    }
    return true;
}

Context with_given_timeout(Context context) {
    context.timeout_given = true;
    return context;
}

int complain_of_listing() {
    complain(
        "the change is stored, but the retained messages do not show it yet; `sedge cluster health` tells whether a "
        "node with an MQTT port is down, a transaction is open, or the retained messages have reached "
        "mqtt_max_retained");
    return kLeftUndone;
}

std::optional<int> refuse_mqtt_filter(const std::string& filter) {
    const auto problem = mqtt::topic_filter_problem(filter);
    if (!problem) return std::nullopt;
    return refuse_usage("the MQTT topic filter '" + std::string(excerpt(filter)) +
                        "' is invalid: " + std::string(*problem));
}

}  // namespace

int mqtt_publish(const Context& context, const MqttArguments& arguments) {
    const std::string& name = arguments.mqtt_topic;
    const std::string quoted = "'" + std::string(excerpt(name)) + "'";
    if (const auto problem = mqtt::topic_name_problem(name))
        return refuse_usage("the MQTT topic " + quoted + " is invalid: " + std::string(*problem));
    const std::uint64_t expiry_ms = parse_duration_ms(arguments.expires.value_or("")).value_or(0),
                        expiry_s = expiry_ms / 1'000;
    if (arguments.expires && (expiry_s == 0 || expiry_s > UINT32_MAX))
        return refuse_usage("--expires takes a time of at least 1s, such as 5m");
    const Context timed = with_given_timeout(context);
    MqttMessages messages(timed);
    const bool needs_rule = name.starts_with('$') && !arguments.value.empty();  // clearing needs none
    Result<std::string> topic = messages.topic_for(name, arguments.retain && !needs_rule);
    if (topic.ok() && needs_rule) topic = messages.topic_for(name, arguments.retain);
    if (!topic.ok()) return report_failure(context, "publish to " + quoted, topic.status());
    const std::string site = name.substr(0, name.find('/'));
    if (const Status status = *topic == kDownTopic ? messages.check_command(name) : Status{}; !status.ok())
        return report_failure(context, "publish to " + quoted, status);
    if (arguments.waits && *topic != kDownTopic)
        return refuse_usage("--wait: " + quoted +
                            " goes down to no site; a command is SITE/TOPIC, for a filter of `sedge site add --down`");
    if (arguments.retain) (void)messages.list(name);  // a user that may only write goes on without
    const Delivery stored = messages.send(*topic, name, arguments.value, arguments.retain, expiry_s).get();
    if (!stored.status.ok()) return report_failure(context, "publish to " + quoted, stored.status);
    const std::string text =
        context.json ? mqtt_published_json(name, *topic, stored.partition, stored.offset, JsonStyle::indented)
                     : formatted("{} stored in {}, partition {}, offset {}\n", printable(quoted), *topic,
                                 stored.partition.value, stored.offset.value);
    if (!print(text)) return kLeftUndone;
    const std::uint64_t patience_ms = context.timeout_given ? context.timeout_ms : expiry_ms;
    if (const Status status = arguments.waits ? messages.await_site(site, stored, patience_ms) : Status{}; !status.ok())
        return report_failure(context, "wait for the site " + site, status);
    return !arguments.retain || messages.await_listing(name, {name}, arguments.value) ? kDone : complain_of_listing();
}

int mqtt_retained_list(const Context& context, const MqttArguments& arguments) {
    const std::string filter = arguments.filter.empty() ? "#" : arguments.filter;
    if (const auto code = refuse_mqtt_filter(filter)) return *code;
    const Context timed = with_given_timeout(context);
    MqttMessages messages(timed);
    if (const Status status = messages.list(filter); !status.ok())
        return report_failure(context, "list the retained messages", status);
    if (context.json)
        return print(mqtt_retained_json(messages.listing(), SIZE_MAX, JsonStyle::indented)) ? kDone : kLeftUndone;
    Table table({"MQTT TOPIC", "RULE'S TOPIC", "VALUE"});
    for (const auto& [name, each] : messages.listing().messages())
        table.row({name, each.topic, std::string(as_text(each.value))});
    return print(table.text(context.display)) ? kDone : kLeftUndone;
}

// Each name is authorized by itself, because one forbidden key would fail its whole batch.
int mqtt_retained_clear(const Context& context, const MqttArguments& arguments) {
    constexpr std::string_view kWhat = "clear the retained messages";
    if (const auto code = refuse_mqtt_filter(arguments.filter)) return *code;
    const Context timed = with_given_timeout(context);
    MqttMessages messages(timed);
    const bool is_listing_whole = messages.await_transactions(arguments.filter);
    if (const Status status = messages.list(arguments.filter); !status.ok())
        return report_failure(context, kWhat, status);
    std::vector<std::string> cleared, refused;
    std::vector<std::future<Delivery>> deliveries;
    Status refusal;
    const std::vector<Result<std::string>> topics = messages.topics_of_listed();
    for (const auto& [name, topic] : std::views::zip(messages.listing().messages() | std::views::keys, topics)) {
        if (topic.ok()) {
            deliveries.push_back(messages.send(*topic, name, "", true));
        } else if (topic.status().code == ErrorCode::not_authorized) {
            refusal = topic.status();
        } else {
            return report_failure(context, kWhat, topic.status());
        }
        (topic.ok() ? cleared : refused).push_back(name);
    }
    for (std::future<Delivery>& each : deliveries) {
        if (const Status status = each.get().status; !status.ok()) return report_failure(context, kWhat, status);
    }
    const std::string count = counted(cleared.size(), "retained message");
    if (!print(context.json ? mqtt_cleared_json(cleared, refused, JsonStyle::indented) : count + " cleared\n"))
        return kLeftUndone;
    if (!is_listing_whole) {
        complain("an open transaction may hide further retained messages; run the command again when it has ended");
        return kLeftUndone;
    }
    if (!messages.await_listing(arguments.filter, cleared, "")) return complain_of_listing();
    return refused.empty() ? kDone : report_failure(context, formatted("clear {} more", refused.size()), refusal);
}

}  // namespace sedge::cli
