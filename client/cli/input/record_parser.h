// Turns a line of `sedge produce`'s input, or a whole file with --input raw, into a record.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/cli/commands.h"
#include "client/cli/input/json_record.h"
#include "client/producer.h"

namespace sedge::cli {

// What is wrong with the combination of options; empty if nothing is.
std::string check_input_options(const ProduceArguments& arguments);
// The end of a record, with escapes resolved; empty for --input raw.
std::string record_delimiter(const ProduceArguments& arguments);

// Values stay byte for byte. Where that may surprise, such as a \r at the end of each, it says so once on stderr.
class RecordParser {
  public:
    // `arguments` have passed check_input_options(), and outlive the parser.
    explicit RecordParser(const ProduceArguments& arguments);

    // Returns the record, which is valid until the next call and as long as `line`; null for a blank line that stands
    // for no record. `is_whole_input`: the input had no delimiter at all.
    Result<ProducerRecord*> parse(std::string_view line, bool is_whole_input);
    // The same for a record that has its fields already.
    ProducerRecord* adopt(JsonRecord fields);

  private:
    enum class Note : std::uint8_t { carriage_return, byte_order_mark, key_not_utf8, other_line_ends, timestamp_unit };

    Status check_line_ends(std::string_view input);
    Status parse_keyed(std::string_view line);
    Status parse_json_line(std::string_view line);
    void set_line_value(std::string_view value);
    void note_once(Note note, std::string_view text);

    const ProduceArguments& arguments_;
    const bool is_json_;
    const std::string delimiter_;
    const std::string key_delimiter_;  // empty: a line is a value
    std::vector<std::pair<std::string, std::string>> fixed_headers_;
    JsonRecord json_;
    ProducerRecord record_;  // reused: its constant parts are filled once
    std::set<Note> noted_;
    bool is_first_line_ = true;
};

}  // namespace sedge::cli
