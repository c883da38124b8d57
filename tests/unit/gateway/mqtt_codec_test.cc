#include <algorithm>
#include <catch2/catch.hpp>
#include <random>
#include <string>
#include <vector>

#include "node/gateway/mqtt/codec/packet_decoder.h"
#include "node/gateway/mqtt/codec/packet_encoder.h"
#include "node/gateway/mqtt/codec/websocket_frames.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt::codec_test {

// Pairs of hex digits and 'quoted text'; spaces are ignored.
Buffer wire(std::string_view text) {
    Buffer bytes;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '\'') {
            while (text[++at] != '\'') bytes.push_back(static_cast<std::byte>(text[at]));
        } else if (text[at] != ' ') {
            bytes.push_back(static_cast<std::byte>(std::stoi(std::string(text.substr(at++, 2)), nullptr, 16)));
        }
    }
    return bytes;
}

Buffer encoded(Version version, const Packet& packet) {
    Buffer bytes;
    encode_packet(bytes, version, packet);
    return bytes;
}

PacketDecoder connected(Version version) {
    PacketDecoder decoder;
    const Buffer connect = encoded(version, Connect{.version = version});
    ByteView input(connect);
    REQUIRE(std::holds_alternative<Packet>(decoder.next(input)));
    return decoder;
}

// The name of the reason for which the decoder rejects the first packet; "success" if it does not.
std::string verdict(PacketDecoder decoder, const Buffer& bytes) {
    ByteView input(bytes);
    const Decoded decoded = decoder.next(input);
    if (std::holds_alternative<NeedMore>(decoded)) return "incomplete";
    const auto* error = std::get_if<DecodeError>(&decoded);
    return std::string(to_string(error != nullptr ? error->reason : Reason::success));
}

TEST_CASE("MQTT packets have the bytes of the specifications", "[mqtt_codec]") {
    const ByteView hi = as_bytes("hi");
    const Connect connect{Version::v5,
                          "c",
                          true,
                          10,
                          "u",
                          "p",
                          Will{"w", hi, QoS::at_least_once, false, {.will_delay_s = 3}},
                          {.session_expiry_s = 10}};
    CHECK(encoded(Version::v5, connect) ==
          wire("10 26 0004'MQTT' 05 ce 000a 05 110000000a 0001'c' 05 1800000003 0001'w' 0002'hi' 0001'u' 0001'p'"));
    const Publish publish{
        "a/b", hi, QoS::at_least_once, true, true, 10, {.subscription_ids = {128}, .user_properties = {{"k", "v"}}}};
    CHECK(encoded(Version::v5, publish) == wire("3b 14 0003'a/b' 000a 0a 0b8001 26 0001'k' 0001'v' 'hi'"));
    CHECK(encoded(Version::v311, publish) == wire("3b 09 0003'a/b' 000a 'hi'"));
    CHECK(encoded(Version::v5, Puback{7}) == wire("40 02 0007"));
    CHECK(encoded(Version::v5, Pubrel{7, Reason::packet_id_not_found}) == wire("62 03 0007 92"));
    CHECK(encoded(Version::v311, Pubrec{7, Reason::not_authorized}) == wire("50 02 0007"));
    CHECK(encoded(Version::v311, Connack{false, Reason::bad_user_name_or_password}) == wire("20 02 00 04"));
    CHECK(encoded(Version::v311, Connack{false, Reason::quota_exceeded}) == wire("20 02 00 03"));
    CHECK(encoded(Version::v311, Suback{1, {Reason::granted_qos_2, Reason::not_authorized}}) ==
          wire("90 04 0001 02 80"));
    CHECK(encoded(Version::v311, Unsuback{1, {Reason::success}}) == wire("b0 02 0001"));
    CHECK(encoded(Version::v5, Subscribe{1, {{"#", QoS::exactly_once, true, true, RetainHandling::do_not_send}}}) ==
          wire("82 07 0001 00 0001'#' 2e"));
    CHECK(encoded(Version::v5, Disconnect{Reason::session_taken_over, {.topic_alias = 1}}) == wire("e0 01 8e"));
}

TEST_CASE("a bad CONNECT gets the specification's reason", "[mqtt_codec]") {
    const std::pair<const char*, const char*> cases[] = {
        {"10 0c 0004'MQTT' 04 02 0000 0000", "success"},
        {"10 8c00 0004'MQTT' 04 02 0000 0000", "success"},
        {"10 8d00 0004'MQTT' 05 02 0000 00 0000", "malformed_packet"},
        {"10 0e 0006'MQIsdp' 03 02 0000 0000", "success"},
        {"10 0e 0006'MQIsdp' 83 c2 0000 0000", "success"},  // a bridge; the user and the password may be missing
        {"10 0c 0004'MQTT' 84 02 0000 0000", "success"},
        {"10 0c 0004'MQTT' 04 c2 0000 0000", "malformed_packet"},
        {"10 0e 0006'MQIsdp' 04 02 0000 0000", "unsupported_protocol_version"},
        {"10 0c 0004'MQTT' 03 02 0000 0000", "unsupported_protocol_version"},
        {"10 0d 0004'MQTT' 85 02 0000 00 0000", "unsupported_protocol_version"},
        {"10 0c 0004'MQTT' 06 02 0000 0000", "unsupported_protocol_version"},
        {"10 0c 0004'AMQP' 04 02 0000 0000", "malformed_packet"},
        {"10 0c 0004'MQTT' 04 03 0000 0000", "malformed_packet"},
        {"10 0c 0004'MQTT' 04 0a 0000 0000", "malformed_packet"},
        {"10 0c 0004'MQTT' 04 22 0000 0000", "malformed_packet"},
        {"10 0e 0004'MQTT' 04 42 0000 0000 0000", "malformed_packet"},
        {"10 0f 0004'MQTT' 05 42 0000 00 0000 0000", "success"},
        {"10 11 0004'MQTT' 04 1e 0000 0000 0001'w' 0000", "malformed_packet"},
        {"10 11 0004'MQTT' 04 06 0000 0000 0001'#' 0000", "topic_name_invalid"},
        {"10 0d 0004'MQTT' 04 02 0000 0000 00", "malformed_packet"},
        {"10 10 0004'MQTT' 05 02 0000 03 210000 0000", "protocol_error"},
        {"10 10 0004'MQTT' 05 02 0000 03 160000 0000", "protocol_error"},
        {"10 ffff0f", "packet_too_large"},
        {"c0", "protocol_error"},
        {"16", "malformed_packet"},
    };
    for (const auto& [bytes, reason] : cases) {
        INFO(bytes);
        CHECK(verdict(PacketDecoder(), wire(bytes)) == reason);
    }
}

TEST_CASE("a bad packet of a connected client gets the specification's reason", "[mqtt_codec]") {
    const std::pair<const char*, const char*> cases[] = {
        {"00", "malformed_packet"},
        {"10", "protocol_error"},
        {"20", "protocol_error"},
        {"60", "malformed_packet"},
        {"30 ffffffff", "malformed_packet"},
        {"30 fcffff01", "packet_too_large"},
        {"30 fbffff01", "incomplete"},
        {"36 06 0001'a' 0001 00", "malformed_packet"},
        {"38 04 0001'a' 00", "malformed_packet"},
        {"32 06 0001'a' 0000 00", "protocol_error"},
        {"30 04 0001'+' 00", "topic_name_invalid"},
        {"30 04 0001 0a 00", "topic_name_invalid"},
        {"30 06 0003 efbfbf 00", "topic_name_invalid"},
        {"30 06 0003 efbbbf 00", "success"},
        {"30 04 0001 00 00", "malformed_packet"},
        {"30 06 0003 eda080 00", "malformed_packet"},
        {"30 04 0005'a' 00", "malformed_packet"},
        {"30 03 0000 00", "protocol_error"},
        {"30 06 0000 03 230001", "success"},
        {"30 07 0001'a' 03 230000", "topic_alias_invalid"},
        {"30 08 0001'a' 04 0101 0101", "protocol_error"},
        {"30 06 0001'a' 02 0102", "protocol_error"},
        {"30 06 0001'a' 02 0b01", "protocol_error"},
        {"30 06 0001'a' 02 2401", "malformed_packet"},
        {"30 08 0001'a' 04 080001'#'", "protocol_error"},
        {"30 05 0001'a' 8000", "malformed_packet"},
        {"40 03 0001 92", "protocol_error"},
        {"40 04 0001 10 00", "success"},
        {"82 03 0001 00", "protocol_error"},
        {"82 07 0001 00 0001'a' 40", "malformed_packet"},
        {"82 07 0001 00 0001'a' 03", "protocol_error"},
        {"82 07 0001 00 0001'a' 30", "protocol_error"},
        {"82 09 0001 02 0b00 0001'a' 00", "protocol_error"},
        {"82 0b 0001 04 0b01 0b02 0001'a' 00", "protocol_error"},
        {"82 10 0001 00 000a'$share/g/a' 04", "protocol_error"},
        {"a2 03 0001 00", "protocol_error"},
        {"c0 01 00", "malformed_packet"},
        {"e0 01 01", "protocol_error"},
    };
    for (const auto& [bytes, reason] : cases) {
        INFO(bytes);
        CHECK(verdict(connected(Version::v5), wire(bytes)) == reason);
    }
    for (const char* bytes : {"f0 00", "e0 01 00", "40 03 0001 00", "82 06 0001 0001'a' 04"}) {
        CHECK(verdict(connected(Version::v311), wire(bytes)) == "malformed_packet");
    }
    Unsubscribe many{1, std::vector<std::string_view>(kMaxFiltersPerPacket, "a")};
    CHECK(verdict(connected(Version::v5), encoded(Version::v5, many)) == "success");
    many.filters.emplace_back("a");
    CHECK(verdict(connected(Version::v5), encoded(Version::v5, many)) == "quota_exceeded");
}

TEST_CASE("MQTT packets survive any split of their bytes", "[mqtt_codec]") {
    std::mt19937 random(7);
    const std::string payload(20'000, 'x');
    for (int round = 0; round < 60; ++round) {
        const Version version = round % 2 == 0 ? Version::v5 : Version::v311;
        const Properties properties{.message_expiry_s = 5, .correlation_data = "\xff", .user_properties = {{"a", ""}}};
        Buffer sent = encoded(version, Connect{.version = version, .client_id = "c", .will = Will{"w"}});
        for (PacketId id = 1; id < 10; ++id) {
            // Sizes around those at which the length gains a byte.
            const std::size_t size = (id == 5 ? 16'350 : 90) + random() % 40;
            const Publish publish{"t", as_bytes(payload).first(size), QoS::exactly_once, false, false, id, properties};
            REQUIRE(encoded(version, publish).size() == encoded_size(version, publish));
            const Packet others[] = {Pubrel{id}, Subscribe{id, {{"a/#"}, {"b"}}}, Unsubscribe{id, {"a"}}, Pingreq{}};
            encode(sent, version, publish);
            encode_packet(sent, version, others[random() % std::size(others)]);
        }
        PacketDecoder decoder;
        Buffer received;
        for (ByteView rest(sent); !rest.empty();) {
            ByteView piece = rest.first(std::min<std::size_t>(rest.size(), random() % (round < 4 ? 3 : 500)));
            rest = rest.subspan(piece.size());
            for (Decoded each = decoder.next(piece); each.index() != 0; each = decoder.next(piece)) {
                encode_packet(received, version, std::get<Packet>(each));
            }
        }
        REQUIRE(received == sent);
        REQUIRE(decoder.buffered_bytes() == 0);
    }
}

TEST_CASE("topic filters follow the specification's examples", "[mqtt_codec]") {
    for (const char* name : {"sport", "sport/", "sport/tennis/player1"}) CHECK(matches("sport/#", name));
    CHECK(matches("sport/+", "sport/"));
    CHECK_FALSE(matches("sport/+", "sport"));
    CHECK(matches("+/+", "/finance"));
    CHECK_FALSE(matches("+", "/finance"));
    CHECK_FALSE(matches("#", "$SYS/load"));
    CHECK_FALSE(matches("+/load", "$SYS/load"));
    CHECK(matches("$SYS/#", "$SYS/load"));
    for (const char* text : {"", "sport#", "a/#/b", "a+", "$share/g", "$share//a", "$share/g+/a", "$share/g/"}) {
        CHECK_FALSE(parse_subscription(text));
    }
    const auto shared = parse_subscription("$share/g//a/#").value();
    CHECK((shared.share == "g" && shared.filter == "/a/#"));
    CHECK(is_topic_name(std::string(kMaxTopicLevels - 1, '/')));
    CHECK_FALSE(is_topic_name(std::string(kMaxTopicLevels, '/')));
}

// All valid filters of up to `depth` levels.
std::vector<std::string> filters_of(const std::vector<std::string>& levels, int depth) {
    std::vector<std::string> all = levels;
    for (std::size_t from = 0; --depth > 0;) {
        for (const std::size_t to = all.size(); from < to; ++from) {
            for (const std::string& level : levels) all.push_back(all[from] + "/" + level);
        }
    }
    std::erase_if(all, [](const std::string& each) { return !is_topic_filter(each); });
    return all;
}

TEST_CASE("a search of sorted names skips no match, and visits only the values of a '+'", "[mqtt_codec]") {
    const auto search = [](const std::string& filter, const std::vector<std::string>& names, std::size_t& steps) {
        std::vector<std::string> found;
        for (auto each = names.begin(); each != names.end(); ++steps) {
            if (matches(filter, *each)) {
                found.push_back(*each++);
                continue;
            }
            const auto next = next_possible_match(filter, *each);
            if (next && *next <= *each) FAIL(filter << " makes no progress at " << *each);
            each = next ? std::ranges::lower_bound(names, *next) : names.end();
        }
        return found;
    };
    auto names = filters_of({"a", "a-", "a0", "$", ""}, 4);  // '-' and '0' lie on either side of '/'
    std::ranges::sort(names);
    std::size_t steps = 0;
    for (const std::string& filter : filters_of({"a", "a-", "$", "", "+", "#"}, 3)) {
        std::vector<std::string> expected;
        std::ranges::copy_if(names, std::back_inserter(expected), [&](auto& name) { return matches(filter, name); });
        if (search(filter, names, steps) != expected) FAIL(filter);
    }
    names.clear();
    for (int device = 1'000; device < 2'000; ++device) names.push_back("site/hall/" + std::to_string(device) + "/set");
    CHECK(search("site/+/1500/#", names, steps = 0).size() == 1);
    CHECK(steps < 5);
}

TEST_CASE("overlaps() and covers() agree with matches() on every small name", "[mqtt_codec]") {
    const auto filters = filters_of({"a", "$", "", "+", "#"}, 3), names = filters_of({"a", "b", "$", ""}, 4);
    std::vector<std::string> matched;  // for each filter, a '1' for each name that it matches
    for (const std::string& filter : filters) {
        std::string& bits = matched.emplace_back();
        for (const std::string& name : names) bits += matches(filter, name) ? '1' : '0';
    }
    for (std::size_t one = 0; one < filters.size(); ++one) {
        for (std::size_t two = 0; two < filters.size(); ++two) {
            bool has_common = false, has_uncovered = false;
            for (std::size_t at = 0; (at = matched[two].find('1', at)) != std::string::npos; ++at) {
                (matched[one][at] == '1' ? has_common : has_uncovered) = true;
            }
            if (overlaps(filters[one], filters[two]) == has_common &&
                covers(filters[one], filters[two]) != has_uncovered) {
                continue;
            }
            FAIL(filters[one] << " and " << filters[two]);
        }
    }
}

TEST_CASE("the first matching rule chooses the topic", "[mqtt_codec]") {
    const std::vector<MqttRule> rules{{"plant/+/heat", "heat"}, {"plant/#", "plant"}, {"home/heat", "heat"}};
    CHECK(topic_for(rules, "plant/1/heat") == "heat");
    CHECK(topic_for(rules, "plant/1/flow") == "plant");
    CHECK(topic_for(rules, "home") == "mqtt");
    using Topics = std::vector<std::string_view>;
    CHECK(topics_for_filter(rules, "plant/1/heat") == Topics{"heat"});
    CHECK(topics_for_filter(rules, "plant/1/+") == Topics{"heat", "plant"});
    CHECK(topics_for_filter(rules, "#") == Topics{"heat", "plant", "mqtt"});
}

TEST_CASE("WebSocket frames follow RFC 6455", "[mqtt_codec]") {
    Buffer hello = wire("82 85 37fa213d 7f9f4d5158");
    CHECK(as_text(WebSocketReader().read(hello).data) == "Hello");
    for (const auto& [size, header] :
         {std::pair{125U, "82 7d"}, {126U, "82 7e 007e"}, {65'536U, "82 7f 0000000000010000"}}) {
        Buffer frame;
        append_frame(frame, Opcode::binary, Buffer(size));
        frame.resize(frame.size() - size);
        CHECK(frame == wire(header));
    }
    for (const char* bytes :
         {"82 00", "c2 80 'mask'", "83 80 'mask'", "8b 80 'mask'", "09 80 'mask'", "89 fe 007e 'mask'", "80 80 'mask'",
          "02 80 'mask' 82 80 'mask'", "82 ff 8000000000000000 'mask'"}) {
        INFO(bytes);
        Buffer frames = wire(bytes);
        CHECK(WebSocketReader().read(frames).close == CloseCode::protocol_error);
    }
}

}  // namespace sedge::gateway::mqtt::codec_test
