#include "tests/sim/kafka/model_producer.h"

#include <algorithm>
#include <utility>

#include "node/gateway/kafka/codec/batches.h"
#include "node/gateway/kafka/codec/big_endian.h"
#include "schema/batch/crc32c.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

using kafka::ApiKey;
using kafka::KafkaError;
using kafka::KafkaFields;
using kafka::KafkaWriter;
using Route = KafkaCaller::Route;

Buffer transactional_kafka_batch(const std::string& value, std::int64_t producer, std::int64_t epoch,
                                 std::int64_t sequence) {
    constexpr std::size_t kCrcAt = 17, kAttributesAt = 21, kProducerAt = 43, kEpochAt = 51, kSequenceAt = 53;
    constexpr std::int64_t kTransactional = 0x10;
    BatchBuilder builder;
    builder.add(1, std::nullopt, as_bytes(value));
    const Buffer native = builder.finish();
    Buffer batch = kafka::to_kafka_batch(read_batch_header(native).value(), native, true).value().head;
    kafka::store_be(batch, kAttributesAt, 2, kTransactional);
    kafka::store_be(batch, kProducerAt, 8, producer);
    kafka::store_be(batch, kEpochAt, 2, epoch);
    kafka::store_be(batch, kSequenceAt, 4, sequence);
    kafka::store_be(batch, kCrcAt, 4, crc32c(ByteView(batch).subspan(kAttributesAt)));
    return batch;
}

}  // namespace

ModelProducer::ModelProducer(KafkaScene& scene, std::string name, std::string topic, bool raises_epoch)
    : scene_(scene), caller_(scene, std::move(name)), topic_(std::move(topic)), raises_epoch_(raises_epoch) {}

void ModelProducer::write_producer(KafkaWriter& out) const {
    out.number("producer", producer_);
    out.number("epoch", epoch_);
}

void ModelProducer::take_epoch(const KafkaFields& response) {
    producer_ = response.number("producer");
    epoch_ = response.number("epoch");
    sequences_.clear();
    uncertain_.clear();
}

void ModelProducer::init() {
    const auto write = [this](KafkaWriter& out) {
        out.text("transactional_id", caller_.name());
        out.number("timeout_ms", 600'000);
        write_producer(out);
    };
    caller_.call({Route::transaction, ApiKey::init_producer_id, 4, write, [this](KafkaError error, const auto& fields) {
                      require(error == KafkaError::none, "InitProducerId succeeds");
                      take_epoch(fields);
                      begin();
                  }});
}

void ModelProducer::begin() {
    has_stopped_ = scene_.is_ending;
    if (has_stopped_) return;
    Random& random = caller_.random();
    ++number_;
    steps_.clear();
    values_.clear();
    stored_at_.clear();
    offsets_.clear();
    const auto first = static_cast<std::int64_t>(random.below(kPartitions));
    for (std::int64_t partition = 0; partition < kPartitions; ++partition) {
        if (partition != first && random.one_in(2)) continue;
        if (!raises_epoch_) steps_.emplace_back([this, partition] { add_partition(partition); });
        if (!uncertain_.contains(partition)) steps_.emplace_back([this, partition] { produce(partition); });
    }
    if (!random.one_in(3)) {
        if (!raises_epoch_) steps_.emplace_back([this] { add_offsets(); });
        steps_.emplace_back([this, first] { commit_offset(first); });
    }
    next_step();
}

void ModelProducer::next_step() {
    if (steps_.empty()) return caller_.think([this] { end(!caller_.random().one_in(4)); });
    const Step step = std::move(steps_.front());
    steps_.pop_front();
    step();
}

// Only a purge gives the coordinator a reason to abort.
bool ModelProducer::check(KafkaError error, const char* request) {
    if (error == KafkaError::none) return true;
    const KafkaError aborted = raises_epoch_ ? KafkaError::transaction_abortable : KafkaError::invalid_producer_epoch;
    if (error != aborted || topic_ != "purged") {
        violated(std::string(request) + " of transaction " + std::to_string(number_) + " of " + caller_.name() +
                 " gets error " + std::to_string(static_cast<int>(error)));
    }
    scene_.world.time.mark("transactions aborted for a purge");
    end(false);
    return false;
}

void ModelProducer::add_partition(std::int64_t partition) {
    const auto write = [this, partition](KafkaWriter& out) {
        out.text("transactional_id", caller_.name());
        write_producer(out);
        write_partition(out, topic_, partition, nullptr);
    };
    caller_.call({Route::transaction, ApiKey::add_partitions_to_txn, 3, write, [this](KafkaError error, const auto&) {
                      if (check(error, "AddPartitionsToTxn")) next_step();
                  }});
}

void ModelProducer::produce(std::int64_t partition) {
    const std::string value = caller_.name() + " " + std::to_string(number_) + "/" + std::to_string(partition);
    const Buffer batch = transactional_kafka_batch(value, producer_, epoch_, sequences_[partition]++);
    const auto write = [this, partition, batch](KafkaWriter& out) {
        out.text("transactional_id", caller_.name());
        out.number("acks", -1);
        write_partition(out, topic_, partition, [&batch](KafkaWriter& item) { item.bytes("records", batch); });
    };
    const auto then = [this, partition, value](KafkaError error, const KafkaFields& response) {
        if (!check(error, "Produce")) return;
        values_.insert(value);
        stored_at_[partition] = response.items("topics").at(0).items("partitions").at(0).number("offset");
        next_step();
    };
    const auto give_up = [this, partition] {
        uncertain_.insert(partition);
        end(false);
    };
    caller_.call({Route::partition, ApiKey::produce, raises_epoch_ ? 12 : 9, write, then, give_up});
}

void ModelProducer::add_offsets() {
    const auto write = [this](KafkaWriter& out) {
        out.text("transactional_id", caller_.name());
        write_producer(out);
        out.text("group", caller_.name());
    };
    caller_.call({Route::transaction, ApiKey::add_offsets_to_txn, 3, write, [this](KafkaError error, const auto&) {
                      if (check(error, "AddOffsetsToTxn")) next_step();
                  }});
}

void ModelProducer::commit_offset(std::int64_t partition) {
    const auto write = [this, partition](KafkaWriter& out) {
        out.text("transactional_id", caller_.name());
        out.text("group", caller_.name());
        write_producer(out);
        write_partition(out, "t", partition, [this](KafkaWriter& item) { item.number("offset", number_); });
    };
    const auto then = [this, partition](KafkaError error, const KafkaFields&) {
        if (!check(error, "TxnOffsetCommit")) return;
        offsets_[partition] = number_;
        next_step();
    };
    caller_.call({Route::group, ApiKey::txn_offset_commit, raises_epoch_ ? 5 : 3, write, then, [this] { end(false); }});
}

bool ModelProducer::has_lost_records() const {
    for (std::size_t index = 0; index < scene_.world.site.size(); ++index) {
        const MeshNode& node = scene_.world.site.node(index);
        if (!node.running()) continue;
        for (const node::Broker::PartitionView& view : node.broker().partitions()) {
            const auto stored = stored_at_.find(view.id.partition.value);
            if (view.topic == topic_ && stored != stored_at_.end() && std::cmp_less(stored->second, view.start.value))
                return true;
        }
    }
    return false;
}

void ModelProducer::end(bool commits) {
    const auto write = [this, commits](KafkaWriter& out) {
        out.text("transactional_id", caller_.name());
        write_producer(out);
        out.number("commit", commits ? 1 : 0);
    };
    const auto then = [this, commits, is_torn = has_lost_records()](KafkaError error, const KafkaFields& response) {
        require(commits || error == KafkaError::none, "an abort succeeds");
        if (!check(error, "EndTxn")) return;
        if (raises_epoch_) take_epoch(response);
        scene_.world.time.mark(commits ? "commits" : "aborts");
        if (commits) {
            require(!is_torn, "no transaction commits after one of its records was dropped");
            committed_.merge(values_);
            for (const auto& [partition, offset] : offsets_) committed_offsets_[partition] = offset;
        }
        verify_offsets();
    };
    caller_.call({Route::transaction, ApiKey::end_txn, raises_epoch_ ? 5 : 3, write, then});
}

void ModelProducer::verify_offsets() {
    caller_.call(fetch_offsets(caller_.name(), [this](const auto& offsets) {
        if (offsets != committed_offsets_) {
            violated("after transaction " + std::to_string(number_) + " of " + caller_.name() +
                     ", its group lacks a committed offset or has an aborted one");
        }
        !uncertain_.empty() && caller_.random().one_in(8) ? init() : begin();
    }));
}

}  // namespace sedge::sim
