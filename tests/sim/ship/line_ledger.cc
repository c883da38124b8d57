#include "tests/sim/ship/line_ledger.h"

#include <algorithm>
#include <charconv>

#include "tests/sim/violation.h"

namespace sedge::sim {

std::string LineLedger::next_line(Random& random) {
    std::string line(static_cast<std::size_t>(random.magnitude(8, 120)), ' ');
    for (char& each : line) each = static_cast<char>('a' + random.below(26));
    lines_.push_back({line + " #" + std::to_string(lines_.size()) + ";"});
    return lines_.back().text + "\n";
}

LineLedger::Numbers LineLedger::numbers_in(std::string_view text) {
    Numbers numbers;
    for (std::size_t end = text.find(";\n"); end != std::string_view::npos; end = text.find(";\n", end + 1)) {
        const std::size_t sign = text.find_last_not_of("0123456789", end - 1);
        std::size_t number = 0;
        if (end == 0 || sign == std::string_view::npos || text[sign] != '#') continue;
        std::from_chars(text.data() + sign + 1, text.data() + end, number);
        numbers.insert(number);
    }
    return numbers;
}

void LineLedger::on_written(std::string_view line) {
    for (const std::size_t number : numbers_in(line)) {
        lines_[number].forms = {lines_[number].text, std::string(line.substr(0, line.size() - 1))};
        lines_[number].is_present = true;
        written_ = number + 1;
    }
}

void LineLedger::on_present(const Numbers& present, Trace trace) {
    bool has_trace = trace == Trace::always;
    for (std::size_t number = 0; number < lines_.size(); ++number) {
        Line& line = lines_[number];
        if (!std::exchange(line.is_present, present.contains(number)) || line.is_present) continue;
        has_trace = has_trace || (trace == Trace::if_it_knew_one && number < known_end_);
        if (!std::exchange(line.was_absent, true)) line.needs_report = has_trace && !line.is_covered_up;
    }
}

void LineLedger::on_disguised(const Numbers& numbers) {
    for (const std::size_t number : numbers) lines_[number].is_disguised = true;
}

void LineLedger::on_impersonated(const Numbers& numbers) {
    std::size_t known_end = known_end_;
    while (known_end > 0 && lines_[known_end - 1].forms.empty()) --known_end;  // torn
    if (numbers.empty() || *numbers.rbegin() + 1 < known_end) return;
    for (std::size_t number = known_end; number < lines_.size(); ++number) {
        lines_[number].is_covered_up = true;
        lines_[number].needs_report = false;
    }
}

void LineLedger::report(const std::string& /*path*/, const cli::ship::Loss& loss) {
    if (loss.bytes != 0 || loss.may_be_more) may_lack_end_ = written_;
    if (loss.may_repeat || loss.may_be_more) may_repeat_end_ = written_;
}

void LineLedger::note(const cli::ship::Note& note) {
    using Kind = cli::ship::Note::Kind;
    if (note.kind == Kind::same_lines) may_repeat_end_ = written_;
    if (is_order_obscured_ && (note.kind == Kind::uncertain_order || note.kind == Kind::copy)) may_swap_end_ = written_;
}

void LineLedger::check(const std::vector<StoredLine>& topic) const {
    Numbers stored;
    std::vector<std::string> starts{""};
    std::size_t highest = 0;
    for (const StoredLine& each : topic) {
        if (each.value + "\n" == kLogHeading) continue;
        if (each.value.find('\0') != std::string::npos) violated("a record has zeros");
        if (each.is_unfinished && torn_ == 0) violated("a line that nothing has torn is stored in part: " + each.value);
        if (each.is_unfinished) starts.push_back(each.value);
        if (each.is_unfinished) continue;
        const Numbers numbers = numbers_in(each.value + "\n");
        const std::size_t number = numbers.empty() ? SIZE_MAX : *numbers.begin();
        // A torn line may return whole, after its start was stored as unfinished.
        const auto is_its_start = [&](const std::string& start) {
            return lines_[number].forms.contains(start + each.value);
        };
        if (number >= lines_.size() || std::ranges::none_of(starts, is_its_start))
            violated("nobody wrote " + each.value);
        const Line& line = lines_[number];
        if (!stored.insert(number).second) {
            if (!line.is_disguised || number >= may_repeat_end_) violated("stored twice: " + each.value);
        } else if (!line.was_absent) {
            const bool is_excused =
                line.is_covered_up || number < may_swap_end_ || (line.is_disguised && number < may_repeat_end_);
            if (number < highest && !is_excused) violated("out of order: " + each.value);
            highest = std::max(highest, number);
        }
    }
    for (std::size_t number = 0; number < lines_.size(); ++number) {
        const Line& line = lines_[number];
        if (stored.contains(number)) continue;
        if (line.is_present && !line.was_absent) violated("on the disk, and not stored: " + line.text);
        if ((line.needs_report || line.is_present) && number >= may_lack_end_)
            violated("lost without a report: " + line.text);
    }
}

}  // namespace sedge::sim
