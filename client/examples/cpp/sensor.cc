// A sensor: produces this machine's load average every second, until SIGINT or SIGTERM.
//
//     sensor readings edge1
#include <sedge/sedge.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string>
#include <thread>

namespace {

volatile std::sig_atomic_t stopping = 0;

sedge::ConnectOptions connect_options() {
    sedge::ConnectOptions options;
    if (const char* nodes = std::getenv("SEDGE_NODES")) options.nodes = sedge::split_nodes(nodes);
    if (const char* file = std::getenv("SEDGE_MESH_KEY")) options.mesh_key = file;
    if (const char* file = std::getenv("SEDGE_IDENTITY")) options.identity = file;
    return options;
}

// Runs on the library's thread, once for each record that send() accepted.
void report(const sedge::Delivery& delivery) {
    if (!delivery.status.ok()) std::cerr << "a reading failed: " << delivery.status.message << '\n';
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 3) {
        std::cerr << "usage: sensor TOPIC NAME\n";
        return 2;
    }
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    // While the mesh is unreachable, the producer buffers the readings and retries for up to two minutes.
    sedge::Producer producer(connect_options());
    for (double load = 0; !stopping && getloadavg(&load, 1) == 1;) {
        const std::string reading = std::to_string(load);
        // Records with the same key go to the same partition, so one sensor's readings stay in order.
        const auto accepted = producer.send(
            {.topic = argv[1], .key = sedge::as_bytes(argv[2]), .value = sedge::as_bytes(reading)}, report);
        if (!accepted.ok()) {
            std::cerr << accepted.message << '\n';
            return 1;
        }
        std::this_thread::sleep_for(std::chrono::seconds(1));
    }
    // The destructor would fail the readings that are still unacknowledged.
    return producer.flush(10'000).ok() && producer.stats().failed == 0 ? 0 : 1;
}
