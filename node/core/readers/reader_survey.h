// Finds out how far the known readers of some topics have read: groups, links, ZeroMQ entries and MQTT sessions.
//
// Each kind keeps its own positions, so the survey asks for them as a client would. One survey runs at a time.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/core/access/user_directory.h"
#include "node/core/base/core_context.h"
#include "node/core/links/link_directory.h"
#include "node/core/peer/own_requests.h"
#include "node/core/plain_sockets/zmq_entries.h"
#include "node/core/readers/session_claims.h"
#include "node/core/readers/slowest_readers.h"
#include "node/core/topics/mqtt_rules.h"
#include "schema/mqtt/client_page.h"

namespace sedge::node {

class ReaderSurvey {
  public:
    using Findings = std::map<TopicId, SlowestReaders>;
    using Done = std::function<void(Now, const Findings&)>;

    struct Sources {
        OwnRequests& requests;
        const LinkDirectory& links;
        const ZmqEntries& entries;
        const MqttRules& rules;
        const UserDirectory& users;
    };

    ReaderSurvey(const CoreContext& context, const Sources& sources)
        : options_(context.options),
          catalogue_(context.catalogue),
          requests_(sources.requests),
          links_(sources.links),
          entries_(sources.entries),
          rules_(sources.rules),
          users_(sources.users) {}

    // False if this node can tell by itself that the topic has no known reader.
    bool may_have_readers(const Topic& topic) const;
    bool is_running() const { return awaited_ != 0; }
    // `topics` has an entry without readers for each topic. `done` may run from within this call.
    void begin(Now now, Findings topics, Done done);

  private:
    std::vector<std::string> expected_groups(const std::string& topic) const;
    void ask(const RequestBody& request, OwnRequests::Handler handler);
    void ask_groups(SlowestReaders& readers);
    void ask_link(const LinkDefinition& link);
    void read_sessions(const std::shared_ptr<mqtt::ClientPage>& page);
    void add_sessions(const mqtt::ClientPage& page);
    void read_claims(const std::shared_ptr<SessionClaims>& claims);
    void end_step(Now now);

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    OwnRequests& requests_;
    const LinkDirectory& links_;
    const ZmqEntries& entries_;
    const MqttRules& rules_;
    const UserDirectory& users_;

    Findings findings_;
    Done done_;
    std::size_t awaited_ = 0;
    // Where the sessions go on. They come last, so that only records which nobody else needs are read for them.
    std::optional<std::string> next_client_;
};

}  // namespace sedge::node
