// Finds the orphans: the stored sessions whose users the mesh has removed. Pure.
//
// A session names its user's id. If this node's list of users has another id for that name, or none, the list may be
// late, so the voters decide. Their answer holds for the states that were stored before the question.
//
// A session without an id belongs to whoever has the name. Until this node has listed that user, the user may be on its
// way, as in a restore, and the session is an orphan only while the mesh has no room for further sessions.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/user_rights.h"
#include "node/gateway/mqtt/store/session_table.h"

namespace sedge::gateway::mqtt {

class SessionOwners {
  public:
    // How this node's list of users compares with a session.
    enum class Match : std::uint8_t { pending, same, namesake, absent };

    SessionOwners(EngineContext& context, SessionTable& table);

    // A task may wait() for the end of `pending`.
    Match match(const SessionTerms& terms);
    // True until the list, or else the voters, have judged the stored session. A task may wait() for that.
    bool is_in_doubt(std::string_view id) { return is_in_doubt(id, terms_of(id)); }
    bool is_orphan(std::string_view id) const;
    void on_access_changed();
    void poll();

  private:
    // One user's hold on a session.
    struct Tenure {
        SessionBallot ballot;
        std::string user;
        UserId user_id = kUnknownUserId;
        bool has_existed = false;  // the user, in this mesh
        bool operator==(const Tenure&) const = default;
    };
    using Doubts = std::vector<std::pair<std::string, Tenure>>;  // with the ids of their sessions

    bool is_in_doubt(std::string_view id, const SessionTerms& terms);
    Tenure tenure_of(std::string_view id, const SessionTerms& terms) const;
    SessionTerms terms_of(std::string_view id) const;
    void on_record(const SessionKey& key);
    void on_page(const Reply& reply);
    void collect_doubts();
    void on_verdict(const Reply& reply);

    EngineContext& context_;
    const SessionTable& table_;
    RequestChannel::Call list_call_, voters_call_;
    Retry list_retry_, voters_retry_;
    std::map<std::string, UserId, std::less<>> listed_;   // whole if is_listed_
    std::set<std::string, std::less<>> seen_;             // the users of sessions without an id that have been listed
    std::map<std::string, Doubts> doubts_;                // by user; the voters are asked about the first
    std::map<std::string, Tenure, std::less<>> orphans_;  // by id
    bool wants_list_ = false, is_listed_ = false, may_have_doubts_ = false;
};

}  // namespace sedge::gateway::mqtt
