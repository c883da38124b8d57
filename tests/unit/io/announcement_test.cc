#include "node/io/net/announcement.h"

#include <catch2/catch.hpp>

namespace sedge::node {

TEST_CASE("an announcement holds only for its mesh, its secret and its sender's address") {
    const Announcement sent{NodeId{7}, "10.0.0.1", 7702};
    const AnnouncementKey key{"ab12", {1}};
    const Buffer bytes = encode_announcement(sent, key);
    CHECK(decode_announcement(bytes, sent.host, key) == sent);
    CHECK_FALSE(decode_announcement(bytes, "10.0.0.2", key));
    CHECK_FALSE(decode_announcement(bytes, sent.host, {"ab13", {1}}));
    CHECK_FALSE(decode_announcement(bytes, sent.host, {"ab12", {2}}));
    for (std::size_t at = 0; at < bytes.size(); ++at) {
        Buffer changed = bytes;
        changed[at] ^= std::byte{1};
        CHECK_FALSE(decode_announcement(changed, sent.host, key));
        CHECK_FALSE(decode_announcement(ByteView(bytes).first(at), sent.host, key));
    }
}

}  // namespace sedge::node
