// Reads the batches of a fetch response one by one.
#pragma once

#include <cstddef>
#include <span>

#include "schema/record_batch.h"

namespace sedge {

class BatchCursor {
  public:
    enum class Check : std::uint8_t { checksums, headers_only };

    // Each frame holds whole batches. The frames outlive the cursor.
    explicit BatchCursor(std::span<const SharedBytes> frames, Check check = Check::checksums)
        : frames_(frames), check_(check) {}

    // False after the last batch, or at a damaged one: see status().
    bool next() {
        at_ += header_.size_bytes;
        header_.size_bytes = 0;
        for (; !frames_.empty() && at_ == frames_.front().size(); at_ = 0) frames_ = frames_.subspan(1);
        if (frames_.empty()) return false;
        const ByteView rest = frames_.front().view().subspan(at_);
        const auto header = check_ == Check::checksums ? check_appended_batch(rest) : read_batch_header(rest);
        if (!header.ok()) status_ = header.status();
        if (header.ok()) header_ = *header;
        return header.ok();
    }

    // Of the batch that next() has just read.
    const BatchHeader& header() const { return header_; }
    ByteView bytes() const { return frames_.front().view().subspan(at_, header_.size_bytes); }
    SharedBytes shared_bytes() const { return frames_.front().part(at_, header_.size_bytes); }
    const Status& status() const { return status_; }

  private:
    std::span<const SharedBytes> frames_;
    Check check_;
    std::size_t at_ = 0;
    BatchHeader header_;
    Status status_;
};

}  // namespace sedge
