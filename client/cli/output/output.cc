#include "client/cli/output/output.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstring>

#include "client/cli/stop_signal.h"

namespace sedge::cli {
namespace {

// errno of the write that failed, 0 if all is written.
int write_all(std::string_view text) {
    while (!text.empty()) {
        const auto written = write(STDOUT_FILENO, text.data(), text.size());
        if (written >= 0) {
            text.remove_prefix(static_cast<std::size_t>(written));
            continue;
        }
        if (errno == EAGAIN) {
            pollfd writable{STDOUT_FILENO, POLLOUT, 0};
            if (poll(&writable, 1, -1) >= 0) continue;
        }
        if (errno != EINTR || stop_signals() > 1) return errno;
    }
    return 0;
}

}  // namespace

void report_output_error(int error) { std::fprintf(stderr, "sedge: writing standard output failed: %s\n", std::strerror(error)); }

bool print(std::string_view text) {
    const int error = write_all(text);
    if (error != 0 && error != EPIPE) report_output_error(error);
    return error == 0;
}

}  // namespace sedge::cli
