// A partition with one cursor, behind a line that loses and delays requests and responses.
#pragma once

#include "client/cli/ship/engine/shipper.h"
#include "tests/sim/ship/line_ledger.h"

namespace sedge::sim {

class LineTopic final : public cli::ship::Receiver {
  public:
    enum class Line : std::uint8_t { good, lossy, down };

    LineTopic(Random& random, bool ignores_cursor, std::function<void()> while_waiting)
        : random_(random), ignores_cursor_(ignores_cursor), while_waiting_(std::move(while_waiting)) {}

    void set_line(Line line) { line_ = line; }
    const std::vector<StoredLine>& records() const { return records_; }
    const OriginCursor& cursor() const { return cursor_; }

    Result<OriginCursor> read_cursor(cli::ship::Track& track) override {
        while_waiting_();
        if (is_lost()) return timed_out();
        track.topic_id.bytes[0] = 1;
        return cursor_;
    }

    cli::ship::ReadLimits limits_for(const cli::ship::Track& /*track*/) const override { return {4'096, 1'024, 16}; }

    Status append(const cli::ship::Track& /*track*/, const cli::ship::Lines& lines, const OriginCursor& from,
                  const OriginCursor& to, Offset /*repeated_to*/) override {
        while_waiting_();
        if (const auto late = std::exchange(delayed_, std::nullopt)) store(*late);
        if (is_lost()) {
            if (random_.one_in(2)) delayed_ = {lines, from, to};
            return timed_out();
        }
        if (!store({lines, from, to})) return {ErrorCode::out_of_order_sequence, "the cursor has moved"};
        return is_lost() ? timed_out() : Status{};
    }

  private:
    struct Batch {
        cli::ship::Lines lines;
        OriginCursor from, to;
    };

    static Status timed_out() { return {ErrorCode::unreachable, "timed out"}; }
    bool is_lost() { return line_ == Line::down || (line_ == Line::lossy && random_.one_in(4)); }

    bool store(const Batch& batch) {
        if (batch.from != cursor_ && !ignores_cursor_) return false;
        for (const std::string& value : batch.lines.values)
            records_.push_back({value, batch.lines.ending != cli::ship::Lines::Ending::delimiter});
        cursor_ = batch.to;
        return true;
    }

    Random& random_;
    const bool ignores_cursor_;
    const std::function<void()> while_waiting_;
    Line line_ = Line::good;
    std::vector<StoredLine> records_;
    OriginCursor cursor_;
    std::optional<Batch> delayed_;
};

}  // namespace sedge::sim
