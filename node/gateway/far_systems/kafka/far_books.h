// Reads where a link stands at a Kafka cluster. Pure.
//
// Each source partition has a group there, whose offset holds its CursorBook. Kafka forgets the offsets of a group
// after a week without a commit, so the link's own copy counts where Kafka has none. That copy is void if the
// target is shorter than it has been, since a cluster without ids shows a new topic in no other way.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/gateway/far_systems/base/local_cursors.h"
#include "node/gateway/far_systems/kafka/kafka_catalogue.h"
#include "node/gateway/far_systems/kafka/kafka_client.h"
#include "node/gateway/far_systems/kafka/target_losses.h"

namespace sedge::gateway::link {

std::string far_group_of(const LinkDefinition& link, std::string_view mesh_id, std::uint64_t source);

struct BooksQuestion {
    std::uint64_t correlation_id = 0;
    std::string target;
    PartitionIndex partition{};
    std::vector<std::uint64_t> sources{};  // its own first
};

class FarBooks {
  public:
    // The source's own book comes first, then those of its ancestors. `was_forgotten`: only this mesh has the first.
    using Done = std::function<void(const Result<std::vector<CursorBook>>&, bool was_forgotten)>;

    FarBooks(const FarContext& context, KafkaClient& client, KafkaCatalogue& catalogue, LocalCursors& local,
             TargetLosses& losses)
        : context_(context), client_(client), catalogue_(catalogue), local_(local), losses_(losses) {}

    // Of the topic as the client knows it now.
    PlaceMarks place_of(const std::string& target) const;

    // Requires that the local books are read. `asks_kafka` also requires that earlier sessions are fenced.
    void read(const BooksQuestion& question, bool asks_kafka, Done done);

  private:
    struct Reading {
        BooksQuestion question;
        Done done;
        std::vector<CursorBook> books{};
        std::size_t unanswered = 0;
        Status error{};
        CursorBook local_book = CursorBook();
        bool asks_kafka = false, kafka_has_own = false;
        bool has_other_writer = false;  // the link has gone on under another client id, whose groups it cannot read
    };

    void on_topic(const std::shared_ptr<Reading>& reading, bool asks_kafka);
    void ask_kafka(const std::shared_ptr<Reading>& reading, std::size_t index, const std::string& group,
                   const PlaceMarks& place);

    void check_target(const std::shared_ptr<Reading>& reading);
    void finish(Reading& reading, bool has_lost_records);

    const FarContext& context_;
    KafkaClient& client_;
    KafkaCatalogue& catalogue_;
    LocalCursors& local_;
    TargetLosses& losses_;
};

}  // namespace sedge::gateway::link
