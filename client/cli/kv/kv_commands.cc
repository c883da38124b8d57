// `sedge kv ...`: the work.
#include <algorithm>
#include <csignal>
#include <iostream>
#include <iterator>

#include "client/cli/clocks.h"
#include "client/cli/kv/commands.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/json_output.h"
#include "client/cli/output/output.h"
#include "client/cli/output/record_format.h"
#include "client/cli/parse.h"
#include "client/cli/stop_signal.h"
#include "client/key_values.h"
#include "schema/keys/key_writes.h"
#include "schema/keys/last_value_table.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/support/quantity.h"
#include "schema/support/text/json_views.h"

namespace sedge::cli {
namespace {

constexpr std::uint32_t kWatchPollMs = 100;
constexpr std::uint64_t kWatchTroubleMs = 3'000;

// Writes records as --json or -f ask, and otherwise as one line of key and value.
class KeyPrinter {
  public:
    static Result<KeyPrinter> of(const Context& context, const KvArguments& arguments,
                                 const std::optional<std::string>& usual_format = {}) {
        if (context.json && arguments.format) return Status{ErrorCode::bad_request, "--json and -f exclude each other"};
        const std::optional<std::string>& text = arguments.format ? arguments.format : usual_format;
        if (!text) return KeyPrinter(context.json, arguments.topic, std::nullopt);
        Result<RecordFormat> format = RecordFormat::parse(*text);
        if (!format.ok()) return format.status();
        return KeyPrinter(context.json, arguments.topic, std::move(*format));
    }

    void append(const ConsumerRecord& record, std::string& out) const {
        if (is_json_) return append_json(record, out);
        if (format_) return format_->append(record, out);
        out.append(printable(as_text(record.key.value_or(ByteView()))));
        if (record.value) out.append("\t").append(printable(as_text(*record.value)));
        out.append("\n");
    }
    void append(const KeyRecord& record, std::string& out) const {
        const RecordOrigins origins(origin_of(record).value_or(RecordOrigin{}), record.offset);
        append(ConsumerRecord{view_of(record), topic_, record.partition, record.offset,
                              record.origin ? &origins : nullptr},
               out);
        if (is_json_) out.insert(out.rfind('}'), formatted(R"(,"version":"{}")", to_string(record.version())));
    }

  private:
    KeyPrinter(bool is_json, std::string topic, std::optional<RecordFormat> format)
        : is_json_(is_json), topic_(std::move(topic)), format_(std::move(format)) {}

    bool is_json_;
    std::string topic_;
    std::optional<RecordFormat> format_;
};

int report_kv_failure(const Context& context, const KeyValues& store, const std::string& what, const std::string& topic,
                      Status status) {
    if (status.code == ErrorCode::unknown_topic) {
        Admin admin(context.connect_options(), context.timeout_ms);
        status = with_suggestion(admin, std::move(status), topic);
    }
    const int code = report_failure(context, what, status, store.last_node());
    // A script must not take these for a key without a value, or for a failed condition.
    if (code == kRefused && is_retriable(status.code)) return kTimedOut;
    return status.code == ErrorCode::search_incomplete ? kLeftUndone : code;
}

std::string key_in_topic(const KvArguments& arguments) {
    return "'" + std::string(excerpt(arguments.key)) + "' in " + arguments.topic;
}

KeyCondition condition_of(const KvArguments& arguments) {
    const std::optional<KeyVersion> version = parse_key_version(arguments.if_version);
    return version ? KeyCondition::if_version(*version) : KeyCondition{std::nullopt, arguments.if_absent};
}

bool looks_like_filter(const std::string& key) {
    return key.find_first_of("+#") != std::string::npos && check_key_filter(key).ok();
}

int report_change(const Context& context, const KeyValues& store, const KvArguments& arguments, const std::string& verb,
                  const std::string& outcome, const KeyChange& change) {
    using json_views::Json;
    const Json offset = change.offset ? Json(change.offset->value) : Json();
    if (!change.status.ok()) {
        if (context.json && change.status.code == ErrorCode::condition_failed)
            print(json_views::document({{"error", to_string(change.status.code)}, {"present_offset", offset}},
                                       kIndented));
        return report_kv_failure(context, store, verb + " " + key_in_topic(arguments), arguments.topic, change.status);
    }
    const Json place{{"topic", arguments.topic}, {"partition", change.partition.value}, {"offset", offset}};
    const std::string text = outcome + " at offset " + offset.dump() + "\n";
    return print(context.json ? json_views::document(place, kIndented) : text) ? kDone : kLeftUndone;
}

// False if the reader has gone.
bool print_listing(const KeyPrinter& printer, const KeyListing& listing) {
    constexpr std::size_t kWriteBytes = 64U << 10U;
    std::string text;
    for (const KeyRecord& record : listing.records) {
        printer.append(record, text);
        if (text.size() >= kWriteBytes && !print(std::exchange(text, {}))) return false;
    }
    return print(text);
}

void tell_of_skipped(const ConsumerProblem& problem) {
    complain(formatted("{} partition {}: at offset {}: {}", problem.topic, problem.partition.value, problem.from.value,
                       problem.status.message));
}

void tell_of_wildcards(const KeyListing& listing, const std::vector<std::string>& filters) {
    const auto has_star = [](const std::string& each) { return each.find('*') != std::string::npos; };
    if (listing.records.empty() && std::ranges::any_of(filters, has_star))
        complain("note: * is no wildcard in a key filter; + stands for one level, and # for the rest, as in 'hall/#'");
}

int follow_changes(const Context& context, const KvArguments& arguments, const KeyPrinter& printer,
                   KeyChanges& changes) {
    int code = kDone;
    for (bool has_told = false; stop_signals() == 0;) {
        const KeyUpdates updates = changes.poll(kWatchPollMs);
        std::string text;
        for (const KeyRecord& record : updates.records) printer.append(record, text);
        if (!print(text)) break;
        for (const ConsumerProblem& problem : updates.problems) {
            if (problem.stopped) return report_failure(context, "watch " + arguments.topic, problem.status);
            tell_of_skipped(problem);
            code = kLeftUndone;
        }
        const Consumer::Trouble trouble = changes.trouble();
        const bool is_waiting = !trouble.status.ok() && trouble.for_ms >= kWatchTroubleMs;
        if (!std::exchange(has_told, is_waiting) && is_waiting) complain("waiting: " + trouble.status.message);
    }
    return code;
}

}  // namespace

int kv_get(const Context& context, const KvArguments& arguments) {
    const Result<KeyPrinter> printer = KeyPrinter::of(context, arguments, "%v\\n");
    if (!printer.ok()) return refuse_usage(printer.status().message);
    KeyValues store(context.connect_options(), context.timeout_ms);
    const auto found = store.get(arguments.topic, as_bytes(arguments.key));
    if (!found.ok())
        return report_kv_failure(context, store, "get " + key_in_topic(arguments), arguments.topic, found.status());
    const std::optional<KeyRecord>& record = *found;
    if (!record) {
        complain("the key " + key_in_topic(arguments) + " has no value");
        return kRefused;
    }
    std::string text;
    printer->append(*record, text);
    return print(text) ? kDone : kLeftUndone;
}

int kv_put(const Context& context, const KvArguments& arguments) {
    // An unset shell variable must not write a key that nobody reads.
    if (arguments.key.empty()) return refuse_usage("the key is empty");
    std::string value = arguments.value.value_or("");
    if (!arguments.value) {
        value.resize(limits::kMaxBatchBytes + 1);
        value.resize(static_cast<std::size_t>(std::cin.read(value.data(), std::ssize(value)).gcount()));
        if (std::cin.bad()) return refuse_usage("cannot read the value from standard input");
    }
    KeyValues store(context.connect_options(), context.timeout_ms);
    const KeyChange change =
        store.put(arguments.topic, as_bytes(arguments.key), as_bytes(value), condition_of(arguments));
    return report_change(context, store, arguments, "put", "stored", change);
}

int kv_delete(const Context& context, const KvArguments& arguments) {
    KeyValues store(context.connect_options(), context.timeout_ms);
    std::string outcome = "deleted";
    // A key may contain wildcards, so only a lookup can tell it from a filter.
    if (looks_like_filter(arguments.key) && arguments.if_version.empty()) {
        const auto found = store.get(arguments.topic, as_bytes(arguments.key));
        if (!found.ok() && !can_write_without_lookup(found.status().code, {}))
            return report_kv_failure(context, store, "delete " + key_in_topic(arguments), arguments.topic,
                                     found.status());
        if (!found.ok()) {
            complain("note: `kv delete` takes one key, not a filter; other keys keep their values");
            outcome = "stored a tombstone for exactly this key";
        } else if (!*found) {
            complain("`kv delete` takes one key, not a filter, and there is no key " + key_in_topic(arguments) +
                     "; find the keys with `sedge kv list`, and delete each");
            return kRefused;
        }
    }
    return report_change(context, store, arguments, "delete", outcome,
                         store.remove(arguments.topic, as_bytes(arguments.key), condition_of(arguments)));
}

int kv_list(const Context& context, const KvArguments& arguments) {
    const Result<KeyPrinter> printer = KeyPrinter::of(context, arguments);
    if (const Status status = printer.ok() ? check_key_filters(arguments.filters) : printer.status(); !status.ok())
        return refuse_usage(status.message);
    const std::uint64_t age_ms = parse_duration_ms(arguments.older_than.value_or("")).value_or(0);
    if (arguments.older_than && age_ms == 0) return refuse_usage(wrong_duration("--older-than", *arguments.older_than));
    // Taken before the listing, so that a slow one does not make a live key look silent.
    const std::uint64_t now_ms = unix_time_ms();
    KeyValues store(context.connect_options(), context.timeout_ms);
    Result<KeyListing> listing = store.list(arguments.topic, arguments.filters);
    if (!listing.ok())
        return report_kv_failure(context, store, "list the keys of " + arguments.topic, arguments.topic,
                                 listing.status());
    tell_of_wildcards(*listing, arguments.filters);
    if (arguments.older_than) {
        const std::uint64_t before_ms = now_ms - std::min(now_ms, age_ms);
        std::erase_if(listing->records, [&](const KeyRecord& record) { return record.timestamp_ms >= before_ms; });
    }
    const bool is_printed = print_listing(*printer, *listing);
    std::ranges::for_each(listing->problems, tell_of_skipped);
    return is_printed && listing->is_complete ? kDone : kLeftUndone;
}

int kv_watch(const Context& context, const KvArguments& arguments) {
    const Result<KeyPrinter> printer = KeyPrinter::of(context, arguments);
    if (const Status status = printer.ok() ? check_key_filters(arguments.filters) : printer.status(); !status.ok())
        return refuse_usage(status.message);
    KeyValues store(context.connect_options(), context.timeout_ms);
    Result<KeyWatch> watch = store.watch(arguments.topic, arguments.filters);
    if (!watch.ok())
        return report_kv_failure(context, store, "watch " + arguments.topic, arguments.topic, watch.status());
    catch_stop_signals();
    std::signal(SIGPIPE, SIG_IGN);
    if (!print_listing(*printer, watch->present)) return kDone;
    std::ranges::for_each(watch->present.problems, tell_of_skipped);
    const bool is_complete = watch->present.is_complete;
    tell_of_wildcards(watch->present, arguments.filters);
    const std::size_t keys = std::exchange(watch->present, {}).records.size();
    complain(counted(keys, "key has", "keys have") + " a value; watching for changes");
    const int code = follow_changes(context, arguments, *printer, *watch->changes);
    return code == kDone && !is_complete ? kLeftUndone : code;
}

}  // namespace sedge::cli
