#include "tests/sim/ship/log_keeper.h"

#include <zlib.h>

#include <algorithm>

namespace sedge::sim {
namespace {

using Rotation = LogHabits::Rotation;
using Trace = LineLedger::Trace;

constexpr std::size_t kReservedBytes = 8'192, kShortestHole = 16;

std::string gzipped(std::string text) {
    z_stream stream{};
    deflateInit2(&stream, 1, Z_DEFLATED, 16 + MAX_WBITS, 4, Z_DEFAULT_STRATEGY);
    std::string packed(deflateBound(&stream, text.size()) + 64, '\0');
    stream.next_in = reinterpret_cast<Bytef*>(text.data());
    stream.avail_in = static_cast<uInt>(text.size());
    stream.next_out = reinterpret_cast<Bytef*>(packed.data());
    stream.avail_out = static_cast<uInt>(packed.size());
    deflate(&stream, Z_FINISH);
    packed.resize(stream.total_out);
    deflateEnd(&stream);
    return packed;
}

}  // namespace

LogKeeper::LogKeeper(LogHabits habits, LogDisk& disk, LineLedger& ledger, Random& random)
    : habits_(habits), disk_(disk), ledger_(ledger), random_(random) {}

std::string LogKeeper::followed_path() const {
    return std::string(kLogFolder) + (habits_.rotation == Rotation::dated_name ? "/app-*.log" : "/app.log");
}

std::string LogKeeper::date() const { return std::to_string(year_ * 10'000 + (day_ / 28 + 1) * 100 + day_ % 28 + 1); }

std::string LogKeeper::live_name() const {
    return habits_.rotation == Rotation::dated_name ? "app-" + date() + ".log" : "app.log";
}

std::string LogKeeper::name_of(const LogDisk::File& file) const {
    for (const auto& [name, each] : disk_.files())
        if (each == file) return name;
    return {};
}

std::uint64_t LogKeeper::now_ns() { return (year_ << 32) + ++ticks_; }

void LogKeeper::step() {
    const auto next = std::move(steps_.front());
    steps_.pop_front();
    next();
}

void LogKeeper::open_log() {
    log_ = disk_.find(live_name());
    if (!log_) log_ = disk_.create(live_name(), now_ns());
    log_->has_writer = true;
    if (habits_.has_heading && log_->data.empty()) put(kLogHeading);
}

void LogKeeper::close_log() {
    finish_line();
    if (log_) log_->has_writer = false;
    log_.reset();
}

// A logger that reserves space has mapped it, so its writes leave the file's time alone.
void LogKeeper::put(std::string_view bytes) {
    std::string& data = log_->data;
    const std::size_t at = habits_.reserves_space ? log_->text_end() : data.size(), end = at + bytes.size();
    if (end > data.size()) {
        data.resize(end + (habits_.reserves_space ? kReservedBytes : 0));
        log_->facts.modified_ns = now_ns();
    }
    data.replace(at, bytes.size(), bytes);
    if (!bytes.ends_with('\n') || end < 2) return;
    const std::size_t start = data.find_last_of(std::string_view("\n\0", 2), end - 2) + 1;
    ledger_.on_written(std::string_view(data).substr(start, end - start));
}

void LogKeeper::write(std::size_t lines) {
    if (is_paused_) return;
    if (!log_) open_log();
    for (std::size_t i = 0; i < lines; ++i) {
        finish_line();
        rest_of_line_ = ledger_.next_line(random_);
    }
    const std::size_t bytes =
        random_.one_in(2) || is_busy() ? rest_of_line_.size() : random_.index(rest_of_line_.size());
    put(rest_of_line_.substr(0, bytes));
    rest_of_line_.erase(0, bytes);
}

void LogKeeper::finish_line() {
    if (!rest_of_line_.empty()) put(std::exchange(rest_of_line_, {}));
}

void LogKeeper::set_data(LogInode& file, std::string data) {
    file.data = std::move(data);
    file.synced_end = file.text_end();
    file.facts.modified_ns = now_ns();
}

void LogKeeper::count_present(Trace trace) {
    LineLedger::Numbers present;
    for (const auto& [name, file] : disk_.files()) {
        if (!file->is_unreadable && !name.ends_with(".old"))
            present.merge(LineLedger::numbers_in(file->is_archive ? file->text : file->data));
    }
    ledger_.on_present(present, trace);
}

bool LogKeeper::rotate() {
    const LogDisk::File live = disk_.find(live_name());
    if (!live) return false;
    is_backup_of_earlier_file_ = true;
    has_earlier_file_returned_ = false;
    if (habits_.rotation <= Rotation::copy_truncate) shift_numbers();
    if (habits_.rotation == Rotation::copy_truncate) {
        copy_and_truncate();
    } else {
        steps_.emplace_back([this, live] {
            rotated_.push_back(live);
            if (habits_.rotation == Rotation::counting_down) disk_.rename("app.log", "app.log.1");
            if (habits_.rotation == Rotation::counting_up)
                disk_.rename("app.log", "app." + std::to_string(++count_) + ".log");
            if (habits_.rotation == Rotation::dated_suffix) disk_.rename("app.log", "app.log-" + date());
            ++day_;
        });
        steps_.emplace_back([this] {
            if (!disk_.find(live_name()) && random_.one_in(2)) disk_.create(live_name(), now_ns());
        });
        steps_.emplace_back([this] {
            close_log();
            if (random_.one_in(2)) open_log();
        });
    }
    if (habits_.compression == LogHabits::Compression::at_once) compress(rotated_.size());
    if (habits_.compression == LogHabits::Compression::delayed && !rotated_.empty()) compress(rotated_.size() - 1);
    steps_.emplace_back([this] {
        if (rotated_.size() <= habits_.kept_files) return;
        disk_.remove(name_of(rotated_.front()));
        rotated_.pop_front();
        count_present(Trace::always);
    });
    return true;
}

void LogKeeper::shift_numbers() {
    for (std::size_t i = 0; i < rotated_.size(); ++i) {
        steps_.emplace_back([this, i] {
            disk_.rename(name_of(rotated_[i]),
                         "app.log." + std::to_string(rotated_.size() - i + 1) + (rotated_[i]->is_archive ? ".gz" : ""));
        });
    }
}

void LogKeeper::copy_and_truncate() {
    const LogDisk::File live = disk_.find("app.log");
    steps_.emplace_back([this, live] {
        rotated_.push_back(disk_.create("app.log.1", now_ns()));
        rotated_.back()->has_writer = true;
        set_data(*rotated_.back(), live->data.substr(0, random_.index(live->text_end())));
    });
    steps_.emplace_back([this, live] {
        finish_line();
        set_data(*rotated_.back(), live->data);
        rotated_.back()->has_writer = false;
        is_paused_ = habits_.is_attended;
    });
    steps_.emplace_back([this, live] {
        if (live->data != rotated_.back()->data) ledger_.on_disguised(LineLedger::numbers_in(live->data));
        // Without O_APPEND, the logger goes on behind a hole.
        set_data(*live, std::string(random_.one_in(4) && !habits_.reserves_space ? live->data.size() : 0, '\0'));
        is_paused_ = false;
        count_present(Trace::none);
    });
}

void LogKeeper::compress(std::size_t index) {
    steps_.emplace_back([this, index] {
        const std::string packed = gzipped(rotated_[index]->data);
        const LogDisk::File archive = disk_.create(name_of(rotated_[index]) + ".gz", now_ns());
        archive->is_archive = true;
        archive->data = packed.substr(0, random_.index(packed.size()));
    });
    steps_.emplace_back([this, index] {
        LogInode& archive = *disk_.find(name_of(rotated_[index]) + ".gz");
        archive.text = rotated_[index]->data;
        set_data(archive, gzipped(archive.text));
        archive.facts.modified_ns = rotated_[index]->facts.modified_ns;
    });
    steps_.emplace_back([this, index] {
        const std::string name = name_of(rotated_[index]);
        rotated_[index] = disk_.find(name + ".gz");
        disk_.remove(name);
    });
}

bool LogKeeper::set_clock_back() {
    if (habits_.rotation >= Rotation::counting_up) ledger_.on_order_obscured();
    if (habits_.rotation == Rotation::dated_name) {
        if (!rotate()) return false;
        steps_.front() = [this, rename = steps_.front()] {
            rename();
            --year_;
        };
    } else {
        --year_;
    }
    return true;
}

// What was not synced is missing or reads as zeros.
bool LogKeeper::cut_power() {
    rest_of_line_.clear();
    if (const LogDisk::File file = log_) {
        const std::size_t size = file->data.size();
        std::size_t kept = file->synced_end + random_.index(file->text_end() - file->synced_end + 1);
        if (habits_.has_heading && kept < kLogHeading.size()) kept = std::min(size, kLogHeading.size());
        if (kept < file->text_end()) file->data.resize(file->data.find_last_not_of('\0', kept) + 1);
        if (habits_.reserves_space || (random_.one_in(2) && size >= file->data.size() + kShortestHole))
            file->data.resize(size);
        file->synced_end = file->text_end();
    }
    close_log();
    ledger_.on_torn();
    count_present(Trace::none);
    if (random_.one_in(4)) disk_.renumber();
    return true;
}

// As `sed -i` does it, or `cat trimmed > log`. The logger is stopped meanwhile.
void LogKeeper::replace_text(const std::string& text) {
    close_log();
    is_paused_ = true;
    if (!habits_.is_attended) ledger_.on_disguised(LineLedger::numbers_in(text));
    const bool is_in_place = disk_.find(live_name()) && random_.one_in(2);
    if (is_in_place && !habits_.is_attended) {
        steps_.emplace_back(
            [this, text] { set_data(*disk_.find(live_name()), text.substr(0, random_.index(text.size()))); });
    }
    steps_.emplace_back([this, text, is_in_place] {
        set_data(is_in_place ? *disk_.find(live_name()) : *disk_.create(live_name(), now_ns()), text);
        is_paused_ = false;
        if (const LogDisk::File copy = disk_.find(live_name() + ".old"))
            ledger_.on_impersonated(LineLedger::numbers_in(copy->data));
        count_present(Trace::if_it_knew_one);
    });
}

bool LogKeeper::trim() {
    if (!log_ || has_earlier_file_returned_ || !rest_of_line_.empty()) return false;
    const std::string text = log_->data.substr(0, log_->text_end());
    const std::size_t cut = text.find('\n', random_.index(text.size())) + 1;
    if (LineLedger::numbers_in(text.substr(cut)).size() < 3 || cut <= kLogHeading.size()) return false;
    const std::uint64_t way = random_.below(4);
    const bool keeps_heading = way == 0 && text.starts_with(kLogHeading);
    // A hole can be punched into the file's start, too.
    replace_text((keeps_heading ? std::string(kLogHeading) : std::string(way == 1 ? cut : 0, '\0')) + text.substr(cut));
    return true;
}

bool LogKeeper::take_backup() {
    if (!log_ || !rest_of_line_.empty()) return false;
    backup_ = log_->data;
    is_backup_of_earlier_file_ = has_earlier_file_returned_;
    backup_name_ = live_name();
    return true;
}

bool LogKeeper::restore_backup() {
    if (backup_name_ != live_name()) return false;
    close_log();
    ledger_.on_impersonated(LineLedger::numbers_in(backup_));
    replace_text(std::exchange(backup_, {}));
    backup_name_.clear();
    has_earlier_file_returned_ = is_backup_of_earlier_file_;
    return true;
}

bool LogKeeper::copy_aside() {
    if (!log_ || disk_.find(live_name() + ".old")) return false;
    if (!habits_.is_attended) {
        ledger_.on_disguised(LineLedger::numbers_in(log_->data));
        ledger_.on_torn();
    }
    set_data(*disk_.create(live_name() + ".old", now_ns()), log_->data);
    return true;
}

// The power has failed before the newest archive was on the disk.
bool LogKeeper::damage_archive() {
    const auto newest = std::ranges::find_if(rotated_.rbegin(), rotated_.rend(), &LogInode::is_archive);
    if (newest == rotated_.rend() || (*newest)->text.empty()) return false;
    LogInode& archive = **newest;
    if (!habits_.is_attended) ledger_.on_disguised(LineLedger::numbers_in(archive.text));
    const std::size_t size = archive.data.size(), at = random_.one_in(4) ? 0 : random_.index(size);
    if (random_.one_in(3)) {
        archive.data[at] = static_cast<char>(archive.data[at] ^ 1 << random_.below(8));
    } else {
        archive.data.resize(at);
        if (random_.one_in(2)) archive.data.resize(size);
    }
    archive.text.clear();
    count_present(Trace::always);
    return true;
}

bool LogKeeper::spoil_sector() {
    if (rotated_.empty() || rotated_.front()->is_archive != (habits_.compression != LogHabits::Compression::none))
        return false;
    rotated_.front()->is_unreadable = true;
    count_present(Trace::always);
    return true;
}

bool LogKeeper::destroy() {
    if (!log_) return false;
    replace_text({});
    return true;
}

}  // namespace sedge::sim
