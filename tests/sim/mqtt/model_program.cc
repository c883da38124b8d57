#include "tests/sim/mqtt/model_program.h"

#include "schema/mqtt/retained_record.h"
#include "schema/msgpack.h"

namespace sedge::sim {

ProduceRequest retained_record(std::string_view topic, std::string_view name, std::string_view value) {
    static const Buffer kHeaders = [] {
        Buffer headers;
        MsgpackWriter writer(headers);
        writer.map(1);
        writer.str(mqtt::kRetainHeader);
        writer.str("1");
        return headers;
    }();
    ProduceRequest request;
    request.topic = topic;
    request.key = as_bytes(name);
    request.value = as_bytes(value);
    request.headers = kHeaders;
    return request;
}

ModelProgram::ModelProgram(MqttWorld& world, std::string topic)
    : world_(world), topic_(std::move(topic)), random_(world.time.random.fork()) {
    on_time();
}

// Most names are written in one burst only, so that no later write hides a wrong result.
void ModelProgram::on_time() {
    world_.time.later(random_.between(300'000, 3'000'000), [this] { on_time(); });
    const std::string name = "w/shared/" + std::to_string(random_.below(12));
    for (std::size_t node = 0; node < world_.site.size(); ++node) {
        world_.time.later(random_.magnitude(1, 300'000), [this, node, name] {
            if (!is_paused_ && world_.host(node) != nullptr) write(node, name);
        });
    }
}

void ModelProgram::write(std::size_t node, const std::string& name) {
    const std::string value = random_.one_in(5) ? "" : std::to_string(++count_);
    if (random_.one_in(2)) {
        const auto socket = world_.host(node)->dial(mq::Version::v5);
        socket->send(mq::Connect{});
        socket->send(mq::Publish{name, as_bytes(value), mq::QoS::at_least_once, true, false, 1});
        world_.around.unconfirmed_retained.emplace(name, value);
        return socket->close();
    }
    ProduceRequest request = retained_record(topic_, name, value);
    request.timestamp_ms = random_.below(2 * world_.time.clock.wall_ms());
    Buffer header;
    encode_request(1, request, header);
    world_.site.send(node, world_.site.node(node).nonce(), "program", std::move(header), {});
    world_.time.mark("retained records of programs");
}

}  // namespace sedge::sim
