#include <catch2/catch.hpp>

#include "schema/topics/topic_config.h"

namespace sedge::node {
namespace {

TopicConfig topic_config_with(std::string_view key, std::string_view value) {
    TopicConfig config;
    config.retention_bytes = 1;
    config.sync = false;
    REQUIRE(set_config(config, key, value) == Status{});
    return config;
}

std::string topic_config_error(std::string_view key, std::string_view value) {
    TopicConfig config;
    const Status status = set_config(config, key, value);
    CHECK(status.code == ErrorCode::invalid_config);
    CHECK(config == TopicConfig{});
    return status.message;
}

}  // namespace

TEST_CASE("Kafka's topic keys set their counterparts", "[topic_config_names]") {
    CHECK(topic_config_with("retention.ms", "86400000") == topic_config_with("retention", "1d"));
    CHECK(topic_config_with("RETENTION_MS", "1.5h") == topic_config_with("retention", "90m"));
    CHECK(topic_config_with("log.retention.hours", "48") == topic_config_with("retention", "2d"));
    CHECK_FALSE(topic_config_with("retention.ms", "-1").retention_ms);
    CHECK_FALSE(topic_config_with("retention", "Forever").retention_ms);
    CHECK(topic_config_with("retention.bytes", "1073741824").retention_bytes == 1u << 30);
    CHECK_FALSE(topic_config_with("retention.bytes", "-1").retention_bytes);
    CHECK(topic_config_with("min.insync.replicas", "2").min_insync == 2);
    CHECK(topic_config_with("max.message.bytes", "1048588").max_batch_bytes == 1048588);
    CHECK(topic_config_with("flush.messages", "1").sync);
    CHECK(topic_config_with("message.timestamp.type", "CreateTime") == topic_config_with("cleanup.policy", "delete"));
}

TEST_CASE("the keys of compaction have Kafka's spellings too", "[topic_config_names]") {
    CHECK(topic_config_with("cleanup.policy", "[delete, compact]") == topic_config_with("cleanup", "compact,delete"));
    CHECK_FALSE(topic_config_with("cleanup", "compact").deletes);
    CHECK(topic_config_with("delete.retention.ms", "5000").tombstone_retention_ms == 5000);
    CHECK(topic_config_with("min.compaction.lag.ms", "0").compaction_lag_ms == 0);
    CHECK(topic_config_with("message.timestamp.type", "LogAppendTime").stamps_time);
}

TEST_CASE("a description lists the rarer settings once they are set", "[topic_config_names]") {
    CHECK(config_pairs({}).size() == 6);
    for (const auto& [key, value] : {std::pair{"cleanup", "compact"},
                                     {"cleanup", "compact,delete"},
                                     {"timestamps", "append"},
                                     {"compaction_lag", "1m"},
                                     {"tombstone_retention", "0"}}) {
        const TopicConfig config = topic_config_with(key, value);
        TopicConfig decoded;
        for (const auto& each : config_pairs(config)) REQUIRE(set_config(decoded, each.first, each.second).ok());
        CHECK(decoded == config);
    }
}

TEST_CASE("a topic key or value without a counterpart is refused with its cause", "[topic_config_names]") {
    using Catch::Contains;
    CHECK_THAT(topic_config_error("cleanup.policy", "shred"), Contains("cleanup.policy") && Contains("compact,delete"));
    CHECK_THAT(topic_config_error("segment.bytes", "1000"), Contains("--segment-bytes"));
    CHECK_THAT(topic_config_error("compression.type", "zstd"), Contains("no counterpart"));
    CHECK_THAT(topic_config_error("flush.ms", "1000"), Contains("durability=os"));
    CHECK_THAT(topic_config_error("retension", "1d"), Contains("did you mean retention?"));
    CHECK_THAT(topic_config_error("retention", "1M"), Contains("minutes or months"));
    CHECK_THAT(topic_config_error("retention.ms", "1,000"), Contains("comma"));
}

}  // namespace sedge::node
