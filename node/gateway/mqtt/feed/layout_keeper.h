// Moves this node's publishes to new rules or further partitions, and stores a seam between the old and the new. Pure.
//
//   idle -> draining -> finding_ends -> writing -> idle
//
// Publishes pause meanwhile. If the mesh does not respond, they go on in the old way, and the keeper tries again; they
// wait longer if another node has moved already.
// They are stored only while the node's last seam says how it writes. If it does not, or a seam's fate is unknown, the
// keeper first stores one that covers the present way.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/feed/feeds.h"
#include "node/gateway/mqtt/store/session_table.h"

namespace sedge::gateway::mqtt {

class LayoutKeeper final : private EngineTask {
  public:
    LayoutKeeper(EngineContext& context, MeshView& mesh, SessionTable& table, MqttFeeds& feeds);

    // Whether the routes have the mesh's rules. A task may wait() for it, and for the following two.
    bool has_rules() const { return has_rules_; }
    // False while the node must not choose a topic for a message. That lasts some seconds at most.
    bool is_ready();
    // The same for the partition, in a topic that is known. True says that the caller writes a message.
    bool may_write(const MappedTopic& topic);
    // False while a new connection must not publish, because no seam follows what its client may have written at a
    // node that has not moved yet. `ticket` is 0 at first.
    bool admits(std::uint32_t& ticket);
    // Whether other nodes may not have read this node's last seam yet.
    bool follows_seam() const { return context_.now_ms() < marks_until_ms_ || !context_.is_layout_stored; }
    // Since when a client has waited for the rules or a seam, or kNeverMs.
    std::uint64_t awaited_ms() const { return awaited_ms_; }

    void on_access_changed();
    void poll() { advance(); }

  private:
    enum class Step : std::uint8_t { idle, draining, finding_ends, writing };

    void advance() override;
    bool must_pause();
    bool is_overtaken(const Routes::Rules& wanted) const;
    bool waits_while(bool is_overtaken);
    bool has_laggards();
    void cover_newcomers();
    void cover_late_topics();
    void read_seams();
    void review_foreign_seams(const Routes::Rules& wanted);
    bool lags_behind(const Seam& foreign, const Routes::Rules& wanted);
    std::uint32_t recorded_partitions(const MappedTopic& topic) const;
    bool check_layout();
    bool needs_seam(const Routes::Rules& wanted);
    void take_steps(const Routes::Rules& wanted);
    bool find_ends(const Routes::Rules& wanted);
    std::vector<TopicOffsets> seam_ends() const;
    void write(const Routes::Rules& wanted);
    void finish();
    void fail();

    EngineContext& context_;
    MeshView& mesh_;
    SessionTable& table_;
    MqttFeeds& feeds_;
    RequestChannel::Call call_;
    std::optional<Routes::StoredSeam> own_;  // the last one
    std::vector<Seam> foreign_;              // new ones, while this node may not have heard of their cause
    std::set<std::pair<std::uint64_t, std::uint32_t>> checked_;  // tags and numbers of partitions
    std::optional<EndsQuery> ends_;
    std::optional<std::uint64_t> overtaken_until_ms_;  // 0 once the wait has ended
    SessionBallot ballot_;
    std::uint64_t own_move_ = 0;  // the number of the seam since which this node has its rules
    std::uint64_t read_version_ = 0, next_expiry_ms_ = 0;
    std::uint64_t needed_ms_ = kNeverMs, deadline_ms_ = 0, foreign_until_ms_ = 0, marks_until_ms_ = 0;
    std::uint64_t laggards_until_ms_ = 0, next_cover_ms_ = 0, awaited_ms_ = kNeverMs;
    std::uint32_t begun_seams_ = 0, wanted_seams_ = 0, settled_seams_ = 0;
    std::uint32_t owed_seams_ = 0;  // wanted by connections that publish already
    std::uint32_t listing_ = 0;
    Step step_ = Step::idle;
    bool has_rules_ = false, is_paused_ = true, has_written_ = false;
    bool is_rehearsal_ = false;  // after a failure, the steps are first tried without a pause
    bool is_covering_ = false;   // this seam changes nothing, so queued messages may follow it
    bool is_in_doubt_ = false;   // a seam was sent and may still be stored, or another node's needs covering
};

}  // namespace sedge::gateway::mqtt
