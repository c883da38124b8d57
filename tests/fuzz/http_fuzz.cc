// Any bytes as the head of an HTTP request: always one whole answer, and nothing of the request among its headers.
#include "node/io/http/http_server.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string answer = node::answer_http(as_text(fuzz_bytes(data, size)), [](std::string_view path) {
        fuzz_require(path.find_first_of(" ?") == std::string_view::npos, "a path has no query");
        return node::HttpResponse{200, "text/plain", std::string(path)};
    });
    constexpr std::size_t kMostHeadBytes = 200;
    fuzz_require(answer.starts_with("HTTP/1.1 ") && answer.find("\r\n\r\n") < kMostHeadBytes, "an answer has a short head");
    return 0;
}
