#include "tests/sim/mesh/user_clients.h"

#include "schema/z85.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

void UserAdmin::ask(std::uint64_t now_us) {
    if (winding_down) return again_in(now_us, 1'000'000);
    node_ = random_.index(world_.nodes);
    user_ = kUserNames.at(random_.index(kUserNames.size()));
    // The last user stays removed for long, so that the mesh forgets it while some node still has it.
    const bool is_guest = user_ == kUserNames.back();
    const node::UserRecord record = users_.chosen(user_);
    if (is_guest && !record.user && record.revision != 0 && !random_.one_in(12)) return again_in(now_us, 1'000);
    asked_at_ = users_.chosen_ballot(user_);
    const std::string key = to_z85(user_key(random_.below(kUserKeys)));
    const std::string_view pattern = random_.one_in(4) ? "*" : kUsersTopic;
    if (is_guest && record.user && random_.one_in(3)) return send(now_us, RemoveUserRequest{user_});
    if (record.user ? random_.one_in(10) : !random_.one_in(10)) return send(now_us, AddUserRequest{user_, key});
    switch (random_.below(10)) {
        case 0: return send(now_us, RemoveUserRequest{user_});
        case 1: return send(now_us, AlterUserRequest{user_, key});
        case 2: return send(now_us, AlterUserRequest{.user = user_, .quota = {.connections = random_.below(100)}});
        case 3:
        case 4: return send(now_us, RemovePermissionRequest{user_, Operation::read, ResourceKind::topic, pattern});
        default: return send(now_us, AddPermissionRequest{user_, Operation::read, ResourceKind::topic, pattern});
    }
}

void UserAdmin::on_response(std::uint64_t now_us, const Response& response) {
    again_in(now_us, random_.magnitude(1'000, 400'000));
    if (const auto* shown = std::get_if<UserResponse>(&response.body)) {
        users_.check_response(user_, asked_at_, shown->changed, shown->user);
        return world_.mark("changes of users acknowledged");
    }
    const auto* error = std::get_if<ErrorResponse>(&response.body);
    if (error == nullptr) {
        users_.check_response(user_, asked_at_, true, std::nullopt);
        return world_.mark("users removed");
    }
    const Status& status = error->status;
    if (status.code == ErrorCode::unknown_user) return users_.check_response(user_, asked_at_, false, std::nullopt);
    if (status.message.starts_with("this key belongs")) world_.mark("keys refused to a second user");
    if (!is_passing(status.code) && status.code != ErrorCode::user_exists) {
        violated("a change of a user fails: " + status.message);
    }
}

void UserFetcher::ask(std::uint64_t now_us) {
    again_in(now_us, random_.between(5'000, 80'000));
    const std::uint64_t credential = users_.draw_credential(random_);
    if (winding_down || credential == 0) return;
    Buffer header;
    encode_request(++last_id_, FetchRequest{kUsersTopic, {}, log_end_(), 1'000, 1'000, true}, header);
    world_.send(random_.index(world_.nodes), client_of_user(credential), std::move(header));
}

}  // namespace sedge::sim
