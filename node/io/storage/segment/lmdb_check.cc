#include "node/io/storage/segment/lmdb_check.h"

#include <lmdb.h>
#include <sys/mman.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

#include "node/io/os/scratch_file.h"
#include "node/io/storage/segment/segment_scan.h"
#include "node/io/storage/segment/segment_writer.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kSampleId = 1;
constexpr std::uint64_t kSampleNonce = 0x5ed6e;
constexpr std::uint64_t kSampleFileBytes = 512u << 10;
constexpr std::size_t kSamplePayloadBytes = 100'000;  // spans several pages, and is too large for an arena

Status unsuitable_lmdb(const std::string& finding) {
    return {ErrorCode::storage_failed,
            std::string("the installed LMDB library (") + mdb_version(nullptr, nullptr, nullptr) +
                ") cannot be used: " + finding +
                ". Records would be unreadable after a restart. Use a release of LMDB 0.9, such as Debian's liblmdb0. "
                "The data directory was not touched"};
}

// A library that wrote all pages of a hollow value would copy this process's heap into the segments.
Status check_hollow_value() {
    constexpr std::uint32_t kPages = 4;
    constexpr std::byte kUntouched{0xa5};
    ScratchFile scratch;
    const File& memory = scratch.file();
    auto lmdb = LmdbFile::open(scratch.path(), kSampleFileBytes);
    if (!lmdb.ok()) return lmdb.status();
    Buffer bytes(4 * kPages * lmdb_page_bytes(), kUntouched);
    if (const int error = memory.write_at((*lmdb)->end_of_pages(), bytes)) {
        return {ErrorCode::storage_failed, std::strerror(error)};
    }
    const auto first_page = (*lmdb)->append_hollow(1, kPages);
    if (!first_page.ok()) return first_page.status();
    bytes.resize((kPages - LmdbFile::kHollowWrittenPages) * lmdb_page_bytes());
    const bool is_read =
        memory.read_at(*first_page + LmdbFile::kHollowWrittenPages * lmdb_page_bytes(), bytes) == std::ssize(bytes);
    if (is_read && std::ranges::count(bytes, kUntouched) == std::ssize(bytes)) return {};
    return unsuitable_lmdb("a commit writes more pages than a value's header names");
}

}  // namespace

Result<LmdbSample> write_lmdb_sample() {
    ScratchFile scratch;
    LmdbSample sample{std::move(scratch.file()), 0, Buffer(kSamplePayloadBytes)};
    if (const int error = sample.file.is_open() ? sample.file.reserve(kSampleFileBytes) : errno) {
        return Status{ErrorCode::storage_failed, std::string("cannot make a temporary file: ") + std::strerror(error)};
    }
    const auto empty_pages = empty_lmdb_pages(kSampleFileBytes);
    if (!empty_pages.ok()) return empty_pages.status();
    if (const int error = sample.file.write_at(0, *empty_pages)) {
        return Status{ErrorCode::storage_failed, std::strerror(error)};
    }
    for (std::size_t i = 0; i < sample.payload.size(); ++i) sample.payload[i] = static_cast<std::byte>(i % 251);

    auto writer = SegmentWriter::open(scratch.path(), kSampleId, kSampleNonce, kSampleFileBytes, Blocks::reserved);
    if (!writer.ok()) return writer.status();
    JournalWrite write;
    write.entries.push_back({EntryType::batch, {}, {}, SharedBytes::copy_of(sample.payload)});
    SegmentWriter::Commit done;
    if (Status status = (*writer)->commit(1, 0, false, std::span(&write, 1), done); !status.ok()) return status;
    sample.entry_at = done.batches.front().entry_at;
    return sample;
}

Status verify_lmdb_sample(const LmdbSample& sample) {
    const std::uint64_t payload_at = sample.entry_at + kEntryHeaderBytes;
    Buffer stored(sample.payload.size());
    if (sample.file.read_at(payload_at, stored) < 0 || stored != sample.payload) {
        return unsuitable_lmdb("a committed value is not at the expected position of the file");
    }
    const ScanResult scan = scan_segment(sample.file, kSampleId, kSampleNonce);
    if (scan.values.size() != 1 || scan.values.front().position + kValueHeaderBytes != sample.entry_at) {
        return unsuitable_lmdb("recovery does not find a committed value");
    }
    if (lmdb_used_bytes(sample.file) < payload_at + stored.size()) {
        return unsuitable_lmdb("its meta pages have an unknown layout");
    }
    return {};
}

Status check_lmdb_layout() {
    const auto sample = write_lmdb_sample();
    if (!sample.ok()) {
        return {ErrorCode::storage_failed,
                "cannot test the LMDB library (it needs /proc or /tmp): " + sample.status().message};
    }
    if (Status status = verify_lmdb_sample(*sample); !status.ok()) return status;
    return check_hollow_value();
}

}  // namespace sedge::node
