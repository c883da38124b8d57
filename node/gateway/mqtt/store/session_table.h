// The mesh's sessions, as a copy in memory of their compacted topic. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/store/departed_clients.h"
#include "node/gateway/mqtt/store/log_tail.h"
#include "schema/mqtt/layout_record.h"
#include "schema/mqtt/session_rows.h"
#include "schema/mqtt/visit_record.h"

namespace sedge::gateway::mqtt {

class SessionTable {
  public:
    using Users = std::map<std::string, std::size_t, std::less<>>;
    // Called for each claim, state and end of a session, in the order of the log.
    using OnRecord = std::function<void(const SessionKey& key, bool is_tombstone)>;

    // It hands the seams to the mesh's routes.
    SessionTable(EngineContext& context, MeshView& mesh);
    // The listener must live as long as the table is polled.
    void add_listener(OnRecord on_record) { listeners_.push_back(std::move(on_record)); }

    LogTail& tail() { return tail_; }
    const LogTail& tail() const { return tail_; }
    // Whether the sessions are loaded. It creates the topic if it is missing; a task may wait() for it.
    bool need() { return topic_.need() && tail_.is_loaded(); }

    // As in SessionRows.
    const SessionRows::Sessions& sessions() const { return rows_.sessions(); }
    std::span<const SessionRow> rows(std::string_view id) const { return rows_.rows(id); }
    const SessionRow* state_row(std::string_view id) const { return rows_.state_row(id); }
    // Its expiry is within this node's limit, which may have been lowered. Seams last only as long as that.
    std::optional<StoredSession> state(std::string_view id) const;

    // Of a session whose state is offline: for how long it has been so at least, and how much longer than its
    // SessionTerms::due_after_ms().
    std::uint64_t offline_ms(std::string_view id) const;
    std::optional<std::uint64_t> overdue_ms(std::string_view id) const;
    // 0 if it is overdue, or not offline.
    std::uint64_t until_due_ms(std::string_view id) const;

    const DepartedClients& departed() const { return departed_; }
    const LayoutLog& layouts() const { return layouts_; }
    // Behind the last claim that has taken a session whose holder may still write.
    std::uint64_t takeover_position() const { return takeover_position_; }

    // The number of each user's sessions.
    const Users& users() const { return users_; }
    // Whether the user may have a further session, beside `unwritten` others.
    bool admits(std::string_view user, std::size_t unwritten) const;
    std::size_t client_sessions() const { return client_sessions_; }
    std::uint64_t size_bytes() const { return rows_.size_bytes(); }
    std::uint64_t max_bytes() const;
    bool has_capacity() const { return size_bytes() < max_bytes(); }
    // Whether the user's sessions may grow.
    bool has_capacity_for(std::string_view user) const;

    // The sessions with a shared subscription.
    const std::set<std::string_view>& sharing() const { return sharing_; }
    // Changes whenever one of them does, or a slot.
    std::uint64_t share_version() const { return share_version_; }

  private:
    struct Absence {
        Moment closed;
        std::uint64_t read_ms = 0;  // for a moment by another node's clock
        std::uint64_t due_after_ms = 0;
    };

    void apply(const RecordView& record);
    void apply_visit(VisitKey key, std::optional<ByteView> value);
    void note_absence(const SessionKey& key);
    void count(std::string_view id, bool is_added);

    EngineContext& context_;
    MappedTopic& topic_;
    std::vector<OnRecord> listeners_;
    LogTail tail_;
    MeshView& mesh_;
    SessionRows rows_;
    LayoutLog layouts_;
    std::uint64_t takeover_position_ = 0;
    std::map<std::string, Absence, std::less<>> absences_;
    Users users_;
    Holdings counts_, bytes_;
    DepartedClients departed_;
    std::set<std::string_view> sharing_;  // keys of sessions()
    std::size_t client_sessions_ = 0;
    std::uint64_t share_version_ = 0;
};

}  // namespace sedge::gateway::mqtt
