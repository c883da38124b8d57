// One link: its connection, its two directions, and its status. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "node/gateway/links/far_system.h"
#include "node/gateway/links/flow.h"
#include "node/gateway/links/link_notes.h"
#include "node/gateway/links/reports/site_reporter.h"
#include "node/gateway/links/rounds.h"
#include "node/gateway/links/topic_watch.h"
#include "node/gateway/links/uplink.h"
#include "node/gateway/links/values/value_checks.h"

namespace sedge::gateway::link {

// For push and for pull: the highest priority of the records that wait for the line.
using Backlogs = std::array<std::optional<std::uint32_t>, 2>;

class Link {
  public:
    using All = std::vector<std::unique_ptr<Link>>;

    Link(LinkDefinition definition, RequestChannel& local, Dialer& dialer, const LinkTuning& tuning,
         const std::vector<std::string>& pulled_filters);
    Link(const Link&) = delete;
    Link& operator=(const Link&) = delete;

    std::uint64_t id() const { return definition_.id; }
    // `definition` has the same id.
    void alter(const LinkDefinition& definition);
    // `rivals`: of the other links. `all` includes this one.
    void poll(Moment& moment, const Backlogs& rivals, const All& all);
    Backlogs backlogs() const;
    std::uint64_t buffered_bytes() const;
    LinkStatus status(std::uint64_t now_ms, std::uint64_t wall_ms) const;
    void take_losses(std::uint64_t now_ms, std::vector<LossReport>& losses);

  private:
    struct Sample {
        std::uint64_t at_ms = 0, line_bytes = 0, lag_records = 0;
    };

    bool knows_own_mesh(Moment& moment);
    void follow_connection();
    void watch_topics(Moment& moment);
    void connect_for_rounds(Moment& moment);
    bool has_finished_round() const;
    void take_notes(Moment& moment);
    bool is_key_limited() const;
    CursorRivals cursor_rivals(const All& all) const;
    SiteReporter::Group site_reporters(const All& all) const;
    Sample sample(std::uint64_t now_ms) const;
    void add_rates(LinkStatus& status, std::uint64_t now_ms) const;
    LinkState state(const LinkStatus& status) const;

    LinkDefinition definition_;
    LinkTuning tuning_;
    Rounds rounds_{definition_, tuning_};
    std::unique_ptr<FarSystem> system_;  // null if the far side is a mesh
    Uplink uplink_;
    MeshEnd local_, far_;
    TopicWatch local_watch_{definition_, tuning_, local_}, far_watch_{definition_, tuning_, far_};
    RequestChannel::Call hello_;
    Trouble hello_trouble_;
    std::uint64_t taken_far_gaps_ = 0;
    bool is_connected_ = false, is_resumed_ = false;
    std::array<std::optional<Flow>, 2> flows_;  // push, pull
    LinkNotes notes_{definition_, tuning_, local_.channel};
    ValueChecks values_;
    SiteReporter reporter_;
    std::deque<Sample> samples_;
};

}  // namespace sedge::gateway::link
