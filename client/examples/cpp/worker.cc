// A worker in a consumer group: prints its share of a topic, until SIGINT or SIGTERM. Start several to share the work.
//
//     worker readings alarms
#include <sedge/sedge.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string_view>

namespace {

volatile std::sig_atomic_t stopping = 0;

sedge::ConnectOptions connect_options() {
    sedge::ConnectOptions options;
    if (const char* nodes = std::getenv("SEDGE_NODES")) options.nodes = sedge::split_nodes(nodes);
    if (const char* file = std::getenv("SEDGE_MESH_KEY")) options.mesh_key = file;
    if (const char* file = std::getenv("SEDGE_IDENTITY")) options.identity = file;
    return options;
}

std::string_view text(const std::optional<sedge::ByteView>& bytes) { return bytes ? sedge::as_text(*bytes) : "null"; }

// After a crash the group delivers the uncommitted records again, so this must tolerate duplicates.
void process(const sedge::ConsumerRecord& record) {
    std::cout << record.partition.value << ' ' << record.offset.value << ' ' << text(record.key) << ' '
              << text(record.value) << std::endl;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 3) {
        std::cerr << "usage: worker TOPIC GROUP\n";
        return 2;
    }
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    sedge::GroupConsumer consumer(connect_options(), argv[2], {argv[1]});
    sedge::Status reported;
    while (!stopping) {
        // Each poll() marks the previous records as processed, and the consumer commits them in the background.
        const auto records = consumer.poll(500);
        for (const auto& record : records) process(record);
        for (const auto& problem : records.problems()) std::cerr << problem.status.message << '\n';

        // The consumer retries by itself, and trouble() says what it is waiting for.
        const auto trouble = consumer.trouble();
        if (trouble.ok() || trouble == reported) continue;
        std::cerr << trouble.message << '\n';
        reported = trouble;
    }
    const auto committed = consumer.commit();
    if (!committed.ok()) std::cerr << "the last records may be delivered again: " << committed.message << '\n';
    return committed.ok() ? 0 : 1;
}
