// What the parts of one client's session share.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "node/gateway/mqtt/base/message.h"
#include "node/gateway/mqtt/base/user_rights.h"
#include "node/gateway/mqtt/client/client_wire.h"
#include "node/gateway/mqtt/feed/layout_keeper.h"
#include "node/gateway/mqtt/feed/system_topics.h"
#include "node/gateway/mqtt/share/share_planner.h"
#include "node/gateway/mqtt/store/copied_retained.h"
#include "node/gateway/mqtt/store/orphan_watch.h"
#include "node/gateway/mqtt/store/publish_queue.h"
#include "node/gateway/mqtt/store/retained_bursts.h"
#include "node/gateway/mqtt/store/retained_store.h"
#include "node/gateway/mqtt/store/session_owners.h"
#include "schema/topics/topic_settings.h"

namespace sedge::gateway::mqtt {

// The parts of the engine that all sessions use. Each holds only those before it.
struct SessionServices {
    SessionServices(RequestChannel& channel, MqttEnvironment& environment, const MqttOptions& options,
                    std::uint64_t seed, SystemTopics::Source counters)
        : context(channel, environment, options, seed), figures(context, feeds, retained, relay, std::move(counters)) {}

    EngineContext context;
    MeshView mesh{context};
    RightsDirectory rights{context};
    RetainedStore retained{context, mesh};
    CopiedRetained copies{context, mesh, retained};
    SessionWriter writer{context, mesh};
    SessionOwners owners{context, writer.table()};
    MqttFeeds feeds{context, mesh, writer.table().tail()};
    LayoutKeeper layout{context, mesh, writer.table(), feeds};
    LocalRelay relay{context, mesh, feeds, retained};
    SystemTopics figures;
    PublishQueues queues{context, writer.table().tail(), [this](const RecordView& record) {
                             if (MqttMessage(record).qos == QoS::at_most_once) relay.deliver_queued(record);
                         }};
    OrphanWatch orphans{context, writer.table(), queues};
    RetainedBursts bursts{context, mesh.retained_topic(), queues};
    SharePlanner shares{context, mesh, writer, feeds, relay};
    RecordMaker records;
};

struct SessionCore {
    SessionServices& services;
    LeaseHolder& task;
    ClientWire wire;
    std::shared_ptr<SessionLease> lease{};
    std::shared_ptr<const UserRights> rights{};  // of terms.user
    SessionTerms terms{};

    EngineContext& context() const { return services.context; }
    // Requires a lease.
    std::string_view client_id() const { return std::string_view(lease->id()).substr(kClientIdPrefix.size()); }
    // Whether the session outlives its connection. Only then must the mesh know its subscriptions and packet ids.
    bool is_persistent() const { return terms.expiry_s > 0; }
    // Stores the session. What is sent in order from now on leaves only when that is done.
    void store_before_sending() { wire.hold_until(lease->write(SessionLease::Content::state)); }
    // At the limit a message still reaches its subscribers. It then clears the retained one, which it has outdated.
    bool may_retain(const RecordView& record) {
        if (services.retained.has_capacity_for(record)) return true;
        wire.report(MqttProblem::limit, "a message is not retained: the retained messages have reached their limit");
        return false;
    }
    // Adds the headers that only this node can set. `version` is a result of RetainedStore::version_for().
    void complete(RecordView& record, const MappedTopic& topic, const std::string& version) const {
        if (!version.empty()) record.headers.push_back({kVersionHeader, as_bytes(version)});
        if (!topic.stamps_writer()) return;
        std::erase_if(record.headers, [](const RecordHeader& each) { return each.name == kWriterHeader; });
        record.headers.push_back(
            {kWriterHeader, as_bytes(terms.user.empty() ? std::string_view("anonymous") : terms.user)});
    }
    // Completes "may not write".
    std::string forbidden_write(const std::string& topic, std::string_view key) const {
        const bool is_key_at_fault = rights->allows_some(Operation::write, topic);
        return (is_key_at_fault ? "as '" + std::string(excerpt(key)) + "' " : "") + "to the topic '" + topic + "'";
    }
    // For a task that must try again when something shared has become available.
    Handling wait() const {
        task.wait();
        return Handling::later;
    }
    // The same for a step that returns whether it is done.
    bool not_yet() const {
        task.wait();
        return false;
    }
};

}  // namespace sedge::gateway::mqtt
