#include "node/io/storage/foreign_segments.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "node/io/storage/segment/segment_succession.h"
#include "node/io/storage/segment/segment_writer.h"

namespace sedge::node {
namespace {

constexpr std::string_view kForeignSuffix = ".foreign";
constexpr const char* kForeignProblem = "foreign_segment";
// A node's very first checkpoint has no acceptor id; one of the next commits does.
constexpr std::size_t kLeadingValues = 4;

// The first value header in the file, whichever segment it names.
std::optional<ValueHeader> first_value_header(const File& file) {
    constexpr std::uint64_t kSearchedBytes = 256u << 10;  // eight of LMDB's largest pages
    Buffer bytes(kValueHeaderBytes);
    for (std::uint64_t at = kLmdbMetaPages * kJournalPageBytes; at < kSearchedBytes; at += kJournalPageBytes) {
        if (file.read_at(at + kLmdbPageHeaderBytes, bytes) != static_cast<std::int64_t>(bytes.size())) break;
        if (const auto header = read_value_header(bytes)) return header;
    }
    return std::nullopt;
}

// A recycled file still holds values of its earlier segment, so a value that names `id` takes precedence.
std::optional<ValueHeader> identifying_header(const File& file, std::uint64_t id) {
    const ScanResult scan = scan_segment(file, id, 0);
    if (!scan.values.empty()) return scan.values.front().header;
    const bool is_only_prepared = lmdb_used_bytes(file) == kLmdbMetaPages * lmdb_page_bytes();
    return is_only_prepared ? std::nullopt : first_value_header(file);
}

}  // namespace

File ForeignSegments::open(std::uint64_t id) const {
    return File::open(directory_ + "/" + segment_file_name(id), O_RDONLY);
}

bool ForeignSegments::is_foreign(const Manifest& manifest) const {
    if (manifest.segments.empty()) return false;
    const SegmentRecord& newest = manifest.segments.back();
    const auto header = first_value_header(open(newest.id));
    return header && header->segment_nonce == newest.nonce && has_other_owner(*header);
}

// All nodes number their segments alike, so a copied file may have replaced a listed one.
bool ForeignSegments::was_overwritten(const SegmentRecord& record) const {
    const File file = open(record.id);
    const auto header = first_value_header(file);
    if (!header || header->segment_nonce == record.nonce) return false;
    const bool is_suspect = has_other_owner(*header) || (header->owner == 0 && header->segment_id == record.id);
    return is_suspect && scan_segment(file, record.id, record.nonce).values.empty();
}

ForeignSegments::AcceptorIds ForeignSegments::acceptor_ids(std::uint64_t id, std::size_t max_values) const {
    const File file = open(id);
    std::vector<ScannedValue> values = scan_segment(file, id, 0).values;
    values.resize(std::min(values.size(), max_values));
    const std::vector<Buffer> payloads = entry_payloads(file, values, EntryType::acceptor_made);
    return {payloads.begin(), payloads.end()};
}

// A segment's first acceptor id is the last one of the segment before it, so own segments form a chain. The exception
// is an acceptor id that changed at a roll; that segment is recognised as the next one after the newest own segment.
std::vector<std::uint64_t> ForeignSegments::foreign_without_owner(const Headers& unknown,
                                                                  const std::set<std::uint64_t>& own,
                                                                  bool has_manifest) const {
    if (unknown.empty()) return {};
    AcceptorIds known;
    for (auto id = own.rbegin(); id != own.rend() && known.empty(); ++id) known = acceptor_ids(*id, SIZE_MAX);
    if (known.empty()) return {};
    std::uint64_t newest_own = *own.rbegin();
    std::vector<std::uint64_t> foreign;
    std::vector<std::uint64_t> trailing_copies;  // a cleaner's copy always has a later segment of the same node
    for (const auto& [id, header] : unknown) {
        const bool is_older = id < newest_own;
        if (is_older && !has_manifest) continue;  // may hold live records from before the acceptor id changed
        const AcceptorIds leading = acceptor_ids(id, kLeadingValues);
        const bool has_known_id =
            std::ranges::any_of(leading, [&](const Buffer& each) { return known.contains(each); });
        if (has_known_id || (!is_older && is_next_segment(open(newest_own), newest_own, open(id), id))) {
            if (is_older) continue;
            known.merge(acceptor_ids(id, SIZE_MAX));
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

Status ForeignSegments::set_aside(const Manifest* manifest, const std::optional<DurableMark>& mark) {
    std::set<std::uint64_t> listed;
    std::set<std::uint64_t> own;
    std::vector<std::uint64_t> foreign;
    for (const SegmentRecord& record : manifest != nullptr ? manifest->segments : std::vector<SegmentRecord>{}) {
        listed.insert(record.id);
        if (was_overwritten(record)) {
            foreign.push_back(record.id);
        } else {
            own.insert(record.id);
        }
    }
    Headers unknown;
    for (const std::string& name : names_in(directory_)) {
        const auto id = segment_id_of(name);
        if (!id || listed.contains(*id)) continue;
        const auto header = identifying_header(open(*id), *id);
        if (!header) continue;
        if (has_other_owner(*header)) {
            foreign.push_back(*id);
        } else if (header->owner == node_id_ || (mark && mark->segment_nonce == header->segment_nonce)) {
            own.insert(*id);
        } else {
            unknown.emplace(*id, *header);
        }
    }
    for (const std::uint64_t id : foreign_without_owner(unknown, own, manifest != nullptr)) foreign.push_back(id);
    for (const std::uint64_t id : foreign) {
        if (Status status = rename_aside(id); !status.ok()) return status;
    }
    report();
    return {};
}

Status ForeignSegments::rename_aside(std::uint64_t id) const {
    const std::string path = directory_ + "/" + segment_file_name(id);
    std::string aside = path + std::string(kForeignSuffix);
    for (int number = 2; ::access(aside.c_str(), F_OK) == 0; ++number) {
        aside = path + "." + std::to_string(number) + std::string(kForeignSuffix);
    }
    const int error = std::rename(path.c_str(), aside.c_str()) == 0 ? sync_directory(directory_) : errno;
    if (error == 0) return {};
    return {ErrorCode::storage_failed, path + " is a segment of another node and cannot be renamed (" +
                                           std::strerror(error) + "); move it out of the directory"};
}

void ForeignSegments::report() {
    for (const std::string& name : names_in(directory_)) {
        if (!name.ends_with(kForeignSuffix)) continue;
        health_.report(kForeignProblem, name,
                       "this file is a segment of another node; it was renamed and is not used. Move it out of " +
                           directory_ + " or delete it");
        reported_.push_back(name);
    }
}

bool ForeignSegments::forget_removed() {
    const auto removed = std::erase_if(reported_, [this](const std::string& name) {
        if (::access((directory_ + "/" + name).c_str(), F_OK) == 0) return false;
        health_.withdraw(kForeignProblem, name);
        return true;
    });
    return removed > 0;
}

}  // namespace sedge::node
