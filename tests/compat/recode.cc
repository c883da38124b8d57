// Decodes the protocol frame on standard input and encodes it again to standard output, for test_vectors.py.
//
//     compat_recode           the frame is a request
//     compat_recode FILE      the frame is a response to the request in FILE
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>

#include "schema/request.h"
#include "schema/response.h"

namespace {

std::string read_all(std::istream& in) { return {std::istreambuf_iterator<char>(in), {}}; }

int fail(const sedge::Status& status) {
    std::cerr << status.message << '\n';
    return 1;
}

}  // namespace

int main(int argc, char** argv) {
    const bool is_response = argc > 1;
    const std::string input = read_all(std::cin);
    std::ifstream file(is_response ? argv[1] : "", std::ios::binary);
    const std::string request_frame = is_response ? read_all(file) : input;

    const auto decoded = sedge::decode_request(sedge::as_bytes(request_frame));
    if (const auto* error = std::get_if<sedge::RequestError>(&decoded)) return fail(error->status);
    const auto& request = std::get<sedge::Request>(decoded);

    sedge::Buffer output;
    if (is_response) {
        const auto response = sedge::decode_response(sedge::as_bytes(input), request.body.index());
        if (!response.ok()) return fail(response.status());
        sedge::encode_response(response->correlation_id, response->body, output);
    } else {
        sedge::encode_request(request.correlation_id, request.body, output);
    }
    std::cout << sedge::as_text(output);
}
