// Sends one request to the service of service.cc, and prints the reply.
//
//     request requests replies hello
#include <sedge/sedge.h>

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <random>
#include <string>

namespace {

constexpr std::chrono::seconds kTimeout{10};

sedge::ConnectOptions connect_options() {
    sedge::ConnectOptions options;
    if (const char* nodes = std::getenv("SEDGE_NODES")) options.nodes = sedge::split_nodes(nodes);
    if (const char* file = std::getenv("SEDGE_MESH_KEY")) options.mesh_key = file;
    if (const char* file = std::getenv("SEDGE_IDENTITY")) options.identity = file;
    return options;
}

int fail(const sedge::Status& status) {
    std::cerr << status.message << '\n';
    return 1;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 4) {
        std::cerr << "usage: request TOPIC REPLY_TOPIC TEXT\n";
        return 2;
    }
    // Find the end of the reply topic before sending, or a quick reply could be missed.
    sedge::Consumer replies(connect_options());
    if (const auto assigned = replies.assign_topic(argv[2], sedge::StartAt::end()); !assigned.ok())
        return fail(assigned);

    // The key is the correlation id. Other callers share the reply topic, so it must be unique.
    std::random_device random;
    const std::string id = std::to_string(random()) + "-" + std::to_string(random());
    sedge::Producer producer(connect_options(), {.linger_ms = 0, .delivery_timeout_ms = 10'000});
    auto delivery = producer.submit({.topic = argv[1],
                                     .key = sedge::as_bytes(id),
                                     .value = sedge::as_bytes(argv[3]),
                                     .headers = {{"reply-to", sedge::as_bytes(argv[2])}}});
    if (const auto status = delivery.get().status; !status.ok()) return fail(status);

    const auto deadline = std::chrono::steady_clock::now() + kTimeout;
    while (std::chrono::steady_clock::now() < deadline) {
        for (const auto& reply : replies.poll(500)) {
            if (!reply.key || !reply.value || sedge::as_text(*reply.key) != id) continue;
            std::cout << sedge::as_text(*reply.value) << '\n';
            return 0;
        }
    }
    std::cerr << "no reply in time; the request is stored, and may still be served\n";
    return 1;
}
