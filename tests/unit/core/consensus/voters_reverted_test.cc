// A change of the voters whose new majority is lost for good is taken back by whoever is left.
#include "node/core/consensus/registers.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

ClusterInfoResponse info_of(MeshShell& mesh, std::size_t node) {
    const auto answer = mesh.ask(node, ClusterInfoRequest{});
    return body_of<ClusterInfoResponse>(answer);
}

}  // namespace

TEST_CASE("a pending change of the voters goes back when the new ones are gone for good", "[voters_reverted]") {
    MeshShell mesh(3);
    REQUIRE(mesh.until([&] { return !info_of(mesh, 0).next_voters.empty(); }));
    mesh.kill(1);
    mesh.kill(2);
    REQUIRE(info_of(mesh, 0).next_voters.size() == 3);
    CHECK(MeshShell::error(mesh.ask(0, create_request("t"))) == ErrorCode::unconfirmed);  // nothing can be agreed
    CHECK(mesh.until([&] { return info_of(mesh, 0).next_voters.empty(); }, 60'000));
    CHECK(info_of(mesh, 0).voters == 1);
    CHECK(MeshShell::error(mesh.ask(0, create_request("t"))) == ErrorCode::ok);

    mesh.start(1);
    mesh.start(2);
    CHECK(mesh.until([&] { return info_of(mesh, 2).voters == 3 && info_of(mesh, 2).next_voters.empty(); }, 60'000));
    CHECK(MeshShell::error(mesh.ask(2, create_request("u"))) == ErrorCode::ok);
}

namespace {

// The only old voter, which talks to nobody but itself.
class LoneVoter {
  public:
    void start(bool founds) {
        registers = std::make_unique<Registers>(Registers::Options{NodeId{1}, ++starts_, {}, 1000, 100}, starts_);
        for (const JournalEntry& entry : disk_) REQUIRE(registers->restore_entry(entry.type, entry.payload.view()));
        registers->start(now_ms_, founds);
        registers->on_members({});
    }
    // Until it ends or `forgets_answer_to` was accepted and is on the disk: then the answer is lost with the process.
    void run(std::uint64_t forgets_answer_to = 0) {
        for (int i = 0; i < 200; ++i) {
            registers->on_tick(now_ms_ += 10);
            while (registers->has_output()) {
                (void)registers->take_news();
                Registers::Output output = registers->take_output();
                std::move(output.entries.begin(), output.entries.end(), std::back_inserter(disk_));
                if (forgets_answer_to != 0 && newest_accepted() == forgets_answer_to) return;
                output.messages.insert(output.messages.end(), output.messages_when_durable.begin(), output.messages_when_durable.end());
                for (const auto& each : output.messages) REQUIRE(registers->on_message(now_ms_, NodeId{1}, each.kind, each.payload));
            }
        }
    }
    std::unique_ptr<Registers> registers;

    void want(std::vector<AcceptorId> voters) { registers->want_voters(now_ms_, std::move(voters)); }
    void revert() { registers->revert_voters(now_ms_); }

  private:
    std::uint64_t newest_accepted() const {
        std::uint64_t number = 0;
        for (const JournalEntry& entry : disk_)
            if (const auto record = entry.type == EntryType::acceptor_record ? decode_acceptor_record(entry.payload.view()) : std::nullopt)
                if (const auto set = decode_voter_set(record->value)) number = set->number;
        return number;
    }
    std::vector<JournalEntry> disk_;
    std::uint64_t starts_ = 0, now_ms_ = 1'000;
};

}  // namespace

// sedge-mesh-sim seed 21741
TEST_CASE("the way back is found again when whoever chose it was gone before it told anybody", "[voters_reverted]") {
    LoneVoter voter;
    voter.start(true);
    voter.run();
    voter.want({AcceptorId{10}, AcceptorId{20}, AcceptorId{30}});
    voter.run();
    REQUIRE(voter.registers->voters().changing());
    voter.revert();
    voter.run(3);
    voter.start(false);
    REQUIRE(voter.registers->voters().changing());
    voter.revert();
    voter.run();
    CHECK(voter.registers->voters() == VoterSet{3, {voter.registers->acceptor_id()}, {}});
}
