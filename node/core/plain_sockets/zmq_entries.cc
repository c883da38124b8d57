#include "node/core/plain_sockets/zmq_entries.h"

#include <algorithm>
#include <array>

#include "node/core/report/health_text.h"
#include "schema/support/closest_name.h"
#include "schema/support/ipc_address.h"
#include "schema/support/printable.h"

namespace sedge::node {
namespace {

Remark remark_on_entry(const char* event, std::string_view name, const ConnectionId& from) {
    return {.event = event,
            .reason = {},
            .is_warning = false,
            .fields = {{"entry", std::string(excerpt(name))}},
            .client = from};
}

bool needs_level_5(const ZmqDefinition& entry) {
    constexpr std::array<std::string_view, 5> kKeys{"single", "results", "order", "retry_pause", "secret_key"};
    const auto is_new = [&](const ZmqSetting& each) {
        return std::ranges::contains(kKeys, each.key) || (each.key == "server_key" && each.value.ends_with(".key"));
    };
    return is_ipc_address(entry.address) || std::ranges::any_of(entry.config, is_new);
}

}  // namespace

ZmqEntries::ZmqEntries(const CoreContext& context, Responder& responder, WriteQueue& writes, Cluster& cluster,
                       const VoterManager& voters, RegisterLookups& lookups, Forwarder& forwarder)
    : options_(context.options),
      remarks_(context.remarks),
      responder_(responder),
      writes_(writes),
      cluster_(cluster),
      stored_(cluster, kZmqEntriesKey, encode_zmq_register({})),
      editor_(responder, cluster, voters, kZmqEntriesKey, "ZeroMQ entries"),
      placement_(context, cluster, lookups, value_, sockets_),
      survey_(context.lifecycle, responder, cluster, forwarder, value_, sockets_) {}

// --- The register ---

void ZmqEntries::load(Now now) {
    if (const RegisterValue* value = stored_.load(now)) apply(now, *value);
}

void ZmqEntries::on_register(Now now, ByteView value) {
    stored_.on_applied();
    apply(now, value);
}

void ZmqEntries::apply(Now now, ByteView value) {
    if (auto decoded = decode_zmq_register(value)) value_ = std::move(*decoded);
    placement_.review(now);
}

void ZmqEntries::on_tick(Now now) {
    stored_.on_tick(now);
    editor_.on_tick(now);
    if (now.monotonic_ms >= placement_.next_review_ms()) placement_.review(now);
}

std::uint64_t ZmqEntries::next_tick_ms() const {
    return std::min({stored_.next_tick_ms(), editor_.next_tick_ms(), placement_.next_review_ms()});
}

// A node that was stopped on purpose is no problem by itself.
std::vector<std::string> ZmqEntries::groups_reading(std::string_view topic) const {
    std::vector<std::string> groups;
    for (const StoredEntry& each : value_.entries) {
        const ZmqDefinition& entry = each.definition;
        const auto value_of = [&entry](std::string_view key) {
            const auto found = std::ranges::find(entry.config, key, &ZmqSetting::key);
            return found == entry.config.end() ? std::string() : folded_name(found->value);
        };
        if (entry.input || entry.topic != topic || value_of("start") == "end" || value_of("start") == "latest")
            continue;
        const auto group = std::ranges::find(entry.config, "group", &ZmqSetting::key);
        if (group != entry.config.end()) {
            groups.push_back(group->value);
        } else if (entry.socket != "pub") {
            groups.push_back(std::string(kEntryGroupPrefix) + entry.name);
        }
    }
    return groups;
}

void ZmqEntries::add_problems(Now now, std::vector<HealthProblem>& all) const {
    for (const StoredEntry& each : value_.entries) {
        if (each.is_paused) {
            all.push_back({HealthKind("zmq_not_resumed"), each.definition.name,
                           "a restore has paused the entry, so it does not connect to " + each.definition.address +
                               "; once this mesh has replaced the backup's, run `sedge zmq resume " +
                               each.definition.name + "`"});
        }
        const std::vector<std::string>& nodes = each.definition.nodes;
        const auto is_living = [this](const std::string& node) { return placement_.is_living(node); };
        if (nodes.empty() || cluster_.has_just_started(now) || std::ranges::any_of(nodes, is_living)) continue;
        all.push_back({HealthKind("zmq_no_node"), each.definition.name,
                       "none of the entry's nodes is running: " + listed(nodes) +
                           ". Start one, or name others with `sedge zmq add --replace`"});
    }
}

// --- The shell ---

void ZmqEntries::report(Now now, std::vector<ZmqEntryInfo> sockets) {
    sockets_ = std::move(sockets);
    placement_.review(now);
}

void ZmqEntries::begin_drain(Now now) {
    placement_.begin_drain();
    placement_.review(now);
}

// --- Requests ---

Status ZmqEntries::check_nodes(const ZmqDefinition& entry) const {
    for (const std::string& node : entry.nodes) {
        if (cluster_.member(node) == nullptr)
            return {ErrorCode::invalid_config, "the mesh has no node '" + std::string(excerpt(node)) + "'"};
    }
    return {};
}

void ZmqEntries::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                            const AddZmqEntryRequest& request) {
    add(now, from, correlation_id, request, false);
}

void ZmqEntries::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                            const RestoreZmqEntryRequest& request) {
    add(now, from, correlation_id, {request.entry}, true);
}

void ZmqEntries::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                            const ResumeZmqEntryRequest& request) {
    propose(now, from, correlation_id, remark_on_entry("zmq_entry_resumed", request.name, from),
            [name = std::string(request.name)](ZmqRegister& value) { return value.resume(name); });
}

void ZmqEntries::add(Now now, const ConnectionId& from, std::uint64_t correlation_id, const AddZmqEntryRequest& request,
                     bool is_restore) {
    // An older node would run a paused entry.
    Status status = is_restore ? cluster_.check_level(kFeatureLevel5, "restore a paused ZeroMQ entry") : Status{};
    if (status.ok() && needs_level_5(request.entry)) status = cluster_.check_level(kFeatureLevel5, "run this entry");
    if (status.ok()) status = check_nodes(request.entry);
    // On a full disk, the rest of the segment is kept for votes that matter more.
    if (status.ok()) status = writes_.ensure_capacity(now, kEmptyEntryBytes, RoomFor::records);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    propose(
        now, from, correlation_id, remark_on_entry("zmq_entry_added", request.entry.name, from),
        [this, request, is_restore](ZmqRegister& value) -> Status {
            std::vector<ZmqDefinition> others;
            for (const StoredEntry& each : value.entries) {
                if (each.definition.name != request.entry.name) others.push_back(each.definition);
            }
            auto entry = check_(request.entry, others);
            if (!entry.ok()) return entry.status();
            return is_restore
                       ? value.restore(std::move(entry).value(), options_.node_name, placement_.is_near())
                       : value.add(std::move(entry).value(), request.replace, options_.node_name, placement_.is_near());
        },
        request.check_only);
}

void ZmqEntries::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                            const RemoveZmqEntryRequest& request) {
    propose(now, from, correlation_id, remark_on_entry("zmq_entry_removed", request.name, from),
            [name = std::string(request.name)](ZmqRegister& value) {
                std::erase_if(value.entries, [&](const StoredEntry& each) { return each.definition.name == name; });
                return Status{};
            });
}

void ZmqEntries::propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, Remark remark, Edit edit,
                         bool is_check) {
    const auto differs = std::make_shared<bool>();
    auto change = [edit = std::move(edit), differs,
                   is_check](const RegisterValue& current) -> Result<std::optional<RegisterValue>> {
        const auto before = decode_zmq_register(current);
        if (!before) return Status{ErrorCode::invalid_config, "this node cannot read the mesh's entries; upgrade it"};
        ZmqRegister after = *before;
        if (Status status = edit(after); !status.ok()) return status;
        *differs = after != *before;
        return !*differs || is_check ? std::nullopt : std::optional(encode_zmq_register(after));
    };
    auto respond = [this, from, correlation_id, remark = std::move(remark), differs, is_check](Now, bool has_changed) {
        if (has_changed) remarks_.push_back(remark);
        writes_.respond_when_durable(from, correlation_id, ZmqEntriesResponse{{}, is_check ? *differs : has_changed});
    };
    editor_.propose(now, from, correlation_id, std::move(change), std::move(respond));
}

}  // namespace sedge::node
