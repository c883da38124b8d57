// Users and permissions in a simulated mesh. UserLedger has the checks that run at every step.
#include <algorithm>

#include "node/core/access/user_forgetting.h"
#include "tests/sim/mesh/mesh_network.h"
#include "tests/sim/mesh/mesh_users.h"
#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/mesh/user_clients.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kRevokedWithinUs = 2'000'000;
// A node may carry out a request for this long after its client has given up on it.
constexpr std::uint64_t kAbandonedForUs = 9'000'000;

// Old gossip about forgotten users arrives with this message, and passes for values above the floor.
Buffer with_revived_users(const RegisterLedger& ledger, ByteView sent) {
    node::RegisterNews news = node::decode_register_news(sent).value_or(node::RegisterNews{});
    for (const std::string_view name : kUserNames) {
        const node::RegisterKey key = node::user_register(name);
        if (!ledger.is_void(key)) continue;
        const std::vector<node::RegisterValue> values = ledger.history(key);
        const auto old = std::find_if(values.rbegin(), values.rend(),
                                      [&](const auto& each) { return !node::held_claim_register(key, each).empty(); });
        if (old != values.rend())
            news.emplace_back(key, node::ChosenValue{{*ledger.users_floors().rbegin() + 1, {}, 0}, *old});
    }
    Buffer payload;
    node::encode_register_news(news, payload);
    return payload;
}

}  // namespace

void MeshUsers::make_user_clients() {
    world_.users = std::make_unique<UserLedger>(world_.ledger, world_.client_world.mark);
    for (const char* name : {"admin1", "admin2", "admin3"}) {
        world_.clients.push_back(
            std::make_unique<UserAdmin>(name, world_.random.fork(), world_.client_world, *world_.users));
    }
    const auto log_end = [this] {
        Offset end;
        for (const auto& each : world_.nodes) {
            if (!each->running()) continue;
            for (const auto& view : each->broker().partitions()) {
                if (view.topic == kUsersTopic && view.id.partition.value == 0) end = std::max(end, view.high_watermark);
            }
        }
        return end;
    };
    world_.clients.push_back(
        std::make_unique<UserFetcher>(world_.random.fork(), world_.client_world, *world_.users, log_end));
}

bool MeshUsers::knows_its_users(std::string& why) const {
    const auto stale =
        std::ranges::find_if(world_.nodes, [&](const auto& each) { return !world_.users->is_up_to_date(*each); });
    if (stale != world_.nodes.end()) why = (*stale)->name() + " goes by other users than the voters";
    return stale == world_.nodes.end();
}

// In the healed mesh, the removal of all users must reach every node in time.
void MeshWorld::check_revocation() {
    run_until(world_.clock.now_us() + kAbandonedForUs);
    world_.users->check_claims();
    if (!world_.ledger.users_floors().empty())
        world_.mark("rounds that forgot users", world_.ledger.users_floors().size());
    const auto exists = [this](std::string_view name) { return world_.users->chosen(name).user.has_value(); };
    if (std::ranges::none_of(kUserNames, exists)) return;
    for (const std::string_view name : kUserNames) {
        Buffer header;
        encode_request(1, RemoveUserRequest{name}, header);
        network_.send_to_node(world_.random.index(world_.nodes.size()), "last admin", std::move(header));
    }
    run_until(world_.clock.now_us() + kRevokedWithinUs);
    require(std::ranges::none_of(kUserNames, exists), "a healthy mesh does not remove a user");
    if (std::string why; !user_checks_.knows_its_users(why)) violated("2 s after a removal, " + why);
    world_.mark("revocations timed");
}

// --- Planted bugs ---

std::optional<Buffer> MeshUsers::payload_with_user_bug(const node::PeerEnvelope& envelope) const {
    Buffer payload;
    if (world_.options.bug == MeshBug::withhold_users && envelope.kind == node::PeerKind::register_news) {
        node::RegisterNews news = node::decode_register_news(envelope.payload).value_or(node::RegisterNews{});
        std::erase_if(news, [](const auto& each) { return node::user_of_register(each.first).has_value(); });
        node::encode_register_news(news, payload);
        return payload;
    }
    if (world_.options.bug == MeshBug::revive_users && envelope.kind == node::PeerKind::register_news) {
        return with_revived_users(world_.ledger, envelope.payload);
    }
    if (world_.options.bug != MeshBug::ignore_key_claims || envelope.kind != node::PeerKind::register_reply) {
        return std::nullopt;
    }
    auto answer = node::decode_acceptor_answer(envelope.payload);
    auto* promised = answer ? std::get_if<node::Promised>(&answer->reply) : nullptr;
    if (!answer || promised == nullptr || !node::decode_key_claim(promised->accepted_value)) return std::nullopt;
    promised->accepted_value.clear();
    node::encode_acceptor_answer(*answer, payload);
    return payload;
}

}  // namespace sedge::sim
