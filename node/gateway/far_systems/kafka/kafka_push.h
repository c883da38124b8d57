// Writes a link's pieces to a Kafka cluster, in rounds. Pure.
//
// With transactions a round is one: it holds the records and each source's CursorBook, so they count together or not at
// all. Nothing is retried within a session. After any failure the next session fences this one, and the engine goes on
// from the books that it then reads.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/gateway/far_systems/base/piece_queue.h"
#include "node/gateway/far_systems/kafka/far_books.h"
#include "node/gateway/far_systems/kafka/kafka_producer.h"

namespace sedge::gateway::link {

struct KafkaPushMemory : PushMemory {
    using PushMemory::PushMemory;

    TargetLosses losses;
    std::optional<bool> has_transactions;
    std::map<std::string, std::size_t> max_plain_bytes;  // by target, once it has refused a larger batch
    std::uint64_t timeout_factor = 1;                    // rises while transactions take too long for the line
    // A runner that was fenced signs on again only after a pause, or two clones would fence each other for ever.
    std::uint64_t fenced_pause_ms = 0, sign_on_ms = 0;
    // Sources whose last commit this runner knows; and those whose last commit neither it nor Kafka knows.
    std::set<std::uint64_t> settled, in_doubt;
    bool may_have_doubled = false;  // a source in doubt has been sent on
};

class KafkaPush {
  public:
    KafkaPush(const FarContext& context, KafkaPushMemory& memory, KafkaClient& client, Answers& answers)
        : context_(context),
          memory_(memory),
          client_(client),
          answers_(answers),
          queue_(context, memory, answers),
          books_(context, client, catalogue_, memory.cursors, memory.losses) {}

    void on_describe(std::uint64_t correlation_id, std::string_view target);
    void on_history(std::uint64_t correlation_id, const OriginHistoryRequest& request) {
        questions_.push_back({correlation_id, std::string(request.topic), request.partition, request.sources});
    }
    void on_produce(std::uint64_t correlation_id, const ProduceRequest& request, Buffer batch);
    void poll(Moment& moment);

  private:
    struct Round {
        std::uint64_t begun_ms = 0;
        std::set<FarPartition> partitions{};
        std::set<std::uint64_t> sources{};
        std::deque<KafkaParcel> parcels{};
        std::size_t steps = 0;  // of the present stage that are not done
    };
    using Stage = void (KafkaPush::*)();

    void open_session();
    void answer_questions();
    void answer(const BooksQuestion& question, const std::vector<CursorBook>& books, bool was_forgotten);
    // `culprit` gets the error, and all other pieces are tried again. Without one, all get it.
    void end_session(const Status& error, const std::string& culprit = {});
    std::uint64_t timeout_ms() const;

    void begin_round();
    void send_round();
    void commit_round();
    void complete_round();
    // Counts a step of the round. Its handler runs `next` after the last one.
    KafkaProducer::Done step(Stage next, std::string culprit = {});
    void on_stored(const KafkaProducer::Shipment& shipment, std::int64_t offset);
    void on_refused(const KafkaProducer::Shipment& shipment, const Status& cause,
                    const std::vector<std::int64_t>& faulty);

    const FarContext& context_;
    KafkaPushMemory& memory_;
    KafkaClient& client_;
    Answers& answers_;
    PieceQueue queue_;
    KafkaCatalogue catalogue_{client_, answers_};
    FarBooks books_;
    std::vector<BooksQuestion> questions_;
    // Two readings of one source would both meet a loss, and the second would take it for a new one.
    std::set<std::uint64_t> being_read_;
    std::unique_ptr<KafkaProducer> producer_;
    std::uint64_t session_ = 0, session_timeout_ms_ = 0;
    bool is_open_ = false, must_abort_ = false;
    std::deque<KafkaParcel> waiting_;
    std::unique_ptr<Round> round_;
};

}  // namespace sedge::gateway::link
