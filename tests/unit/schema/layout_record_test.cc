#include "schema/mqtt/layout_record.h"

#include <catch2/catch.hpp>

namespace sedge::mqtt {
namespace {

Layout numbered_layout(std::uint64_t version, const std::string& topic) {
    Layout layout{version, 7};
    layout.rules = {{"plant/#", topic}};
    layout.writers["n1"] = {{"own/#", "own"}};
    layout.widths = {{topic, 12, 3}};
    return layout;
}

SessionKey key_under(std::string_view id, std::uint64_t position) { return {id, {position, 1}}; }

TEST_CASE("a layout reads as it was written, and a part of one does not read", "[layout_record]") {
    const Layout layout = numbered_layout(4, "readings");
    const Buffer value = encode_layout(layout);
    CHECK(decode_layout(value) == layout);
    for (std::size_t size = 0; size < value.size(); ++size) CHECK_FALSE(decode_layout(ByteView(value).first(size)));
}

TEST_CASE("of two layouts with one version the first holds, and the other's seams are void", "[layout_record]") {
    LayoutLog log;
    const Buffer seam = encode_seam({});
    CHECK(log.apply(key_under(kLayoutId, 10), encode_layout(numbered_layout(1, "first"))));
    CHECK(log.apply(key_under("w/*", 10), seam));
    CHECK_FALSE(log.apply(key_under(kLayoutId, 11), encode_layout(numbered_layout(1, "second"))));
    CHECK_FALSE(log.apply(key_under("w/*", 11), seam));
    CHECK(log.layout() == numbered_layout(1, "first"));
    CHECK(log.spent_keys().size() == 2);
}

TEST_CASE("a replaced layout is spent until its deletion is read", "[layout_record]") {
    LayoutLog log;
    log.apply(key_under(kLayoutId, 10), encode_layout(numbered_layout(1, "first")));
    log.apply(key_under(kLayoutId, 20), encode_layout(numbered_layout(2, "second")));
    CHECK(log.spent_keys() == std::vector{encode_session_key(key_under(kLayoutId, 10))});
    log.apply(key_under(kLayoutId, 10), std::nullopt);
    CHECK(log.spent_keys().empty());
    CHECK(log.layout().version == 2);
}

}  // namespace
}  // namespace sedge::mqtt
