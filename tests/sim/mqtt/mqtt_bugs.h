// Bugs that the MQTT simulation must find. Each is planted by changing the engine's requests or their responses.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "node/gateway/session/request_channel.h"

namespace sedge::sim {

enum class MqttBug : std::uint8_t {
    none,
    trust_time_out,      // a publish whose outcome is unknown is acknowledged
    commit_anyway,       // a transaction is committed although its session was fenced, or a part has failed
    read_uncommitted,    // subscribers get aborted messages
    forget_received,     // a stored session lacks the ids of its QoS 2 publishes
    forget_in_flight,    // it lacks its unfinished deliveries
    forget_release,      // it does not say that PUBREC has arrived
    forget_will,         // it lacks its will
    keep_will,           // it keeps a will that was published
    skip_ahead,          // a slot of a shared subscription stores cursors behind unacknowledged messages
    retain_first_value,  // a retained message is not replaced
    forget_place,        // a retained copy does not say which records it follows
    forget_number,       // some records lack the number by which a subscriber knows that it has got them early
    no_seal,             // a move only asks for the partitions' ends
    always_valid,        // a batch claims that nothing outdates it
    needs_nothing,       // a session's next holder raises no floor
    forget_mark,         // the first record behind a seam does not say so
    forget_seam_ends,    // a seam has its topics' starts in place of their ends
    trust_linger,        // a publish is acknowledged while it still lingers
};

struct MqttBugName {
    MqttBug bug;
    std::string_view name;
    std::uint64_t first_seed = 0;  // where --prove begins to search for a bug that few seeds show
};
std::span<const MqttBugName> mqtt_bugs();

class MqttBugPlanter {
  public:
    explicit MqttBugPlanter(MqttBug bug) : bug_(bug) {}
    void plant(gateway::EncodedRequest& encoded);
    void plant_in_response(Buffer& header);
    // The response that the engine gets at once; empty if there is none.
    Buffer early_response(const gateway::EncodedRequest& encoded) const;

  private:
    Buffer with_bug(std::string_view topic, ByteView batch);
    Buffer session_with_bug(std::string_view key, ByteView value);

    const MqttBug bug_;
    std::uint32_t last_epoch_ = UINT32_MAX;
    std::set<std::uint64_t> produces_;          // correlation ids
    std::map<std::string, Buffer> remembered_;  // wills by session key, or retained values by topic
};

}  // namespace sedge::sim
