#include "schema/topics/topic_config_names.h"

#include <array>
#include <vector>

#include "schema/support/closest_name.h"
#include "schema/support/quantity.h"
#include "schema/topics/topic_settings.h"

namespace sedge::node {
namespace {

struct TopicKeySpelling {
    std::string_view name;
    std::string_view native_key;
    std::string_view implied_unit;  // of a value that is a bare number
};

// Beyond those of kTopicSettings.
constexpr std::array<TopicKeySpelling, 6> kFurtherSpellings{{
    {"retention.minutes", "retention", "m"},
    {"retention.hours", "retention", "h"},
    {"log.retention.minutes", "retention", "m"},
    {"log.retention.hours", "retention", "h"},
    {"flush.messages", "durability", ""},
    {"flush.ms", "durability", ""},
}};

std::vector<TopicKeySpelling> topic_key_spellings() {
    std::vector<TopicKeySpelling> all;
    all.reserve(3 * kTopicSettings.size() + kFurtherSpellings.size());
    for (const TopicSetting& each : kTopicSettings) all.push_back({each.name, each.name, ""});
    for (const TopicSetting& each : kTopicSettings) {
        const bool is_time = each.form == TopicSetting::Form::time || each.form == TopicSetting::Form::longest_time;
        for (const std::string_view name : {each.kafka_name, each.kafka_broker_name}) {
            if (!name.empty()) all.push_back({name, each.name, is_time ? "ms" : ""});
        }
    }
    all.insert(all.end(), kFurtherSpellings.begin(), kFurtherSpellings.end());
    return all;
}

// A Kafka key that has no counterpart.
struct FixedKafkaKey {
    std::string_view name;
    std::string_view matching_value;  // the value that describes Sedge's behaviour, if any
    std::string_view reason;
};

constexpr std::string_view kSegmentsAreShared =
    "all topics of a node share its segments; see sedged --segment-bytes and --segment-max-age";
constexpr std::string_view kFixedDirtyRatio =
    "a pass begins when half of a log is new, or within max_compaction_lag; sedge topic compact runs one now";
constexpr std::array<FixedKafkaKey, 13> kFixedKafkaKeys{{
    {"compression.type", "producer", "batches are stored as the producer compressed them"},
    {"unclean.leader.election.enable", "false", "an unclean election needs sedge topic recover --accept-loss"},
    {"replication.factor", "", "give the number of replicas when you create the topic (-r)"},
    {"num.partitions", "", "give the number of partitions when you create the topic (-p)"},
    {"segment.bytes", "", kSegmentsAreShared},
    {"segment.ms", "", kSegmentsAreShared},
    {"segment.jitter.ms", "", kSegmentsAreShared},
    {"segment.index.bytes", "", kSegmentsAreShared},
    {"index.interval.bytes", "", kSegmentsAreShared},
    {"file.delete.delay.ms", "", kSegmentsAreShared},
    {"preallocate", "true", kSegmentsAreShared},
    {"min.cleanable.dirty.ratio", "0.5", kFixedDirtyRatio},
    {"linger.ms", "", "it is a setting of producers; a topic's own is `linger`, such as linger=2s"},
}};

Result<NativeTopicSetting> translate_topic_value(const TopicKeySpelling& spelling, std::string_view value) {
    if (spelling.name.starts_with("flush.")) {
        const bool syncs_every_write = value == (spelling.name == "flush.ms" ? "0" : "1");
        if (syncs_every_write) return NativeTopicSetting{spelling.native_key, "fsync"};
        return Status{ErrorCode::invalid_config,
                      "Kafka's " + std::string(spelling.name) +
                          " has no counterpart: use durability=fsync to sync before every acknowledgement, or "
                          "durability=os to sync within 30 seconds"};
    }
    NativeTopicSetting setting{spelling.native_key, std::string(value)};
    if (spelling.native_key == "timestamps") {
        if (folded_name(value) == "createtime") setting.value = "create";
        if (folded_name(value) == "logappendtime") setting.value = "append";
    }
    if (parse_whole_number(value)) setting.value += spelling.implied_unit;
    return setting;
}

Status unknown_topic_key(std::string_view key) {
    std::vector<std::string_view> names;
    std::ranges::transform(topic_key_spellings(), std::back_inserter(names), &TopicKeySpelling::name);
    const std::string_view meant = closest_name(key, names);
    std::string text = "there is no key '" + std::string(excerpt(key)) + "'";
    if (!meant.empty()) text.append(" (did you mean ").append(meant).append("?)");
    for (const TopicSetting& each : kTopicSettings)
        text.append(&each == kTopicSettings.data() ? "; known: " : ", ").append(each.name);
    return {ErrorCode::invalid_config, text};
}

}  // namespace

Result<NativeTopicSetting> native_topic_setting(std::string_view key, std::string_view value) {
    const std::string folded = folded_name(excerpt(key));
    for (const TopicKeySpelling& spelling : topic_key_spellings()) {
        if (folded_name(spelling.name) == folded) return translate_topic_value(spelling, value);
    }
    for (const FixedKafkaKey& fixed : kFixedKafkaKeys) {
        if (folded_name(fixed.name) != folded) continue;
        if (!value.empty() && folded_name(value) == folded_name(fixed.matching_value)) return NativeTopicSetting{};
        return Status{ErrorCode::invalid_config, "Kafka's " + std::string(fixed.name) + "=" + std::string(value) +
                                                     " has no counterpart: " + std::string(fixed.reason)};
    }
    return unknown_topic_key(key);
}

bool means_unlimited(std::string_view value) {
    const std::string word = folded_name(value);
    return value == "-1" || word == "forever" || word == "unlimited" || word == "infinite";
}

}  // namespace sedge::node
