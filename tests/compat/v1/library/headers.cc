// The examples in the headers of commit 28110cf as one program, with each way to name a header that the release had.
#include <client/admin.h>
#include <sedge.h>
#include <sedge/client/producer.h>
#include <sedge/sedge.h>

#include <cstdlib>
#include <iostream>

#include "client/serializer_json.h"
#include "client/serializer_msgpack.h"
#include "schema/status.h"

struct Reading {
    int celsius = 0;
    MSGPACK_DEFINE(celsius);
};

namespace {

[[noreturn]] void complain(const std::string& message) {
    std::cerr << message << '\n';
    std::exit(1);
}

void create_topic() {
    sedge::Admin admin({.nodes = {"127.0.0.1:7701"}});
    const auto topic = admin.create_topic({.name = "readings", .partitions = 4});
    if (!topic.ok()) complain(topic.status().message);
    std::cout << "created " << topic->name << " with " << topic->partitions.size() << " partitions\n";
}

void produce() {
    sedge::Producer producer({.nodes = {"127.0.0.1:7701"}}, {});
    const auto check = [](const sedge::Delivery& delivery) {
        if (!delivery.status.ok()) complain(delivery.status.message);
    };
    const auto accepted =
        producer.send({.topic = "readings", .key = sedge::as_bytes("pump-7"), .value = sedge::as_bytes("21.5")}, check);
    if (!accepted.ok()) complain(accepted.message);
    sedge::TypedProducer<std::string, Reading> typed(producer);
    if (const auto sent = typed.send("readings", "pump-7", Reading{22}, check); !sent.ok()) complain(sent.message);
    producer.flush(10'000);
}

template <class AnyConsumer>
void print_both_records(const char* name, AnyConsumer& consumer) {
    for (int seen = 0; seen < 2;) {
        const auto records = consumer.poll(1'000);
        for (const auto& record : records) {
            std::cout << name << ' ' << sedge::as_text(*record.key) << ' ';
            if (++seen == 1)
                std::cout << *sedge::value_of<double>(record, sedge::JsonDeserializer<double>{}) << '\n';
            else
                std::cout << sedge::value_of<Reading>(record)->celsius << '\n';
        }
        for (const auto& problem : records.problems()) complain(problem.status.message);
    }
}

}  // namespace

int main() {
    create_topic();
    produce();

    sedge::Consumer consumer({.nodes = {"127.0.0.1:7701"}}, {});
    if (const auto found = consumer.assign_topic("readings", sedge::StartAt::beginning()); !found.ok())
        complain(found.message);
    print_both_records("consumer", consumer);

    sedge::GroupConsumer member({.nodes = {"127.0.0.1:7701"}}, "alarms", {"readings"});
    print_both_records("group", member);
    if (const sedge::Status committed = member.commit(); !committed.ok()) complain(committed.message);
}
