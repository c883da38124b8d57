#include "tests/sim/mesh/many/many_clients.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <string>
#include <utility>

#include "schema/record_batch.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kFirstBundledProducerId = 1'000;

class ClientBundle : public MeshClient {
  public:
    ClientBundle(std::string name, Random random, ClientWorld& world, MeshBug bug)
        : MeshClient(std::move(name), random, world), bug_(bug) {}

    template <class Client, class... Arguments>
    void add(const MeshTopic& topic, std::uint32_t partition, Arguments... arguments) {
        members_.push_back(std::make_unique<Client>(name_ + "." + topic.name + std::to_string(partition),
                                                    random_.fork(), inner_, topic, partition, arguments...));
    }
    bool is_idle() const override {
        for (const auto& member : members_) member->winding_down = winding_down;
        return std::ranges::all_of(members_, [](const auto& member) { return member->is_idle(); });
    }

  protected:
    struct Part {
        MeshClient* member = nullptr;
        Buffer message;
        Request request{};  // its views point into `message`
    };

    // Lets the members that are due make their requests.
    void collect(std::uint64_t now_us) {
        parts_.clear();
        MeshClient* asking = nullptr;
        inner_ = world_;
        inner_.send = [&](std::size_t, const std::string&, Buffer message) {
            Part& part = parts_.emplace_back(Part{asking, std::move(message)});
            part.request = std::get<Request>(decode_request(part.message));
        };
        for (const auto& member : members_) {
            asking = member.get();
            asking->winding_down = winding_down;
            if (!random_.one_in(5)) asking->on_time(now_us);
        }
        inner_.send = nullptr;
    }
    void answer(std::uint64_t now_us, const Part& part, const ResponseBody& response, ByteView body = {}) {
        Buffer header;
        encode_response(part.request.correlation_id, response, header);
        part.member->on_answer(now_us, header, body);
    }
    // False if the whole request has failed.
    bool check_whole(std::uint64_t now_us, const Response& response) {
        again_in(now_us, random_.magnitude(1'000, 100'000));
        if (random_.one_in(4)) node_ = random_.index(world_.nodes);
        const auto* failure = std::get_if<ErrorResponse>(&response.body);
        if (failure != nullptr && !is_passing(failure->status.code))
            violated(name_ + " is refused: " + failure->status.message);
        return failure == nullptr;
    }

    const MeshBug bug_;
    std::deque<Part> parts_;

  private:
    ClientWorld inner_;
    std::vector<std::unique_ptr<MeshClient>> members_;
};

class ManyProducer final : public ClientBundle {
  public:
    using ClientBundle::ClientBundle;

  private:
    void ask(std::uint64_t now_us) override {
        collect(now_us);
        if (parts_.empty()) return again_in(now_us, 50'000);
        ProduceManyRequest request;
        Buffer batches;
        for (const Part& part : parts_) {
            const auto& produce = std::get<ProduceRequest>(part.request.body);
            const ByteView batch = ByteView(part.message).subspan(part.request.header_bytes);
            request.partitions.push_back({produce.topic, produce.partition.value_or(PartitionIndex{}),
                                          static_cast<std::uint32_t>(batch.size())});
            request.acks = bug_ == MeshBug::parts_lose_acks ? Acks::leader : produce.acks;
            batches.insert(batches.end(), batch.begin(), batch.end());
        }
        send(now_us, request, batches);
    }

    void on_response(std::uint64_t now_us, const Response& response) override {
        if (!check_whole(now_us, response)) return;
        std::vector<ProducedPart> results = std::get<ProduceManyResponse>(response.body).partitions;
        require(results.size() == parts_.size(), "a response to produce_many has another number of parts");
        const auto is_stored = [](const ProducedPart& part) { return part.error == ErrorCode::ok; };
        if (bug_ == MeshBug::parts_in_arrival_order)
            std::stable_partition(results.begin(), results.end(), std::not_fn(is_stored));
        if (std::ranges::any_of(results, is_stored) && !std::ranges::all_of(results, is_stored))
            world_.mark("requests stored in part");
        for (std::size_t i = 0; i < results.size(); ++i) {
            const ProducedPart& result = results[i];
            if (is_stored(result))
                answer(now_us, parts_[i], ProduceResponse{{}, result.offset, result.copies, 1, result.duplicate});
            else
                answer(now_us, parts_[i], ErrorResponse{{result.error, result.message}, {}, {}, {}});
        }
    }
};

class ManyConsumer final : public ClientBundle {
  public:
    using ClientBundle::ClientBundle;

  private:
    void ask(std::uint64_t now_us) override {
        collect(now_us);
        FetchManyRequest request;
        for (const Part& part : parts_) {
            const auto& fetch = std::get<FetchRequest>(part.request.body);
            request.partitions.push_back({fetch.topic, fetch.partition, fetch.offset,
                                          static_cast<std::uint32_t>(random_.magnitude(1, 100'000))});
        }
        request.max_bytes = max_bytes_ = static_cast<std::uint32_t>(random_.magnitude(1, 100'000));
        request.max_wait_ms = static_cast<std::uint32_t>(random_.below(200));
        request.any_replica = random_.one_in(3);
        send(now_us, request);
    }

    void on_response(std::uint64_t now_us, const Response& response) override {
        if (!check_whole(now_us, response)) return;
        const auto& results = std::get<FetchManyResponse>(response.body).partitions;
        require(results.size() == parts_.size(), "a response to fetch_many has another number of parts");
        if (body_.size() > max_bytes_) {
            const auto first = read_batch_header(body_);
            require(first.ok() && first->size_bytes == body_.size(),
                    "fetch_many exceeds its bytes by more than a batch");
            world_.mark("first batches above the budget");
        }
        if (std::ranges::count_if(results, [](const FetchedPart& part) { return part.size != 0; }) > 1)
            world_.mark("several partitions in one fetch");
        ByteView rest = body_;
        for (std::size_t i = 0; i < results.size(); ++i) {
            const FetchedPart& result = results[i];
            require(result.size <= rest.size(), "the parts of a fetch_many are larger than its body");
            if (result.error == ErrorCode::ok) {
                const FetchResponse fetched{result.start, result.end, result.high_watermark, {}, result.topic_id};
                answer(now_us, parts_[i], fetched, rest.first(result.size));
            } else {
                require(result.size == 0, "a part of a fetch_many has an error and records");
                answer(now_us, parts_[i], ErrorResponse{{result.error, result.message}, result.next_offset, {}, {}});
            }
            rest = rest.subspan(result.size);
        }
        require(rest.empty(), "the body of a fetch_many is larger than its parts");
    }

    std::uint32_t max_bytes_ = 0;
};

}  // namespace

void add_many_clients(std::vector<std::unique_ptr<MeshClient>>& clients, Random& random, ClientWorld& world,
                      const std::vector<MeshTopic>& topics, MeshBug bug) {
    std::uint64_t producer_id = kFirstBundledProducerId;
    for (const bool acks_all : {true, false}) {
        auto producer = std::make_unique<ManyProducer>(acks_all ? "P" : "Q", random.fork(), world, bug);
        auto consumer = std::make_unique<ManyConsumer>(acks_all ? "C" : "D", random.fork(), world, bug);
        for (const MeshTopic& topic : topics) {
            for (std::uint32_t partition = 0; partition < topic.partitions; ++partition) {
                producer->add<MeshProducer>(topic, partition, acks_all, ++producer_id);
                consumer->add<MeshConsumer>(topic, partition);
            }
        }
        clients.push_back(std::move(producer));
        clients.push_back(std::move(consumer));
    }
}

}  // namespace sedge::sim
