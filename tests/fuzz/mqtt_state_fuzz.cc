// What the MQTT engine reads from its own topics and from the register of rules.
#include "node/core/topics/mqtt_rules.h"
#include "schema/mqtt/layout_record.h"
#include "schema/mqtt/packed_record.h"
#include "schema/mqtt/retained_record.h"
#include "schema/mqtt/stored_client.h"
#include "tests/fuzz/fuzz_input.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace sedge;
    const ByteView bytes = fuzz_bytes(data, size);
    if (const auto key = mqtt::decode_session_key(as_text(bytes))) {
        const std::string text = mqtt::encode_session_key(*key);
        fuzz_require(mqtt::decode_session_key(text).value_or(mqtt::SessionKey()).id == key->id, "a key survives");
    }
    if (const auto seam = mqtt::decode_seam(bytes))
        fuzz_require(mqtt::decode_seam(mqtt::encode_seam(*seam)) == seam, "a seam survives");
    if (const auto layout = mqtt::decode_layout(bytes))
        fuzz_require(mqtt::decode_layout(mqtt::encode_layout(*layout)) == layout, "a layout survives");
    if (const auto checkpoint = mqtt::decode_checkpoint(bytes))
        fuzz_require(mqtt::decode_checkpoint(mqtt::encode_checkpoint(*checkpoint)) == checkpoint,
                     "a checkpoint survives");
    const mqtt::RetainedPlace place = mqtt::decode_place(1, bytes);
    fuzz_require(mqtt::decode_place(1, mqtt::encode_place(1, place)) == place, "a place survives");
    if (const auto rules = node::decode_mqtt_rules(bytes))
        fuzz_require(node::decode_mqtt_rules(node::encode_mqtt_rules(*rules)) == rules, "rules survive");

    // The input as a state, and as the delta of a state.
    mqtt::StoredSession base;
    base.terms.is_connected = true;
    base.delivery.subscriptions["a/#"] = {};
    if (const auto event = mqtt::decode_visit_event(bytes))
        fuzz_require(mqtt::decode_visit_event(mqtt::encode_visit_event(*event)) == event, "a visit survives");
    for (const bool is_delta : {false, true}) {
        mqtt::SessionRows rows;
        rows.apply({"c/x", {1, 1}}, mqtt::encode_session("n", 1, {}, &base));
        rows.apply({"c/x", {1, 1}, is_delta}, bytes);
        const auto client = mqtt::find_client(rows, "x");
        if (!client) continue;
        (void)mqtt::unpack_record(client->session.terms.will);
        fuzz_require(mqtt::decode_session_state(mqtt::encode_session("n", 1, {}, &client->session)) == client->session,
                     "a state survives");
    }
    return 0;
}
