// The programs of a box that write, rotate and mistreat one log. A procedure is a queue of single system calls.
#pragma once

#include <deque>

#include "tests/sim/ship/line_ledger.h"
#include "tests/sim/ship/log_disk.h"

namespace sedge::sim {

struct LogHabits {
    enum class Rotation : std::uint8_t { counting_down, copy_truncate, counting_up, dated_suffix, dated_name };
    enum class Compression : std::uint8_t { none, at_once, delayed };

    Rotation rotation{};
    Compression compression{};
    std::size_t kept_files = 0;
    bool reserves_space = false;
    bool has_heading = false;
    bool is_attended = false;  // `ship` has caught up before and after each mishap, and so must recognise every line
};

class LogKeeper {
  public:
    LogKeeper(LogHabits habits, LogDisk& disk, LineLedger& ledger, Random& random);

    std::string followed_path() const;
    bool is_busy() const { return !steps_.empty(); }
    // The next system call of the procedure that is under way.
    void step();
    // Often stops within a line.
    void write(std::size_t lines);
    void finish_line();

    // Each of these needs a keeper that is not busy, and returns false if there is nothing to do it to.
    bool rotate();
    bool set_clock_back();
    bool cut_power();
    bool trim();
    bool take_backup();
    bool restore_backup();
    bool copy_aside();
    bool damage_archive();
    bool spoil_sector();
    bool destroy();

  private:
    std::string date() const;
    std::string live_name() const;
    std::string name_of(const LogDisk::File& file) const;
    std::uint64_t now_ns();
    void open_log();
    void close_log();
    void put(std::string_view bytes);
    void set_data(LogInode& file, std::string data);
    void shift_numbers();
    void copy_and_truncate();
    void compress(std::size_t index);
    void replace_text(const std::string& text);
    void count_present(LineLedger::Trace trace);

    const LogHabits habits_;
    LogDisk& disk_;
    LineLedger& ledger_;
    Random& random_;
    std::deque<std::function<void()>> steps_;
    LogDisk::File log_;  // as the logger has it open
    std::string rest_of_line_;
    bool is_paused_ = false;
    std::deque<LogDisk::File> rotated_;  // oldest first
    std::string backup_, backup_name_;
    // `ship` knows a rotated file by its start, so such a file is not trimmed when it has returned.
    bool is_backup_of_earlier_file_ = false, has_earlier_file_returned_ = false;
    std::uint64_t year_ = 2090, day_ = 0, ticks_ = 0, count_ = 0;
};

}  // namespace sedge::sim
