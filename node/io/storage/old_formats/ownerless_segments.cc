#include "node/io/storage/old_formats/ownerless_segments.h"

#include <fcntl.h>

#include <algorithm>

#include "node/io/storage/manifest.h"
#include "node/io/storage/old_formats/segment_succession.h"
#include "node/io/storage/segment/segment_scan.h"

namespace sedge::node {
namespace {

using AcceptorIds = std::set<Buffer>;

// A node's very first checkpoint has no acceptor id; one of the next commits does.
constexpr std::size_t kLeadingValues = 4;

File open_segment(const std::string& directory, std::uint64_t id) {
    return File::open(directory + "/" + segment_file_name(id), O_RDONLY);
}

AcceptorIds acceptor_ids(const std::string& directory, std::uint64_t id, std::size_t max_values) {
    const File file = open_segment(directory, id);
    std::vector<ScannedValue> values = scan_segment(file, id, 0).values;
    values.resize(std::min(values.size(), max_values));
    const std::vector<Buffer> payloads = entry_payloads(file, values, EntryType::acceptor_made);
    return {payloads.begin(), payloads.end()};
}

}  // namespace

// A segment's first acceptor id is the last one of the segment before it, so own segments form a chain. The exception
// is an acceptor id that changed at a roll; that segment is recognised as the next one after the newest own segment.
std::vector<std::uint64_t> foreign_without_owner(const std::string& directory, const SegmentHeaders& unknown,
                                                 const std::set<std::uint64_t>& own, bool has_manifest) {
    if (unknown.empty()) return {};
    AcceptorIds known;
    for (auto id = own.rbegin(); id != own.rend() && known.empty(); ++id)
        known = acceptor_ids(directory, *id, SIZE_MAX);
    if (known.empty()) return {};
    std::uint64_t newest_own = *own.rbegin();
    std::vector<std::uint64_t> foreign;
    std::vector<std::uint64_t> trailing_copies;  // a cleaner's copy always has a later segment of the same node
    for (const auto& [id, header] : unknown) {
        const bool is_older = id < newest_own;
        if (is_older && !has_manifest) continue;  // may hold live records from before the acceptor id changed
        const AcceptorIds leading = acceptor_ids(directory, id, kLeadingValues);
        const bool has_known_id =
            std::ranges::any_of(leading, [&](const Buffer& each) { return known.contains(each); });
        if (has_known_id || (!is_older && is_next_segment(open_segment(directory, newest_own), newest_own,
                                                          open_segment(directory, id), id))) {
            if (is_older) continue;
            known.merge(acceptor_ids(directory, id, SIZE_MAX));
            newest_own = id;
            trailing_copies.clear();
        } else if (!leading.empty() || is_older || header.segment_id != id) {
            foreign.push_back(id);
        } else if (id % 2 == 0) {
            trailing_copies.push_back(id);
        }
    }
    foreign.insert(foreign.end(), trailing_copies.begin(), trailing_copies.end());
    return foreign;
}

}  // namespace sedge::node
