// A node that speaks only CURVE, for test_fault_20_encrypted.py. It takes sedged's options, and its key pair from the
// variables TEST_PUBLIC_KEY and TEST_SECRET_KEY. It runs until it is killed.
#include <cstdio>

#include "node/io/os/allocator.h"
#include "node/node.h"

int main(int argc, char** argv) {
    using namespace sedge::node;
    const Invocation invocation = read_invocation({argv + 1, argv + argc}, process_environment);
    if (invocation.action != Invocation::Action::run) {
        std::fputs(invocation.output.c_str(), stderr);
        return 2;
    }
    NodeOptions options{invocation.config, std::nullopt, {}};
    options.curve = CurveKeys{process_environment("TEST_PUBLIC_KEY").value_or(""),
                              process_environment("TEST_SECRET_KEY").value_or("")};
    options.hooks.ready = [](const std::string& name, const std::string& endpoint) {
        keep_large_blocks();
        std::printf("ready node=%s clients=%s\n", name.c_str(), endpoint.c_str());
        std::fflush(stdout);
    };
    tune_allocator();
    Node node(std::move(options));
    if (const sedge::Status status = node.open(); !status.ok()) {
        std::fprintf(stderr, "%s\n", status.message.c_str());
        return 1;
    }
    return node.run() ? 0 : 1;
}
