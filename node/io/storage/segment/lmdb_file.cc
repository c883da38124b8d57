#include "node/io/storage/segment/lmdb_file.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cassert>
#include <cerrno>
#include <cstring>
#include <utility>

#include "node/io/os/file.h"
#include "node/io/storage/segment/segment_format.h"

namespace sedge::node {
namespace {

constexpr MDB_dbi kNamedDatabases = 3;
// The map takes only address space. It leaves room for the named databases, whose size is not known in advance.
constexpr std::uint64_t kMapMarginBytes = 64U << 20;
// LMDB's page header is a page number of the machine's word size, then 8 bytes. Each value begins with enough zeros for
// the caller's bytes to lie where they would on a 64-bit machine.
using PageNumber = std::size_t;
constexpr std::size_t kPaddingBytes = kLmdbPageHeaderBytes - (sizeof(PageNumber) + 8);

Status lmdb_error(const char* what, int code) {
    return {ErrorCode::storage_failed, std::string(what) + ": " + mdb_strerror(code)};
}

// LMDB only reads through the pointer.
MDB_val lmdb_view(ByteView bytes) { return {bytes.size(), const_cast<std::byte*>(bytes.data())}; }

}  // namespace

std::size_t lmdb_page_bytes() {
    constexpr long kMostPageBytes = 32 << 10;  // LMDB's own limit
    return static_cast<std::size_t>(std::min(::sysconf(_SC_PAGESIZE), kMostPageBytes));
}

Result<std::unique_ptr<LmdbFile>> LmdbFile::open(const std::string& path, std::uint64_t expected_bytes) {
    MDB_env* env = nullptr;
    int code = mdb_env_create(&env);
    if (code != 0) return lmdb_error("cannot open a segment", code);
    std::unique_ptr<LmdbFile> file(new LmdbFile(env));
    const std::uint64_t map_bytes = round_up(2 * expected_bytes + kMapMarginBytes, lmdb_page_bytes());
    code =
        std::in_range<std::size_t>(map_bytes) ? mdb_env_set_mapsize(env, static_cast<std::size_t>(map_bytes)) : ENOMEM;
    if (code == 0) code = mdb_env_set_maxdbs(env, kNamedDatabases);
    if (code == 0) code = mdb_env_open(env, path.c_str(), kLmdbFlags, 0640);
    if (code == 0) code = file->begin();
    if (code == 0) code = mdb_dbi_open(file->txn_, nullptr, 0, &file->database_);
    if (code == 0) code = mdb_txn_commit(std::exchange(file->txn_, nullptr));
    if (code != 0) return lmdb_error("cannot open a segment", code);
    return file;
}

LmdbFile::~LmdbFile() {
    if (txn_ != nullptr) mdb_txn_abort(txn_);
    mdb_env_close(env_);
}

int LmdbFile::begin() { return txn_ != nullptr ? 0 : mdb_txn_begin(env_, nullptr, 0, &txn_); }

Status LmdbFile::check(const char* what, int code) {
    if (code == 0) return {};
    if (txn_ != nullptr) mdb_txn_abort(std::exchange(txn_, nullptr));
    return lmdb_error(what, code);
}

Result<LmdbFile::Value> LmdbFile::append(std::uint64_t sequence, std::uint64_t size_bytes) {
    std::array<std::byte, sizeof sequence> key_bytes{};
    store_be(key_bytes, 0, sequence);
    MDB_val key = lmdb_view(key_bytes);
    // LMDB never stores a value of this size inside a tree page.
    const auto reserved = std::max(static_cast<std::size_t>(size_bytes), lmdb_page_bytes() - kLmdbPageHeaderBytes);
    MDB_val value{kPaddingBytes + reserved, nullptr};
    int code = begin();
    if (code == 0) code = mdb_put(txn_, database_, &key, &value, MDB_APPEND | MDB_RESERVE);
    if (code != 0) return check("cannot append a commit", code);

    // LMDB's page header starts with the page number. lmdb_check.h verifies this at start-up.
    auto* const bytes = std::fill_n(static_cast<std::byte*>(value.mv_data), kPaddingBytes, std::byte{0});
    PageNumber page_number = 0;
    std::memcpy(&page_number, bytes - kLmdbPageHeaderBytes, sizeof page_number);
    const std::uint64_t position = std::uint64_t{page_number} * lmdb_page_bytes() + kLmdbPageHeaderBytes;
    // A small value may reuse a freed tree page, so it is not always the last one in the file.
    values_.insert(first_after(position), {position, sequence});
    return Value{{bytes, reserved}, position};
}

// LMDB has no call for this. It allocates pages by the value's size, but a commit writes as many as the page header
// says. The header therefore understates them during the commit. lmdb_check.h verifies this at start-up.
Result<std::uint64_t> LmdbFile::append_hollow(std::uint64_t sequence, std::uint32_t pages) {
    assert(pages > kHollowWrittenPages);
    const std::uint64_t page_bytes = lmdb_page_bytes();
    const auto value = append(sequence, pages * page_bytes - kLmdbPageHeaderBytes);
    if (!value.ok()) return value.status();
    std::memset(value->bytes.data(), 0, kHollowWrittenPages * lmdb_page_bytes() - kLmdbPageHeaderBytes);
    // The count of pages is the header's last field.
    std::memcpy(value->bytes.data() - kPaddingBytes - sizeof pages, &kHollowWrittenPages, sizeof pages);
    if (Status status = commit(); !status.ok()) return status;
    const std::uint64_t count_at = value->position - kPaddingBytes - sizeof pages;
    if (const int error = write_all(descriptor(), count_at, std::as_bytes(std::span(&pages, 1)))) {
        return lmdb_error("cannot append a commit", error);
    }
    return value->position - kLmdbPageHeaderBytes;
}

Status LmdbFile::create_database(const char* name) {
    int code = begin();
    if (code == 0) code = mdb_dbi_open(txn_, name, MDB_CREATE, &database_);
    return check("cannot create a database", code);
}

Status LmdbFile::put(ByteView key, ByteView value) {
    MDB_val lmdb_key = lmdb_view(key);
    MDB_val lmdb_value = lmdb_view(value);
    int code = begin();
    if (code == 0) code = mdb_put(txn_, database_, &lmdb_key, &lmdb_value, MDB_APPEND);
    return check("cannot add to a database", code);
}

Status LmdbFile::commit() {
    return txn_ == nullptr ? Status{} : check("cannot commit", mdb_txn_commit(std::exchange(txn_, nullptr)));
}

std::vector<LmdbFile::Appended>::const_iterator LmdbFile::first_after(std::uint64_t position) const {
    return std::partition_point(values_.begin(), values_.end(),
                                [position](const Appended& value) { return value.position <= position; });
}

LmdbFile::Place LmdbFile::place_of(std::uint64_t position) const {
    const auto next = first_after(position);
    assert(next != values_.begin());
    const Appended& value = *std::prev(next);
    return {value.sequence, kPaddingBytes + position - value.position};
}

std::uint64_t LmdbFile::end_of_pages() const {
    MDB_envinfo info{};
    mdb_env_info(env_, &info);
    return (std::uint64_t{info.me_last_pgno} + 1) * lmdb_page_bytes();
}

int LmdbFile::descriptor() const {
    int descriptor = -1;
    mdb_env_get_fd(env_, &descriptor);
    return descriptor;
}

}  // namespace sedge::node
