#include "node/core/log/topic/topic_register.h"

#include <catch2/catch.hpp>

using namespace sedge;
using namespace sedge::node;

namespace {

TopicRegister topic(std::uint8_t id, bool deleted = false) {
    TopicRegister value;
    value.deleted = deleted;
    value.topic.name = "t";
    value.topic.id.bytes[0] = id;
    return value;
}

}  // namespace

TEST_CASE("a topic is made where the name is free", "[topic_register]") {
    CHECK(make_topic(std::nullopt, std::nullopt, topic(1)) == topic(1));
    CHECK(make_topic(topic(1, true), topic(1, true), topic(2)) == topic(2));
    CHECK_FALSE(make_topic(topic(1), topic(1), topic(2)));
}

// An attempt that its proposer gave up was finished by others: the topic lived, was deleted, and so was the next one of that name.
TEST_CASE("a topic that others have deleted does not come back with a late attempt to make it", "[topic_register]") {
    CHECK_FALSE(make_topic(topic(1), std::nullopt, topic(1)));
    CHECK_FALSE(make_topic(topic(1, true), std::nullopt, topic(1)));
    CHECK_FALSE(make_topic(topic(2, true), std::nullopt, topic(1)));
    CHECK_FALSE(make_topic(topic(2, true), topic(3, true), topic(1)));
}
