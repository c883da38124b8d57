#include "client/cli/definitions/mesh_state.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "client/cli/clocks.h"
#include "client/cli/settings.h"

namespace sedge::cli::definitions {
namespace {

template <class Thing, class Name>
const Thing* find_named(const std::vector<Thing>& things, const std::string& name, Name name_of) {
    const auto found = std::ranges::find(things, name, name_of);
    return found == things.end() ? nullptr : &*found;
}

Context with_patience(Context context) {
    context.timeout_given = true;
    return context;
}

}  // namespace

Result<ClusterInfoResponse> await_feature_level_5(Admin& admin, std::uint32_t timeout_ms) {
    constexpr std::uint32_t kLevel = 5;
    constexpr std::chrono::milliseconds kPause{50};
    for (const std::uint64_t end_ms = monotonic_ms() + timeout_ms;; std::this_thread::sleep_for(kPause)) {
        Result<ClusterInfoResponse> info = admin.cluster_info();
        if (!info.ok() || info->feature_level >= kLevel) return info;
        if (info->feature_level == 0 || monotonic_ms() >= end_ms)
            return Status{ErrorCode::unsupported_version, "this needs release 0.5 on all nodes; upgrade them first"};
    }
}

MeshState::MeshState(const Context& context)
    : admin(context.connect_options(), context.timeout_ms),
      calls(with_patience(context)),
      timeout_ms_(context.timeout_ms) {}

template <class Response>
Result<Response> MeshState::ask(const RequestBody& request) {
    Reply reply = calls.call({}, request);
    if (!reply.status.ok()) return reply.status;
    return std::get<Response>(std::move(reply.body));
}

Status MeshState::read_topics() {
    const auto listed = admin.list_topics();
    if (!listed.ok()) return listed.status();
    std::vector<std::string> names;
    for (const TopicInfo& each : *listed) {
        if (!each.name.starts_with("__")) names.push_back(each.name);
    }
    for (Result<TopicInfo>& each : admin.describe_topics(names)) {
        if (each.ok())
            topics.push_back(std::move(each).value());
        else if (each.status().code != ErrorCode::unknown_topic)
            return each.status();
    }
    return {};
}

Status MeshState::read() {
    auto info = await_feature_level_5(admin, timeout_ms_);
    if (!info.ok()) return info.status();
    cluster = std::move(info).value();
    auto all_users = calls.users_with_passwords();
    if (!all_users.ok()) return all_users.status();
    users = std::move(all_users).value();
    auto all_rules = ask<MqttRulesResponse>(ListMqttRulesRequest{});
    if (!all_rules.ok()) return all_rules.status();
    rules = std::move(all_rules).value();
    auto all_entries = ask<ZmqEntriesResponse>(ListZmqEntriesRequest{});
    if (!all_entries.ok()) return all_entries.status();
    entries = std::move(all_entries->entries);
    std::erase_if(entries, [](const ZmqEntryInfo& each) { return each.in_file; });
    const auto all_links = ask<ListLinksResponse>(ListLinksRequest{});
    if (!all_links.ok()) return all_links.status();
    for (const LinkInfo& each : all_links->links) links.push_back(each.link);
    auto sites = ask<SitesResponse>(ListSitesRequest{});
    if (!sites.ok()) return sites.status();
    expectations = std::move(sites->expectations);
    return read_topics();
}

const TopicInfo* MeshState::find_topic(const std::string& name) const {
    return find_named(topics, name, &TopicInfo::name);
}

const UserInfo* MeshState::find_user(const std::string& name) const { return find_named(users, name, &UserInfo::name); }

const ZmqEntryInfo* MeshState::find_entry(const std::string& name) const {
    return find_named(entries, name, [](const ZmqEntryInfo& each) { return each.entry.name; });
}

const LinkDefinition* MeshState::find_link(const std::string& name) const {
    return find_named(links, name, &LinkDefinition::name);
}

}  // namespace sedge::cli::definitions
