#include "node/io/os/process.h"

#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

namespace sedge::node {

TEST_CASE("the process id is remembered, but not by a child", "[process]") {
    const auto is_known = [] { return ::getpid() == ::syscall(SYS_getpid) && ::getpid() == ::syscall(SYS_getpid); };
    CHECK(is_known());
    const pid_t child = ::fork();
    if (child == 0) ::_exit(is_known() ? 0 : 1);
    int status = -1;
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(WIFEXITED(status));
    CHECK(WEXITSTATUS(status) == 0);
}

}  // namespace sedge::node
