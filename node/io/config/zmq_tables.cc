#include "node/io/config/zmq_tables.h"

#include <algorithm>
#include <array>
#include <utility>

#include "node/io/config/config_options.h"
#include "node/io/config/config_values.h"
#include "schema/record_filter.h"
#include "schema/request.h"
#include "schema/util/closest_name.h"
#include "schema/util/ipc_address.h"
#include "schema/util/to_size.h"

namespace sedge::node {
namespace {

using gateway::SocketKind;
using gateway::ZmqEntry;

constexpr std::size_t kMaxDelimiterBytes = 16, kMaxReplyBytes = 1'024;
constexpr std::uint64_t kMaxJobTimeoutMs = 365ULL * 86'400'000;

std::string quoted_excerpt(std::string_view text) { return "\"" + std::string(excerpt(text)) + "\""; }

// --- Values. An error is the rest of a sentence that starts with the key. ---

Status set_entry_endpoint(ZmqEntry& entry, const std::string& text) {
    if (is_ipc_address(text)) {
        entry.endpoint.ipc_path = text.substr(kIpcScheme.size());
        const std::string problem = ipc_path_problem(entry.endpoint.ipc_path);
        return problem.empty() ? Status() : invalid_config(quoted_excerpt(text) + " " + problem);
    }
    const auto address = parse_host_port(text);
    if (!address.ok() || address->port == 0) {
        return invalid_config(quoted_excerpt(text) + " is not tcp://HOST:PORT with a port from 1 to 65535, or " +
                              "ipc://PATH; an example is \"tcp://127.0.0.1:5555\"");
    }
    if (!entry.binds && address->host == "*") return invalid_config("needs the peer's host; only bind takes *");
    entry.endpoint = {address->host, address->port, {}};
    return {};
}

Status set_entry_topic(ZmqEntry& entry, const std::string& text) {
    if (entry.is_input() && text == kGroupsTopic) return invalid_config("only the mesh writes to " + text);
    entry.topic = text;
    return check_topic_name(text);
}

Status set_entry_group(ZmqEntry& entry, const std::string& text) {
    entry.group = text;
    return check_group_name(text);
}

Status set_entry_start(ZmqEntry& entry, const std::string& text) {
    const std::string word = folded_name(text);
    entry.starts_at_end = word == "end" || word == "latest";
    if (entry.starts_at_end || word == "beginning" || word == "earliest") return {};
    return invalid_config(quoted_excerpt(text) + R"( is neither "beginning" nor "end")");
}

Status set_entry_value_frame(ZmqEntry& entry, const std::string& text) {
    const auto frame = parse_number(text, gateway::kDefaultValueFrame, gateway::kMaxZmqFrames);
    if (frame.ok()) entry.value_frame = to_size(*frame);
    return frame.ok() ? Status{} : frame.status();
}

Status set_entry_key_delimiter(ZmqEntry& entry, const std::string& text) {
    entry.key_delimiter = text;
    return !text.empty() && text.size() <= kMaxDelimiterBytes
               ? Status{}
               : invalid_config("needs 1 to " + std::to_string(kMaxDelimiterBytes) + R"( bytes, such as " ")");
}

Status set_entry_reply(ZmqEntry& entry, const std::string& text) {
    entry.reply = text;
    if (text.starts_with("ERROR")) return invalid_config("begins like a refusal; choose another");
    return text.size() <= kMaxReplyBytes ? Status{}
                                         : invalid_config("has more than " + std::to_string(kMaxReplyBytes) + " bytes");
}

Status set_entry_last_values(ZmqEntry& entry, const std::string& text) {
    const auto is_on = parse_bool(text);
    if (!is_on.ok()) return is_on.status();
    entry.sends_last_values = *is_on;
    return *is_on && entry.has_group() ? invalid_config("contradicts group, whose subscriber gets every record")
                                       : Status{};
}

Status set_entry_retries(ZmqEntry& entry, const std::string& text) {
    const auto retries = parse_number(text, 0, gateway::kMaxJobRetries);
    if (retries.ok()) entry.retries = static_cast<std::uint32_t>(*retries);
    return retries.ok() ? Status{} : retries.status();
}

Status set_entry_dead_letter(ZmqEntry& entry, const std::string& text) {
    if (text == entry.topic) return invalid_config("is the entry's own topic, so a bad job would return for ever");
    if (text == kGroupsTopic) return invalid_config("only the mesh writes to " + text);
    entry.dead_letter = text;
    return check_topic_name(text);
}

Status set_entry_job_timeout(ZmqEntry& entry, const std::string& text) {
    const auto time_ms = parse_time_span_ms(text);
    if (!time_ms.ok()) return time_ms.status();
    entry.job_timeout_ms = *time_ms;
    return *time_ms <= kMaxJobTimeoutMs ? Status{} : invalid_config("is more than 365 days; omit it for no limit");
}

Status set_entry_max_peers(ZmqEntry& entry, const std::string& text) {
    const auto peers = parse_number(text, 1, gateway::kMaxZmqPeers);
    if (!peers.ok()) return peers.status();
    entry.max_peers = to_size(*peers);
    return {};
}

Status set_entry_curve(ZmqEntry& entry, const std::string& text) {
    const auto is_on = parse_bool(text);
    if (!is_on.ok()) return is_on.status();
    entry.curve = *is_on;
    return {};
}

template <std::string ZmqEntry::*kKey>
Status set_entry_key(ZmqEntry& entry, const std::string& text) {
    if (text.empty()) return invalid_config("is empty; name a key file");
    if (entry.curve == false) return invalid_config("contradicts curve = false");
    entry.curve = true;
    entry.*kKey = text;
    return {};
}

Status add_entry_prefix(ZmqEntry& entry, const std::string& text) {
    if (text.size() > gateway::kMaxSubscribePrefixBytes || entry.subscribe.size() == gateway::kMaxSubscribePrefixes) {
        return invalid_config("takes at most " + std::to_string(gateway::kMaxSubscribePrefixes) + " prefixes of " +
                              std::to_string(gateway::kMaxSubscribePrefixBytes) + " bytes");
    }
    entry.subscribe.push_back(text);
    return {};
}

Status add_entry_key_filter(ZmqEntry& entry, const std::string& text) {
    entry.keys.push_back(text);
    const Status status = check_key_filters(entry.keys);
    return status.ok() ? status : invalid_config(status.message);
}

// --- Keys ---

struct EntryKey {
    std::string_view name;
    Status (*set)(ZmqEntry&, const std::string&);
    bool (*applies)(const ZmqEntry&) = [](const ZmqEntry&) { return true; };
    std::string_view only_for = {};
};

bool is_input_entry(const ZmqEntry& entry) { return entry.is_input(); }
bool is_output_entry(const ZmqEntry& entry) { return !entry.is_input(); }
bool is_entry_for_workers(const ZmqEntry& entry) { return entry.has_workers(); }

constexpr std::string_view kForInputs = "the line [[zmq_in]]", kForOutputs = "the line [[zmq_out]]";
constexpr std::string_view kForWorkers = R"(socket = "rep" or "req" in [[zmq_out]])";

// In the order in which they are applied. `socket` comes before all of them.
constexpr std::array kEntryKeys{
    EntryKey{"bind", set_entry_endpoint},
    EntryKey{"connect", set_entry_endpoint},
    EntryKey{"topic", set_entry_topic},
    EntryKey{"subscribe", add_entry_prefix, [](const ZmqEntry& entry) { return entry.socket == SocketKind::sub; },
             "socket = \"sub\""},
    EntryKey{"value_frame", set_entry_value_frame, is_input_entry, kForInputs},
    EntryKey{"key_delimiter", set_entry_key_delimiter, is_input_entry, kForInputs},
    EntryKey{"reply", set_entry_reply, [](const ZmqEntry& entry) { return entry.is_input() && entry.has_requests(); },
             R"(socket = "rep" in [[zmq_in]])"},
    EntryKey{"keys", add_entry_key_filter, is_output_entry, kForOutputs},
    EntryKey{"group", set_entry_group, is_output_entry, kForOutputs},
    EntryKey{"start", set_entry_start, [](const ZmqEntry& entry) { return entry.has_group(); }, "a group"},
    EntryKey{"last_values", set_entry_last_values,
             [](const ZmqEntry& entry) { return entry.socket == SocketKind::pub; }, R"(socket = "pub")"},
    EntryKey{"retries", set_entry_retries, is_entry_for_workers, kForWorkers},
    EntryKey{"dead_letter", set_entry_dead_letter, is_entry_for_workers, kForWorkers},
    EntryKey{"job_timeout", set_entry_job_timeout, is_entry_for_workers, kForWorkers},
    EntryKey{"max_peers", set_entry_max_peers, [](const ZmqEntry& entry) { return entry.binds; }, "bind"},
    EntryKey{"curve", set_entry_curve},
    EntryKey{"server_key", set_entry_key<&ZmqEntry::server_key>, [](const ZmqEntry& entry) { return !entry.binds; },
             "connect"},
    EntryKey{"secret_key", set_entry_key<&ZmqEntry::secret_key>},
};

class EntryReader {
  public:
    EntryReader(const toml::table& table, const std::string& path, std::string name, bool is_input)
        : table_(table), path_(path), name_(std::move(name)), is_input_(is_input) {}

    Result<ZmqEntry> read() {
        entry_.origin = place_of(table_);
        if (Status status = check_key_names(); !status.ok()) return status;
        if (Status status = read_socket(); !status.ok()) return status;
        entry_.binds = table_.contains("bind");
        if (entry_.binds == table_.contains("connect")) {
            return fail(table_, entry_.binds ? "has both bind and connect; keep one, or make two entries"
                                             : "needs bind or connect, such as bind = \"tcp://127.0.0.1:5555\"");
        }
        if (!table_.contains("topic")) return fail(table_, "needs topic = \"NAME\"");
        for (const EntryKey& key : kEntryKeys) {
            if (Status status = read_key(key); !status.ok()) return status;
        }
        return entry_;
    }

  private:
    std::string place_of(const toml::node& node) const {
        return path_ + ":" + std::to_string(node.source().begin.line) + ": " + name_;
    }
    Status fail(const toml::node& node, const std::string& cause) const {
        return invalid_config(place_of(node) + ": " + cause);
    }

    Status check_key_names() const {
        std::vector<std::string_view> known{"socket"};
        for (const EntryKey& key : kEntryKeys) known.push_back(key.name);
        for (const auto& [key, node] : table_) {
            if (std::ranges::find(known, key.str()) != known.end()) continue;
            if (find_config_option(std::string(key.str())) != nullptr) {
                return fail(node,
                            quoted_excerpt(key.str()) + " is an option of the node; move it above the first table");
            }
            std::string hint = "the keys are ";
            for (const std::string_view each : known) hint.append(each == known.front() ? "" : ", ").append(each);
            const std::string_view meant = closest_name(key.str(), known);
            if (!meant.empty()) hint = "did you mean " + quoted_excerpt(meant) + "?";
            return fail(node, "there is no key " + quoted_excerpt(key.str()) + "; " + hint);
        }
        return {};
    }

    Status read_socket() {
        const std::string choices = is_input_ ? R"("pull", "sub" or "rep")" : R"("pub", "push", "rep" or "req")";
        entry_.is_in_table_of_inputs = is_input_;
        const toml::node* node = table_.get("socket");
        if (node == nullptr) return fail(table_, "needs socket = " + choices);
        const std::string word = folded_name(node->value_or(std::string()));
        for (const SocketKind kind :
             {SocketKind::pull, SocketKind::sub, SocketKind::pub, SocketKind::push, SocketKind::rep, SocketKind::req}) {
            if (word != to_string(kind)) continue;
            entry_.socket = kind;
            if (entry_.is_input() == is_input_) return {};
            return fail(*node, "socket must be " + choices + "; it is the node's own socket, and " +
                                   quoted_excerpt(word) + " belongs in " + (is_input_ ? "[[zmq_out]]" : "[[zmq_in]]"));
        }
        return fail(*node, "socket must be " + choices + (word.empty() ? "" : ", not " + quoted_excerpt(word)));
    }

    Status read_key(const EntryKey& key) {
        const toml::node* node = table_.get(key.name);
        if (node == nullptr) return {};
        const std::string name(key.name);
        if (!key.applies(entry_)) return fail(*node, name + " is only for entries with " + std::string(key.only_for));
        if (key.name != "subscribe" && key.name != "keys") return read_value(key, *node);
        if (key.name == "subscribe") entry_.subscribe.clear();
        const toml::array* list = node->as_array();
        if (list == nullptr) return read_value(key, *node);
        if (list->empty()) return fail(*node, name + " is empty, so nothing would arrive; omit it for all messages");
        for (const toml::node& element : *list) {
            if (Status status = read_value(key, element); !status.ok()) return status;
        }
        return {};
    }

    Status read_value(const EntryKey& key, const toml::node& node) {
        std::string text;
        if (const auto* string = node.as_string()) {
            text = string->get();
        } else if (const auto* number = node.as_integer()) {
            text = std::to_string(number->get());
        } else if (const auto* flag = node.as_boolean()) {
            text = flag->get() ? "true" : "false";
        } else {
            return fail(node, std::string(key.name) + ": must be a single value");
        }
        const Status status = key.set(entry_, text);
        return status.ok() ? status : fail(node, std::string(key.name) + ": " + status.message);
    }

    const toml::table& table_;
    const std::string& path_;
    const std::string name_;
    const bool is_input_;
    ZmqEntry entry_;
};

}  // namespace

Status read_zmq_tables(std::string_view key, const toml::node& node, const std::string& path,
                       std::vector<ZmqEntry>& entries) {
    const std::string header = "[[" + std::string(key) + "]]";
    const toml::array* tables = node.as_array();
    if (tables == nullptr || (!tables->empty() && !tables->is_array_of_tables())) {
        return invalid_config(path + ":" + std::to_string(node.source().begin.line) +
                              ": begin each entry with the line " + header + ", in double brackets");
    }
    for (std::size_t i = 0; i < tables->size(); ++i) {
        const std::string name = header + " entry " + std::to_string(i + 1);
        auto entry = EntryReader(*tables->get(i)->as_table(), path, name, key == kZmqInKey).read();
        if (!entry.ok()) return entry.status();
        if (entries.size() == gateway::kMaxZmqEntries) {
            return invalid_config(entry->origin + ": a node has at most " + std::to_string(gateway::kMaxZmqEntries) +
                                  " [[zmq_in]] and [[zmq_out]] entries together");
        }
        entries.push_back(std::move(entry).value());
    }
    return {};
}

}  // namespace sedge::node
