// Tells a link's far mesh how this one is doing (docs/design/sites.md): once for each connection, when the problems or
// the backlog come or go, and every five keep-alives. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/links/far_socket.h"
#include "node/gateway/links/reports/completeness.h"
#include "node/gateway/links/rounds.h"

namespace sedge::gateway::link {

class SiteReporter {
  public:
    // Of the links that the far mesh takes for one site, this one included.
    using Group = std::vector<const SiteReporter*>;

    SiteReporter(const LinkDefinition& link, const LinkTuning& tuning, const Rounds& rounds, const MeshEnd& local,
                 const MeshEnd& far, Dialer& dialer)
        : link_(link),
          tuning_(tuning),
          rounds_(rounds),
          local_(local),
          dialer_(dialer),
          completeness_(link, local.channel),
          health_(local.channel),
          call_(far.channel) {}

    // True if report() is due.
    bool poll(Moment& moment);
    void report(Moment& moment, const LinkStatus& status, const Group& group);
    void on_connection(bool is_connected);
    // The link should not hang up yet.
    bool owes_report() const { return is_connected_ && owes_report_; }

  private:
    // The far mesh's wall clock had reached `far_ms` at the monotonic time `own_ms`.
    struct ClockReading {
        std::uint64_t far_ms = 0, own_ms = 0;
    };

    void measure(std::uint64_t now_ms);
    void ask_health();
    void ask_losses();
    void ask_boxes();
    void count_devices(const std::string& first, SiteUsage counted);
    bool is_behind(std::uint64_t now_ms) const;
    ReportSiteRequest request_for(std::uint64_t now_ms, const Group& group) const;
    void on_reply(const Reply& reply);

    const LinkDefinition& link_;
    const LinkTuning& tuning_;
    const Rounds& rounds_;
    const MeshEnd& local_;
    Dialer& dialer_;
    Completeness completeness_;
    RequestChannel::Call health_, call_;
    SiteReport own_, sent_;  // the first has only this link's backlog, the problems, the boxes and the devices
    std::uint64_t lost_records_ = 0, sent_lost_records_ = 0;
    std::optional<ClockReading> clock_;
    std::uint64_t measure_ms_ = 0, look_ms_ = 0, report_ms_ = 0, count_ms_ = 0;
    std::optional<std::uint64_t> connected_ms_;
    bool is_connected_ = false, owes_report_ = false, is_health_due_ = false, is_stalled_ = false;
    bool is_resting_ = false;  // between two rounds
};

}  // namespace sedge::gateway::link
