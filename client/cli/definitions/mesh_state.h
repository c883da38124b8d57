// All that an admin has defined in a mesh, and a connection to change it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "client/cli/backup/mesh_calls.h"
#include "client/cli/context.h"

namespace sedge::cli::definitions {

class MeshState {
  public:
    explicit MeshState(const Context& context);

    // Fails unless all nodes run this release.
    Status read();

    const TopicInfo* find_topic(const std::string& name) const;
    const UserInfo* find_user(const std::string& name) const;
    const ZmqEntryInfo* find_entry(const std::string& name) const;
    const LinkDefinition* find_link(const std::string& name) const;

    Admin admin;
    backup::MeshCalls calls;
    ClusterInfoResponse cluster;
    std::vector<TopicInfo> topics;  // without the internal ones
    MqttRulesResponse rules;
    std::vector<UserInfo> users;        // with their verifiers
    std::vector<ZmqEntryInfo> entries;  // without those of the nodes' files
    std::vector<LinkDefinition> links;
    std::vector<SiteExpectation> expectations;

  private:
    Status read_topics();
    template <class Response>
    Result<Response> ask(const RequestBody& request);

    const std::uint32_t timeout_ms_;
};

// A node of release 0.4 ignores the fields that it does not know. A new mesh reaches the level within seconds.
Result<ClusterInfoResponse> await_feature_level_5(Admin& admin, std::uint32_t timeout_ms);

}  // namespace sedge::cli::definitions
