// The example in the README of commit 28110cf.
#include <sedge/sedge.h>

#include <iostream>

int main() {
    sedge::Producer producer({.nodes = {"127.0.0.1:7701"}});
    const auto delivery = producer.submit({.topic = "readings", .value = sedge::as_bytes("71.5")}).get();
    if (!delivery.status.ok()) std::cerr << delivery.status.message << '\n';

    sedge::Consumer consumer({.nodes = {"127.0.0.1:7701"}});
    if (!consumer.assign_topic("readings", sedge::StartAt::beginning()).ok()) return 1;
    for (const auto& record : consumer.poll(1'000))
        if (record.value) std::cout << sedge::as_text(*record.value) << '\n';
}
