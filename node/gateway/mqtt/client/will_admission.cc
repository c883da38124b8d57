#include "node/gateway/mqtt/client/will_admission.h"

#include "node/gateway/mqtt/base/engine_limits.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {

bool admit_will(SessionCore& core, std::uint32_t bytes, std::uint64_t user) {
    EngineContext& context = core.context();
    const Demand demand{"mqtt_wills", kMaxTotalWillBytes, context.memory.will_bytes - bytes, bytes};
    const auto held = [&] { return context.memory.will_bytes_by_user.of(user); };
    if (bytes <= kSmallWillBytes || context.counters.users.admits(demand, user, held)) return true;
    ++context.counters.rejected_wills;
    core.wire.fail(Reason::quota_exceeded, MqttProblem::limit, "the node holds too many large wills");
    return false;
}

bool check_will(SessionCore& core, ByteView packed) {
    const std::optional<RecordView> will = unpack_record(packed);
    if (!will || !core.wire.is_open()) return true;
    if (!core.rights->is_known) return core.not_yet();
    const std::string_view name = MqttMessage(*will).topic;
    if (!is_open_to_publishers(core.services.mesh.routes().rules(), name)) {
        core.wire.fail(Reason::not_authorized, MqttProblem::not_authorized,
                       "the will's topic begins with '$', and no rule names it");
        return true;
    }
    const std::string& topic = core.services.mesh.topic_of(name).name();
    if (core.rights->allows(Operation::write, topic, will->key)) return true;
    core.wire.fail(Reason::not_authorized, MqttProblem::not_authorized,
                   "the user may not write the will " + core.forbidden_write(topic, name));
    return true;
}

}  // namespace sedge::gateway::mqtt
