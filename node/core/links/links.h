// The only entry to the parts that store this mesh's links, choose the node that runs them, and know their status.
// The copying itself is a gateway, node/gateway/links/.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/links/deletion_notes.h"
#include "node/core/links/link_report.h"
#include "node/core/links/link_service.h"
#include "node/core/links/link_survey.h"
#include "node/core/log/origins/origin_report.h"
#include "node/core/report/limit_table.h"

namespace sedge::node {

class Links final : public Part, public ProblemSource {
  public:
    Links(const CoreContext& context, Responder& responder, WriteQueue& writes, Cluster& cluster,
          const VoterManager& voters, const UserDirectory& users, Forwarder& forwarder, SentOffsets& sent,
          OwnRequests& requests, Losses& losses)
        : catalogue_(context.catalogue),
          keyring_(context.options.security),
          directory_(context.lifecycle, cluster),
          proposer_(context.options, responder, writes, cluster, users, keyring_, directory_, context.remarks),
          edits_(context, requests, responder, writes, cluster, voters, keyring_, directory_, proposer_),
          statuses_(directory_, sent),
          assignment_(context.options, context.lifecycle, cluster, keyring_, directory_, statuses_, losses,
                      context.remarks),
          survey_(context.options, context.lifecycle, responder, cluster, forwarder, keyring_, directory_, statuses_,
                  assignment_),
          deletions_(context.catalogue, cluster, responder, requests, directory_) {}

    const LinkDirectory& directory() const { return directory_; }
    LinkService& edits() { return edits_; }
    LinkSurvey& survey() { return survey_; }
    LinkBoard& board() { return assignment_; }
    DeletionNotes& deletions() { return deletions_; }
    const LogHolds& holds() const { return statuses_; }

    void on_start(const Startup& startup) override { load(startup.now); }
    // Again after a forced quorum.
    void load(Now now) {
        directory_.start(now);
        assignment_.review(now);
    }
    void on_register(Now now, ByteView value) {
        directory_.on_register(value);
        assignment_.review(now);
    }
    void on_tick(Now now) override {
        directory_.on_tick(now);
        proposer_.on_tick(now);
        assignment_.on_tick(now);
        survey_.on_tick(now);
        deletions_.on_tick(now);
    }
    std::uint64_t next_tick_ms() const override {
        return std::min({directory_.next_tick_ms(), proposer_.next_tick_ms(), assignment_.next_tick_ms(),
                         survey_.next_tick_ms(), deletions_.next_tick_ms()});
    }
    void add_problems(Now now, std::vector<HealthProblem>& all) const override {
        add_link_problems(now, directory_, statuses_, keyring_, all);
        add_origin_problems(now, catalogue_, all);
    }
    void add_limit_uses(std::vector<LimitUse>& out) const {
        const std::size_t count = directory_.all().size(), bytes = encode_link_register(directory_.value()).size();
        out.push_back({LimitId::links, count, limits::kMaxLinks});
        // The bytes count as full once a further link of the mean size does not fit.
        const std::size_t mean_bytes = std::min(count == 0 ? 0 : bytes / count, LinkRegister::kMaxBytes / 2);
        out.push_back({LimitId::link_bytes, bytes, LinkRegister::kMaxBytes - mean_bytes});
    }
    void add_metrics(std::vector<Metric>& out) const {
        add_link_metrics(directory_, statuses_, assignment_.is_runner(), out);
        add_origin_metrics(catalogue_, out);
    }

  private:
    const Catalogue& catalogue_;
    LinkKeyring keyring_;
    LinkDirectory directory_;
    LinkProposer proposer_;
    LinkService edits_;
    LinkStatuses statuses_;
    LinkAssignment assignment_;
    LinkSurvey survey_;
    DeletionNotes deletions_;
};

}  // namespace sedge::node
