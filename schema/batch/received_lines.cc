#include "schema/batch/received_lines.h"

namespace sedge {

std::uint32_t count_received_lines(ByteView batch, const ShippedLines& lines,
                                   const std::function<bool(const CopiedRange&)>& has_any) {
    if (lines.bytes.first >= lines.repeated_to) return 0;
    std::uint32_t count = 0;
    Offset end = lines.bytes.first;
    (void)for_each_record(batch, [&](Offset /*offset*/, const RecordView& record) {
        end = end + record.value.value_or(ByteView()).size() + lines.delimiter_bytes;
        const CopiedRange last_byte{lines.bytes.source, lines.bytes.epoch, Offset{end.value - 1}, end};
        const bool is_received = end <= lines.repeated_to && has_any(last_byte);
        if (is_received) ++count;
        return is_received;
    });
    return count;
}

}  // namespace sedge
