// A service: replies to each request in a topic with its text in upper case, until SIGINT or SIGTERM.
// The header "reply-to" names the topic for the reply, and the reply repeats the request's key. See request.cc.
//
//     service requests shouters
#include <sedge/sedge.h>

#include <algorithm>
#include <cctype>
#include <csignal>
#include <cstdlib>
#include <future>
#include <iostream>
#include <string>
#include <vector>

namespace {

volatile std::sig_atomic_t stopping = 0;

sedge::ConnectOptions connect_options() {
    sedge::ConnectOptions options;
    if (const char* nodes = std::getenv("SEDGE_NODES")) options.nodes = sedge::split_nodes(nodes);
    if (const char* file = std::getenv("SEDGE_MESH_KEY")) options.mesh_key = file;
    if (const char* file = std::getenv("SEDGE_IDENTITY")) options.identity = file;
    return options;
}

std::string upper_case(const sedge::ConsumerRecord& request) {
    std::string text(sedge::as_text(request.value.value_or(sedge::ByteView())));
    for (char& letter : text) letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
    return text;
}

// Returns when every reply is stored or has failed, because the next poll() marks the requests as processed.
// A bad request must not stop the service: its sender gets no reply, and times out.
void serve(const sedge::Records& requests, sedge::Producer& producer) {
    std::vector<std::future<sedge::Delivery>> deliveries;
    for (const auto& request : requests) {
        const auto header = std::ranges::find(request.headers, "reply-to", &sedge::RecordHeader::name);
        if (header == request.headers.end()) {
            std::cerr << "skipped a request without reply-to\n";
            continue;
        }
        const std::string reply = upper_case(request);
        deliveries.push_back(producer.submit(
            {.topic = sedge::as_text(header->value), .key = request.key, .value = sedge::as_bytes(reply)}));
    }
    for (auto& delivery : deliveries)
        if (const auto status = delivery.get().status; !status.ok())
            std::cerr << "a reply failed: " << status.message << '\n';
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 3) {
        std::cerr << "usage: service TOPIC GROUP\n";
        return 2;
    }
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    sedge::Producer producer(connect_options(), {.linger_ms = 0});
    sedge::GroupConsumer consumer(connect_options(), argv[2], {argv[1]});
    sedge::Status reported;
    while (!stopping) {
        const auto requests = consumer.poll(500);
        serve(requests, producer);
        for (const auto& problem : requests.problems()) std::cerr << problem.status.message << '\n';

        const auto trouble = consumer.trouble();
        if (trouble.ok() || trouble == reported) continue;
        std::cerr << trouble.message << '\n';
        reported = trouble;
    }
    const auto committed = consumer.commit();
    if (!committed.ok()) std::cerr << "the last requests may be served again: " << committed.message << '\n';
    return committed.ok() ? 0 : 1;
}
