#include "tests/sim/invitations/invitations_run.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "node/core/consensus/register_codec.h"
#include "node/core/invitations/invitation_register.h"
#include "node/core/peer/peer_envelope.h"
#include "schema/z85.h"
#include "tests/sim/link/linked_sites.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kEnrolFaultsForUs = 5'000'000, kEnrolCalmUs = 15'000'000, kEnrolTimeoutUs = 1'500'000;
constexpr std::size_t kInvitees = 7, kInviteeNames = 5;
constexpr PublicKey kInvitationKey{0x77};

void plant_in_promise(InvitationBug bug, Buffer& frame) {
    auto envelope = node::decode_peer_envelope(frame);
    if (!envelope || envelope->kind != node::PeerKind::register_reply) return;
    auto answer = node::decode_acceptor_answer(envelope->payload);
    auto* promised = answer ? std::get_if<node::Promised>(&answer->reply) : nullptr;
    auto list = promised != nullptr ? node::decode_invitations(promised->accepted_value) : std::nullopt;
    if (!answer || !list || list->empty()) return;
    if (bug == InvitationBug::forget_uses) list->front().info.used = 0;
    if (bug == InvitationBug::forget_enrolled) list->front().settled.clear();
    promised->accepted_value = node::encode_invitations(*list);
    Buffer payload, changed;
    node::encode_acceptor_answer(*answer, payload);
    envelope->payload = payload;
    node::encode_peer_envelope(*envelope, changed);
    frame = std::move(changed);
}

class InvitationsRun {
  public:
    InvitationsRun(Timeline& time, InvitationBug bug)
        : time_(time),
          random_(time.random),
          world_(time, kShortLinkTuning),
          hub_(world_.add("centre", 3, nullptr, Site::Keys::yes)) {
        if (bug != InvitationBug::none) hub_.tamper_with_peers([bug](Buffer& frame) { plant_in_promise(bug, frame); });
    }

    void run();

  private:
    struct Invitee {
        std::string name;
        PublicKey key{};
        bool has_asked = false;
        bool is_too_late = false;  // it first asked after the deletion was acknowledged
        bool was_user = false;     // a node has said so
        bool may_be_removed = false, is_removed = false;
    };

    void dial_later(Invitee& invitee);
    void dial(Invitee& invitee);
    void note_user(Invitee& invitee);
    void disturb();
    void remove(Invitee& invitee);
    void check_users();

    Timeline& time_;
    Random& random_;
    LinkedSites world_;
    Site& hub_;
    std::array<Invitee, kInvitees> invitees_;
    std::uint32_t uses_ = 0, users_made_ = 0;
    bool may_be_deleted_ = false, is_deleted_ = false;
};

void InvitationsRun::run() {
    uses_ = static_cast<std::uint32_t>(random_.between(1, kInviteeNames + 1));
    const std::string key = to_z85(kInvitationKey);
    const Permission own_topics{Operation::manage, ResourceKind::topic, "{user}.*"};
    world_.ask(hub_, CreateInvitationRequest{"fleet", key, uses_, 86'400'000, {own_topics}});
    for (std::size_t i = 0; i < invitees_.size(); ++i) {
        invitees_.at(i) = {"site" + std::to_string(random_.below(kInviteeNames)), {static_cast<std::uint8_t>(i + 1)}};
        time_.later(random_.one_in(2) ? 0 : random_.below(kEnrolFaultsForUs), [this, i] { dial(invitees_.at(i)); });
    }
    for (const std::uint64_t end_us = time_.clock.now_us() + kEnrolFaultsForUs; time_.clock.now_us() < end_us;
         disturb())
        world_.pass(random_.magnitude(1'000, 700'000));
    time_.note("the faults end");
    hub_.heal();
    world_.pass(kEnrolCalmUs);
    check_users();
}

// --- The sites ---

void InvitationsRun::dial_later(Invitee& invitee) {
    time_.later(random_.magnitude(20'000, 1'500'000), [this, &invitee] { dial(invitee); });
}

// As a link does: with its own key, and with the invitation's if the node does not know that.
void InvitationsRun::dial(Invitee& invitee) {
    const std::size_t node = random_.index(hub_.size());
    // A handshake waits while the node may not know its users.
    if (!hub_.node(node).running() || !hub_.node(node).broker().knows_users(time_.clock.now()))
        return dial_later(invitee);
    const node::Broker& broker = hub_.node(node).broker();
    const auto guest = broker.authenticate(kInvitationKey);
    if (broker.authenticate(invitee.key)) note_user(invitee);
    if (broker.authenticate(invitee.key) || !guest) return dial_later(invitee);
    if (!std::exchange(invitee.has_asked, true)) invitee.is_too_late = is_deleted_;
    time_.note(invitee.name + " enrols at n" + std::to_string(node + 1) + " with key " +
               std::to_string(invitee.key[0]));
    const std::string key = to_z85(invitee.key);
    const RequestBody request = EnrolRequest{invitee.name, key};
    const auto on_response = [this, &invitee, kind = request.index()](const Buffer& header, const Buffer& /*body*/) {
        const auto response = decode_response(header, kind);
        if (!response.ok()) return;
        const auto* error = std::get_if<ErrorResponse>(&response->body);
        time_.note(invitee.name + " hears: " + (error != nullptr ? error->status.message : "ok"));
        if (error == nullptr) return note_user(invitee);
        if (error->status.code == ErrorCode::user_exists) time_.mark("taken names");
    };
    const std::string connection = hub_.connect(node, on_response, client_with_invitation(guest->credential));
    Buffer header;
    encode_request(1, request, header);
    hub_.send(node, hub_.node(node).nonce(), connection, std::move(header), {});
    time_.later(random_.magnitude(100'000, kEnrolTimeoutUs), [this, &invitee, connection] {
        hub_.disconnect(connection);
        dial_later(invitee);
    });
}

void InvitationsRun::note_user(Invitee& invitee) {
    if (std::exchange(invitee.was_user, true)) return;
    time_.note(invitee.name + " is a user with key " + std::to_string(invitee.key[0]));
    time_.mark("enrolments");
    require(invitee.has_asked, "a node admits a site that has not enrolled");
    require(!invitee.is_too_late, "a deleted invitation makes a user");
    require(++users_made_ <= uses_, "an invitation makes more users than it has uses");
}

// --- Faults, and the admin ---

void InvitationsRun::disturb() {
    const std::size_t node = random_.index(hub_.size());
    const std::uint64_t duration_us = random_.magnitude(100'000, 2'000'000);
    switch (random_.below(6)) {
        case 0: hub_.end(node, random_.one_in(2)); return hub_.restart_later(node);
        case 1: return hub_.isolate(node, duration_us);
        case 2: return hub_.lose_messages(random_.between(10, 200), duration_us);
        case 3: return hub_.node(node).pause(time_.clock.now_us() + duration_us);
        case 4: return remove(invitees_.at(random_.index(invitees_.size())));
        default:
            if (!random_.one_in(12)) return;
            may_be_deleted_ = true;
            world_.call(hub_, DeleteInvitationRequest{"fleet"}, [this](const ResponseBody* response) {
                if (std::get_if<InvitationsResponse>(response) == nullptr) return;
                time_.mark("deleted invitations");
                is_deleted_ = true;
            });
    }
}

// Only a name that one site wants, so that it is clear whom the removal meets.
void InvitationsRun::remove(Invitee& invitee) {
    if (!invitee.was_user || std::ranges::count(invitees_, invitee.name, &Invitee::name) != 1) return;
    invitee.may_be_removed = true;
    time_.note("the admin removes " + invitee.name);
    world_.call(hub_, RemoveUserRequest{invitee.name}, [this, &invitee](const ResponseBody* response) {
        if (std::get_if<RemoveUserResponse>(response) == nullptr) return;
        time_.note(invitee.name + " is removed");
        time_.mark("removed users");
        invitee.is_removed = true;
    });
}

// --- The calm ---

void InvitationsRun::check_users() {
    const std::vector<UserInfo> users = std::get<ListUsersResponse>(world_.ask(hub_, ListUsersRequest{})).users;
    const auto is_listed = [&](const Invitee& invitee) {
        const auto user = std::ranges::find(users, invitee.name, &UserInfo::name);
        return user != users.end() && user->public_key == to_z85(invitee.key);
    };
    for (Invitee& each : invitees_) {
        if (is_listed(each)) note_user(each);
        for (std::size_t node = 0; node < hub_.size(); ++node)
            require(hub_.node(node).broker().authenticate(each.key).has_value() == is_listed(each),
                    "the nodes disagree about a site's key");
    }
    for (const Invitee& each : invitees_) {
        const auto user = std::ranges::find(users, each.name, &UserInfo::name);
        const bool is_user = is_listed(each);
        if (is_user && each.is_removed) violated(each.name + " was removed, and has come back");
        if (!is_user && each.was_user && !each.may_be_removed) violated(each.name + " has enrolled, and is no user");
        const std::vector<Permission> own_topics{{Operation::manage, ResourceKind::topic, each.name + ".*"}};
        if (is_user && user->permissions != own_topics) violated(each.name + " has other permissions than invited");
        const bool could_enrol = user == users.end() && !each.was_user && users_made_ < uses_ && !may_be_deleted_;
        if (could_enrol) violated(each.name + " cannot enrol, although the invitation has a use left");
    }
    if (users_made_ == uses_) time_.mark("used-up invitations");
}

}  // namespace

std::span<const InvitationBugName> invitation_bugs() {
    static constexpr std::array<InvitationBugName, 2> kAll = {
        {{InvitationBug::forget_uses, "forget_uses"}, {InvitationBug::forget_enrolled, "forget_enrolled"}}};
    return kAll;
}

MeshResult run_invitations(std::uint64_t seed, InvitationBug bug, bool is_verbose) {
    return run_on_timeline(seed, is_verbose, [bug](Timeline& time) { InvitationsRun(time, bug).run(); });
}

std::span<const std::string_view> invitation_marks() {
    static constexpr auto kAll = std::to_array<std::string_view>(
        {"enrolments", "taken names", "removed users", "deleted invitations", "used-up invitations", "power cuts"});
    return kAll;
}

}  // namespace sedge::sim
