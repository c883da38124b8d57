// A mesh whose nodes have keys. Requests come from the admin unless a test names another principal.
#pragma once

#include "node/core/access/user_directory.h"
#include "schema/z85.h"
#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {

inline constexpr PublicKey kTestAdminKey{0xAD}, kTestMeshKey{0x3E};
inline constexpr Principal kAdminPrincipal{Principal::Kind::admin};

// The key that add_user() gives to the user of this name.
inline PublicKey key_of(std::string_view user) {
    PublicKey key{1};
    std::ranges::copy(user.substr(0, key.size() - 1), key.begin() + 1);
    return key;
}

inline std::string message_of(const TestAnswer& answer) { return body_of<ErrorResponse>(answer).status.message; }

class SecuredMesh : public MeshShell {
  public:
    // Starts the first `running` of `count` nodes.
    explicit SecuredMesh(std::size_t count, std::size_t running = SIZE_MAX) : MeshShell(count, 0), count_(count) {
        security = {.has_keys = true, .admin_keys = {kTestAdminKey}, .mesh_keys = {kTestMeshKey}};
        principal = kAdminPrincipal;
        running = std::min(running, count);
        for (std::size_t i = 0; i < running; ++i) start(i);
        if (running > 0) wait_for_voters(static_cast<std::uint32_t>(running - (1 - running % 2)));
    }

    void wait_for_voters(std::uint32_t voters) {
        REQUIRE(until([&] {
            const TestAnswer answer = ask(0, ClusterInfoRequest{});
            const auto& info = body_of<ClusterInfoResponse>(answer);
            return info.voters == voters && info.next_voters.empty();
        }));
    }

    std::uint64_t send_as(const Principal& sender, std::size_t at, const RequestBody& request) {
        const Principal before = std::exchange(principal, sender);
        const std::uint64_t id = send(at, request);
        principal = before;
        return id;
    }
    TestAnswer await(std::uint64_t id, std::uint64_t limit_ms = 20'000) {
        std::optional<TestAnswer> answer;
        until([&] { return answer || (answer = take(id)); }, limit_ms);
        REQUIRE(answer);
        return std::move(answer).value_or(TestAnswer{});
    }
    // Repeats the request while a leader or the coordinator is not ready.
    TestAnswer ask_as(const Principal& sender, std::size_t at, const RequestBody& request) {
        TestAnswer answer = await(send_as(sender, at, request));
        for (int tries = 0; tries < 200 && error(answer) == ErrorCode::not_leader; ++tries) {
            pass(50);
            answer = await(send_as(sender, at, request));
        }
        return answer;
    }
    void administer(const RequestBody& request, std::size_t at = 0) {
        REQUIRE(to_string(error(ask_as(kAdminPrincipal, at, request))) == "ok");
    }

    // Returns once every running node that is not partitioned from node 0 knows the user.
    Principal add_user(std::string_view name, const std::vector<Permission>& permissions = {}) {
        const std::string key = to_z85(key_of(name));
        administer(AddUserRequest{name, key});
        for (const Permission& each : permissions) {
            administer(AddPermissionRequest{name, each.operation, each.resource, each.pattern});
        }
        const Principal user = broker(0).authenticate(key_of(name)).value_or(Principal{});
        REQUIRE(user.kind == Principal::Kind::user);
        pass(5);
        return user;
    }
    std::vector<UserInfo> users_at(std::size_t at) {
        return body_of<ListUsersResponse>(ask_as(kAdminPrincipal, at, ListUsersRequest{})).users;
    }
    std::size_t nodes_that_accept(const Principal& user) {
        std::size_t accepting = 0;
        for (std::size_t i = 0; i < count_; ++i) accepting += runs(i) && broker(i).users().is_valid(user) ? 1U : 0U;
        return accepting;
    }
    void isolate(std::size_t at) {
        for (std::size_t other = 0; other < count_; ++other) cut.insert({{at, other}, {other, at}});
    }
    void restart(std::size_t at) {
        kill(at);
        start(at);
    }
    double metric(std::size_t at, std::string_view name) {
        for (const Metric& each : broker(at).metrics()) {
            if (each.name == name) return each.value;
        }
        return -1;
    }
    // The log lines of one event, as "key=value key=value".
    std::vector<std::string> log_lines(std::size_t at, std::string_view event) {
        std::vector<std::string> lines;
        for (const Remark& remark : node(at).remarks) {
            if (remark.event != event) continue;
            CHECK(remark.client.value_or(ConnectionId{}).id == "c");
            std::string& line = lines.emplace_back();
            for (const auto& [key, value] : remark.fields) {
                line.append(line.empty() ? "" : " ").append(key).append("=").append(value);
            }
        }
        return lines;
    }

  private:
    std::size_t count_;
};

}  // namespace sedge::node
