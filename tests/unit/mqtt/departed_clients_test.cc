#include "node/gateway/mqtt/store/departed_clients.h"

#include <catch2/catch.hpp>

namespace sedge::gateway::mqtt {

TEST_CASE("the user with the most departed clients loses its oldest") {
    DepartedClients departed;
    departed.add("valve", 1);
    for (const char* id : {"a", "b", "c", "a"}) departed.add(id, 2);
    CHECK(departed.size() == 4);
    CHECK(departed.oldest(2) == std::vector<std::string_view>{"b", "c"});
    departed.remove("b");
    departed.remove("c");
    CHECK(departed.oldest(2) == std::vector<std::string_view>{"valve"});
}

}  // namespace sedge::gateway::mqtt
