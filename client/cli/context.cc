#include "client/cli/context.h"

#include <netdb.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdio>
#include <future>
#include <memory>
#include <thread>

#include "client/cli/output/complaint.h"
#include "schema/support/ipc_address.h"
#include "schema/support/printable.h"

namespace sedge::cli {
namespace {

// How long to look for a node at each address before saying that there is none. A node that is just starting is given a chance; a wrong
// address should not cost the whole time-out.
constexpr std::uint32_t kLookForNodesMs = 2'000;

bool has_host_name(const std::string& node) {
    return !is_ipc_address(node) && node.front() != '[' && std::any_of(node.begin(), node.end(), [](unsigned char c) { return std::isalpha(c) != 0; });
}

// libzmq does not tell that it could not look a name up. Empty: it can be, or the name service takes too long to say that it cannot.
std::string why_unknown(const std::string& node) {
    constexpr std::chrono::milliseconds kPatience{500};
    const std::string host = node.substr(0, node.rfind(':'));
    const auto answer = std::make_shared<std::promise<int>>();
    auto code = answer->get_future();
    std::thread([host, answer] {
        addrinfo* found = nullptr;
        answer->set_value(getaddrinfo(host.c_str(), nullptr, nullptr, &found));
        if (found != nullptr) freeaddrinfo(found);
    }).detach();
    if (code.wait_for(kPatience) != std::future_status::ready) return {};
    const int error = code.get();
    return error == 0 ? std::string() : "cannot look up " + host + ": " + gai_strerror(error);
}

// What a person can do about it; empty when the message says all.
std::string hint_for(const Context& context, const Status& status) {
    if (status.reason == ErrorReason::connection_limit) return {};
    switch (status.code) {
        case ErrorCode::not_authorized:
            return context.keys ? "" : "use --profile DIR, or --mesh-key DIR/mesh.key --identity DIR/NAME.key_secret, or set SEDGE_MESH_KEY and SEDGE_IDENTITY";
        case ErrorCode::unknown_link: return "see `sedge link list`";
        case ErrorCode::link_exists: return "see `sedge link describe`, or replace it with --replace";
        case ErrorCode::unknown_user: return "see `sedge user list`";
        case ErrorCode::user_exists: return "change its key, password or quotas with `sedge user alter`";
        case ErrorCode::unsupported_version:
        case ErrorCode::unknown_api: return "the node is older than this command; see `sedge cluster info`";
        case ErrorCode::unreachable:
            return "is sedged running there? a node that still waits for the others of its mesh is silent, and its log names them. "
                   "choose other nodes with --nodes HOST:PORT or SEDGE_NODES";
        case ErrorCode::timed_out:
            return "see `sedge cluster health`, or give it longer with --timeout. "
                   "If nothing ever answers: is that the port of --listen, not the next?";
        case ErrorCode::unknown_topic: return "see `sedge topic list`, or make it with `sedge topic create`";
        case ErrorCode::unknown_group: return "see `sedge group list`";
        case ErrorCode::offset_out_of_range: return "choose where to go on: -o beginning, or for a group `sedge group seek`";
        case ErrorCode::unknown_partition: return "see `sedge topic describe`";
        case ErrorCode::busy: return "the node is at a limit; try again shortly, or see `sedge cluster health`";
        case ErrorCode::disk_full: return "free space on the node's disk, or lower the topics' retention";
        case ErrorCode::fenced: return "another process has started with the same id; give each process an id of its own";
        case ErrorCode::stale_producer_epoch:
        case ErrorCode::transaction_aborted: return "if the transaction has timed out, give it longer with --transaction-timeout";
        case ErrorCode::transaction_pending: return "see `sedge transaction list` and `sedge cluster health`";
        case ErrorCode::unknown_transaction: return "see `sedge transaction list --all`";
        case ErrorCode::invalid_record: return "a compacted topic needs a key in each record: use -k, -K, or \"key\" with --input json";
        case ErrorCode::unconfirmed:
        case ErrorCode::not_leader:
        case ErrorCode::not_enough_replicas: return "see `sedge cluster health`";
        default: return {};
    }
}

// The client finds most of these itself, without asking a node.
bool is_about_input(ErrorCode code) {
    return code == ErrorCode::bad_request || code == ErrorCode::record_too_large || code == ErrorCode::invalid_topic_name || code == ErrorCode::invalid_record;
}

std::uint32_t look_for_nodes_ms(const std::vector<std::string>& nodes) {
    std::uint32_t all_ms = 0;
    for (const std::string& node : nodes)
        all_ms += (has_host_name(node) ? 2 : 1) * kLookForNodesMs;  // a name may lead to addresses of two families
    return all_ms;
}

}  // namespace

ConnectOptions Context::connect_options() const {
    ConnectOptions options;
    options.nodes = nodes;
    options.keys = keys;
    options.request_timeout_ms = timeout_ms;
    // Whoever wants to wait longer has a reason, perhaps a link with long round trips.
    options.connect_timeout_ms = timeout_given ? timeout_ms : std::min(timeout_ms, look_for_nodes_ms(nodes));
    return options;
}

void Context::prefer_node(const std::string& address) {
    const auto found = std::find(nodes.begin(), nodes.end(), address);
    if (found != nodes.end()) std::rotate(nodes.begin(), found, found + 1);
}

Status with_suggestion(Admin& admin, Status status, const std::string& name) {
    std::vector<std::string> names;
    if (status.code == ErrorCode::unknown_topic) {
        if (Status invalid = check_topic_name(name); !invalid.ok() && !name.empty()) status = std::move(invalid);
        if (const auto topics = admin.list_topics(); topics.ok())
            for (const TopicInfo& topic : *topics) names.push_back(topic.name);
    } else if (status.code == ErrorCode::unknown_group) {
        if (const auto groups = admin.list_groups(); groups.ok())
            for (const GroupSummary& group : *groups) names.push_back(group.group);
    }
    status.message += did_you_mean(name, names);
    return status;
}

Status no_such_partition(std::uint32_t partition, std::size_t partitions) {
    return {ErrorCode::unknown_partition, "there is no partition " + std::to_string(partition) + "; it has " + std::to_string(partitions)};
}

Status check_not_beyond_end(Admin& admin, const std::string& topic, const std::vector<PartitionIndex>& partitions, Offset offset, std::string_view advice) {
    const auto ends = admin.end_offsets(topic, partitions, Isolation::uncommitted);
    if (!ends.ok()) return ends.status();
    for (std::size_t i = 0; i < partitions.size(); ++i) {
        if (offset <= (*ends)[i]) continue;
        std::string why = "partition " + std::to_string(partitions[i].value) + " ends at offset " + std::to_string((*ends)[i].value) + "; there is no " +
                          std::to_string(offset.value);
        if (partitions.size() > 1) why.append(". Each partition has offsets of its own: ").append(advice);
        return {ErrorCode::offset_out_of_range, why};
    }
    return {};
}

int exit_code_of(const Status& status) {
    switch (status.code) {
        case ErrorCode::ok: return kDone;
        case ErrorCode::unreachable: return kUnreachable;
        case ErrorCode::transaction_pending:
        case ErrorCode::unconfirmed:
        case ErrorCode::timed_out: return kTimedOut;
        default: return kRefused;
    }
}

int report_failure(const Context& context, std::string_view what, const Status& status, std::string_view node) {
    std::string text = "sedge: ";
    text.append(what).append(": ").append(status.message.empty() ? to_string(status.code) : status.message);
    text.append(" [").append(to_string(status.code));
    if (!node.empty()) {
        text.append(", node ").append(node);
    } else if (!is_about_input(status.code)) {
        text.append(", tried");
        for (const auto& tried : context.nodes) text.append(" ").append(tried);
    }
    text = printable(text) + "]\n";
    if (status.code == ErrorCode::unreachable)
        for (const auto& tried : context.nodes)
            if (const auto why = has_host_name(tried) ? why_unknown(tried) : std::string(); !why.empty()) text.append("  ").append(printable(why)).append("\n");
    const auto hint = hint_for(context, status);
    if (!hint.empty()) text.append("  hint: ").append(hint).append("\n");
    std::fputs(text.c_str(), stderr);
    return exit_code_of(status);
}

}  // namespace sedge::cli
