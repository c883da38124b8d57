#include "tests/sim/mesh/keys/mesh_key_clients.h"

#include <utility>

#include "schema/topics/partitioner.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

// Gets, puts and deletes as KeyValues does: each write has a producer epoch of its own, and is repeated until answered.
class KeyContender : public MeshClient {
  public:
    KeyContender(std::uint64_t number, Random random, ClientWorld& world, MeshTopic topic, KeyHistory& history,
                 MeshBug bug)
        : MeshClient("kv" + std::to_string(number), random, world),
          topic_(std::move(topic)),
          history_(history),
          bug_(bug),
          id_{1'000'000 + number} {}
    bool is_idle() const override { return label_.empty(); }

  private:
    void ask(std::uint64_t now_us) override {
        if (winding_down && is_idle()) {
            next_us_ = UINT64_MAX;
            return;
        }
        if (is_idle()) {
            key_ = kContestedKeys.at(random_.index(kContestedKeys.size()));
            called_us_ = now_us;
            if (random_.one_in(2)) return send(now_us, GetKeyRequest{topic_.name, as_bytes(key_)});
            begin_write();
        }
        send_write(now_us);
    }

    void begin_write() {
        label_ = name_ + ":" + std::to_string(++epoch_);
        const std::optional<Offset> known = known_[key_];
        condition_ = random_.one_in(8) ? KeyCondition{} : KeyCondition{known, !known};
        deletes_ = known && random_.one_in(3);
        has_open_attempt_ = false;
        history_.on_write_called(label_, condition_, called_us_);
    }

    void send_write(std::uint64_t now_us) {
        if (bug_ == MeshBug::retry_as_new_write) ++epoch_;
        BatchBuilder batch;
        batch.set_producer(id_, epoch_, 0);
        batch.add(1'000, as_bytes(key_), deletes_ ? std::nullopt : std::optional(as_bytes(label_)),
                  {{"label", as_bytes(label_)}});
        ProduceRequest request;
        request.topic = topic_.name;
        request.partition = partition_of_key(as_bytes(key_), topic_.partitions);
        if (bug_ != MeshBug::ignore_condition) request.condition = condition_;
        send(now_us, request, batch.finish());
    }

    void on_silence(std::uint64_t now_us) override {
        has_open_attempt_ = true;
        MeshClient::on_silence(now_us);
    }

    void on_response(std::uint64_t now_us, const Response& response) override {
        const KeyHistory::Span span{called_us_, now_us};
        if (const auto* found = std::get_if<GetKeyResponse>(&response.body)) {
            on_found(*found, span);
        } else if (const auto* stored = std::get_if<ProduceResponse>(&response.body)) {
            history_.on_stored(key_, std::exchange(label_, {}), stored->offset, span);
            known_[key_] = deletes_ ? std::nullopt : std::optional(stored->offset);
            world_.mark(stored->duplicate ? "conditional retries recognised" : "keys written");
        } else {
            on_error(std::get<ErrorResponse>(response.body), span);
        }
        if (random_.one_in(3)) node_ = random_.index(world_.nodes);
        again_in(now_us, random_.magnitude(500, 100'000));
    }

    void on_found(const GetKeyResponse& found, KeyHistory::Span span) {
        const bool has_value = found.record && found.record->value;
        if (bug_ == MeshBug::cache_gets && random_.one_in(50)) return history_.on_seen(key_, known_[key_], "", span);
        known_[key_] = has_value ? std::optional(found.record->offset) : std::nullopt;
        history_.on_seen(key_, known_[key_], has_value ? std::string(as_text(*found.record->value)) : "", span);
        world_.mark("keys looked up");
    }

    void on_error(const ErrorResponse& error, KeyHistory::Span span) {
        has_open_attempt_ = has_open_attempt_ || is_maybe_done(error.status.code);
        if (is_passing(error.status.code)) return;
        if (error.status.code != ErrorCode::condition_failed) violated(name_ + " is refused: " + error.status.message);
        if (condition_.holds_for(error.next_offset.transform([](Offset at) { return KeyVersion{at}; })))
            violated(label_ + " is refused although its condition holds");
        history_.on_seen(key_, known_[key_] = error.next_offset, "", span);
        if (!has_open_attempt_ || !condition_.if_absent) history_.on_refused_for_good(label_);
        label_.clear();
        world_.mark("conditions that failed");
    }

    const MeshTopic topic_;
    KeyHistory& history_;
    const MeshBug bug_;
    const ProducerId id_;
    std::uint32_t epoch_ = 0;
    std::map<std::string, std::optional<Offset>> known_;
    std::string key_, label_;  // no label: no write is under way
    std::uint64_t called_us_ = 0;
    KeyCondition condition_;
    bool deletes_ = false, has_open_attempt_ = false;
};

// Follows one key with a filtered fetch, and begins again now and then.
class KeyWatcher : public MeshClient {
  public:
    KeyWatcher(std::string key, Random random, ClientWorld& world, MeshTopic topic, KeyHistory& history)
        : MeshClient("watcher of " + key, random, world),
          key_(std::move(key)),
          topic_(std::move(topic)),
          history_(history) {}
    bool is_idle() const override { return true; }

  private:
    void ask(std::uint64_t now_us) override {
        if (random_.one_in(20)) position_ = {};
        FetchRequest request{topic_.name, partition_of_key(as_bytes(key_), topic_.partitions), position_};
        request.plain = true;
        request.isolation = Isolation::committed;
        request.filter.keys = {key_};
        send(now_us, request);
    }

    void on_response(std::uint64_t now_us, const Response& response) override {
        const auto* fetched = std::get_if<FetchResponse>(&response.body);
        if (fetched != nullptr && fetched->next_offset > position_) {
            std::vector<Offset> offsets;
            offsets.reserve(fetched->records.size());
            for (const PlainRecord& record : fetched->records) offsets.push_back(record.offset);
            history_.on_fetched(key_, position_, *fetched->next_offset, std::move(offsets));
            position_ = *fetched->next_offset;
            world_.mark("filtered fetches");
        }
        node_ = random_.index(world_.nodes);
        again_in(now_us, random_.magnitude(5'000, 300'000));
    }

    const std::string key_;
    const MeshTopic topic_;
    KeyHistory& history_;
    Offset position_;
};

}  // namespace

void add_key_clients(std::vector<std::unique_ptr<MeshClient>>& clients, Random& random, ClientWorld& world,
                     const MeshTopic& topic, KeyHistory& history, MeshBug bug) {
    for (std::uint64_t number = random.between(2, 4); number > 0; --number)
        clients.push_back(std::make_unique<KeyContender>(number, random.fork(), world, topic, history, bug));
    for (const char* key : kContestedKeys)
        clients.push_back(std::make_unique<KeyWatcher>(key, random.fork(), world, topic, history));
}

}  // namespace sedge::sim
