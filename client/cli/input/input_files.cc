#include "client/cli/input/input_files.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "client/cli/input/json_record.h"
#include "client/cli/output/complaint.h"
#include "schema/support/to_size.h"
#include "schema/support/utf8.h"

namespace sedge::cli {
namespace {

std::deque<std::string> lines_of(std::string_view text, const std::string& delimiter) {
    std::deque<std::string> lines;
    for (std::size_t at = 0; at < text.size(); at += lines.back().size() + delimiter.size())
        lines.emplace_back(text.substr(at, text.find(delimiter, at) - at));
    return lines;
}

}  // namespace

std::string check_input_files(const std::vector<std::string>& files) {
    for (const std::string& file : files) {
        if (file == "-") continue;
        struct stat status{};
        if (stat(file.c_str(), &status) != 0 || access(file.c_str(), R_OK) != 0)
            return "cannot read the file '" + file + "': " + std::strerror(errno);
        if (S_ISDIR(status.st_mode)) return "'" + file + "' is a directory; name the files in it";
    }
    return {};
}

InputFiles::InputFiles(std::vector<std::string> files, std::string delimiter, std::size_t max_line_bytes, bool is_json)
    : names_(std::move(files)), delimiter_(std::move(delimiter)), max_line_bytes_(max_line_bytes), is_json_(is_json) {
    open_next();
}

InputFiles::~InputFiles() { close_file(); }

void InputFiles::open_next() {
    close_file();
    if (!names_.has_next_file()) return;
    const std::string& file = names_.begin_file(line_number_);
    fd_ = file == "-" ? STDIN_FILENO : open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd_ < 0) return fail(std::strerror(errno));
    is_at_file_start_ = true;
    reader_.emplace(fd_, max_line_bytes_, delimiter_);
}

void InputFiles::close_file() {
    reader_.reset();
    if (fd_ > STDIN_FILENO) close(fd_);
    fd_ = -1;
}

void InputFiles::fail(const std::string& why) {
    complain("reading " + shown_name(names_.files()[names_.begun_files() - 1]) + " failed: " + why +
             (names_.has_next_file() ? "; the files after it were not sent" : ""));
    has_failed_ = true;
    close_file();
}

LineReader::Next InputFiles::next(std::string_view& line) {
    while (reader_) {
        const LineReader::Next next = is_json_ ? next_json(line) : reader_->next(line);
        if (next == LineReader::Next::line || next == LineReader::Next::too_long) ++line_number_;
        if (next != LineReader::Next::end) return next;
        if (reader_->error() == 0)
            open_next();
        else if (reader_->is_utf16())
            fail("line 1 " + not_utf8(true));
        else
            fail(std::strerror(reader_->error()));
    }
    return LineReader::Next::end;
}

LineReader::Next InputFiles::next_json(std::string_view& line) {
    while (listed_.empty()) {
        const LineReader::Next next = reader_->next(line);
        if (next != LineReader::Next::line || is_blank_line(without_byte_order_marks(line))) return next;
        if (std::exchange(is_at_file_start_, false) && opens_json_document(line)) {
            reader_->join_rest(line);
            continue;
        }
        auto records = split_json_list(line);
        if (!records && line.find(delimiter_) != std::string_view::npos &&
            !parse_json(without_byte_order_marks(line), SIZE_MAX, [](auto, auto) { return true; }).ok()) {
            // The lines were joined in vain if the first one is broken, and most others are records by themselves.
            std::deque<std::string> lines = lines_of(line, delimiter_);
            const auto is_record = [](std::string_view each) {
                return is_blank_line(each) || parse_json_record(each).ok();
            };
            if (2 * std::ranges::count_if(lines, is_record) + 1 < std::ssize(lines)) return next;
            listed_ = std::move(lines);
            break;
        }
        if (!records) return next;
        listed_ = std::move(*records);
        if (!std::exchange(has_noted_list_, true)) complain("note: each record of a JSON array counts as one line");
    }
    line = listed_line_ = std::move(listed_.front());
    listed_.pop_front();
    return LineReader::Next::line;
}

void InputFiles::fill() {
    if (reader_) reader_->fill();
}

std::string InputFiles::name_of(std::uint64_t line_number) const {
    if (!delimiter_.empty()) return names_.name_of(line_number);
    const std::vector<std::string>& files = names_.files();
    return shown_name(files[std::clamp<std::size_t>(to_size(line_number), 1, files.size()) - 1]);
}

bool InputFiles::has_more() {
    if (!reader_) return false;
    if (!listed_.empty() || reader_->has_more() || names_.has_next_file()) return true;
    pollfd input{fd_, POLLIN, 0};
    return poll(&input, 1, 0) > 0 && (input.revents & POLLIN) != 0 && reader_->fill();  // a file is readable at its end
}

}  // namespace sedge::cli
