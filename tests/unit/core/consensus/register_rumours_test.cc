// What a node believes of chosen values that others tell it, after a start.
#include <catch2/catch.hpp>

#include "node/core/consensus/registers.h"

using namespace sedge;
using namespace sedge::node;

namespace {

const RegisterKey kKey = "topic/t";

ChosenValue chosen(std::uint64_t counter, std::string_view value) {
    const ByteView bytes = as_bytes(value);
    return {Ballot{counter, AcceptorId{7}, 7}, RegisterValue(bytes.begin(), bytes.end())};
}

// A node of a mesh whose voters are others.
std::unique_ptr<Registers> start(const std::vector<JournalEntry>& stored) {
    auto registers = std::make_unique<Registers>(Registers::Options{NodeId{1}, 1, {}, 1000, 100'000}, 1);
    for (const JournalEntry& entry : stored) REQUIRE(registers->restore_entry(entry.type, entry.payload.view()));
    registers->start(0, false);
    return registers;
}

void tell(Registers& registers, const ChosenValue& value, const RegisterKey& key = kKey) {
    Buffer payload;
    encode_register_news({{key, value}}, payload);
    REQUIRE(registers.on_message(0, NodeId{2}, PeerKind::register_news, payload));
}

}  // namespace

TEST_CASE("who was cut off for long cannot tell a restarted node what was true before", "[register_rumours]") {
    auto registers = start({});
    tell(*registers, chosen(5, "deleted"));
    registers->remember(kKey);
    const auto stored = registers->take_output().entries;

    auto restarted = start(stored);
    tell(*restarted, chosen(3, "alive"));
    CHECK(restarted->known(kKey) == nullptr);
    CHECK(restarted->is_changing(kKey));  // it asks the voters
    tell(*restarted, chosen(6, "made again"));
    REQUIRE(restarted->known(kKey) != nullptr);
    CHECK(*restarted->known(kKey) == chosen(6, "made again"));
}

TEST_CASE("registers that were restored are counted like those that were heard of", "[register_rumours]") {
    const auto voters = [](std::uint64_t number, std::vector<AcceptorId> ids) {
        ChosenValue value{Ballot{number, AcceptorId{7}, 7}, {}};
        encode_voter_set({number, std::move(ids), {}}, value.value);
        return value;
    };
    constexpr std::uint64_t kMostBytes = 1'000;
    auto registers = start({});
    tell(*registers, voters(1, {AcceptorId{UINT64_MAX - 2}, AcceptorId{UINT64_MAX - 1}, AcceptorId{UINT64_MAX}}), std::string(kVotersKey));
    auto restarted = start(registers->take_output().entries);
    REQUIRE(restarted->voters().number == 1);
    tell(*restarted, voters(2, {AcceptorId{1}}), std::string(kVotersKey));
    CHECK(restarted->voters().number == 2);
    CHECK(!restarted->is_full(kMostBytes));
    tell(*restarted, chosen(1, std::string(kMostBytes, 'x')));
    CHECK(restarted->is_full(kMostBytes));
}
