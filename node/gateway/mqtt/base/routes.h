// The rules by which this node writes, and those by which any node of the mesh writes or has written. Pure.
//
// Subscribers read the topics of all of them, so neither a change of rules nor nodes that disagree hide a message.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/codec/packets.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/session_record.h"

namespace sedge::gateway::mqtt {

class Routes {
  public:
    using Rules = std::vector<MqttRule>;
    using Names = std::set<std::string, std::less<>>;
    struct StoredSeam {
        std::string node;
        SessionBallot ballot;
        std::uint64_t number = 0;  // the version() that it has made
        std::size_t bytes = 0;
        Seam seam{};
        bool has_expired = false;  // no session can be behind it any more
    };
    // Whether the record in question lies below these ends.
    using IsBefore = std::function<bool(const std::vector<TopicOffsets>&)>;

    explicit Routes(Rules rules) : rules_(std::move(rules)) { rebuild(); }

    const Rules& rules() const { return rules_; }
    // In the order of their log, but the restored ones first.
    const std::vector<StoredSeam>& seams() const { return seams_; }
    // nullptr if the node has none. It then writes without rules, and to one partition.
    const StoredSeam* last_seam_of(std::string_view node) const;
    bool has_mqtt_port(std::string_view node) const { return writers_.contains(node); }
    // Rises with each change that may concern a subscriber.
    std::uint64_t version() const { return version_; }

    void set_rules(Rules rules);
    // The members with an MQTT port, living or not, and those whose ports are unknown, which count if they have a seam.
    // `own` is this node.
    void set_writers(Names nodes, Names unheard, std::string_view own);
    void on_record(const SessionKey& key, std::optional<ByteView> value);
    void expire_before(std::uint64_t wall_ms);
    void touch() { ++version_; }

    // The rules other than rules() under which a message may lie, each list once.
    const std::vector<Rules>& other_rules() const { return others_; }
    // Those among them that another node's last seam has.
    const std::vector<Rules>& rules_in_use() const { return in_use_; }
    // Whether some node's last seam has other rules than this node, or fewer partitions of the topic.
    bool has_other_layout(std::string_view topic, std::uint32_t partitions) const;
    // Whether some node may have put a message with this MQTT topic into `topic`, at the record's offset.
    bool has_led_to(std::string_view topic, std::string_view name, const IsBefore& is_before) const;
    // The ends of the first seam from which on the topic may hold messages for a filter; nullptr if there is none.
    const std::vector<TopicOffsets>* first_ends_for(std::string_view topic,
                                                    std::span<const std::string_view> filters) const;

  private:
    void rebuild();

    Rules rules_;
    std::vector<StoredSeam> seams_;
    Names listening_, unheard_, writers_;
    std::string own_node_;
    std::vector<Rules> others_;
    std::vector<Rules> in_use_;  // by other nodes
    std::uint64_t version_ = 1;
};

// Whether a subscription must read the topic under these rules.
bool may_hold(std::span<const MqttRule> rules, std::string_view topic, std::string_view filter);

}  // namespace sedge::gateway::mqtt
