#include "schema/support/loss_report.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "schema/support/counted.h"

namespace sedge {

// FNV-1a.
std::uint64_t loss_source(std::string_view name, std::initializer_list<std::uint64_t> numbers) {
    std::uint64_t state = 0xCBF29CE484222325;
    const auto add = [&state](std::uint64_t byte) { state = (state ^ (byte & 0xFFU)) * 0x100000001B3; };
    for (const char each : name) add(static_cast<unsigned char>(each));
    for (const std::uint64_t each : numbers) {
        for (unsigned shift = 0; shift < 64; shift += 8) add(each >> shift);
    }
    return std::max<std::uint64_t>(state, 1);
}

bool is_same_cause(const Loss& one, const Loss& other) {
    const auto cause = [](const Loss& each) {
        return std::tie(each.kind, each.subject, each.topic, each.reader, each.reason);
    };
    return cause(one) == cause(other);
}

void gather_loss(std::vector<LossReport>& gathered, Loss loss) {
    auto same = std::ranges::find_if(gathered, [&](const LossReport& each) { return is_same_cause(each.loss, loss); });
    if (same == gathered.end() && gathered.size() < 2 * limits::kMaxLosses)
        return gathered.push_back({std::move(loss)});
    // By now the mesh's list is full, and adds the last report to the entry of its kind.
    if (same == gathered.end()) --same;
    same->loss.records += loss.records;
    same->loss.is_uncounted = same->loss.is_uncounted || loss.is_uncounted;
    same->loss.message = std::move(loss.message);
}

std::string what_is_lost(const Loss& loss) {
    std::string text = counted(loss.records, "record");
    if (loss.is_uncounted) text = loss.records == 0 ? "an unknown number of records" : "at least " + text;
    if (!loss.topic.empty()) text += " of '" + loss.topic + "'";
    return loss.reader.empty() ? text : text + " for " + loss.reader;
}

}  // namespace sedge
