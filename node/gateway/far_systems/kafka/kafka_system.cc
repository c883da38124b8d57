#include "node/gateway/far_systems/kafka/kafka_system.h"

#include <algorithm>

#include "node/gateway/far_systems/kafka/kafka_fetches.h"
#include "schema/remote/delivery_texts.h"

namespace sedge::gateway::link {
namespace {

// Stands for the cluster where a mesh's id would. A mesh's own Kafka port keeps its id, so the link can tell it.
std::string far_id_of(const std::string& cluster_id, const std::string& own_mesh) {
    std::string id = cluster_id == own_mesh ? own_mesh : ("kafka-" + cluster_id).substr(0, limits::kMaxMeshIdBytes);
    std::ranges::replace_if(id, [](char each) { return each <= ' ' || each > '~' || each == '/'; }, '_');
    return id;
}

}  // namespace

class KafkaSystem::Socket final : public Translator {
  public:
    Socket(KafkaSystem& system, const std::string& address)
        : context_(system.context_),
          client_(system.access_, std::string(split_remote(address).endpoint)),
          push_(system.context_, system.pushed_, client_, answers()) {}

    std::uint64_t bytes_moved() override { return client_.bytes_moved(); }
    std::optional<LinkStall> failure() override { return client_.failure(); }
    std::uint64_t throttled_until_ms() const override { return client_.throttled_until_ms(); }
    bool take_reopened_source() override { return client_.take_reopened_source(); }

  private:
    void on_request(const Request& request, Buffer body) override;
    void advance(Moment& moment) override {
        client_.poll(moment);
        if (client_.failure()) return;
        push_.poll(moment);
        fetches_.poll(moment);
    }

    const FarContext& context_;
    KafkaClient client_;
    KafkaPush push_;
    KafkaCatalogue catalogue_{client_, answers()};
    KafkaFetches fetches_{context_, client_, catalogue_, answers()};
};

void KafkaSystem::Socket::on_request(const Request& request, Buffer body) {
    const std::uint64_t id = request.correlation_id;
    if (const auto* produce = std::get_if<ProduceRequest>(&request.body))
        return push_.on_produce(id, *produce, std::move(body));
    if (const auto* history = std::get_if<OriginHistoryRequest>(&request.body)) return push_.on_history(id, *history);
    if (const auto* fetch = std::get_if<FetchManyRequest>(&request.body)) return fetches_.on_fetch(id, *fetch);
    if (const auto* metadata = std::get_if<MetadataRequest>(&request.body))
        return catalogue_.on_metadata(id, *metadata);
    if (const auto* list = std::get_if<ListOffsetsRequest>(&request.body)) return catalogue_.on_list_offsets(id, *list);
    if (const auto* describe = std::get_if<DescribeTopicRequest>(&request.body))
        return describe->operation == Operation::write ? push_.on_describe(id, describe->topic)
                                                       : catalogue_.on_describe(id, describe->topic);
    // The engine asks for the horizon of tombstones with this, which Kafka does not tell.
    if (std::holds_alternative<FetchRequest>(request.body)) return answers().respond(id, FetchResponse{});
    if (!std::holds_alternative<HelloRequest>(request.body))
        return answers().reject(id, {ErrorCode::bad_request, "Kafka has no such request"});
    client_.refresh(std::vector<std::string>(),
                    [this, id] { answers().greet(id, far_id_of(client_.cluster_id(), context_.own_mesh), "Kafka"); });
}

std::unique_ptr<FarSocket> KafkaSystem::dial(const std::string& address) {
    return std::make_unique<Socket>(*this, address);
}

void KafkaSystem::add_to(LinkStatus& status, std::uint64_t now_ms) const {
    if (context_.link.push.empty() || pushed_.has_transactions == true) status.delivery = "exactly once";
    if (pushed_.may_have_doubled) status.delivery = kDeliveryInDoubt;
    if (pushed_.has_transactions == false)
        status.delivery = std::string("at least once, because the far side has no transactions") +
                          (context_.link.pull.empty() ? "" : "; a pull exactly once");
    status.gaps = pushed_.losses.gaps();
    pushed_.add_to(status, now_ms);
}

}  // namespace sedge::gateway::link
