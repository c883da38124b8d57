// Reads partition 0 of a topic with the libsedge of commit 28110cf, until it has a number of records:
//   released_reader ADDRESS TOPIC COUNT [GROUP]
// Prints each record as "offset key value", and each problem as "# from to message".
#include <iostream>
#include <string>

#include "client/consumer.h"
#include "client/group_consumer.h"

template <class AnyConsumer>
int print_records(AnyConsumer& consumer, long count) {
    while (count > 0) {
        const auto records = consumer.poll(1'000);
        for (const auto& record : records) {
            std::cout << record.offset.value << ' ' << sedge::as_text(*record.key) << ' '
                      << (record.value ? sedge::as_text(*record.value) : "null") << '\n';
            --count;
        }
        for (const auto& problem : records.problems()) {
            std::cout << "# " << problem.from.value << ' ' << problem.to.value << ' ' << problem.status.message << '\n';
            if (problem.stopped) return 1;
        }
    }
    return 0;
}

int main(int argc, char** argv) {
    const sedge::ConnectOptions connect{.nodes = {argv[1]}};
    if (argc == 4) {
        sedge::Consumer consumer(connect, {});
        if (!consumer.assign_topic(argv[2], sedge::StartAt::beginning()).ok()) return 1;
        return print_records(consumer, std::stol(argv[3]));
    }
    sedge::GroupConsumer member(connect, argv[4], {argv[2]});
    return print_records(member, std::stol(argv[3])) == 0 && member.commit().ok() ? 0 : 1;
}
