// Follows the choice of the node that runs the links. On that node it hands them to the shell, and takes its reports.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "node/core/links/link_board.h"
#include "node/core/links/link_keyring.h"
#include "node/core/links/link_statuses.h"
#include "node/core/losses/losses.h"

namespace sedge::node {

class LinkAssignment final : public LinkBoard {
  public:
    static constexpr std::uint64_t kReviewIntervalMs = 250, kLoneReviewIntervalMs = 1'000;

    LinkAssignment(const BrokerOptions& options, const Lifecycle& lifecycle, const Cluster& cluster,
                   LinkKeyring& keyring, const LinkDirectory& directory, LinkStatuses& statuses, Losses& losses,
                   std::vector<Remark>& remarks);

    // Call it after each change of the directory.
    void review(Now now);
    void on_tick(Now now) {
        if (now.monotonic_ms >= next_review_ms_) review(now);
    }
    std::uint64_t next_tick_ms() const { return next_review_ms_; }

    // As of the last review. Meaningless while the mesh has no link.
    NodeId runner() const { return runner_; }
    bool is_runner() const { return runner_ == options_.node_id; }

    void use_sealer(std::unique_ptr<const SecretSealer> sealer) override { keyring_.use_sealer(std::move(sealer)); }
    std::uint64_t version() const override { return version_; }
    std::vector<AssignedLink> assigned() const override { return assigned_; }
    void report(Now now, LinkStatus status) override;
    void report_losses(Now now, std::vector<LossReport> losses) override {
        for (LossReport& each : losses) losses_.report(now, std::move(each));
    }

  private:
    std::vector<AssignedLink> unseal_links(Now now);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Cluster& cluster_;
    LinkKeyring& keyring_;
    const LinkDirectory& directory_;
    LinkStatuses& statuses_;
    Losses& losses_;
    std::vector<Remark>& remarks_;

    NodeId runner_;
    bool is_running_ = false;
    std::vector<AssignedLink> assigned_;
    std::map<std::uint64_t, LinkStall> unreadable_;  // by id, the links whose secrets this node cannot unseal
    std::uint64_t version_ = 0;
    std::uint64_t reviewed_version_ = 0;  // of the directory
    std::uint64_t next_review_ms_ = UINT64_MAX;
};

}  // namespace sedge::node
