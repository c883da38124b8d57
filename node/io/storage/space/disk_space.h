// The space that the data directory may take: what its file system has, and at most the operator's budget.
//
// Invariant: a file grows only under a Claim, so the directory stays within the budget at every moment. The files
// themselves are measured for each decision; no count is kept that could drift from them.
//
// Copies of a DiskSpace share their state. Any thread; all methods but used_bytes() and is_over() may read the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

namespace sedge::node {

class DiskSpace {
    struct State;

  public:
    // Ordered by how much of the headroom a file may take.
    enum class Use : std::uint8_t {
        segment,   // none
        cut_off,   // half
        cleaning,  // all, because the copy frees more than it takes
    };

    // The right of one file to grow, until the claim is destroyed.
    class Claim {
      public:
        Claim() = default;  // covers any size
        Claim(Claim&&) noexcept = default;
        Claim& operator=(Claim&& other) noexcept;
        ~Claim();
        // True if the file may now have this size.
        [[nodiscard]] bool cover(std::uint64_t file_bytes);

      private:
        friend class DiskSpace;
        std::shared_ptr<State> state_;
        std::string path_;
        Use use_ = Use::segment;
        std::uint64_t covered_bytes_ = 0;
    };

    // Has no budget and measures nothing.
    DiskSpace();
    // `budget_bytes`: 0 for none. `headroom_bytes` of it are kept for cleaning.
    DiskSpace(std::string directory, std::uint64_t budget_bytes, std::uint64_t headroom_bytes);

    Claim claim(std::string path, Use use) const;
    bool has_budget() const;
    // What the budget leaves; negative if the directory takes more. INT64_MAX without a budget.
    std::int64_t left_bytes(Use use) const;

    // Call it at startup. A directory that is larger than any run with this budget leaves it counts as over the
    // budget, until it has shrunk. Meanwhile the budget does not limit cleaning.
    void check_if_over() const;
    bool is_over() const;

    void measure() const;
    // As last measured.
    std::uint64_t used_bytes() const;

  private:
    std::shared_ptr<State> state_;
};

}  // namespace sedge::node
