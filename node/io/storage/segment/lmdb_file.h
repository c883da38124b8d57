// The LMDB environment of one segment file while it is written. One thread at a time. LMDB never syncs; the caller
// does.
//
// LMDB maps the file, and a damaged tree would crash the process. So only open a file that this process has created.
#pragma once

#include <lmdb.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "schema/bytes.h"
#include "schema/status.h"

namespace sedge::node {

// One process, one writer, no LMDB readers: no lock file.
// Never add MDB_NOMEMINIT: the unused parts of pages would carry heap memory, such as other clients' requests, into the
// file.
inline constexpr unsigned kLmdbFlags = MDB_NOSUBDIR | MDB_NOSYNC | MDB_NOLOCK | MDB_NOTLS | MDB_NORDAHEAD;

// append() and put() begin a transaction if none is open. After any error the transaction is rolled back.
class LmdbFile {
  public:
    // The file is empty or starts with empty_lmdb_pages(). It can grow to more than twice `expected_bytes`.
    static Result<std::unique_ptr<LmdbFile>> open(const std::string& path, std::uint64_t expected_bytes);
    ~LmdbFile();
    LmdbFile(const LmdbFile&) = delete;
    LmdbFile& operator=(const LmdbFile&) = delete;

    struct Value {
        MutableBytes bytes;          // uninitialised: the caller must fill all of them before the next call
        std::uint64_t position = 0;  // in the file
    };
    // Appends a value to the main database, under the key `sequence`, which must exceed all earlier ones. The value
    // lies on consecutive pages of its own, so it may be longer than `size_bytes`.
    Result<Value> append(std::uint64_t sequence, std::uint64_t size_bytes);
    // Appends and commits a value of `pages` pages, more than kHollowWrittenPages, but writes only that many of them,
    // as zeros. The others keep what the file held, for the caller to write. Returns the position of the first page.
    Result<std::uint64_t> append_hollow(std::uint64_t sequence, std::uint32_t pages);
    static constexpr std::uint32_t kHollowWrittenPages = 2;  // LMDB would keep the whole buffer of a single page

    // Creates a named database, which put() then fills in key order. No append() may follow.
    Status create_database(const char* name);
    Status put(ByteView key, ByteView value);

    Status commit();

    struct Place {
        std::uint64_t sequence = 0;  // the key of a value
        std::uint64_t offset = 0;    // within that value
    };
    // Where an LMDB reader finds the byte at this position of the file, which must lie within an appended value.
    Place place_of(std::uint64_t position) const;
    // The end of the last committed page.
    std::uint64_t end_of_pages() const;
    int descriptor() const;

  private:
    struct Appended {
        std::uint64_t position;
        std::uint64_t sequence;
    };

    explicit LmdbFile(MDB_env* env) : env_(env) {}
    int begin();
    std::vector<Appended>::const_iterator first_after(std::uint64_t position) const;
    Status check(const char* what, int code);

    MDB_env* env_;
    MDB_txn* txn_ = nullptr;
    MDB_dbi database_ = 0;
    std::vector<Appended> values_;  // sorted by position
};

// LMDB sorts keys by their bytes, so the integers in keys are big-endian.
template <class Unsigned>
void store_be(MutableBytes out, std::size_t at, Unsigned value) {
    for (std::size_t i = 0; i < sizeof value; ++i) {
        out[at + i] = static_cast<std::byte>(value >> (8 * (sizeof value - 1 - i)));
    }
}

// The page size that LMDB uses on this machine.
std::size_t lmdb_page_bytes();

}  // namespace sedge::node
