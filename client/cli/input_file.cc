#include "client/cli/input_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "client/cli/descriptor.h"
#include "schema/text/text_encoding.h"

namespace sedge::cli {

Result<std::string> read_whole_input(const std::string& file, std::size_t most_bytes) {
    const Descriptor source(file == "-" ? ::dup(STDIN_FILENO) : ::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!source.is_open()) return file_error("open", "it");
    std::string bytes;
    for (std::array<char, 64U << 10> piece; bytes.size() <= most_bytes;) {
        const auto got = ::read(source.get(), piece.data(), piece.size());
        if (got == 0) return bytes;
        if (got < 0 && errno != EINTR) return file_error("read", "it");
        if (got > 0) bytes.append(piece.data(), static_cast<std::size_t>(got));
    }
    return Status{ErrorCode::record_too_large, "it is too large"};
}

Result<std::string> read_option_text(const std::string& option, const std::string& file, std::size_t most_bytes) {
    const Result<std::string> bytes = read_whole_input(file, most_bytes);
    if (!bytes.ok()) return Status{ErrorCode::invalid_config, option + " needs a file: " + bytes.status().message};
    const WideEncoding wide = detect_wide_encoding(*bytes);
    if (wide.name == nullptr)
        return bytes->substr(bytes->starts_with(kUtf8ByteOrderMark) ? kUtf8ByteOrderMark.size() : 0);
    std::string text;
    if (WideTextDecoder(wide).decode(std::string_view(*bytes).substr(wide.mark_bytes), text)) return text;
    return Status{ErrorCode::invalid_config, option + ": the file is not text"};
}

}  // namespace sedge::cli
