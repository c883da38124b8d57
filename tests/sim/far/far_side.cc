#include "tests/sim/far/far_side.h"

#include "node/gateway/kafka/codec/batches.h"
#include "schema/batch/batch_assembly.h"
#include "schema/batch/kafka_records.h"
#include "schema/topics/partitioner.h"
#include "tests/sim/far/kafka_model.h"
#include "tests/sim/far/mqtt_model.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// Its client writes in transactions, of which some are aborted.
class KafkaSide final : public FarSide {
  public:
    KafkaSide(Timeline& time, FarBug bug)
        : time_(time),
          terms_{!time.random.one_in(5), time.random.one_in(3), kRefusedValueBytes - 1'000},
          model_(time, bug, terms_),
          partitions_(static_cast<std::uint32_t>(time.random.between(1, 3))) {
        time.mark(terms_.has_transactions ? "Kafka with transactions" : "Kafka without transactions");
        model_.logs().add_topic(std::string(kPushedTopic), time.random.between(1, 4));
        model_.logs().add_topic(pulled_topic(), partitions_);
    }

    void accept(const std::shared_ptr<FarPeer>& peer) override { model_.accept(peer); }
    LinkDefinition link() override {
        return {.name = "far",
                .remotes = {"kafka://k1:9092", "kafka://k2:9092"},
                .push = {std::string(kPushedTopic)},
                .pull = {time_.random.one_in(2) ? "do*" : pulled_topic()},
                .compression = time_.random.one_in(2) ? "zstd" : "none"};
    }
    std::string pulled_topic() const override { return "down"; }
    bool pushes_once() const override { return terms_.has_transactions; }
    bool pulls_once() const override { return true; }

    void write(const std::string& key, const std::string& value) override {
        KafkaLogs& logs = model_.logs();
        const KafkaLogs::Place place{pulled_topic(), partition_of_key(as_bytes(key), partitions_).value};
        if (!session_ && logs.init(kClient, 3'600'000, session_.emplace()) != KafkaLogs::Error::none)
            return session_.reset();
        const bool is_transactional = logs.enlist(kClient, *session_, place) == KafkaLogs::Error::none;
        BatchHeader header;
        header.count = header.records = 1;
        header.has_kafka_records = true;
        if (is_transactional) {
            const auto [epoch, next] =
                logs.find(place)
                    ->sequences[header.producer_id = gateway::kafka::to_native_producer(session_->producer)];
            header.producer_epoch = static_cast<std::uint32_t>(session_->epoch);
            header.base_sequence = epoch == header.producer_epoch ? next : 0;
            header.is_transactional = true;
        }
        Buffer body;
        append_kafka_record({0, as_bytes(key), as_bytes(value), {}}, 0, 0, body);
        require(logs.append(kClient, place, header, body) == KafkaLogs::Error::none, "Kafka's client can write");
        if (is_transactional && time_.random.one_in(3)) (void)logs.end(kClient, *session_, !time_.random.one_in(3));
    }
    void disturb(FarNet& net) override {
        const std::string endpoint = model_.move_leaders();
        if (time_.random.one_in(2)) net.reset_connections(endpoint);
        for (KafkaLogs::Partition& partition : model_.logs().topics().at(pulled_topic())) {
            for (KafkaLogs::Batch& each : partition.batches)
                each.is_compacted_away |= each.outcome == KafkaLogs::Outcome::aborted && time_.random.one_in(3);
        }
    }
    void lose_state(FarNet& net) override {
        auto& topics = model_.logs().topics();
        net.reset_connections();
        if (time_.random.one_in(2)) {
            time_.note("Kafka's target is made anew, with the same id");
            time_.mark("targets made anew");
            for (KafkaLogs::Partition& each : topics.at(std::string(kPushedTopic))) each = {each.leader};
            return model_.logs().forget_offsets();
        }
        time_.note("Kafka's source is put back");
        time_.mark("sources put back");
        pulled_before_ = values_of(pulled_topic());
        for (KafkaLogs::Partition& each : topics.at(pulled_topic())) {
            each.batches.resize(time_.random.index(each.batches.size() + 1));
            while (!each.batches.empty() && each.batches.back().header.is_transactional &&
                   each.batches.back().header.marker == Marker::none)
                each.batches.pop_back();
            each.epoch = each.batches.empty() ? 0 : each.batches.back().header.epoch.value;
        }
    }
    void calm(FarNet& /*net*/) override {
        if (session_) (void)model_.logs().end(kClient, *session_, true);
    }
    void forget_link() override { model_.logs().forget_offsets(); }

    ValuesByKey pushed() override { return values_of(std::string(kPushedTopic)); }
    ValuesByKey to_pull() override {
        ValuesByKey all = pulled_before_;
        for (const auto& [key, values] : values_of(pulled_topic())) {
            for (const std::string& each : values) {
                if (std::ranges::count(all[key], each) == 0) all[key].push_back(each);
            }
        }
        return all;
    }

  private:
    static constexpr const char* kClient = "client";

    // What a reader of committed records gets in the end.
    ValuesByKey values_of(const std::string& topic) {
        ValuesByKey values;
        for (const KafkaLogs::Partition& partition : model_.logs().topics().at(topic)) {
            for (const KafkaLogs::Batch& each : partition.batches) {
                if (each.outcome != KafkaLogs::Outcome::committed || each.header.marker != Marker::none) continue;
                const Status status = for_each_record(
                    assemble_batch(each.header, {}, each.body), [&](Offset /*offset*/, const RecordView& record) {
                        require(topic != kPushedTopic || record.headers.back().name == kOriginHeader,
                                "a pushed record names its origin");
                        values[std::string(as_text(record.key.value_or(ByteView())))].emplace_back(
                            as_text(record.value.value_or(ByteView())));
                        return true;
                    });
                require(status.ok(), "Kafka's batches can be read");
            }
        }
        return values;
    }

    Timeline& time_;
    const KafkaModel::Terms terms_;
    KafkaModel model_;
    const std::uint32_t partitions_;
    std::optional<KafkaLogs::Session> session_;
    ValuesByKey pulled_before_;  // the source was put back
};

class MqttSide final : public FarSide {
  public:
    MqttSide(Timeline& time, FarBug bug)
        : terms_{!time.random.one_in(3),     static_cast<std::uint16_t>(time.random.magnitude(5, 500)),
                 kRefusedValueBytes - 1'000, time.random.one_in(2),
                 time.random.one_in(3),      time.random.one_in(4)},
          model_(time, bug, terms_),
          random_(time.random) {
        time.mark("MQTT brokers");
    }

    void accept(const std::shared_ptr<FarPeer>& peer) override { model_.accept(peer); }
    // Only version 5 can pull what it pushes without an echo.
    LinkDefinition link() override {
        return {.name = "far",
                .remotes = {"mqtt://m:1883"},
                .push = {std::string(kPushedTopic), pulled_topic()},
                .pull = {terms_.has_version_5 ? "#" : "d/#"},
                .as = "site/"};
    }
    std::string pulled_topic() const override { return "mqtt"; }
    bool pushes_once() const override { return false; }
    bool pulls_once() const override { return false; }

    void write(const std::string& key, const std::string& value) override {
        if (model_.publish({key, value, {}, random_.one_in(20)})) to_pull_[key].push_back(value);
    }
    void disturb(FarNet& net) override {
        model_.forbid_all(has_forbidden_ = random_.one_in(3));
        net.reset_connections();
    }
    void calm(FarNet& net) override {
        model_.forbid_all(false);
        if (std::exchange(has_forbidden_, false)) net.reset_connections();
    }
    void lose_state(FarNet& /*net*/) override { model_.forget_filters(); }
    bool is_subscribed() const override { return model_.has_filter(terms_.has_version_5 ? "#" : "d/#"); }

    bool has_dropped_filter() const override { return model_.has_filter(kDroppedFilter); }
    ValuesByKey pushed() override {
        ValuesByKey values;
        for (const auto& message : model_.received())
            values[message.topic.substr(message.topic.find('/') + 1)].push_back(message.payload);
        return values;
    }
    ValuesByKey to_pull() override { return to_pull_; }

  private:
    const MqttModel::Terms terms_;
    MqttModel model_;
    Random& random_;
    bool has_forbidden_ = false;
    ValuesByKey to_pull_;
};

}  // namespace

std::unique_ptr<FarSide> make_kafka_side(Timeline& time, FarBug bug) { return std::make_unique<KafkaSide>(time, bug); }
std::unique_ptr<FarSide> make_mqtt_side(Timeline& time, FarBug bug) { return std::make_unique<MqttSide>(time, bug); }

}  // namespace sedge::sim
