#include "client/client_keys.h"

#include <catch2/catch.hpp>

#include "client/cli/security/new_key_files.h"
#include "client/sedge.h"
#include "tests/temporary_directory.h"
#include "tests/unit/client/fake_broker.h"

namespace sedge {
namespace {

void check_every_class_reports(const ConnectOptions& connect, ErrorCode code, const std::string& cause) {
    const auto check = [&](const Status& status) {
        CHECK(status.code == code);
        CHECK_THAT(status.message, Catch::Contains(cause));
    };
    const auto check_problem = [&](const Records& records) {
        REQUIRE(records.problems().size() == 1);
        CHECK(records.problems().front().stopped);
        check(records.problems().front().status);
    };
    // They are made together, so that their grace periods overlap.
    Admin admin(connect, test::kLongMs);
    Producer producer(connect);
    Consumer consumer(connect);
    GroupConsumer member(connect, "g", {"t"});

    check(admin.list_users().status());
    check(producer.submit({.topic = "t", .value = as_bytes("v")}).get().status);
    check(consumer.assign_topic("t", StartAt::beginning(), test::kLongMs));
    REQUIRE(consumer.assign({{"t", PartitionIndex{0}, StartAt::offset(Offset{0})}}).ok());
    check_problem(consumer.poll(test::kLongMs));
    check_problem(member.poll(test::kLongMs));
    check(member.trouble());
}

TEST_CASE("Unusable and refused keys reach the caller of every class", "[client_keys]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    const test::TemporaryDirectory directory;
    cli::NewKeyFiles files(directory.path());
    ConnectOptions connect{.nodes = {broker.address()},
                           .connect_timeout_ms = test::kLongMs,
                           .mesh_key = files.write("mesh")->public_file,
                           .identity = files.write("alice")->secret_file};

    check_every_class_reports(connect, ErrorCode::not_authorized, "the node has none");
    connect.identity += ".absent";
    check_every_class_reports(connect, ErrorCode::invalid_config, "cannot read the identity");
    CHECK(broker.produces() + broker.fetches() + broker.greetings() == 0);
}

}  // namespace
}  // namespace sedge
