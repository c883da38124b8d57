#include "node/io/storage/cut_off_store.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "tests/temporary_directory.h"

using namespace sedge;
using namespace sedge::node;
using sedge::test::TemporaryDirectory;

namespace {

std::string text_of(const std::filesystem::path& path) {
    std::ifstream file(path);
    std::stringstream text;
    text << file.rdbuf();
    return text.str();
}

std::vector<std::filesystem::path> files_in(const std::string& directory) {
    std::vector<std::filesystem::path> out;
    for (const auto& each : std::filesystem::directory_iterator(directory)) out.push_back(each.path());
    std::sort(out.begin(), out.end());
    return out;
}

void keep(CutOffStore& store, std::uint64_t from, std::size_t records, std::string_view value) {
    const KeepAside request{1, {{}, PartitionIndex{3}}, "t", Offset{from}, Offset{from + records}};
    CutOffStore::Cut cut = store.begin(request);
    RecordView record{1'700'000'000'000, as_bytes("k"), as_bytes(value), {{"unit", as_bytes("C")}}};
    for (std::size_t i = 0; i < records; ++i) cut.add(record, Offset{from + i});
    cut.finish();
}

}  // namespace

TEST_CASE("records that are cut off can be read by a person", "[cut_off_store]") {
    const TemporaryDirectory directory;
    CutOffStore store(directory.path() + "/cut-off", 1u << 20);
    keep(store, 20, 2, "21.5");
    keep(store, 30, 1, "\xff");
    const auto files = files_in(directory.path() + "/cut-off");
    REQUIRE(files.size() == 2);
    CHECK(files[0].filename().string().ends_with("_t_3_from_20.json"));
    CHECK(text_of(files[0]) ==
          R"({"topic":"t","partition":3,"offset":20,"timestamp_ms":1700000000000,"key":"k","value":"21.5","headers":{"unit":"C"}})"
          "\n"
          R"({"topic":"t","partition":3,"offset":21,"timestamp_ms":1700000000000,"key":"k","value":"21.5","headers":{"unit":"C"}})"
          "\n");
    CHECK(text_of(files[1]).find(R"("value_base64":"/w==")") != std::string::npos);
}

TEST_CASE("a truncated record keeps its repeated and its null headers", "[cut_off_store]") {
    const TemporaryDirectory directory;
    CutOffStore store(directory.path() + "/cut-off", 1u << 20);
    const KeepAside request{1, {}, "t", Offset{0}, Offset{1}};
    CutOffStore::Cut cut = store.begin(request);
    cut.add({0, {}, {}, {{"via", as_bytes("a")}, {"via", as_bytes("b")}, {"none", {}, true}}}, Offset{0});
    cut.finish();
    const std::string text = text_of(files_in(directory.path() + "/cut-off").at(0));
    CHECK(text.find(R"("headers":{"via":["a","b"],"none":null})") != std::string::npos);
}

TEST_CASE("the oldest cuts make room for the newest, within the budget", "[cut_off_store]") {
    const TemporaryDirectory directory;
    CutOffStore store(directory.path() + "/cut-off", 100'000);
    const std::string value(1'000, 'v');
    for (std::uint64_t from = 100; from < 110; ++from) keep(store, from, 40, value);
    std::uint64_t bytes = 0;
    const auto files = files_in(directory.path() + "/cut-off");
    for (const auto& each : files) bytes += std::filesystem::file_size(each);
    CHECK(bytes <= 100'000);
    CHECK(files.size() == 2);
    CHECK(files.back().filename().string().ends_with("_from_109.json"));
}

TEST_CASE("records that may be committed are kept whatever the budget", "[cut_off_store]") {
    const TemporaryDirectory directory;
    int told = 0;
    CutOffStore store(directory.path() + "/cut-off", 10'000, [&] { ++told; });
    const std::string value(1'000, 'v');
    const KeepAside request{1, {}, "t", Offset{0}, Offset{20}, true};
    CutOffStore::Cut cut = store.begin(request);
    for (std::uint64_t i = 0; i < 20; ++i) cut.add({0, std::nullopt, as_bytes(value), {}}, Offset{i});
    cut.finish();
    for (std::uint64_t from = 100; from < 110; ++from) keep(store, from, 5, value);
    const auto files = files_in(directory.path() + "/cut-off");
    const auto kept = std::find_if(files.begin(), files.end(), [](const auto& each) { return CutOffStore::may_hold_committed(each.string()); });
    REQUIRE(kept != files.end());
    CHECK(std::filesystem::file_size(*kept) > 20'000);
    CHECK(told == 1);
}
