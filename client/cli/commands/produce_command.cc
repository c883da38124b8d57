// `sedge produce`: a record a line.
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <mutex>
#include <random>
#include <utility>

#include "client/admin.h"
#include "client/cli/commands.h"
#include "client/cli/output/complaint.h"
#include "client/cli/csv/csv_input.h"
#include "client/cli/input/failed_lines.h"
#include "client/cli/input/input_files.h"
#include "client/cli/output/json_output.h"
#include "client/cli/output/output.h"
#include "client/cli/parse.h"
#include "client/cli/input/record_parser.h"
#include "client/cli/stop_signal.h"
#include "client/cli/transactions/produce_transaction.h"
#include "client/net/event_fd.h"
#include "client/partitioner.h"
#include "client/producer.h"
#include "schema/support/counted.h"

namespace sedge::cli {
namespace {

constexpr std::uint32_t kLingerMs = 5;                  // nobody sees it; a slow pipe's line is pushed at once anyway
constexpr std::uint32_t kDeliveryTimeoutMs = 30'000;    // unless --timeout was given: a restart of a node is ridden over
constexpr std::chrono::milliseconds kTellAfter{1'000};  // of trouble, while the run goes on: a short one tells at its end
constexpr std::chrono::seconds kTellAgainAfter{10};
constexpr std::uint32_t kFlushSliceMs = 100;            // between looks at the signals while waiting for the last answers
constexpr int kRoomCheckMs = 5;                         // between looks at a full buffer: a small part of it leaves meanwhile
constexpr std::uint32_t kSendWaitsMs = 1'000;
constexpr std::uint64_t kProgressEvery = 1u << 16;      // records

// What became of the records. Filled on the producer's thread, read on ours.
struct Outcome {
    std::mutex mutex;
    FailedLines failed;
    Status first_failure;
    Status untold_failure;         // the first since the user was told of some
    std::string acknowledgements;  // text for -v, not yet printed
    EventFd has_text;              // tells the reading loop to print it, or of a failure
    std::atomic<bool> is_refused{false};  // not_authorized, or the transaction is lost: no further record would be accepted
    bool is_transactional = false;

    void fail(std::uint64_t line, const Status& status) {
        const std::lock_guard lock(mutex);
        if (failed.count() == 0) first_failure = status;
        if (status.code != ErrorCode::transaction_aborted) failed.add(line);  // no fault of this line
        if ((is_transactional || status.code == ErrorCode::not_authorized) && !is_refused.exchange(true)) {
            first_failure = status;
            has_text.signal();
        }
        if (!untold_failure.ok()) return;
        untold_failure = status;
        has_text.signal();
    }
};

// What to say with an option that makes no sense; empty if all do.
std::string check(const ProduceArguments& arguments) {
    if (arguments.verbose && arguments.acks == "0") return "-v prints acknowledgements, and --acks 0 asks for none";
    if (std::string problem = check_transaction_arguments(arguments); !problem.empty()) return problem;
    if (std::string problem = csv::check_options(arguments); !problem.empty()) return problem;
    const std::string wrong = check_input_options(arguments);
    return wrong.empty() ? check_input_files(arguments.files) : wrong;
}

std::uint32_t delivery_timeout_ms(const Context& context) { return context.timeout_given ? context.timeout_ms : kDeliveryTimeoutMs; }

Codec codec_called(std::string_view name) {
    if (name == "zstd") return Codec::zstd;
    if (name == "lz4") return Codec::lz4;
    if (name == "gzip") return Codec::gzip;
    return name == "snappy" ? Codec::snappy : Codec::none;
}

ProducerOptions options_for(const Context& context, const ProduceArguments& arguments) {
    ProducerOptions options;
    options.acks = parse_acks(arguments.acks);
    options.codec = codec_called(arguments.compression);
    options.linger_ms = kLingerMs;
    options.delivery_timeout_ms = delivery_timeout_ms(context);
    options.when_full = ProducerOptions::WhenFull::refuse;  // the waiting is ours: it ends with a signal
    const std::uint32_t first = std::random_device{}();  // shells run this once for each record
    options.partitioner = arguments.partitioner == "round-robin" ? make_round_robin_partitioner_from(first) : make_key_hash_partitioner(first);
    set_transaction_options(arguments, options);
    return options;
}

// The first record of a topic waits for a node in send(), where no signal ends it. So it is sent again instead; but not in a transaction, which
// the first failure aborts.
ConnectOptions impatient(ConnectOptions options, const ProduceArguments& arguments) {
    if (!arguments.transactional_id) options.connect_timeout_ms = std::min(options.connect_timeout_ms, kSendWaitsMs);
    return options;
}

class ProduceRun {
  public:
    ProduceRun(const Context& context, const ProduceArguments& arguments, ProduceInput& input)
        : context_(context),
          arguments_(arguments),
          input_(input),
          producer_(impatient(context.connect_options(), arguments), options_for(context, arguments)) {
        outcome_.is_transactional = arguments.transactional_id.has_value();
    }
    ~ProduceRun() { producer_.abandon(); }
    ProduceRun(const ProduceRun&) = delete;
    ProduceRun& operator=(const ProduceRun&) = delete;

    int run() {
        if (const Status begun = arguments_.transactional_id ? producer_.begin_transaction(context_.timeout_ms) : Status{}; !begun.ok())
            return report_failure(context_, "begin transaction " + *arguments_.transactional_id, begun);
        catch_stop_signals();
        while (stop_signals() == 0 && !hopeless_) {
            send_lines();
            if (ended_ || hopeless_) break;
            if (wait_for_input()) input_.fill();
            hopeless_ = outcome_.is_refused;
        }
        if (arguments_.transactional_id) return end_transaction(*arguments_.transactional_id);
        // Whoever types the lines, or follows a log, has sent them all when a signal comes.
        if (!last_sent_line_ && !ended_ && input_.has_more()) last_sent_line_ = input_.line_number();
        settle();
        return conclude();
    }

  private:
    void send_lines() {
        Result<ProducerRecord*> record = nullptr;
        while (stop_signals() == 0 && !hopeless_) {
            switch (input_.next(record)) {
                case ProduceInput::Next::record: send(record); break;
                case ProduceInput::Next::wait: return;
                case ProduceInput::Next::end: ended_ = true; return;
            }
            if (outcome_.is_transactional && (outcome_.is_refused || input_.has_failed())) hopeless_ = true;
        }
    }

    void send(const Result<ProducerRecord*>& record) {
        const std::uint64_t line_number = input_.line_number();
        if (!record.ok()) return outcome_.fail(line_number, record.status());
        (*record)->tag = line_number;
        const auto status = send_when_there_is_room(**record);
        if (is_retriable(status.code) && stop_signals() != 0) {  // stopped meanwhile
            last_sent_line_ = line_number - 1;
        } else if (!status.ok()) {
            outcome_.fail(line_number, status);
            // One record may be too large, or lack its key; but if there is no topic or no node, the next record fares no better.
            const bool has_own_key = arguments_.input == "json" || arguments_.csv.key_column;
            hopeless_ = status.code != ErrorCode::record_too_large && (status.code != ErrorCode::invalid_record || !has_own_key);
        }
        if (line_number % kProgressEvery == 0) draw_progress();
    }

    // Retriable when a signal came first. Whatever is in the buffer is acknowledged or given up within the time-out, so there is room by then; and a
    // node that was away when the first record came may be back.
    Status send_when_there_is_room(const ProducerRecord& record) {
        const auto send = [&] { return producer_.send(record, [this](const Delivery& delivery) { on_delivery(delivery); }); };
        auto status = send();
        if (!is_retriable(status.code)) return status;
        const auto give_up_at = std::chrono::steady_clock::now() + std::chrono::milliseconds(delivery_timeout_ms(context_));
        while (is_retriable(status.code) && stop_signals() == 0) {
            const bool may_be_throttled = status.code == ErrorCode::busy && producer_.stats().has_quota;
            if (!may_be_throttled && std::chrono::steady_clock::now() >= give_up_at) return {status.code == ErrorCode::busy ? ErrorCode::timed_out : status.code, status.message};
            print_acknowledgements();
            producer_.push();
            pollfd signals{stop_signal_fd(), POLLIN, 0};
            poll(&signals, 1, kRoomCheckMs);
            status = send();
        }
        return status;
    }

    // On the producer's thread.
    void on_delivery(const Delivery& delivery) {
        if (!delivery.status.ok()) {
            outcome_.fail(delivery.tag, delivery.status);
            return;
        }
        if (!arguments_.verbose) return;
        const std::lock_guard lock(outcome_.mutex);
        auto& text = outcome_.acknowledgements;
        const bool first = text.empty();
        if (context_.json) {
            append_json(delivery, text);
        } else {
            text.append("line ").append(std::to_string(delivery.tag)).append(": topic ").append(delivery.topic);
            text.append(" partition ").append(std::to_string(delivery.partition.value));
            text.append(" offset ").append(std::to_string(delivery.offset.value)).append("\n");
        }
        if (first) outcome_.has_text.signal();
    }

    void print_acknowledgements() {
        std::string text;
        {
            const std::lock_guard lock(outcome_.mutex);
            text.swap(outcome_.acknowledgements);
        }
        if (!text.empty() && !output_failed_) output_failed_ = !print(text);
    }

    // Input may never end. True: there are failures that it is too early for.
    bool tell_failures() {
        std::unique_lock lock(outcome_.mutex);
        if (outcome_.untold_failure.ok() || outcome_.is_refused) return false;
        const auto now = std::chrono::steady_clock::now();
        if (now < tell_at_) return true;
        tell_at_ = now + kTellAgainAfter;
        const std::string text = std::exchange(outcome_.untold_failure, {}).message + "; going on. So far " + failed_text();
        lock.unlock();
        clear_progress();
        complain(text);
        return false;
    }

    // Under the outcome's lock.
    std::string failed_text() const {
        if (!LineNames(arguments_.files).has_named_files()) return outcome_.failed.text();
        if (arguments_.files.size() == 1 && arguments_.input != "raw") return outcome_.failed.text() + " of " + arguments_.files[0];
        return outcome_.failed.text([this](std::uint64_t line) { return input_.name_of(line); });
    }

    // True: there is input, or its end. False: something else is up.
    bool wait_for_input() {
        print_acknowledgements();
        tell_failures();
        std::array<pollfd, 3> items{{{input_.fd(), POLLIN, 0}, {stop_signal_fd(), POLLIN, 0}, {outcome_.has_text.get(), POLLIN, 0}}};
        if (poll(items.data(), 1, 0) > 0) return true;
        producer_.push();  // nothing follows at once: what is there leaves now
        for (;;) {
            print_acknowledgements();
            const int wait_ms = tell_failures() ? static_cast<int>(kTellAfter.count()) : -1;
            if (poll(items.data(), items.size(), wait_ms) < 0 || stop_signals() != 0 || outcome_.is_refused) return false;
            if (items[0].revents != 0) return true;
            if (items[2].revents != 0) outcome_.has_text.drain();
        }
    }

    // Waits for the last acknowledgements; a second SIGINT gives them up.
    void settle() {
        const int signals_before = stop_signals();
        const auto tell_at = std::chrono::steady_clock::now() + kTellAfter;
        bool has_told = false;
        while (!producer_.flush(kFlushSliceMs).ok() && stop_signals() <= std::max(signals_before, 1)) {
            if (stop_signals() != 0 && std::chrono::steady_clock::now() >= tell_at && !std::exchange(has_told, true)) {
                clear_progress();
                std::fputs("sedge: waiting for the last acknowledgements; another signal gives them up\n", stderr);
            }
            print_acknowledgements();
            draw_progress();
        }
        producer_.abandon();
        print_acknowledgements();
        clear_progress();
    }

    int end_transaction(const std::string& id) {
        const auto may_commit = [this] { return ended_ && stop_signals() == 0 && !outcome_.is_refused && !input_.has_failed(); };
        while (may_commit() && !producer_.flush(kFlushSliceMs).ok()) {
            print_acknowledgements();
            draw_progress();
        }
        const bool commits = may_commit();
        if (!commits) release_stop_signals();  // the transaction cannot commit any more, so a further one may end the program
        const TransactionResult result = commits ? commit_produced(producer_, delivery_timeout_ms(context_)) : producer_.abort_transaction(context_.timeout_ms);
        print_acknowledgements();
        clear_progress();
        const std::uint64_t records = producer_.stats().acknowledged;
        const std::lock_guard lock(outcome_.mutex);
        // A line that could not be parsed has never reached the producer.
        const Status& cause = result.cause.ok() && outcome_.failed.count() > 0 ? outcome_.first_failure : result.cause;
        if (!cause.ok()) report_failure(context_, "produce to " + arguments_.topic, cause);
        if (outcome_.failed.count() > 0 && result.outcome == TransactionOutcome::aborted) complain(failed_text());
        if (!commits && stop_signals() != 0) complain("stopped by a signal");
        return report_transaction(context_, id, {result.outcome, cause, result.maybe_committed}, records);
    }

    void clear_progress() {
        if (std::exchange(drew_progress_, false)) std::fputs("\r\x1b[K", stderr);
    }

    void draw_progress() {
        if (!context_.stderr_is_terminal || isatty(input_.fd()) != 0) return;
        const auto stats = producer_.stats();
        std::fprintf(stderr, "\r%s read, %llu acknowledged", counted(input_.line_number(), "record").c_str(),
                     static_cast<unsigned long long>(stats.acknowledged));
        drew_progress_ = true;
    }

    int conclude() {
        const auto acknowledged = producer_.stats().acknowledged;
        const std::lock_guard lock(outcome_.mutex);
        int code = kDone;
        if (outcome_.failed.count() > 0) {
            report_failure(context_, "produce to " + arguments_.topic, outcome_.first_failure);
            complain(failed_text());
            code = kLeftUndone;
        }
        if (last_sent_line_) {
            const bool is_raw = arguments_.input == "raw";
            const std::string rest = is_raw ? "the files from " + input_.name_of(*last_sent_line_ + 1) + " on" : "the lines behind " + input_.name_of(*last_sent_line_);
            complain(std::string(hopeless_ ? "stopped" : "stopped by a signal") + ": " + rest + " were not sent");
        }
        if (input_.has_failed() || output_failed_ || last_sent_line_) code = kLeftUndone;
        std::fprintf(stderr, "%s %s\n", counted(acknowledged, "record").c_str(),
                     arguments_.acks == "0" ? "sent, unacknowledged" : "acknowledged");
        return code;
    }

    const Context& context_;
    const ProduceArguments& arguments_;
    ProduceInput& input_;
    std::chrono::steady_clock::time_point tell_at_ = std::chrono::steady_clock::now() + kTellAfter;
    bool ended_ = false;
    bool hopeless_ = false;
    bool drew_progress_ = false;
    bool output_failed_ = false;
    std::optional<std::uint64_t> last_sent_line_;  // if the run has stopped before the end of its input
    Outcome outcome_;
    Producer producer_;            // last: its callbacks use the above
};

}  // namespace

int produce(const Context& context, const ProduceArguments& arguments) {
    if (const auto wrong = check(arguments); !wrong.empty()) return refuse_usage(wrong);
    Context preferring = context;
    std::optional<WriteRules> csv_rules;
    {
        // A wrong topic is told before the first line is typed.
        Admin admin(context.connect_options(), context.timeout_ms);
        const auto topic = admin.describe_topic_for(Operation::write, arguments.topic);
        if (!topic.ok()) return report_failure(context, "produce to " + arguments.topic, with_suggestion(admin, topic.status(), arguments.topic), admin.last_node());
        if (arguments.partition && *arguments.partition >= topic->partitions.size())
            return report_failure(context, "produce to " + arguments.topic,
                                  no_such_partition(*arguments.partition, topic->partitions.size()), admin.last_node());
        preferring.prefer_node(admin.last_node());
        if (arguments.input == "csv") {
            auto rules = WriteRules::look_up(preferring, *topic);
            if (!rules.ok()) return report_failure(context, "produce to " + arguments.topic, rules.status());
            csv_rules = std::move(*rules);
        }
    }
    const auto input = csv_rules ? csv::read_tables(arguments, *csv_rules) : read_lines(arguments);
    if (!input.ok()) return refuse_usage(input.status().message + "; nothing was sent");
    std::signal(SIGPIPE, SIG_IGN);  // nobody reads what -v prints: the records are to be sent all the same
    return ProduceRun(preferring, arguments, **input).run();
}

}  // namespace sedge::cli
