#include "client/net/address_book.h"

#include <catch2/catch.hpp>

#include "schema/limits.h"

namespace sedge {

TEST_CASE("the given addresses are tried one after the other, then again after a pause", "[address_book]") {
    AddressBook book({"a", "b", "a"}, 20, 80);
    CHECK(book.next(1'000)->address == "a");
    book.on_failure(1'000, "a");
    CHECK(book.next(1'001)->address == "b");
    book.on_failure(1'001, "b");
    CHECK(book.next(1'002)->address == "a");
    CHECK(book.next(1'002)->at_ms == 1'020);
    std::uint64_t now = 1'020;
    for (const std::uint64_t pause : {40u, 80u, 80u}) {
        book.on_failure(now, "a");
        CHECK(book.try_at_ms("a") == now + pause);
        now += pause;
    }
    book.on_answer("a");
    CHECK(book.try_at_ms("a") == 0);
    book.on_failure(now, "a");
    CHECK(book.try_at_ms("a") == now + 20);
    CHECK_FALSE(AddressBook({}, 20, 80).next(0));
}

TEST_CASE("a name is looked up in both families of addresses, until one leads somewhere", "[address_book]") {
    AddressBook book({"localhost:1", "[::1]:1"}, 20, 80);
    CHECK(book.is_tried_with_ipv6("localhost:1"));
    book.on_failure(1'000, "localhost:1");
    CHECK_FALSE(book.is_tried_with_ipv6("localhost:1"));
    book.on_failure(2'000, "localhost:1");
    CHECK(book.is_tried_with_ipv6("localhost:1"));
    book.on_failure(3'000, "localhost:1");
    book.on_answer("localhost:1");
    book.on_failure(4'000, "localhost:1");  // it will come back
    CHECK_FALSE(book.is_tried_with_ipv6("localhost:1"));
    CHECK(book.is_tried_with_ipv6("[::1]:1"));
}

TEST_CASE("what the mesh told of is tried when the given ones fail, the living first", "[address_book]") {
    AddressBook book({"a"}, 20, 80);
    book.learn("dead", true);
    book.learn("alive", false);
    CHECK(book.next(1'000)->address == "a");
    book.on_failure(1'000, "a");
    CHECK(book.next(1'001)->address == "alive");
    book.on_failure(1'001, "alive");
    CHECK(book.next(1'002)->address == "dead");
    book.on_failure(1'002, "dead");
    CHECK(book.next(1'003)->address == "a");
    // An address of another network is not in the way for long.
    CHECK(book.try_at_ms("alive") > book.try_at_ms("a"));
    // Who is known to be down gives way, though it was given.
    book.learn("a", true);
    book.on_answer("alive");
    CHECK(book.next(2'000)->address == "alive");
}

TEST_CASE("as many addresses are kept as a mesh has nodes; given ones always", "[address_book]") {
    AddressBook book({"a"}, 20, 80);
    book.on_failure(0, "a");
    for (std::size_t i = 0; i < 2 * limits::kMaxNodes; ++i) book.learn(std::to_string(i), false);
    CHECK(book.next(1)->address == std::to_string(limits::kMaxNodes));
    CHECK(book.next(1'000)->address == "a");
}


TEST_CASE("addresses that say nothing for longer than any pause do not keep others from being tried", "[address_book]") {
    AddressBook book({"a:1", "b:1", "c:1"}, 20, 1'000);
    std::uint64_t now_ms = 1'000;
    std::vector<std::string> tried;
    for (int i = 0; i < 6; ++i) {
        const auto next = book.next(now_ms);
        tried.push_back(next->address);
        now_ms = std::max(now_ms, next->at_ms) + 2'000;
        book.on_failure(now_ms, next->address);
    }
    CHECK(tried == std::vector<std::string>{"a:1", "b:1", "c:1", "a:1", "b:1", "c:1"});
}

}  // namespace sedge
