// Real journals in a temporary directory. A kill is played by going on with a copy of the directory: what the process does to the original
// while it is taken apart happens to nobody's disk.
#pragma once

#include <catch2/catch.hpp>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>

#include "node/io/storage/segment/segment_writer.h"
#include "tests/contract/journal_contract.h"
#include "tests/temporary_directory.h"

namespace sedge::contract {

class JournalDirectory : public JournalWorld {
  public:
    explicit JournalDirectory(std::uint64_t segment_bytes = 1u << 20) : segment_bytes_(segment_bytes) {
        std::filesystem::create_directory(path());
    }

    std::string path() const { return root_.path() + "/" + std::to_string(life_); }
    std::uint64_t segment_bytes() const override { return segment_bytes_; }
    std::uint64_t page_bytes() const override { return node::lmdb_page_bytes(); }
    virtual node::JournalOptions options() {
        node::JournalOptions options;
        options.directory = path();
        options.segment_bytes = segment_bytes_;
        options.max_open_files = 2;
        options.wake = [this] {
            const std::lock_guard lock(mutex_);
            woken_ = true;
            wake_.notify_all();
        };
        options.fatal = [](const std::string& what) {
            std::fprintf(stderr, "fatal: %s\n", what.c_str());
            std::abort();
        };
        return options;
    }
    std::unique_ptr<node::Journal> open() override {
        auto opened = node::Journal::open(options());
        REQUIRE(opened.ok());
        return std::move(*opened);
    }
    void wait() override {
        std::unique_lock lock(mutex_);
        REQUIRE(wake_.wait_for(lock, std::chrono::seconds(60), [this] { return woken_; }));
        woken_ = false;
    }
    // A copy during which one commit at most was under way, and no segment took the place of others, is what a kill at that moment leaves.
    void kill(std::unique_ptr<node::Journal> journal) override {
        const std::string from = path();
        ++life_;
        const auto changes = [&] { return journal->statistics().commits + journal->statistics().cleaned_segments; };
        // A rewritten segment is renamed between two changes of the manifest.
        const auto manifest = [&] {
            std::ifstream file(from + "/manifest");
            return std::string(std::istreambuf_iterator<char>(file), {});
        };
        std::string listed;
        for (std::uint64_t before = UINT64_MAX; before != changes() || listed != manifest();) {
            before = changes();
            listed = manifest();
            std::filesystem::remove_all(path());
            copy_files(from, path());
        }
        journal.reset();
        std::filesystem::remove_all(from);
    }

    static void copy_files(const std::string& from, const std::string& to) {
        std::filesystem::create_directory(to);
        for (const auto& entry : std::filesystem::directory_iterator(from)) {
            const std::string name = entry.path().filename().string();
            // Prepared files are made anew; the background thread renames and fills them meanwhile. What is gone when its turn comes was
            // not listed any more.
            std::error_code gone;
            if (name.ends_with(".seg") || name == "manifest" || name == "mark") std::filesystem::copy(entry.path(), to + "/" + name, gone);
        }
    }

  private:
    const std::uint64_t segment_bytes_;
    const test::TemporaryDirectory root_;
    int life_ = 0;
    std::mutex mutex_;
    std::condition_variable wake_;
    bool woken_ = false;
};

}  // namespace sedge::contract
