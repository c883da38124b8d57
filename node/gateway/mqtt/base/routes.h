// The rules by which this node writes, and those by which the mesh writes or has written. Pure.
//
// Subscribers read the topics of all of them, so a change of rules hides no message.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/base/rule_lists.h"
#include "node/gateway/mqtt/codec/packets.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/session_record.h"

namespace sedge::gateway::mqtt {

// Whether these rules may put a message into the topic.
bool names_topic(std::span<const MqttRule> rules, std::string_view topic);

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
    Routes(const Routes&) = delete;
    Routes& operator=(const Routes&) = delete;

    const Rules& rules() const { return rules_; }
    // In the order of their log, but the restored ones first.
    const std::vector<StoredSeam>& seams() const { return seams_; }
    // nullptr if the writer has none.
    const StoredSeam* last_seam_of(std::string_view node) const;
    // Those that the layout lists. Before the first layout, the nodes of release 0.3 that have seams.
    const Names& writers() const { return writers_; }
    // Rises with each change that may concern a subscriber.
    std::uint64_t version() const { return version_; }

    void set_rules(Rules rules);
    void set_listed_writers(Names writers);
    void on_record(const SessionKey& key, std::optional<ByteView> value);
    void expire(const std::function<bool(const Seam&)>& is_too_old);
    void touch() { ++version_; }

    // The rules other than rules() under which a message may lie, each list once.
    const std::vector<Rules>& other_rules() const { return others_; }
    const RuleLists& indexed_other_rules() const { return indexes().others; }
    // Whether some node may have put a message with this MQTT topic into `topic`, at the record's offset.
    bool has_led_to(std::string_view topic, std::string_view name, const IsBefore& is_before) const;
    // Whether a change of rules has taken this MQTT topic from `topic`.
    bool has_moved_from(std::string_view topic, std::string_view name) const;
    // The ends of the first seam from which on the topic may hold messages for a filter; nullptr if there is none.
    const std::vector<TopicOffsets>* first_ends_for(std::string_view topic, std::span<const std::string_view> filters,
                                                    bool with_restored) const;

  private:
    struct SeamRules {
        RuleLists rules;
        std::vector<const Seam*> seams;  // one for each list
    };
    struct Indexes {
        RuleLists others;
        SeamRules own_seams, all_seams;
    };

    void rebuild();
    const Indexes& indexes() const;

    Rules rules_;
    std::vector<StoredSeam> seams_;
    Names listed_, writers_;
    std::vector<Rules> others_;
    std::vector<Rules> in_use_;               // by some writer
    mutable std::optional<Indexes> indexes_;  // not before they are needed, since seams are loaded one by one
    std::uint64_t version_ = 1;
};

// Whether a subscription must read the topic under these rules.
bool may_hold(std::span<const MqttRule> rules, std::string_view topic, std::string_view filter);

}  // namespace sedge::gateway::mqtt
