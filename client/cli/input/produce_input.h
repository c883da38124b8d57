// The records that `sedge produce` sends, whatever the format of its files.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "client/cli/commands.h"
#include "client/producer.h"

namespace sedge::cli {

class ProduceInput {
  public:
    virtual ~ProduceInput() = default;

    enum class Next : std::uint8_t { record, wait, end };
    // record: `record` has the next one, which is valid until the next call, or the reason why its line gives none.
    // wait: call fill() once fd() is readable.
    virtual Next next(Result<ProducerRecord*>& record) = 0;
    virtual void fill() = 0;
    virtual int fd() const = 0;

    // Of the last record, counted through all files.
    virtual std::uint64_t line_number() const = 0;
    // "line 7", "line 7 of a.txt", or "a.jpg" if each file is one record.
    virtual std::string name_of(std::uint64_t line_number) const = 0;
    // True if there is input that next() has not returned. A terminal or an idle pipe has none.
    virtual bool has_more() = 0;
    // A read has failed, and stderr has the cause.
    virtual bool has_failed() const = 0;
};

// For every format but CSV. `arguments` have passed check_input_options(), and outlive the input.
std::unique_ptr<ProduceInput> read_lines(const ProduceArguments& arguments);

}  // namespace sedge::cli
